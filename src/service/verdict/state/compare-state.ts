/**
 * The state comparison: the final state of a trial's sinks must be one that the service also reaches without faults,
 * when it gets one step (input record or request) at a time. Most trials equal their first reference run. For the
 * others, each stage tries one harmless explanation, and only a difference that none of them explains is reported.
 *
 * For example, two partitions have orders for the last seat. The trial gives it to order 8, and the first reference run
 * to order 7. The stage `tryOrders` sends order 8 first, and gets the trial's state, so the trial is valid. If both
 * orders have the seat, no stage gets that state, and the row is reported.
 */
import { invariant } from '../../../base/assert.ts'
import type { SinkCoverage } from '../../../../checkers/sinks.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import { areWritesAttributed, commitOrder, oppositeOrders, ordersFor } from '../../baseline/commit-order.ts'
import { isSumColumn } from '../../baseline/summed-fields.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { isStored } from '../../side-effects.ts'
import { isAllowed, type SinkBehaviour, isAllowedLossOfStep } from '../acceptance/allowed-differences.ts'
import { type MayBeBatched, explainBatches } from './batches.ts'
import type { ShiftedTime, StateResult } from '../comparison.ts'
import { hasNoId, type RowDifference, rowsOf, signatureOf } from './row-differences.ts'
import { SinkComparer } from './sink-comparer.ts'
import { writersOf } from './state-evidence.ts'
import { isFailedRun, otherSelections, type TrialReferences } from '../trial-references.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { findMismatches } from './shared-values.ts'
import { learnPositions, withTrialOffsets } from './stored-positions.ts'
import { classifyDifferences } from './classify-differences.ts'
import { isPerProcessCall } from './process-calls.ts'
import { copiesWithoutId } from './copies-without-id.ts'

interface ComparisonOptions {
  /** If false, differences are reported without the search for a harmless explanation. */
  readonly confirms: boolean
  /** The steps that the id check has reported. Their rows are left out, and other differences may follow from them. */
  readonly reported?: ReadonlySet<number>
  readonly acceptsLoss?: boolean
}

export async function compareState(
  given: TrialReferences,
  sinks: Sinks,
  definition: ResolvedService,
  options: ComparisonOptions,
) {
  const references = options.confirms ? await withTrialOffsets(given, sinks) : given
  const { order, selection } = references
  invariant(order.length === selection.effective.length, 'a reference run gets each effective step once')
  const runs = { baseline: await references.runs.baseline(), first: await references.cheapest() }
  return new StateComparison(references, sinks, definition, runs, options).run(options.confirms)
}

const withoutLoss = <T extends string>(allowed: readonly T[]) => allowed.filter(one => one !== 'never-handled')

class StateComparison {
  private readonly references: TrialReferences
  private readonly sinks: Sinks
  private readonly allowed: readonly string[]
  /** Earlier releases did not compare clock times, so these only cause a warning for a definition of such a release. */
  private readonly warnsOfTimes: boolean
  private readonly acceptsLoss: boolean
  private readonly hasFindings: boolean
  private hasAllowedLoss = false
  private readonly comparer: SinkComparer
  private readonly baseline: RunObservation
  /** The ids of the optional, reported and unchecked steps, whose rows may hold anything. */
  private readonly excused: ReadonlySet<number>
  private actual: RunObservation
  /** The reference run in the order of the commits. */
  private expected: RunObservation
  private readonly inOtherOrders = new Set<RunObservation>()
  private readonly withOtherSteps = new Set<RunObservation>()
  private readonly batched = new Map<string, MayBeBatched | undefined>()
  private idle: RunObservation | undefined = undefined
  private failed: RunObservation | undefined = undefined

