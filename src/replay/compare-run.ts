/**
 * Compares a run with the run that a token or a plan file recorded. For a workload of this package the digests decide
 * (hashes of the events and of the history): the same build must give the same digests. Digests also depend on a user's
 * own code, which may have changed since the recording. If the digests of such a plan differ, it runs a second time,
 * and the two new runs must be equal.
 */
import type { Workload } from '../../workloads/contract.ts'
import { isShipped } from '../../workloads/index.ts'
import { areGlobalsRegistered } from '../../workloads/user/globals/replace-globals.ts'
import type { Plan } from '../plan/plan.ts'
import { THIS_PLATFORM } from '../stored/platform.ts'
import { runTrial } from '../trial/run-plan.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { notesOf } from '../trial/users/notes.ts'
import { outsideCalls } from './outside-calls.ts'
import type { Reproduction } from './reproduction.ts'

export type Likeness =
  /** The digests are as expected, or none are recorded. */
  | 'same'
  /** Another build recorded the run, so its digests are not comparable. */
  | 'other-build'
  /** The user's code, or data that it reads, has changed since the recording. */
  | 'other-code'
  /** The run was recorded on another platform or version of Node, whose `Math` the user's code may show. */
  | 'other-platform'
  /** The run was recorded with another version of the librdkafka module. */
  | 'other-librdkafka'
  /** The same build gave different digests. */
  | 'diverged'
  /** Two runs of the same code gave different results. */
  | 'unsteady'

/** Maximum number of calls that one message lists. */
const MAX_CALLS = 5

/** Likely causes when two runs of a user's code differ. */
export const unsteadyHint = (): string =>
  (areGlobalsRegistered()
    ? ''
    : "a module may have kept a real clock or random function: load 'kafka-trial/register' first, with `setupFiles` " +
      'or `node --import`. If that does not help, ') +
  'look for variables of a module that keep their value, and for Math.random or Date.now outside your clients'

/** Runs the plan once more to find the lines of the user's code that use real clocks, randomness or timers. */
export async function whereToLook(plan: Plan, workload: Workload): Promise<string> {
  const inClients: string[] = []
  const elsewhere = await outsideCalls(async () => {
    const { results } = await runTrial(plan, workload)
    for (const { kind, sink } of notesOf(results)) if (kind === 'unsimulated') inClients.push(sink!)
  })
  const calls = [...inClients, ...elsewhere]
  return calls.length === 0 ? unsteadyHint() : `look at ${calls.slice(0, MAX_CALLS).join(', ')}`
}

/** `first` is the result of the first run of the plan. */
export async function compareRun(expected: Reproduction, first: TrialResult): Promise<Likeness> {
  const { plan, workload, sameBuild, checkers } = expected
  const matches = expected.matchesEvents(first.digests) && expected.matchesHistory(first.digests)
  if (matches) return sameBuild === false ? 'other-build' : 'same'
  if (isShipped(workload)) return sameBuild === true ? 'diverged' : 'other-build'
  const second = await runTrial(plan, workload, checkers && { checkers })
  if (outcomeOf(first) !== outcomeOf(second)) return 'unsteady'
  const modules = [expected.librdkafka, first.digests.librdkafka]
  if (!modules.includes(undefined) && modules[0] !== modules[1]) return 'other-librdkafka'
  if (sameBuild !== true) return 'other-build'
  if (expected.lacksDigests === true) return 'same'
  return (expected.platform ?? THIS_PLATFORM) === THIS_PLATFORM ? 'other-code' : 'other-platform'
}

/** The parts of a result that two runs of a plan must share, including findings of the user's own checks. */
function outcomeOf({ digests, results }: TrialResult): string {
  const found = results.flatMap(({ findings }) => findings.map(({ anomaly, title }) => [anomaly, title]))
  return JSON.stringify([digests, results.map(({ verdict }) => verdict), found])
}
