/** Tests a user's check as a mutation test does: it gets damaged copies of a trial that it has passed. */
import { CHECK_SECONDS, areChecksWatched, asWatchedCheck } from '../../../src/base/runtime/watched-check.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'
import { runWithin, settleWithin } from '../../../src/base/runtime/time-limits.ts'
import type { CheckReads, TrialReader } from './check-reads.ts'
import type { UserFinding } from '../scripts/finished-trial.ts'
import { findingsOfCall } from '../scripts/run-check.ts'

/** The marks of a valid trial whose check was tested. The second counts the copies, if it has accepted all. */
export const REJECTED_DAMAGE = 'check-rejected-damage'
export const ACCEPTED_DAMAGE = 'check-accepted-damage'

/**
 * So many trials of a workload test its `check`. One could have too few results to show that the check can fail. They
 * are chosen by their index, so that the verdict does not depend on the threads.
 */
export const TRIALS_THAT_TEST_CHECK = 3

export type DamageMarks = { readonly [REJECTED_DAMAGE]?: number; readonly [ACCEPTED_DAMAGE]?: number }

/** A count, and no time, so that every machine gives the same verdict. */
const MAX_COPIES = 300
/** A damage may send a check into an endless loop. That must end before the limit which ends the campaign. */
const LIMIT_MS = 500 * CHECK_SECONDS

interface TestedCheck {
  readonly subject: string
  readonly call: (reader: TrialReader) => unknown
  readonly isFailure: (finding: UserFinding) => boolean
}

/** @returns no mark if the check has read something that cannot be damaged, or nothing at all */
export async function testCheck(
  check: TestedCheck,
  reads: CheckReads,
  topics: readonly string[],
): Promise<DamageMarks> {
  let copies = 0
  let accepted = 0
  for (const reader of reads.damagedReaders(topics)) {
    // A check that has a state, or reads something else too, may also reject a copy without damage.
    if (copies === 0 && (await outcomeOf(check, reads.reader())) !== 'accepts') return {}
    const outcome = await outcomeOf(check, reader)
    if (outcome === 'rejects') return { [REJECTED_DAMAGE]: 1 }
    if (outcome === 'accepts') accepted++
    if (++copies === MAX_COPIES) break
  }
  return accepted === 0 || reads.hasEmptyRead ? {} : { [ACCEPTED_DAMAGE]: accepted }
}

/** A check that stumbles over a missing row has not compared anything. */
const isAccident = (error: unknown): boolean =>
  isError(error) && ['TypeError', 'SyntaxError', 'RangeError'].includes(error.name)

async function outcomeOf({ subject, call, isFailure }: TestedCheck, reader: TrialReader) {
  const limit = <T>(run: () => Promise<T>): Promise<T> => {
    const limited = () => runWithin(LIMIT_MS, run)
    return settleWithin(LIMIT_MS, areChecksWatched() ? asWatchedCheck(subject, limited) : limited())
  }
  try {
    return (await findingsOfCall(subject, () => call(reader), isAccident, limit)).some(isFailure)
      ? 'rejects'
      : 'accepts'
  } catch (error) {
    return isAccident(error) ? 'stumbles' : 'rejects'
  }
}