  constructor(
    references: TrialReferences,
    sinks: Sinks,
    { allowed, severities }: ResolvedService,
    runs: { readonly baseline: RunObservation; readonly first: RunObservation },
    { acceptsLoss = true, reported = new Set() }: ComparisonOptions,
  ) {
    const { trial, selection } = references
    this.references = references
    this.sinks = sinks
    this.allowed = allowed
    this.acceptsLoss = acceptsLoss
    this.hasFindings = reported.size > 0
    this.warnsOfTimes = severities.wrongTime !== severities.wrongState
    this.comparer = new SinkComparer(sinks, trial, runs.baseline, allowed)
    this.baseline = runs.baseline
    this.excused = new Set([
      ...selection.optional,
      ...reported,
      ...trial.steps.flatMap(one => (one.checks === 'none' ? one.id : [])),
    ])
    this.actual = trial
    this.expected = runs.first
  }

  async run(confirms: boolean): Promise<StateResult> {
    if (isFailedRun(this.expected)) this.expected = this.checked(await this.references.serial('patient'))
    const { cachedTopics } = this.references
    if (cachedTopics.length > 0 || this.differ(this.expected, this.actual))
      this.learn(this.baseline, await this.references.runs.repeatedBaseline())
    for (const { topic } of cachedTopics)
      this.comparer.learnBatches(topic, await this.references.quick(), (await this.references.atOnce())!)
    // A run with an equal state is proof, whereas leaving out a column or a sink weakens the check. So the stages that
    // seek such a run come early, and among them the short runs come before the long ones.
    const stages = [
      this.followProcesses,
      // A shared run has another order or other steps, so it cannot be the base of the later stages.
      this.runQuickly,
      // Stored offsets would differ in every further run, and hide one that is otherwise equal.
      this.followPositions,
      // Rows of a failed step could be mistaken for a batch, and no order explains a batch.
      this.tryOtherSteps,
      this.tryBatches,
      this.tryOrders,
      // These two take as long as the trial. Late work may remove the difference, and then no column is given up.
      this.waitLonger,
      this.keepTimes,
      // These leave out dates and whole sinks. They need the run with the trial's timing and the writers of its rows.
      this.followDates,
      this.watchIdle,
      // The longer trial may have further writes, which suggest new orders.
      this.tryOrders,
      // These orders are unlikely. They mainly show what depends on the order, and so makes the verdict unknown.
      this.tryOppositeOrders,
    ]
    let suspects = this.suspects()
    for (const stage of confirms ? stages : []) {
      if (suspects.size === 0 || this.failed !== undefined) break
      await stage.call(this, suspects)
      suspects = this.suspects()
    }
    return this.result(suspects)
  }

  private async followProcesses(suspects: Suspects): Promise<void> {
    const { comparer, baseline, expected, actual } = this
    for (const sink of suspects.keys())
      if (isPerProcessCall(run => comparer.rowsOf(run, sink), { baseline, expected, actual }))
        comparer.exclude(sink, 'per-process')
  }

  private async runQuickly(): Promise<void> {
    if (this.expected === (await this.references.cheapest())) this.expected = await this.references.quick()
  }

  private followPositions(suspects: Suspects): Promise<void> {
    return learnPositions([...suspects.keys()], this.references, this.comparer, this.sinks)
  }

  /** The writes need not show whether a step that was dead-lettered, or got no response, has taken effect. */
  private async tryOtherSteps(suspects: Suspects): Promise<void> {
    const { selection, trial } = this.references
    for (const steps of otherSelections(selection, trial, [...suspects.keys()]))
      if (this.suspects().size > 0)
        this.withOtherSteps.add(await this.references.quick(commitOrder(steps, trial.writes)))
  }

  private async tryBatches(suspects: Suspects): Promise<void> {
    const { comparer, actual: trial, expected: serial } = this
    const atOnce = () => this.references.atOnce()
    for (const [sink, differences] of suspects) {
      const isUpdated = (this.behaviourOf(sink).changes?.updates.size ?? 0) > 0
      this.batched.set(sink, await explainBatches({ sink, comparer, trial, serial, isUpdated, atOnce }, differences))
    }
  }

