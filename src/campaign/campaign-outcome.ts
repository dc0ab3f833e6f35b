/** The result of a finished campaign, as the summary on the terminal and the reporters receive it. */
import type { ReportedFailure } from '../replay/run-store/report-failure.ts'
import type { RiskReport } from '../../reports/report-model.ts'
import type { Sweep } from '../plan/sweep/sweep.ts'
import { asFlag, type NameSetting, namingOf } from './setting-names.ts'
import type { CampaignTotals } from './subjects/totals.ts'
import type { CampaignName, Ending } from './trial-record.ts'
import { count } from '../base/text/words.ts'
import type { ReasonCode } from '../../checkers/catalogue/reason-codes.ts'
import { reasonLine, type UnknownReason } from '../../checkers/verdict.ts'
import { completeSeedOf, seedOf } from '../stored/seeds/portable-seed.ts'
import type { SeedOrigin } from '../stored/seeds/seed-origin.ts'
import type { KnownCause } from '../../checkers/known-source.ts'

export interface CampaignOutcome {
  readonly totals: CampaignTotals
  readonly workloads: { readonly [workload: string]: CampaignTotals }
  /** What each workload checks, in words. Services have no entry. */
  readonly properties?: { readonly [workload: string]: string }
  /** The services whose own `check` has run. */
  readonly withOwnCheck?: readonly string[]
  /** The user's own workloads that `--seeds` has left without a trial. */
  readonly withoutTrial?: readonly string[]
  /** The simulated services that have passed their trials, of which none was an experiment of their sweep. */
  readonly withoutExperiment?: readonly string[]
  /** The workloads whose sweep has no experiment to run. They are not among `withoutExperiment`. */
  readonly withEmptySweep?: readonly string[]
  /** Whether remedies name the options of `runTrials`, and not flags. */
  readonly isOfRunTrials?: boolean
  /** The settings in words; absent for merged shards. */
  readonly settings?: readonly string[]
  /** Each failure once, whatever number of trials showed it. */
  readonly failures: readonly DistinctFailure[]
  /** Findings about the simulated servers alone that do not fail the campaign, each once. */
  readonly clusterBugs: readonly DistinctFailure[]
  /** The sweeps of services; absent: there is none. */
  readonly passes?: readonly (Sweep & { readonly workload: string })[]
  /** The reports that were written for risks after the last trial, by `riskKey`. */
  readonly riskReports?: { readonly [key: string]: RiskReport }
  readonly unknownTrials: readonly UnknownTrial[]
  readonly known: readonly KnownIssueFinding[]
  /** Findings of folded trials (folded-trials.ts), which `known` does not list, by their fix. */
  readonly unlistedKnown?: { readonly [fix: string]: number }
  /** Null: unknown, as for shards that ran at the same time. */
  readonly wallSeconds: number | null
  readonly campaign: CampaignName
  /** Number of trials that were to run; null: until stopped. */
  readonly planned: number | null
  /** The workload of each earlier failure that has recurred. `totals` and `planned` count these as trials. */
  readonly replayed?: readonly string[]
  readonly ended: Ending
  /**
   * What else keeps the campaign from passing, a sentence each: an interruption, or a mark (a count of how often
   * something rare was reached) below its required number.
   */
  readonly problems: readonly string[]
  /** Those of `problems` that say why the campaign proves nothing about a workload, with their codes. */
  readonly unknownReasons?: readonly UnknownReason[]
  /** An error in the user's own workload, which ended the campaign. */
  readonly mistake: string | null
}

/** Everything that keeps a campaign from passing, apart from failures and unknown verdicts. */
export const allProblems = ({ problems, mistake }: CampaignOutcome): readonly string[] =>
  mistake === null ? problems : [...problems, mistake]

/** The problems as the terminal shows them, each with its code if it has one. */
export const problemLines = ({ problems, unknownReasons = [] }: CampaignOutcome): readonly string[] =>
  problems.map(problem => reasonLine(unknownReasons.find(({ reason }) => reason === problem) ?? {}) ?? problem)

