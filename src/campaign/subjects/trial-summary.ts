/** What a campaign keeps of the result of a trial. */
import { notesOf } from '../../trial/users/notes.ts'
import { sinkCountsOf } from '../../trial/users/sink-counts.ts'
import { type TrialResult, whyUnknown } from '../../trial/trial-result.ts'
import type { ConditionResults } from '../../plan/conditions/condition-results.ts'
import type { Sweep } from '../../plan/sweep/sweep.ts'
import type { Note, SinkCounts, Verdict } from '../../../checkers/contract.ts'
import type { ReportedFailure } from '../../replay/run-store/report-failure.ts'
import type { TrialChoice } from '../../plan/generate-options.ts'
import type { Descent } from '../../plan/vary-plan.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import type { Reached } from '../../trial/coverage/situations.ts'
import type { ShrunkFailure } from '../../trial/shrink-failure.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import type { CodeCounts } from '../../base/runtime/code-counts.ts'
import type { DamageRisk } from '../../trial/users/damage-risks.ts'
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'
import type { OperationStats } from '../../history/operation-stats.ts'
import type { SeedOrigin } from '../../stored/seeds/seed-origin.ts'
import type { KnownCause } from '../../../checkers/known-source.ts'
import { type Assumption, assumptionsIn } from '../../../checkers/assumptions.ts'

export interface CampaignJob {
  readonly index: number
  readonly seed: string
  readonly workload: string
  /** Set for a varied plan. Its `seed` is only its name. */
  readonly descent?: Descent
}

/** Each experiment names the whole sweep, so that any shard or part of a file gives a table. */
export interface TrialExperiment {
  readonly faults: Experiment
  readonly isInjected: boolean
  /** As in `TriedExperiment`. */
  readonly isWeak?: boolean
  /** The injection points of a record, in their order. */
  readonly points: readonly string[]
  /** All experiments of the sweep, such as `kill before OffsetCommit`. */
  readonly sweep: readonly string[]
  /** As in `Sweep`. */
  readonly pruned?: number
}

export interface TrialSummary extends CampaignJob {
  /**
   * `sweep`: the whole sweep of a service's real processes. `replayed`: an earlier failure that has recurred. Each kind
   * has indices of its own. Absent: a simulated trial of the campaign's plan.
   */
  readonly kind?: 'sweep' | 'replayed'
  readonly verdict: Verdict
  readonly virtualUs: number
  readonly wallMs: number
  readonly events: number
  /** The operations that clients invoked. Absent if they are not known. */
  readonly operations?: number
  readonly stats?: OperationStats
  readonly digest: string
  /** How often rare events were reached, by the name of their mark. */
  readonly marks: MarkCounts
  /** Only in the search that learns. */
  readonly reached?: Reached
  /**
   * The allowed findings of users' checks by anomaly and reason: `handled-twice:accepted` by the workload's `allowed`,
   * `never-handled:by-kafka`. `anomalies` counts them, too.
   */
  readonly allowedOfUsers?: MarkCounts
  /** Counts by anomaly and status, `lost-write:allowed`. */
  readonly anomalies: { readonly [anomalyAndStatus: string]: number }
  /** Findings that a known issue of Kafka or of a client library explains. */
  readonly known: readonly (KnownCause & { readonly anomaly: string })[]
  /** Ids of the guarantees that the configuration gives. */
  readonly owed: readonly string[]
  /** Only of services: how many records have reached each place. */
  readonly sideEffects?: SinkCounts
  /** Only of simulated services. */
  readonly code?: CodeCounts
  /** Only of services: what they did badly without any fault. */
  readonly notes?: readonly Note[]
  /** Only of valid trials of services; absent: none. */
  readonly assumptions?: readonly Assumption[]
  /** Only of valid trials of services; absent: none. */
  readonly damage?: readonly DamageRisk[]
  /** Only of a service with a `command`: its experiments, which all together are one trial. */
  readonly pass?: Sweep
  /** Only of a simulated service: this trial is one experiment of its sweep. */
  readonly experiment?: TrialExperiment
  /** Only of a simulated service: what its plan has beside the options of the campaign and `experiment`. */
  readonly choice?: TrialChoice
  /** The number of this workload's trials in a default campaign. The first trial of a service does not know it. */
  readonly scheduleLength?: number
  /** So many of those are required, and the others search for risks. Absent if there is no such search. */
  readonly requiredLength?: number
  /** The trial belongs to a campaign that is longer than the default, and comes after the first `scheduleLength`. */
  readonly isAfterSchedule?: true
  /** True if the schedule has required trials after this one. Absent if all its trials are random. */
  readonly isBeforeLastRequired?: boolean
  /** No fault of the sweep fits the workload, as when it makes no request. The first trial does not know that yet. */
  readonly hasEmptySweep?: true
  /** The trial has run a share of the probes of a simulated service. */
  readonly hasProbes?: true
  /** Only of services and client libraries. */
  readonly conditions?: ConditionResults
  /** The failure is a duplicate, which does not end the campaign before the trial with this index. */
  readonly countsFrom?: number
  /** The code of the cause of a service's failure, before it was shrunk. */
  readonly cause?: string | undefined
  /** Is equal for failures that look alike before they are traced. Without it, the campaign never spares the trace. */
  readonly likeness?: string
  /** Enough earlier failures looked alike, so the cause of this one is not known. */
  readonly isUntraced?: true
  /** Only while a worker asks whether to shrink a service's failure. */
  readonly early?: {
    /** Empty if none is known, or if the failure was not traced. */
    readonly causes: readonly Cause[]
    /** Only of a random trial: an experiment with a lower index than this may be shrunk in its place. */
    readonly waitsUntil?: number
    /** The plan also fails without its faults. Only some early trials test this. */
    readonly needsNoFault?: boolean
  }
  /** The other failures of those experiments, which have their reports. */
  readonly furtherFailures?: readonly (ReportedFailure & { readonly reason: string; readonly isRepeated: boolean })[]
  /** Why the verdict is `unknown`. */
  readonly reason?: string
  readonly reasonCode?: ReasonCode | undefined
  /** These two repeat an unknown trial. Only one with a result has a token. */
  readonly origin?: SeedOrigin
  readonly token?: string | undefined
  readonly failure?: ShrunkFailure
  /** Replaces `failure` if only the simulated servers broke a rule. `verdict` is then about the user's code. */
  readonly clusterBug?: ShrunkFailure
  /** The failure as the worker has reported it; absent: the campaign makes the report. */
  readonly reported?: ReportedFailure
  /** The work on a failure has ended early. If a traced run has cost it its thread, no other thread may try one. */
  readonly unexplained?: { readonly why: string; readonly isUntraceable?: boolean }
  /** As in `CheckResult`: the campaign stops. */
  readonly isHopeless?: true
  /** The user's code has cost the trial its thread. Further trials would each take as long, and show no more. */
  readonly endsCampaign?: true
  /** The trial is only unknown because the fault or the condition that the user has named did not happen. */
  readonly isUntested?: true
  /** An interrupt has ended the trial, which therefore does not count. */
  readonly isAbandoned?: true
  /** Number of follow-ups that ran; absent: none. */
  readonly followUps?: number
  /** Anomalies that guides have found and that the configuration forbids; absent: none. */
  readonly guided?: readonly string[]
  /** The failure equals an earlier one of this campaign, and was not shrunk. */
  readonly isRepeated?: boolean
  /** Set when a second run had another digest. */
  readonly nondeterminism?: { readonly first: string; readonly second: string; readonly checkpoint: number }
  /** Stack of an error in Kafka Trial itself, which left the trial without a result. */
  readonly crash?: string
  /** An error in the user's own workload prevented a verdict. All further trials would have the same error. */
  readonly mistake?: {
    readonly message: string
    readonly hint?: string
    /** Present if the cause is a folder that cannot be written, and not the workload. */
    readonly code?: 'output'
  }
}