  private async tryOrders(suspects: Suspects): Promise<void> {
    for (const sink of suspects.keys())
      for (const order of ordersFor(sink, this.references.selection.effective, this.actual.writes))
        if (this.unexplained(sink).length > 0) this.addOrder(await this.references.quick(order))
  }

  private async waitLonger(): Promise<void> {
    this.actual = (await this.references.longer()) ?? this.actual
  }

  /**
   * Repeats the reference run with the trial's timing. This input may lead to values that vary, or depend on time,
   * where the baseline had none.
   */
  private async keepTimes(): Promise<void> {
    const quick = this.expected
    // Such a run takes as long as the trial, so an earlier one is reused if its order leads to the same state.
    const known = this.references.runs.timedOrder?.(this.references.order)
    const order = known && !this.differ(quick, await this.references.quick(known)) ? known : undefined
    this.expected = this.checked(await this.references.serial('as-trial', order))
    this.inOtherOrders.add(quick)
    if (!this.differ(quick, this.expected) || this.suspects().size === 0) return
    this.learn(await this.references.serial('patient', order), this.expected)
  }

  /** A date from the clock is the same in all runs until a day ends in one of them. */
  private async followDates(suspects: Suspects): Promise<void> {
    for (const sink of suspects.keys()) this.comparer.learnDates(sink, this.expected, this.actual)
  }

  /**
   * Excludes the sinks that the service writes the same way without any input. A trial has more instances and more
   * starts than a reference run, and each may announce itself there.
   */
  private async watchIdle(suspects: Suspects): Promise<void> {
    const { comparer, expected, baseline } = this
    const hasNoWriter = (one: RowDifference): boolean => hasNoId(one) && writersOf(one, expected).length === 0
    for (const [sink, differences] of suspects) {
      if (!differences.some(hasNoWriter)) continue
      const mayBeRepeated = (): boolean =>
        this.unexplained(sink).some(one => one.kind === 'repeated' && hasNoWriter(one))
      if (!mayBeRepeated() && comparer.differences(sink, baseline, expected).length > 0) continue
      const isSame = this.excludeIfIdle(sink, (this.idle ??= await this.references.idle(baseline)))
      // A timer that has not fired yet can only explain a repeated row, or a sink that the input does not change.
      if (mayBeRepeated() || (isSame && this.unexplained(sink).length > 0))
        this.excludeIfIdle(sink, (this.idle = await this.references.idle(this.actual)))
    }
  }

  /** @returns whether the sink ends the same with and without input */
  private excludeIfIdle(sink: string, idle: RunObservation): boolean {
    const { comparer, expected, baseline } = this
    const isSame = [baseline, expected].every(run => comparer.differences(sink, run, idle).length === 0)
    // A cleanup at the start that finds no row says nothing about the rows that a trial leaves.
    const changes = { ...idle, writes: idle.writes.filter(({ hasChanged }) => hasChanged) }
    if (isSame && this.isWritten(sink, isStored(sink) ? changes : idle)) comparer.exclude(sink, 'idle')
    return isSame
  }

  private async tryOppositeOrders(): Promise<void> {
    if (areWritesAttributed(this.actual)) return
    for (const order of oppositeOrders(this.references.selection.effective))
      this.addOrder(await this.references.quick(order))
  }

  private addOrder(run: RunObservation): void {
    if (!isFailedRun(run) && run.steps.length >= run.intervals.length) this.inOtherOrders.add(run)
  }

  private learn(first: RunObservation, second: RunObservation): void {
    if (!isFailedRun(first) && !isFailedRun(second)) this.comparer.learn(first, second)
  }

  private checked(run: RunObservation): RunObservation {
    if (isFailedRun(run)) this.failed ??= run
    return run
  }

  private differ(one: RunObservation, other: RunObservation): boolean {
    return this.comparer.sinksIn([one, other]).some(sink => this.comparer.differences(sink, one, other).length > 0)
  }

