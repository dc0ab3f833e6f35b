/** Runs the trials of one row of `trial guarantees`, and keeps what they have shown. */
import { setImmediate as turn } from 'node:timers/promises'
import { findWorkload } from '../../workloads/index.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../plan/generate-options.ts'
import { generatePlan } from '../plan/generate-plan.ts'
import type { Plan } from '../plan/plan.ts'
import { shrink } from '../plan/shrink/shrink.ts'
import { runAttributed } from '../trial/attribution/attribute-findings.ts'
import { tokenOf } from '../trial/input/resolve-token.ts'
import { unfiredFaults } from '../trial/pins/unfired-faults.ts'
import { type ShrunkFailure } from '../trial/shrink-failure.ts'
import { sizeOf } from '../trial/plan-size.ts'
import { firstWitness } from './subjects/simulation/campaign-trial.ts'
import { runCampaign } from './subjects/simulation/simulated-subject.ts'
import { addToTotals, emptyTotals } from './subjects/totals.ts'
import { summaryOf, type TrialSummary } from './subjects/trial-summary.ts'
import type { WorkerPool } from './subjects/simulation/executors/worker-pool.ts'
import type { GuaranteeRow } from './guarantee-row.ts'

/** A known issue of Kafka that broke a guarantee in trials of a row. */
export interface KnownIssueOfRow {
  /** The id of its fix. */
  readonly id: string
  readonly link: string
  readonly anomalies: readonly string[]
  readonly trials: number
  /** The plan of the first of these trials. */
  readonly first: Plan
}

export type RowPhase = 'stored plans' | 'random trials' | 'searching' | 'shrinking' | 'writing reports'

/** Where the trials of a row run: one after another, so that none is wasted and a seed always gives the same row. */
export interface Lane {
  /** Undefined: this thread. */
  readonly pool: WorkerPool | undefined
  readonly baseSeed: string
  readonly signal: AbortSignal | undefined
  /** Called before a phase begins, and after each run in it. */
  readonly onRun: (row: GuaranteeRow, phase: RowPhase) => void
}

export interface GuaranteeBatch {
  /** Part of the base seed; absent in the first batch of a row. */
  readonly name?: string
  /** Absent: random trials. */
  readonly phase?: RowPhase
  /** The batch ends at its first failure, when it has `enough`, or after this many trials. */
  readonly maxTrials: number
  readonly enough?: () => boolean
  readonly shrinkBudget: number
  /** As in `CampaignOptions`. */
  readonly witnesses?: readonly string[]
  /** Replaces settings of the row. */
  readonly generate?: Partial<GenerateOptions>
  readonly checkers?: readonly string[]
}

export class RowTrials {
  readonly row: GuaranteeRow
  readonly totals = emptyTotals()
  readonly failures: ShrunkFailure[] = []
  private readonly issues = new Map<string, KnownIssueOfRow>()

  constructor(row: GuaranteeRow) {
    this.row = row
  }

  get knownIssues(): readonly KnownIssueOfRow[] {
    // The witness shows the row's own issue.
    return [...this.issues.values()].filter(({ id }) => id !== this.row.knownIssue)
  }

  /** Runs a plan that is small already, in this thread. @returns its failure */
  async runPlan(
    lane: Lane,
    plan: Plan,
    { witnesses = [], checkers }: Pick<GuaranteeBatch, 'witnesses' | 'checkers'>,
  ): Promise<ShrunkFailure | undefined> {
    lane.onRun(this.row, 'stored plans')
    const result = await runAttributed(plan, findWorkload(plan.workload)!, checkers === undefined ? {} : { checkers })
    this.add({ index: 0, seed: plan.seed, workload: plan.workload, ...summaryOf(result, 0) }, () => plan)
    // Signals and the messages of workers wait for a turn of the event loop.
    await turn()
    const finding = firstWitness(result, witnesses)
    if (finding === undefined) return undefined
    // Without a budget the shrinker only lists the elements of the plan, which the report shows.
    const { remaining, removed, executions } = await shrink(plan, { budget: 0, fails: async () => false })
    const token = tokenOf(plan, result.digests, finding, unfiredFaults(plan, result))
    const size = sizeOf(plan, result.virtualUs)
    const shrinking = { remaining, removed, executions, before: size, after: size, cutShort: false }
    const failure = { token, finding, plan, result, ...shrinking }
    this.failures.push(failure)
    return failure
  }

  async run(lane: Lane, { name, maxTrials, enough, phase = 'random trials', ...batch }: GuaranteeBatch): Promise<void> {
    const { row } = this
    const generate: GenerateOptions = {
      ...DEFAULT_GENERATE_OPTIONS,
      workload: row.workload ?? DEFAULT_GENERATE_OPTIONS.workload,
      profile: row.profile,
      beyondBudget: row.beyondBudget,
      // Shrinking gives a counterexample Kafka's own timeouts.
      inProportion: batch.generate?.small === undefined,
      ...(row.families === undefined ? {} : { families: row.families }),
      ...(row.metadata === undefined ? {} : { metadata: row.metadata }),
      ...batch.generate,
    }
    lane.onRun(row, phase)
    await runCampaign({
      ...batch,
      generate,
      baseSeed: `${lane.baseSeed} ${row.id}${name === undefined ? '' : ` ${name}`}`,
      trials: maxTrials,
      jobs: 1,
      ...(lane.pool === undefined ? { ownWorkloads: [] } : { pool: lane.pool }),
      // The time is over at once, so `enough` alone decides.
      ...(enough === undefined ? { timeMs: 0 } : { timeMs: 1, enough }),
      maxFailures: 1,
      verifyEvery: 0,
      signal: lane.signal,
      onShrinking: () => lane.onRun(row, 'shrinking'),
      onResult: summary => {
        this.add(summary, () => generatePlan(summary.seed, generate, findWorkload(generate.workload)!))
        lane.onRun(row, phase)
      },
    })
  }

  private add(summary: TrialSummary, planOf: () => Plan): void {
    addToTotals(this.totals, summary)
    if (summary.failure !== undefined) this.failures.push(summary.failure)
    for (const [id, link] of new Map(summary.known.map(({ fix, link: url }) => [fix, url]))) {
      const { anomalies = [], trials = 0, first = planOf() } = this.issues.get(id) ?? {}
      const seen = summary.known.filter(({ fix }) => fix === id).map(({ anomaly }) => anomaly)
      this.issues.set(id, { id, link, anomalies: [...new Set([...anomalies, ...seen])], trials: trials + 1, first })
    }
  }
}
