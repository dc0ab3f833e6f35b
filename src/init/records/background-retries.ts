/**
 * Detects, while `trial init` probes a service with records, that a background worker retries a failed record for ever.
 * The handler has only queued that record, and it blocks all later ones, so the probe must restart the service.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { ProbedProcess } from '../../service/hosting/probe.ts'

/** A worker that fails in each of these periods is assumed to retry for ever. */
const PERIODS = 3
const PERIOD_US = msToUs(6_000)
/** After a service has given up on this many records, the probe no longer waits to see whether it retries. */
const MAX_GIVEN_UP = 3

/** Removes times, ids and counts, so that repetitions of a log line are equal. */
const withoutNumbers = (line: string): string => line.replace(/\w*\d\w*/g, '')

export class BackgroundRetries {
  private givenUp = 0
  /** The lines that the service prints while it has no record to handle. */
  private readonly idleLines = new Set<string>();

  /** Waits before the first record of a process, and notes what the idle service prints. */
  *warmUp({ env, runState }: ProbedProcess, ms: number): Task<void> {
    const { log } = runState.given.watch!
    const from = log.length
    yield* env.sleep(msToUs(ms)).wait()
    for (const line of log.slice(from)) this.idleLines.add(withoutNumbers(line))
  }

  /**
   * Returns whether the service keeps retrying a record that failed although its handler returned normally. The signs
   * are that SQL statements keep failing, or that the service repeats the log lines of this record.
   * @param from the length of the log before the record
   */
  *goOn({ env, runState }: ProbedProcess, from: number): Task<boolean> {
    if (this.givenUp >= MAX_GIVEN_UP) return false
    const { failedStatements, log } = runState.given.watch!
    const ofRecord = new Set(log.slice(from).map(withoutNumbers))
    const isRepeated = (line: string): boolean => ofRecord.has(line) && !this.idleLines.has(line)
    for (let period = 0; period < PERIODS; period++) {
      const statements = failedStatements.length
      const lines = log.length
      yield* env.sleep(PERIOD_US).wait()
      if (failedStatements.length > statements || log.slice(lines).map(withoutNumbers).some(isRepeated)) continue
      this.givenUp++
      return false
    }
    return true
  }
}
