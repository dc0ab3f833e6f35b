/**
 * Finds a worker that retries a failed record for ever, after its handler has only queued it. That record blocks all
 * later ones, so only a new process gets to them.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { ProbedProcess } from '../../service/probe.ts'
import { SERVICE_WATCH } from '../../service/watch.ts'

/** A worker that fails in each of these periods will not give up. */
const [PERIODS, PERIOD_US] = [3, msToUs(6_000)]
/** A service that has given up so often is not watched any more. */
const MAX_GIVEN_UP = 3

/** Times, ids and counts differ from line to line. */
const withoutNumbers = (line: string): string => line.replace(/\w*\d\w*/g, '')

export class BackgroundRetries {
  private givenUp = 0
  /** What the service prints without a record. */
  private readonly idleLines = new Set<string>();

  /** Waits before the first record of a process. */
  *warmUp({ env, outside }: ProbedProcess, ms: number): Task<void> {
    const { log } = SERVICE_WATCH.in(outside)!
    const from = log.length
    yield* env.sleep(msToUs(ms)).wait()
    for (const line of log.slice(from)) this.idleLines.add(withoutNumbers(line))
  }

  /**
   * Call after a record has failed, although its handler has returned as usual. The worker goes on if statements keep
   * failing, or if the service keeps printing what it has printed for this record.
   * @param from the length of the log before the record
   */
  *goOn({ env, outside }: ProbedProcess, from: number): Task<boolean> {
    if (this.givenUp >= MAX_GIVEN_UP) return false
    const { failedStatements, log } = SERVICE_WATCH.in(outside)!
    const ofRecord = new Set(log.slice(from).map(withoutNumbers))
    const isRepeated = (line: string): boolean => ofRecord.has(line) && !this.idleLines.has(line)
    for (let period = 0; period < PERIODS; period++) {
      const [statements, lines] = [failedStatements.length, log.length]
      yield* env.sleep(PERIOD_US).wait()
      if (failedStatements.length > statements || log.slice(lines).map(withoutNumbers).some(isRepeated)) continue
      this.givenUp++
      return false
    }
    return true
  }
}
