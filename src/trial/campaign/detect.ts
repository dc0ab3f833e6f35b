/** Measures how many trials it takes to find a defect, with the same plans that test the build without defects. */
import type { DefectId } from '../../config/defects.ts'
import { DEFAULT_GENERATE_OPTIONS, type FaultRate } from '../../plan/generate-options.ts'
import type { Means } from '../../plan/leave-out.ts'
import type { Plan } from '../../plan/plan.ts'
import { findWorkload, WORKLOADS } from '../../../workloads/index.ts'
import type { Search } from '../search/blocks.ts'
import { type EarlierTrial, runCampaign } from './campaign.ts'
import { runExcused } from '../excuse-findings.ts'
import type { Failure } from '../shrink-failure.ts'
import type { WorkerPool } from './worker-pool.ts'

/**
 * Every other trial uses the general workload, where close-up plans (small plans around one partition) are cheapest.
 */
const TURNS = WORKLOADS.flatMap(({ name }) =>
  name === DEFAULT_GENERATE_OPTIONS.workload ? [] : [DEFAULT_GENERATE_OPTIONS.workload, name],
)

export interface DetectOptions {
  readonly baseSeed: string
  /** `['black-box']`: the clients' view only; `['invariants']`: white-box. */
  readonly checkers: readonly string[]
  /** Limit of wall time; 0: no limit. */
  readonly timeMs: number
  readonly trials: number
  readonly jobs: number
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

export interface Detection {
  /** 1-based number of the first trial that fails because of the defect; undefined: none did. */
  readonly trials: number | undefined
  /** Number of trials that ran. */
  readonly tried: number
  readonly anomaly: string | undefined
  readonly failure: Failure | undefined
  /**
   * Earlier failures that the same plan shows without the defect. They are violations of the correct build and prove
   * nothing here.
   */
  readonly unrelated: readonly Failure[]
  /** Wall time of the trials themselves, summed over workers. */
  readonly busyMs: number
}

export async function detect(defect: DefectId, options: DetectOptions): Promise<Detection> {
  const began = Date.now()
  const unrelated: Failure[] = []
  let [busyMs, tried] = [0, 0]
  let earlier: EarlierTrial[] = []
  for (;;) {
    let first: { index: number; failure: Failure } | undefined
    const totals = await runCampaign({
      generate: {
        ...DEFAULT_GENERATE_OPTIONS,
        faultRate: options.faultRate ?? DEFAULT_GENERATE_OPTIONS.faultRate,
        defects: [defect],
      },
      workloads: TURNS,
      baseSeed: options.baseSeed,
      search: options.search ?? 'learning',
      earlier,
      trials: options.trials,
      jobs: options.jobs,
      timeMs: options.timeMs === 0 ? 0 : Math.max(1, options.timeMs - (Date.now() - began)),
      maxFailures: 1,
      checkers: options.checkers,
      shrinkBudget: options.shrinkBudget ?? 0,
      verifyEvery: 0,
      ...(options.pool === undefined ? {} : { pool: options.pool }),
      ...(options.without === undefined ? {} : { without: options.without }),
      onResult: (summary, sums) => {
        busyMs += summary.wallMs
        const { index, verdict, events, known, reached } = summary
        earlier.push({ index, verdict, events, known, isFailed: false, ...(reached === undefined ? {} : { reached }) })
        options.onTrial?.(tried + sums.trials)
        // Workers finish out of order: the smallest index counts.
        if (summary.failure !== undefined && (first === undefined || summary.index < first.index))
          first = { index: summary.index, failure: summary.failure }
      },
    })
    tried += totals.trials
    if (first === undefined)
      return { trials: undefined, tried, anomaly: undefined, failure: undefined, unrelated, busyMs }
    const { index, failure } = first
    if (await isFaultOfDefects(failure.plan, options.checkers))
      return { trials: index + 1, tried, anomaly: failure.finding.anomaly, failure, unrelated, busyMs }
    unrelated.push(failure)
    // The search goes on after the unrelated failure.
    earlier = earlier.filter(trial => trial.index <= index)
  }
}

/** True when these checkers find no violation in a run of the same plan without defects. */
export async function isFaultOfDefects(plan: Plan, checkers: readonly string[]): Promise<boolean> {
  return (await runExcused({ ...plan, defects: [] }, findWorkload(plan.workload)!, { checkers })).verdict !== 'invalid'
}
