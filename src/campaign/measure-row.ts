/**
 * Measures one row of `trial guarantees`. An unsafe row must show its anomaly. A safe row must show no violation, and
 * must have reached its marks: rare events, such as a retry, without which it proves nothing. Its control must fail
 * without the mechanism of the row. A row searches only if its stored plan is outdated, or if the user asks for it.
 */
import { count } from '../base/text/words.ts'
import { losesData } from '../nemesis/fault.ts'
import type { Plan } from '../plan/plan.ts'
import type { CampaignTotals } from './subjects/totals.ts'
import type { ShrunkFailure } from '../trial/shrink-failure.ts'
import type { GuaranteeRow } from './guarantee-row.ts'
import { type GuaranteeBatch, type KnownIssueOfRow, type Lane, RowTrials } from './guarantee-trials.ts'
import { type StoredPlans, withMechanism, withoutMechanism } from './stored-plans.ts'

/** Random trials of a safe row, by default and with `isFresh`. */
const FEW_TRIALS = 2
const LEAST_TRIALS = 20
/** A row that has not reached its marks runs up to this many times its least number of random trials. */
const PATIENCE = 6
/** Limit of trials in the search for a witness. */
const MAX_SEARCH_TRIALS = 2_000
/** Limit of failures that a search tries as the control of a row. */
const MAX_CONTROLS = 10
/** Executions for shrinking a witness. Small plans need a fraction of them. */
const WITNESS_SHRINK_BUDGET = 200
/** Executions for shrinking any other plan, which keeps its settings; `trial shrink` goes on from there. */
export const SHRINK_BUDGET = 30
/** Without its mechanism a row must break for clients, not only for invariants inside the cluster. */
export const BREAKING_CHECKERS: readonly string[] = ['black-box']

type RowVerdict =
  /** As expected. Trials that met a known issue of Kafka are listed apart, in `knownIssues`. */
  | 'holds'
  | 'witnessed'
  /** A guarantee was broken. */
  | 'broken'
  /** No witness was found. */
  | 'missing'
  /** No guarantee was broken, but too little happened to prove anything. */
  | 'unproven'
  /** The metadata mode cannot have the configuration. */
  | 'unavailable'

export interface RowOutcome {
  readonly row: GuaranteeRow
  readonly verdict: RowVerdict
  readonly totals: CampaignTotals
  /** The witness, or the failure that breaks the row. */
  readonly witness: ShrunkFailure | undefined
  /** Only for a safe row: how a plan that has passed fails without the mechanism. */
  readonly control?: ShrunkFailure | undefined
  /** Where the plan of the witness or of the control comes from. */
  readonly source?: 'stored' | 'searched' | undefined
  /** Ids of the unsafe rows whose plans have run with the configuration of this row. */
  readonly faced?: readonly string[]
  readonly knownIssues: readonly KnownIssueOfRow[]
  /** Required marks that were not reached. */
  readonly missedMarks: readonly string[]
  /** Other measurements, in sentences. */
  readonly notes: readonly string[]
}

export interface RowOptions {
  readonly plans: StoredPlans
  /** True: every witness is searched for and shrunk, and safe rows run more random trials. */
  readonly isFresh: boolean
  /** Run every row with its mechanism switched off, and expect a failure. */
  readonly withoutMechanism: boolean
  /** Absent: `MAX_SEARCH_TRIALS`. */
  readonly maxSearchTrials?: number
}

export class RowMeasurement {
  readonly trials: RowTrials
  private readonly row: GuaranteeRow
  private readonly lane: Lane
  private readonly options: RowOptions
  private readonly leastTrials: number
  private readonly maxTrials: number
  private readonly faced: string[] = []
  private source: RowOutcome['source']
  private control: ShrunkFailure | undefined
  /** The number of trials that a safe row must pass. */
  private required = Infinity

  constructor(row: GuaranteeRow, lane: Lane, options: RowOptions) {
    this.row = row
    this.lane = lane
    this.options = options
    this.trials = new RowTrials(row)
    this.leastTrials = options.isFresh ? (row.leastTrials ?? LEAST_TRIALS) : FEW_TRIALS
    this.maxTrials = options.maxSearchTrials ?? MAX_SEARCH_TRIALS
  }

  async measure(): Promise<RowOutcome> {
    if (this.row.lacks !== undefined) return { ...this.outcome('unavailable'), missedMarks: [] }
    if (this.options.withoutMechanism) return this.measureWithoutMechanism()
    return this.row.witnesses.length > 0 ? this.measureUnsafe() : this.measureSafe()
  }

  /** The outcome of a safe row, by all its trials so far. */
  safeOutcome(): RowOutcome {
    const { totals, failures } = this.trials
    const isProven = this.hasEnough() && this.control !== undefined && totals.unknown === 0
    const verdict = totals.invalid > 0 || failures.length > 0 ? 'broken' : isProven ? 'holds' : 'unproven'
    return this.outcome(verdict, notesOf(this.row, totals))
  }

  private outcome(verdict: RowVerdict, notes: readonly string[] = []): RowOutcome {
    const { row, source, control, faced, missedMarks } = this
    const { totals, knownIssues, failures } = this.trials
    return { row, verdict, totals, witness: failures[0], control, source, faced, knownIssues, missedMarks, notes }
  }

  private get missedMarks(): string[] {
    return this.row.marks.filter(mark => (this.trials.totals.marks[mark] ?? 0) === 0)
  }

  private get isOver(): boolean {
    return this.trials.failures.length > 0 || this.lane.signal?.aborted === true
  }

  private hasEnough(): boolean {
    return this.trials.totals.valid >= this.required && this.missedMarks.length === 0
  }