/** Failures, and then cluster bugs. */
export const allFound = ({ failures, clusterBugs }: CampaignOutcome): readonly DistinctFailure[] => [
  ...failures,
  ...clusterBugs,
]

export const trialsWith = (found: readonly DistinctFailure[]): number =>
  found.reduce((sum, { others, unlisted = 0 }) => sum + 1 + others.length + unlisted, 0)

const notFailing = (named: NameSetting): string =>
  `a cluster bug fails a run only with ${named('fail-on-cluster-bug', true)}`

export const NOT_FAILING = notFailing(asFlag)

/** One sentence about the cluster bugs of a campaign, if it has any. */
export function clusterBugLines(outcome: CampaignOutcome): readonly string[] {
  const { clusterBugs, totals } = outcome
  if (clusterBugs.length === 0) return []
  const share = `${trialsWith(clusterBugs)} of ${count(totals.trials, 'trial')}`
  return [`not your code: the simulated cluster broke a rule in ${share}; ${notFailing(namingOf(outcome))}`]
}

export interface DistinctFailure extends ReportedFailure {
  /** Replays the seed on any machine, as does the `command` of other trials, unknown trials and known issues. */
  readonly seedCommand?: string | undefined
  /** Further trials that failed for the same reason (`reasonOf` in same-failure.ts). */
  readonly others: readonly {
    readonly seed: string
    readonly portableSeed?: string | undefined
    readonly token: string | null
    readonly command?: string | undefined
    /** It looks alike, but was not traced, so its cause may be another. */
    readonly isUntraced?: true
  }[]
  /** Number of further ones among folded trials, whose seeds are not known; absent: none. */
  readonly unlisted?: number
}

/** A trial without a verdict. */
export interface UnknownTrial {
  readonly seed: string
  readonly workload: string
  readonly reason: string
  readonly reasonCode?: ReasonCode | undefined
  readonly command?: string
  readonly origin?: SeedOrigin | undefined
  readonly token?: string | undefined
  /** The event digest, which is empty if the trial has no result, and the number of events. */
  readonly digest?: string
  readonly events?: number
  /** The path of the HTML report, which the first trial of each workload and reason gets. */
  readonly report?: string | undefined
  /** False: `--unknown` accepts it. */
  readonly isFailing: boolean
}

/**
 * A known issue of Kafka that occurred in a trial, with its fix (the switch that corrects it) and a link to its
 * description.
 */
export interface KnownIssueFinding extends KnownCause {
  readonly seed: string
  readonly workload: string
  readonly anomaly: string
  readonly command?: string
}

/** "9 more trials fail alike"; undefined for a failure that occurred once. The JSON reporter lists their seeds. */
export function othersOf({ others, unlisted = 0 }: DistinctFailure): string | undefined {
  const all = others.length + unlisted
  if (all === 0) return undefined
  const { length: untraced } = others.filter(({ isUntraced }) => isUntraced)
  const doubt = untraced === 0 ? '' : ` (${untraced} not traced, so the cause may differ)`
  return `${count(all, 'more trial fails', 'more trials fail')} alike${doubt}`
}

/** The command for the seed of a failure, or else the seed, unless its text has that already. */
export const seedLines = ({
  seed,
  origin,
  seedCommand = completeSeedOf({ seed, origin }),
  text,
}: DistinctFailure): string[] => (text.includes(`  ${seedCommand}`) ? [] : [`  seed    ${seedCommand}`])

/** The text of a failure, with its seed and the number of other trials that failed for the same reason. */
export function failureText(failure: DistinctFailure): string {
  const others = othersOf(failure)
  const seed = failure.origin && failure.text.includes(seedOf(failure)) ? [] : seedLines(failure)
  return [failure.text, ...seed, ...(others === undefined ? [] : [`  others  ${others}`])].join('\n')
}