  private suspects(): Suspects {
    const all = this.comparer.sinksIn([this.expected, this.actual]).map(sink => [sink, this.unexplained(sink)] as const)
    return new Map(all.filter(([, { length }]) => length > 0))
  }

  /**
   * Returns the differences of a sink that no reference run explains. One run must explain the whole sink: if two rows
   * have the same seat number, each of them alone is correct in some order.
   */
  private unexplained(sink: string): readonly RowDifference[] {
    const found = this.differencesFrom(this.expected, sink)
    const others = found.length === 0 ? [] : [...this.inOtherOrders, ...this.withOtherSteps]
    const all = [found, ...others.map(run => this.differencesFrom(run, sink))]
    if (all.some(({ length }) => length === 0)) return []
    return all.find(differences => differences.every(({ laterMs }) => laterMs !== undefined)) ?? found
  }

  private differencesFrom(reference: RunObservation, sink: string): readonly RowDifference[] {
    const { comparer, idle, actual } = this
    const ofIdle = new Set(
      idle && this.isWritten(sink, idle) ? comparer.comparedRowsOf(idle, sink).map(signatureOf) : [],
    )
    const behaviour = this.behaviourOf(sink)
    return comparer.differences(sink, reference, actual).filter(one => {
      const isOwnRow = one.kind !== 'changed' || behaviour.changes?.hasSharedRows !== true
      if (isOwnRow && [...rowsOf(one), ...(one.rivals ?? [])].some(({ ids }) => ids.some(id => this.excused.has(id))))
        return false
      if (one.kind === 'repeated' && ofIdle.has(signatureOf(one.actual!))) return false
      const own = this.sinks.of(sink)
      const lossless = { ...own, allowed: withoutLoss(own.allowed) }
      if (isAllowed(one, behaviour, lossless, actual, withoutLoss(this.allowed))) return false
      const isLoss =
        isAllowed(one, behaviour, own, actual, this.allowed) ||
        isAllowedLossOfStep(one, behaviour, actual, this.allowed)
      if (!this.acceptsLoss || !isLoss) return true
      this.hasAllowedLoss = true
      return false
    })
  }

  private behaviourOf(sink: string): SinkBehaviour {
    const changes = this.baseline.rowHistory?.changes.get(sink) ?? this.expected.rowHistory?.changes.get(sink)
    return { changes, isSummed: this.comparer.modelOf(sink).method === 'sums' }
  }

  private isWritten(sink: string, run: RunObservation): boolean {
    if (!isStored(sink)) return this.comparer.rowsOf(run, sink).length > 0
    return [...new Set(run.writes.map(write => write.sink))].some(written => isSameSink(written, sink))
  }

  private result(suspects: Suspects): StateResult {
    const { comparer, actual: trial, expected: reference, failed } = this
    if (failed !== undefined) {
      const text = `the service did not finish the input of this trial without faults: ${failed.lastOutput}`
      const unknown = { code: 'reference-failed', text } as const
      return { differences: [], coverage: [], hasComparedValues: false, unused: [], unknown }
    }
    const { differences, times, excused, unknown } = this.classify(suspects)
    // Tables of reference data are compared too, but listing them would suggest that the input has tested them.
    const written = comparer
      .sinksIn([reference, trial])
      .filter(sink => this.behaviourOf(sink).changes ?? (this.isWritten(sink, trial) || suspects.has(sink)))
    const coverage = [...new Set([...written, ...trial.undeclared])].map(sink =>
      comparer.coverageOf(sink, [reference, trial]),
    )
    const isUnused = (sink: string): boolean =>
      [this.baseline, reference].every(run => !this.isWritten(sink, run) && comparer.rowsOf(run, sink).length === 0)
    const hasComparedValues = coverage.some(one => this.showsWork(one))
    const unused = [...suspects.keys()].filter(isUnused)
    const begun = this.begunSteps()
    const references = [reference, ...this.inOtherOrders, ...this.withOtherSteps]
    const copies = unknown === undefined ? copiesWithoutId(comparer, this.sinks, references, trial) : []
    const shiftedTimes = written.flatMap(sink => this.shiftedTimesIn(sink))
    const mismatches = findMismatches(comparer, this.sinks, [this.baseline, reference], trial)
    const indistinguishable = written
      .map(sink => ({ sink, amount: comparer.countIndistinguishable(sink, reference, trial) }))
      .filter(({ amount }) => amount > 0)
    return {
      differences,
      ...(indistinguishable.length > 0 && { indistinguishable }),
      ...(this.hasFindings && { isPartial: true }),
      ...(excused.size > 0 && { excused: Object.fromEntries(excused) }),
      ...(copies.length > 0 && { copies }),
      ...(begun.length > 0 && { begun }),
      ...(shiftedTimes.length > 0 && { shiftedTimes }),
      ...(mismatches.length > 0 && { mismatches }),
      ...(times.length > 0 && { times }),
      ...(this.hasAllowedLoss && { hasAllowedLoss: true }),
      coverage,
      hasComparedValues,
      unused,
      unknown,
    }
  }