  private async measureSafe(): Promise<RowOutcome> {
    const { row, lane, trials } = this
    for (const id of row.faces ?? []) {
      const plan = this.options.plans.get(id)
      if (plan === undefined || this.isOver) continue
      await this.passes(plan)
      this.faced.push(id)
    }
    await this.findControl()
    if (this.isOver) return this.safeOutcome()
    this.required = trials.totals.valid + this.leastTrials
    const enough = (): boolean => this.hasEnough()
    await trials.run(lane, { maxTrials: PATIENCE * this.leastTrials, enough, shrinkBudget: SHRINK_BUDGET })
    return this.safeOutcome()
  }

  /** Runs a plan as a trial of a safe row. What its mechanism prevents breaks the row even if checkers allow it. */
  private async passes(plan: Plan): Promise<boolean> {
    const { row, lane, trials } = this
    const { valid } = trials.totals
    await trials.runPlan(lane, withMechanism(plan, row), { witnesses: row.without!.witnesses })
    return trials.totals.valid > valid && trials.failures.length === 0
  }

  private async findControl(): Promise<void> {
    const { row, lane } = this
    await this.tryControl(this.options.plans.get(row.id), 'stored')
    for (let nth = 0; nth < MAX_CONTROLS && this.control === undefined && !this.isOver; nth++) {
      const search = new RowTrials(row)
      const batch = this.breakingBatch()
      await search.run(lane, { ...batch, name: `control ${nth}`, generate: { ...batch.generate, ...row.search } })
      if (search.failures.length === 0) return
      await this.tryControl(search.failures[0]!.plan, 'searched')
    }
  }

  private async tryControl(plan: Plan | undefined, source: RowOutcome['source']): Promise<void> {
    if (plan === undefined || this.isOver) return
    const { row, lane } = this
    const { witnesses, marks = [] } = row.without!
    // A run without the mechanism is no trial of the row.
    const failure = await new RowTrials(row).runPlan(lane, withoutMechanism(plan, row), this.breakingBatch())
    if (failure === undefined || !witnesses.includes(failure.finding.anomaly)) return
    if (marks.some(mark => !failure.result.marks[mark]) || !(await this.passes(plan))) return
    this.control = failure
    this.source = source
  }

  private breakingBatch(): GuaranteeBatch {
    const { what: _what, marks: _marks, witnesses, ...generate } = this.row.without!
    const limits = { maxTrials: this.maxTrials, shrinkBudget: SHRINK_BUDGET }
    return { ...limits, phase: 'searching', witnesses, generate, checkers: BREAKING_CHECKERS }
  }

  private async findWitness(stored: Plan | undefined, search: GuaranteeBatch): Promise<ShrunkFailure | undefined> {
    const { lane, trials } = this
    if (stored !== undefined && !this.options.isFresh) await trials.runPlan(lane, stored, search)
    this.source = trials.failures.length > 0 ? 'stored' : 'searched'
    if (!this.isOver) await trials.run(lane, { ...search, phase: 'searching' })
    return trials.failures[0]
  }

  private async measureWithoutMechanism(): Promise<RowOutcome> {
    const { row } = this
    const stored = this.options.plans.get(row.id)
    const witness = await this.findWitness(stored && withoutMechanism(stored, row), this.breakingBatch())
    return { ...this.outcome(witness === undefined ? 'missing' : 'witnessed', [row.without!.what]), missedMarks: [] }
  }

  private async measureUnsafe(): Promise<RowOutcome> {
    const { row, lane, trials, maxTrials, leastTrials } = this
    const { totals, failures } = trials
    const witnesses = row.knownIssue === undefined ? row.witnesses : [...row.witnesses, row.knownIssue]
    const search = { maxTrials, witnesses, generate: row.search, shrinkBudget: WITNESS_SHRINK_BUDGET }
    const witness = await this.findWitness(this.options.plans.get(row.id), search)
    if (witness === undefined) return this.outcome('missing')
    // With `mayBreak`, the witness itself is a broken guarantee: the workload needs more than the row guarantees.
    const { status, anomaly } = witness.finding
    if (status === 'bad' && !(row.mayBreak === true && witnesses.includes(anomaly))) return this.outcome('broken')
    const verdict = this.missedMarks.length === 0 ? 'witnessed' : 'unproven'
    if (row.onlyByLossyCrash !== true) return this.outcome(verdict)
    if (!witness.plan.faults.some(({ action }) => losesData(action))) return this.outcome('broken')

    // The row also claims that nothing is lost without a lossy crash. Plans within the budget have none.
    const before = { ...totals }
    const generate = { beyondBudget: false }
    await trials.run(lane, { maxTrials: leastTrials, witnesses, generate, shrinkBudget: SHRINK_BUDGET })
    const ran = totals.trials - before.trials
    const note = `${count(ran - (totals.known - before.known), 'trial')} of these without a lossy crash`
    if (failures.length > 1)
      return { ...this.outcome('broken', [`${note}: records were lost, too`]), witness: failures[1] }
    return this.outcome(ran === leastTrials ? verdict : 'unproven', [`${note}: nothing lost`])
  }
}

function notesOf(row: GuaranteeRow, { marks }: CampaignTotals): string[] {
  if (row.id === 'clock-skew')
    return [
      `${count(marks['timestamp-minutes-off'] ?? 0, 'batch', 'batches')} had timestamps minutes off; ` +
        `a clock minutes off expired ${count(marks['retention-at-skewed-clock'] ?? 0, 'segment')}`,
    ]
  if (row.id === 'follower-reads')
    return [`consumers were sent to a follower ${count(marks['consumer-sent-to-follower'] ?? 0, 'time')}`]
  return []
}
