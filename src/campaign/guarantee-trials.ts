/** Runs the trials of one row of `trial guarantees`, and keeps what they have shown. */
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../plan/generate-options.ts'
import type { ShrunkFailure } from '../trial/shrink-failure.ts'
import { runCampaign } from '../subjects/simulation/simulated-subject.ts'
import { addToTotals, type CampaignTotals, emptyTotals } from '../subjects/totals.ts'
import type { TrialSummary } from '../subjects/trial-summary.ts'
import type { WorkerPool } from '../subjects/simulation/executors/worker-pool.ts'
import type { GuaranteeRow } from './guarantee-row.ts'

/** A known issue of Kafka that broke a guarantee in trials of a row. */
export interface KnownIssueOfRow {
  /** The id of its fix. */
  readonly id: string
  readonly link: string
  readonly anomalies: readonly string[]
  readonly trials: number
  /** The first of these trials. */
  readonly first: { readonly seed: string; readonly generate: GenerateOptions }
}

/** Where the trials of a row run: one after another, so that none is wasted and a seed always gives the same row. */
export interface Lane {
  /** Undefined: this thread. */
  readonly pool: WorkerPool | undefined
  readonly baseSeed: string
  readonly signal: AbortSignal | undefined
  readonly onTrial: (row: GuaranteeRow) => void
}

export interface GuaranteeBatch {
  /** Part of the base seed; absent in the first batch of a row. */
  readonly name?: string
  /** The batch ends at its first failure, when it has `enough`, or after this many trials. */
  readonly maxTrials: number
  readonly enough?: (totals: CampaignTotals) => boolean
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

  async run(lane: Lane, { name, maxTrials, enough, ...batch }: GuaranteeBatch): Promise<void> {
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
      onResult: summary => {
        this.add(summary, generate)
        lane.onTrial(row)
      },
    })
  }

  private add(summary: TrialSummary, generate: GenerateOptions): void {
    addToTotals(this.totals, summary)
    if (summary.failure !== undefined) this.failures.push(summary.failure)
    for (const [id, link] of new Map(summary.known.map(({ mend, link: url }) => [mend, url]))) {
      const { anomalies = [], trials = 0, first = { seed: summary.seed, generate } } = this.issues.get(id) ?? {}
      const seen = summary.known.filter(({ mend }) => mend === id).map(({ anomaly }) => anomaly)
      this.issues.set(id, { id, link, anomalies: [...new Set([...anomalies, ...seen])], trials: trials + 1, first })
    }
  }
}