  private classify(suspects: Suspects) {
    const { comparer, sinks, hasFindings, warnsOfTimes, actual: trial, expected: reference } = this
    const { selection, cachedTopics } = this.references
    const [inOtherOrders, withOtherSteps] = [[...this.inOtherOrders], [...this.withOtherSteps]]
    const runs = { trial, reference, sinks, selection, inOtherOrders, withOtherSteps }
    const all = [...suspects].map(([sink, found]) => {
      return { sink, found, behaviour: this.behaviourOf(sink), mayBeBatch: this.batched.get(sink) }
    })
    return classifyDifferences(all, runs, { comparer, cachedTopics, hasFindings, warnsOfTimes })
  }

  private shiftedTimesIn(sink: string): readonly ShiftedTime[] {
    const own = this.sinks.of(sink)
    const shifted = own.role === 'result' ? this.comparer.shiftedTimes(sink, this.expected, this.actual) : []
    return shifted
      .filter(one => !isAllowed(one, this.behaviourOf(sink), own, this.actual, this.allowed))
      .map(({ actual, laterMs }) => ({ sink, ids: actual!.ids, laterMs: laterMs! }))
      .filter(({ ids }) => !ids.some(id => this.excused.has(id)))
  }

  private begunSteps(): readonly number[] {
    const { expected, inOtherOrders, withOtherSteps } = this
    const effective = new Set(this.references.selection.effective.map(({ id }) => id))
    return (withOtherSteps.size === 0 ? [] : this.comparer.sinksIn([expected, this.actual])).flatMap(sink => {
      const runs = [expected, ...inOtherOrders, ...withOtherSteps]
      const explaining = runs.find(run => this.differencesFrom(run, sink).length === 0)
      const steps = explaining !== undefined && withOtherSteps.has(explaining) ? explaining.steps : []
      return steps.flatMap(({ id }) => (effective.has(id) ? [] : id))
    })
  }

  /**
   * Whether comparing this sink would show lost or repeated work. Where the input updates rows, comparing only their
   * keys and the times of the updates would not.
   */
  private showsWork({ sink, method, compared: all }: SinkCoverage): boolean {
    const compared = all.filter(column => !this.comparer.modelOf(sink).times?.includes(column))
    const { changes } = this.behaviourOf(sink)
    if (method === undefined) return false
    if (changes !== undefined)
      return changes.updates.size === 0 || compared.some(column => changes.updates.has(column) || isSumColumn(column))
    const { writes, intervals } = this.baseline
    const start = intervals[1]?.from ?? intervals[0]?.from ?? 0
    return !isStored(sink) && writes.some(write => write.time >= start && this.sinks.endpointOf(write.sink) === sink)
  }
}

/** The differences that are not yet explained, by sink. */
type Suspects = ReadonlyMap<string, readonly RowDifference[]>
