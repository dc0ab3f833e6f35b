/**
 * Finds a worker that retries a failed record for ever, after its handler has only queued it. That record blocks all
 * later ones, so only a new process gets to them.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { ProbedProcess } from '../../service/probe.ts'
import { SERVICE_WATCH } from '../../service/watch.ts'

const LOGGED_ERROR = /\b(?:\w*error|exception|invalid|failed)\b/i
/** What kafkajs logs on its way, as when it creates a topic. */
const OF_CLIENT = /"logger":"kafkajs"|\[Connection\] Response/
/** A worker that fails in each of these periods will not give up. */
const [PERIODS, PERIOD_US] = [3, msToUs(6_000)]
/** A service that has given up so often is not watched any more. */
const MAX_GIVEN_UP = 3

export const isErrorLine = (line: string): boolean => LOGGED_ERROR.test(line.slice(0, 120)) && !OF_CLIENT.test(line)

export class BackgroundRetries {
  private givenUp = 0;

  /** Call after a record has failed, although its handler has returned as usual. */
  *goOn({ env, outside }: ProbedProcess): Task<boolean> {
    if (this.givenUp >= MAX_GIVEN_UP) return false
    const { failedStatements, log } = SERVICE_WATCH.in(outside)!
    for (let period = 0; period < PERIODS; period++) {
      const [statements, lines] = [failedStatements.length, log.length]
      yield* env.sleep(PERIOD_US).wait()
      if (failedStatements.length > statements || log.slice(lines).some(isErrorLine)) continue
      this.givenUp++
      return false
    }
    return true
  }
}
