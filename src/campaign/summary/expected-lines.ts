/** Tells which entries of `expectedFailures` a campaign has met, which it has not, and which have expired. */
import { count } from '../../base/text/words.ts'
import { entryName, hasExpired, whyNoEntry } from '../../config/expected-failure.ts'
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
        `${expires === undefined ? '' : `, accepted until ${expires}`}: ${reason}`,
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

/** The entries for the failures of the campaign, to be pasted into the definitions, or why a failure has none. */
export const proposedLines = ({ workloads, failures }: CampaignOutcome): readonly string[] =>
  Object.keys(workloads).flatMap(name => {
    const own = failures.filter(({ workload, entries }) => workload === name && entries !== undefined)
    const lines = new Set(own.flatMap(({ entries }) => entries!))
    const refusals = new Set(own.flatMap(({ anomaly }) => whyNoEntry(anomaly) ?? []))
    const heading = `to accept this for now, add to \`expectedFailures\` of ${name}, with your reason (further failures may then show):`
    const hasUntoldCause = own.some(({ entries, causes = [] }) =>
      entries!.some(line => line.includes(" cause: '") && !causes.some(({ code }) => line.includes(`'${code}'`))),
    )
    return [
      ...[...refusals].map(why => `in \`expectedFailures\` of ${name}, ${why}`),
      ...(lines.size === 0 ? [] : [heading, ...[...lines].map(line => `  ${line},`)]),
      ...(hasUntoldCause ? ['  // `cause` only helps to recognize this failure, and need not be the mistake'] : []),
    ]
  })
