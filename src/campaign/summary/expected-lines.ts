/** Tells which entries of `expectedFailures` a campaign has met, which it has not, and which have expired. */
import { coded, type UnknownReason } from '../../../checkers/verdict.ts'
import { count } from '../../base/text/words.ts'
import { entryName, hasExpired } from '../../config/expected-failure.ts'
import { entriesIn, today } from '../../trial/expected/expected-marks.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'
import { DEFAULT_TRIALS } from '../subjects/simulation/campaign-length.ts'

type Workloads = Pick<CampaignOutcome, 'workloads'>

/** Each entry, with the number of trials that have met it. For a `command`, runs are counted. */
export const expectedFailuresOf = ({ workloads }: Workloads) =>
  Object.entries(workloads).flatMap(([workload, { marks }]) =>
    entriesIn(marks).map(entry => ({ workload, ...entry, hasExpired: hasExpired(entry, today()) })),
  )

export const expectedLines = (outcome: Workloads): readonly string[] =>
  expectedFailuresOf(outcome).flatMap(({ workload, times, reason, expires, ...entry }) =>
    times === 0
      ? []
      : `${workload} failed as expected with ${entryName(entry)}, ${count(times, 'time')}` +
        `${expires === undefined ? '' : `, accepted until ${expires}`}: ${reason}` +
        (entry.cause === undefined ? ' (this entry has no cause, so it may have accepted another bug too)' : ''),
  )

export const expiredLines = (outcome: Workloads): readonly string[] =>
  expectedFailuresOf(outcome).flatMap(entry =>
    entry.hasExpired
      ? `the expected failure ${entryName(entry)} of ${entry.workload} expired after ${entry.expires}: ` +
        'fix it and remove its entry, or change `expires`'
      : [],
  )

/** A shard or a short campaign may just have missed a failure. */
export function unmetLines(outcome: CampaignOutcome): readonly string[] {
  const { campaign, ended, workloads, passes = [] } = outcome
  if (campaign.shard !== null || ended !== 'complete') return []
  const isWhole = (name: string): boolean =>
    campaign.schedules !== undefined ||
    workloads[name]!.trials >= DEFAULT_TRIALS ||
    passes.some(({ workload, isComplete }) => workload === name && isComplete)
  return expectedFailuresOf(outcome).flatMap(entry =>
    entry.times === 0 && !entry.hasExpired && isWhole(entry.workload)
      ? `warning: no trial of ${entry.workload} had the expected failure ${entryName(entry)}: ` +
        'if it is fixed, remove its entry'
      : [],
  )
}

/**
 * An entry without a cause accepts every bug with the same anomaly. If it meets all trials, the check may be switched
 * off, and no trial shows that it is not.
 */
export const whyEntriesHideAll = ({ workloads, passes = [] }: Workloads & Pick<CampaignOutcome, 'passes'>) =>
  Object.entries(workloads).flatMap(([name, { trials, valid, known, invalid, marks }]): UnknownReason[] => {
    const entry = entriesIn(marks).find(({ times, cause }) => times > 0 && cause === undefined)
    // The whole sweep of real processes counts as one trial.
    const sweep = trials > 1 ? undefined : passes.find(({ workload }) => workload === name)
    const tried = sweep?.tried.filter(({ faults, isInjected }) => faults > 0 && isInjected) ?? []
    const hasValid = valid + known > 0 || tried.some(({ verdict, isExpected }) => verdict === 'valid' && !isExpected)
    if (entry === undefined || hasValid || invalid > 0 || Math.max(trials, tried.length) < 2) return []
    const why = `no trial of ${name} was valid, and the entry ${entryName(entry)} has no cause, so it may hide any bug`
    return [coded('expected-unproven', `${why} with that anomaly`)]
  })