/** The summary of a trial that has ended before it had a result. */
export function withoutResult(job: CampaignJob, wallMs: number): TrialSummary {
  const nothingFound = { marks: {}, anomalies: {}, known: [], owed: [] }
  return { ...job, ...nothingFound, verdict: 'unknown', virtualUs: 0, wallMs, events: 0, digest: '' }
}

export function summaryOf(result: TrialResult, wallMs: number): Omit<TrialSummary, keyof CampaignJob> {
  const anomalies: { [name: string]: number } = {}
  const allowedOfUsers: { [name: string]: number } = {}
  for (const finding of result.findings) {
    const name = `${finding.anomaly}:${finding.status}`
    anomalies[name] = (anomalies[name] ?? 0) + 1
    if (finding.isUsers !== true || finding.status !== 'allowed') continue
    const why = `${finding.anomaly}:${finding.guarantee === null ? 'accepted' : 'by-kafka'}`
    allowedOfUsers[why] = (allowedOfUsers[why] ?? 0) + 1
  }
  const why = result.verdict === 'unknown' ? whyUnknown(result) : undefined
  const sideEffects = sinkCountsOf(result.results)
  const code = result.results.find(one => one.code !== undefined)?.code
  const notes = notesOf(result.results)
  const assumptions = result.verdict === 'valid' ? assumptionsIn(result.results) : []
  return {
    verdict: result.verdict,
    virtualUs: result.virtualUs,
    wallMs,
    events: result.digests.eventCount,
    operations: result.history.filter(({ type, process }) => type === 'invoke' && process !== 'nemesis').length,
    ...(result.stats && { stats: result.stats }),
    digest: result.digests.events,
    marks: result.marks,
    ...(result.reached === undefined ? {} : { reached: result.reached }),
    anomalies,
    known: result.findings.flatMap(finding =>
      finding.known === undefined ? [] : [{ anomaly: finding.anomaly, ...finding.known }],
    ),
    owed: result.owed,
    ...(Object.keys(allowedOfUsers).length === 0 ? {} : { allowedOfUsers }),
    ...(sideEffects === undefined ? {} : { sideEffects }),
    ...(code === undefined ? {} : { code }),
    ...(notes.length === 0 ? {} : { notes }),
    ...(assumptions.length === 0 ? {} : { assumptions }),
    ...(result.verdict === 'unknown' && result.results.some(({ isHopeless }) => isHopeless)
      ? { isHopeless: true }
      : {}),
    ...why,
  }
}
