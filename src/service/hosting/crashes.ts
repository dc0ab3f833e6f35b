/** Records when a service's consumers and processes crash by themselves, as opposed to being killed by a fault. */
import { CLEAN_EXIT } from '../../base/exit-reason.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { shortened } from '../../base/text/shortened.ts'
import type { Crash } from '../record/service-record.ts'

/** kafkajs logs this when it gives up on a consumer, also through the loggers of NestJS and of users. */
const CONSUMER_CRASH = /\bCrash: (\w*(?:Error|KafkaJS)\w*: (?:[^"\\\n]|\\")*?)(?: \{"|"|\\n|\n|$)/
/** Many services end their process when a consumer has crashed: that is one crash. */
const SAME_CRASH_US = msToUs(10_000)
const LONGEST = 200

export class Crashes {
  readonly all: Crash[] = []
  /** When the trial told the processes to stop. Exits after this time are expected. */
  concludedAt: Micros | undefined = undefined

  logs(host: string, program: string, line: string, time: Micros): void {
    const reason = line.includes('Crash: ') ? CONSUMER_CRASH.exec(line)?.[1]?.replaceAll('\\"', '"') : undefined
    if (reason !== undefined) this.add({ host, program, what: 'consumer', reason, time })
  }

  /** @param reason such as `exit code 1` */
  ends(host: string, program: string, reason: string, time: Micros): void {
    const latest = this.all.findLast(one => one.host === host)
    const isSame = latest?.what === 'consumer' && time - latest.time < SAME_CRASH_US
    if (reason !== CLEAN_EXIT && !isSame) this.add({ host, program, what: 'process', reason, time })
  }

  private add(crash: Crash): void {
    this.all.push({ ...crash, reason: shortened(crash.reason.split('\n')[0]!, LONGEST) })
  }
}
