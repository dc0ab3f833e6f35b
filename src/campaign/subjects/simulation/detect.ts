/** Measures how many trials it takes to find a defect, with the same plans that test the build without defects. */
import { selectCheckers } from '../../../../checkers/index.ts'
import type { MetadataMode } from '../../../config/cluster.ts'
import type { DefectId } from '../../../catalogue/defects.ts'
import { belongsTo } from '../../../config/metadata-modes.ts'
import { DEFAULT_GENERATE_OPTIONS, type FaultRate } from '../../../plan/generate-options.ts'
import type { Means } from '../../../plan/leave-out.ts'
import { metadataOf } from '../../../plan/metadata-mode.ts'
import type { Plan } from '../../../plan/plan.ts'
import { findWorkload, WORKLOADS } from '../../../../workloads/index.ts'
import type { Search } from './search/blocks.ts'
import { nextStageEnd, type Pace, paceAfter } from '../../../trial/follow/follow-pace.ts'
import type { CampaignOptions, EarlierTrial } from './options.ts'
import { runCampaign } from './simulated-subject.ts'
import type { TrialSummary } from '../trial-summary.ts'
import { runAttributed } from '../../../trial/attribution/attribute-findings.ts'
import type { ShrunkFailure } from '../../../trial/shrink-failure.ts'
import type { WorkerPool } from './executors/worker-pool.ts'

/**
 * Every other trial uses the general workload, where single-partition plans (small plans around one partition) are
 * cheapest.
 */
const turnsIn = (mode: MetadataMode): readonly string[] =>
  WORKLOADS.filter(workload => belongsTo(workload, mode)).flatMap(({ name }) =>
    name === DEFAULT_GENERATE_OPTIONS.workload ? [] : [DEFAULT_GENERATE_OPTIONS.workload, name],
  )

export interface DetectOptions {
  readonly baseSeed: string
  /** Absent: KRaft, unless only ZooKeeper mode has the defect. */
  readonly metadata?: MetadataMode
  /** `['black-box']`: the clients' view, to which monitors lead; `['invariants']`: white-box. */
  readonly checkers: readonly string[]
  /** Limit of wall time; 0: no limit. */
  readonly timeMs: number
  readonly trials: number
  readonly jobs: number
  /** True: `jobs` is only the most. */
  readonly hasDefaultJobs?: boolean
  /** Executions for shrinking the failure; 0: none. */
  readonly shrinkBudget?: number
  readonly pool?: WorkerPool
  /** Leaves this search technique out of the plans (leave-out.ts). */
  readonly without?: Means
  /** Absent: the default. */
  readonly faultRate?: FaultRate
  /** Absent: `learning`. */
  readonly search?: Search
  readonly onTrial?: (trials: number) => void
}

export interface DefectDetection {
  /** Trials and follow-ups up to the first that fails because of the defect; undefined: none did. */
  readonly trials: number | undefined
  /** Number of trials and follow-ups that ran. */
  readonly tried: number
  readonly anomaly: string | undefined
  readonly failure: ShrunkFailure | undefined
  /**
   * Earlier failures that the same plan shows without the defect. They are violations of the correct build and prove
   * nothing here.
   */
  readonly unrelated: readonly ShrunkFailure[]
  /** Wall time of the trials themselves, summed over workers. */
  readonly busyMs: number
}

/** A trial of the search that has ended. */
type Ended = EarlierTrial & Pick<TrialSummary, 'followUps' | 'guided' | 'failure'>

/** Trials, and the follow-ups that ran for them. */
const executionsOf = (trials: readonly Ended[]): number =>
  trials.reduce((sum, { followUps = 0 }) => sum + 1 + followUps, 0)

export async function detect(defect: DefectId, options: DetectOptions): Promise<DefectDetection> {
  const began = Date.now()
  const isGuided = options.without !== 'follow-ups' && selectCheckers(options.checkers).monitors.length === 0
  const unrelated: ShrunkFailure[] = []
  let busyMs = 0
  let tried = 0
  let ended: Ended[] = []
  let stage: Stage = isGuided ? { end: nextStageEnd(0), pace: {} } : { end: Infinity }
  for (;;) {
    const timeMs = options.timeMs === 0 ? 0 : Math.max(1, options.timeMs - (Date.now() - began))
    await runCampaign({
      ...campaignOf(defect, { ...options, timeMs }, stage),
      earlier: ended,
      onResult: summary => {
        busyMs += summary.wallMs
        tried += 1 + (summary.followUps ?? 0)
        ended.push(endedOf(summary))
        options.onTrial?.(tried)
      },
    })
    // Workers finish out of order: the smallest index counts.
    const first = ended.sort((a, b) => a.index - b.index).find(({ failure }) => failure !== undefined)
    if (first?.failure !== undefined) {
      const { failure, ...passed } = first
      ended = [...ended.filter(({ index }) => index < first.index), passed]
      if (await isFaultOfDefects(failure.plan, options.checkers))
        return { trials: executionsOf(ended), tried, anomaly: failure.finding.anomaly, failure, unrelated, busyMs }
      // The search goes on after the unrelated failure.
      unrelated.push(failure)
    } else if (ended.length === stage.end && stage.end < options.trials) {
      stage = { end: nextStageEnd(stage.end), pace: paceAfter(ended.map(({ guided = [] }) => guided)) }
    } else return { trials: undefined, tried, anomaly: undefined, failure: undefined, unrelated, busyMs }
  }
}

/** A part of the search, up to a number of trials. Without `pace` no monitor guides it. */
interface Stage {
  readonly end: number
  readonly pace?: Pace
}

function campaignOf(defect: DefectId, options: DetectOptions, { end, pace }: Stage): Omit<CampaignOptions, 'onResult'> {
  const metadata = options.metadata ?? metadataOf({ defects: [defect] })
  return {
    ...options,
    generate: {
      ...DEFAULT_GENERATE_OPTIONS,
      faultRate: options.faultRate ?? DEFAULT_GENERATE_OPTIONS.faultRate,
      defects: [defect],
      metadata,
    },
    workloads: turnsIn(metadata),
    search: options.search ?? 'learning',
    trials: Math.min(options.trials, end),
    maxFailures: 1,
    shrinkBudget: options.shrinkBudget ?? 0,
    verifyEvery: 0,
    ...(pace === undefined ? {} : { follows: true, pace }),
  }
}

function endedOf({ index, verdict, events, known, reached, failure, followUps = 0, guided = [] }: TrialSummary): Ended {
  const optional = { ...(reached === undefined ? {} : { reached }), ...(failure === undefined ? {} : { failure }) }
  return { index, verdict, events, known, isFailed: false, followUps, guided, ...optional }
}

/** True when these checkers find no violation in a run of the same plan without defects. */
export async function isFaultOfDefects(plan: Plan, checkers: readonly string[]): Promise<boolean> {
  return (
    (await runAttributed({ ...plan, defects: [] }, findWorkload(plan.workload)!, { checkers })).verdict !== 'invalid'
  )
}
