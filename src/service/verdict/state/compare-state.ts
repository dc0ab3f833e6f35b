/**
 * Makes the state comparison: the final state of a trial's sinks (tables, topics and endpoints) must be one that the
 * service also reaches without faults, when it gets one step (input record or request) at a time. Most trials equal
 * their first reference run. For the others, each stage tries one harmless explanation, and only a difference that none
 * of them explains is reported.
 *
 * For example, two partitions have orders for the last seat. The trial gives it to order 8, and the first reference run
 * to order 7. The stage `tryOrders` sends order 8 first, and gets the trial's state, so the trial is valid. If both
 * orders have the seat, no stage gets that state, and the row is reported.
 */
import { differenceKey } from './state-uncertainty.ts'
import { invariant } from '../../../base/assert.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import {
  areWritesAttributed,
  byTimestamp,
  oppositeOrders,
  ordersFor,
  withTimestamps,
} from '../baseline/commit-order.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { isStored } from '../../side-effects.ts'
import { isAllowed, type SinkBehaviour, isAllowedLossOfStep } from '../acceptance/allowed-differences.ts'
import { type MayBeBatched, explainBatches, learnTimedBatches } from './batches.ts'
import { hasNoId, type RowDifference, rowsOf, signatureOf } from './row-differences.ts'
import { SinkComparer } from './sink-comparer.ts'
import { writersOf } from './state-evidence.ts'
import { isFailedRun, otherSelections, type TrialReferences } from '../trial-references.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { learnPositions, quickWithTrialOffsets, withTrialOffsets } from './stored-positions.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import { combineGuesses } from './combine-guesses.ts'
import { missingWriters, plausibilityOf } from './known-writers.ts'
import { type ComparedState, stateResult, type Suspects } from './state-result.ts'
import { expectsFailures } from '../../../config/expected-failure.ts'

interface ComparisonOptions {
  /** If false, differences are reported without the search for a harmless explanation. */
  readonly seeksExplanations: boolean
  /** The steps that the id check has reported. Their rows are left out, and other differences may follow from them. */
  readonly reported?: ReadonlySet<number>
  /** The sink of each repeat that the id check has reported. If the step is not in `reported`, only this row is left out. */
  readonly repeats?: readonly { readonly id: number; readonly sink: string }[]
  /** By lost step, the sinks in which it has its results all the same. Its rows there are compared. */
  readonly losses?: ComparedState['losses']
  /** If false, a loss is reported even if the definition allows it. */
  readonly acceptsLoss?: boolean
}

export async function compareState(
  givenReferences: TrialReferences,
  sinks: Sinks,
  definition: ResolvedService,
  options: ComparisonOptions,
) {
  const references = options.seeksExplanations ? await withTrialOffsets(givenReferences, sinks) : givenReferences
  const { order, selection } = references
  invariant(order.length === selection.effective.length, 'a reference run gets each effective step once')
  const runs = { baseline: await references.runs.baseline(), first: await references.cheapest() }
  const comparison = new StateComparison(references, sinks, definition, runs, options)
  return stateResult(comparison, await comparison.run(options.seeksExplanations))
}

/** Returns the sinks with any difference that no stage explains, whether or not it would prove a bug. */
export async function differingSinks(references: TrialReferences, sinks: Sinks, definition: ResolvedService) {
  const runs = { baseline: await references.runs.baseline(), first: await references.cheapest() }
  const comparison = new StateComparison(references, sinks, definition, runs, { seeksExplanations: true })
  const suspects = await comparison.run(true)
  return { differing: [...suspects.keys()], coverage: stateResult(comparison, suspects).coverage }
}

const withoutLoss = <T extends string>(allowed: readonly T[]) => allowed.filter(one => one !== 'never-handled')

class StateComparison implements ComparedState {
  readonly references: TrialReferences
  readonly sinks: Sinks
  readonly allowed: readonly string[]
  private readonly acceptsLoss: boolean
  private readonly repeats: NonNullable<ComparisonOptions['repeats']>
  readonly losses: ComparedState['losses']
  readonly hasFindings: boolean
  hasAllowedLoss = false
  readonly comparer: SinkComparer
  readonly baseline: RunObservation
  readonly excusedIds: ReadonlySet<number>
  actual: RunObservation
  expected: RunObservation
  readonly inOtherOrders = new Set<RunObservation>()
  readonly withOtherSteps = new Set<RunObservation>()
  readonly needsNoMissingWriters = new Map<string, ReadonlySet<RunObservation>>()
  readonly mayBeBatched = new Map<string, MayBeBatched | undefined>()
  private idle: RunObservation | undefined = undefined
  failedRun: RunObservation | undefined = undefined

  constructor(
    references: TrialReferences,
    sinks: Sinks,
    definition: ResolvedService,
    runs: { readonly baseline: RunObservation; readonly first: RunObservation },
    { acceptsLoss = true, reported = new Set(), repeats = [], losses = new Map() }: ComparisonOptions,
  ) {
    const { allowed } = definition
    const { trial, selection } = references
    this.references = references
    this.sinks = sinks
    this.allowed = allowed
    this.acceptsLoss = acceptsLoss
    this.repeats = repeats
    this.losses = losses
    this.hasFindings = reported.size > 0 && !expectsFailures(definition)
    this.comparer = new SinkComparer(sinks, trial, runs.baseline, allowed)
    this.baseline = runs.baseline
    this.excusedIds = new Set([
      ...selection.optional,
      ...reported,
      ...trial.steps.flatMap(one => (one.checks === 'none' ? one.id : [])),
    ])
    this.actual = trial
    this.expected = runs.first
  }

  async run(seeksExplanations: boolean): Promise<Suspects> {
    if (isFailedRun(this.expected)) this.expected = this.noteIfFailed(await this.references.serial('patient'))
    const { cachedTopics } = this.references
    if (cachedTopics.length > 0 || this.differ(this.expected, this.actual))
      this.learn(this.baseline, await this.references.runs.repeatedBaseline())
    // A cached topic is compared by the latest value of each key, like any sink that gets batches.
    for (const { topic } of cachedTopics) {
      const atOnce = this.noteIfFailed(await this.references.serial('at-once'))
      this.comparer.learnBatches(topic, await this.references.quick(), atOnce)
    }
    await learnTimedBatches(this.comparer, this.references)
    // A run with an equal state is proof, whereas leaving out a column or a sink weakens the check. So the stages that
    // seek such a run come early, and among them the short runs come before the long ones.
    const stages = [
      // The first run may be shared with other trials, and have another order, so the later stages cannot build on it.
      this.useOwnOrder,
      // Stored offsets would differ in every further run, and hide one that is otherwise equal.
      this.learnStoredOffsets,
      // Rows of a failed step could be mistaken for a batch, and no order explains a batch.
      this.tryOtherSteps,
      this.tryWithoutMissingWriters,
      this.tryBatches,
      this.tryOrders,
      this.tryTimestamps,
      // These two take as long as the trial. Late work may remove the difference, and then no column need be left out.
      this.waitLonger,
      this.useTrialTiming,
      // These leave out dates and whole sinks. They need the run with the trial's timing and the writers of its rows.
      this.learnChangedDates,
      this.excludeIdleWrites,
      // The longer trial may have further writes, which suggest new orders.
      this.tryOrders,
      // These orders are unlikely. They mainly show what depends on the order, and so makes the verdict unknown.
      this.tryOppositeOrders,
    ]
    let suspects = this.suspects()
    for (const stage of seeksExplanations ? stages : []) {
      if (suspects.size === 0 || this.failedRun !== undefined) break
      await stage.call(this, suspects)
      suspects = this.suspects()
    }
    return suspects
  }

  private async useOwnOrder(): Promise<void> {
    if (this.expected === (await this.references.cheapest())) this.expected = await this.references.quick()
  }

  private learnStoredOffsets(suspects: Suspects): Promise<void> {
    return learnPositions([...suspects.keys()], this.references, this.comparer, this.sinks)
  }

  /** The writes need not show whether a step that was dead-lettered, or got no response, has taken effect. */
  private async tryOtherSteps(suspects: Suspects): Promise<void> {
    const { selection, trial } = this.references
    const runWith = (steps: readonly CheckedStep[]) => quickWithTrialOffsets(this.references, steps, this.sinks)
    for (const steps of otherSelections(selection, trial, [...suspects.keys()]))
      if (this.suspects().size > 0) this.withOtherSteps.add(await runWith(steps))
    // A step may have all of its results or none, so one run for all sinks is tried first.
    for (const sinks of [
      this.comparer.sinksIn([this.expected, this.actual]),
      ...[...suspects.keys()].map(one => [one]),
    ]) {
      if (!sinks.some(sink => this.unexplained(sink).length > 0)) continue
      const differencesFrom = (run: RunObservation) =>
        sinks.flatMap(sink => this.differencesFrom(run, sink).map(one => `${sink} ${differenceKey(one)}`))
      const run = await combineGuesses(this.references, this.expected, runWith, differencesFrom)
      if (run !== undefined) this.withOtherSteps.add(run)
    }
    // A dead letter that has taken effect fails the trial, so a run with it proves nothing if one without it is equal.
    for (const run of Array.from(this.withOtherSteps)) {
      const sent = selection.possible.filter(({ id }) => run.steps.some(step => step.id === id))
      const added = sent.filter(step => !selection.effective.includes(step))
      const dead = added.filter(({ deadLetters }) => deadLetters.some(sink => this.sinks.of(sink).entry !== undefined))
      const explains = [...suspects.keys()].some(sink => this.differencesFrom(run, sink).length === 0)
      if (explains && dead.length > 0 && dead.length < added.length)
        this.withOtherSteps.add(await runWith(sent.filter(step => !dead.includes(step))))
    }
  }

  /** A step may rightly leave out a write that a later one replaces, as with the latest value of a key in a batch. */
  private async tryWithoutMissingWriters(suspects: Suspects): Promise<void> {
    for (const sink of suspects.keys()) {
      const explaining = new Set<RunObservation>()
      for (const run of this.withOtherSteps) {
        if (plausibilityOf(run, sink, this) !== 'refuted' || this.differencesFrom(run, sink).length > 0) continue
        const sent = run.steps.map(({ id }) => id)
        const missing = missingWriters(run, sink, this)
        const steps = this.references.selection.possible.filter(({ id }) => sent.includes(id) && !missing.includes(id))
        const without = await quickWithTrialOffsets(this.references, steps, this.sinks)
        if (!isFailedRun(without) && this.addsNoDifference(without, run, sink)) explaining.add(run)
      }
      this.needsNoMissingWriters.set(sink, explaining)
    }
  }

  /** Allowed differences count too, because the change of an omitted step would pass for an allowed repeat. */
  private addsNoDifference(other: RunObservation, run: RunObservation, sink: string): boolean {
    const [known, found] = [run, other].map(one =>
      this.comparer.differences(sink, one, this.actual).map(difference => rowsOf(difference).map(signatureOf).join()),
    )
    return found!.length <= known!.length && found!.every(one => known!.includes(one))
  }

  private async tryBatches(suspects: Suspects): Promise<void> {
    const { comparer, actual: trial, expected: serial } = this
    const atOnce = () => this.references.atOnce()
    for (const [sink, differences] of suspects) {
      const isUpdated = (this.behaviourOf(sink).changes?.updates.size ?? 0) > 0
      this.mayBeBatched.set(
        sink,
        await explainBatches({ sink, comparer, trial, serial, isUpdated, atOnce }, differences),
      )
    }
  }

  private async tryOrders(suspects: Suspects): Promise<void> {
    for (const sink of suspects.keys())
      for (const order of ordersFor(sink, this.references.selection.effective, this.actual.writes))
        if (this.unexplained(sink).length > 0) this.addOrder(await this.references.quick(order))
  }

  /**
   * The timestamps of the records may decide a result, as when the newest one wins. The run is quick and in virtual
   * time, so that no record is as old as a fault has made it: a service that drops old records must not be excused.
   * If the timestamps make it skip a write, that write must be one that a newer record replaces. The records are then
   * sent from the oldest to the newest.
   */
  private async tryTimestamps(suspects: Suspects): Promise<void> {
    const { order, trial } = this.references
    if (trial.realTime !== undefined || !trial.steps.some(({ timestamp }) => timestamp)) return
    const stamped = withTimestamps(order, trial.steps)
    const asSent = await this.references.quick(stamped)
    const changesIn = ({ writes }: RunObservation, sink: string): number =>
      writes.filter(write => write.hasChanged && isSameSink(this.sinks.endpointOf(write.sink), sink)).length
    const skips = [...suspects.keys()].some(sink => changesIn(asSent, sink) < changesIn(this.expected, sink))
    const run = skips ? await this.references.quick(byTimestamp(stamped)) : asSent
    if ([...suspects.keys()].some(sink => this.differencesFrom(run, sink).length === 0)) this.addOrder(run)
  }

  /** Replaces the trial with a repetition that waits longer, so that late work is not taken for a loss. */
  private async waitLonger(): Promise<void> {
    this.actual = (await this.references.longer()) ?? this.actual
  }

  /**
   * Repeats the reference run with the trial's timing. This input may lead to values that vary, or depend on time,
   * where the baseline had none.
   */
  private async useTrialTiming(): Promise<void> {
    const quick = this.expected
    // Such a run takes as long as the trial, so an earlier one is reused if its order leads to the same state.
    const known = this.references.runs.timedOrder?.(this.references.order)
    const order = known && !this.differ(quick, await this.references.quick(known)) ? known : undefined
    this.expected = this.noteIfFailed(await this.references.serial('as-trial', order))
    this.inOtherOrders.add(quick)
    if (!this.differ(quick, this.expected) || this.suspects().size === 0) return
    this.learn(await this.references.serial('patient', order), this.expected)
  }

  /** A date from the clock is the same in all runs until a day ends in one of them. */
  private async learnChangedDates(suspects: Suspects): Promise<void> {
    for (const sink of suspects.keys()) this.comparer.learnDates(sink, this.expected, this.actual)
  }

  /**
   * Excludes the sinks that the service writes the same way without any input. A trial has more instances and more
   * starts than a reference run, and each may announce itself there.
   */
  private async excludeIdleWrites(suspects: Suspects): Promise<void> {
    const { comparer, expected, baseline } = this
    const belongsToNoStep = (one: RowDifference): boolean => hasNoId(one) && writersOf(one, expected).length === 0
    for (const [sink, differences] of suspects) {
      if (!differences.some(belongsToNoStep)) continue
      const mayBeRepeated = (): boolean =>
        this.unexplained(sink).some(one => one.kind === 'repeated' && belongsToNoStep(one))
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

  /** Remembers a reference run that did not finish its input, which makes the comparison unknown. */
  private noteIfFailed(run: RunObservation): RunObservation {
    if (isFailedRun(run)) this.failedRun ??= run
    return run
  }

  private differ(run: RunObservation, other: RunObservation): boolean {
    return this.comparer.sinksIn([run, other]).some(sink => this.comparer.differences(sink, run, other).length > 0)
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
    if (found.length === 0) return []
    const withOtherSteps = [...this.withOtherSteps].filter(run => plausibilityOf(run, sink, this) === 'possible')
    const all = [found, ...[...this.inOtherOrders, ...withOtherSteps].map(run => this.differencesFrom(run, sink))]
    if (all.some(({ length }) => length === 0)) return []
    return all.find(differences => differences.every(({ laterMs }) => laterMs !== undefined)) ?? found
  }

  /** Compares the trial with one reference run, and leaves out the differences that are excused or allowed. */
  differencesFrom(reference: RunObservation, sink: string): readonly RowDifference[] {
    const { comparer, idle, actual } = this
    const idleRows = new Set(
      idle && this.isWritten(sink, idle) ? comparer.comparedRowsOf(idle, sink).map(signatureOf) : [],
    )
    const behaviour = this.behaviourOf(sink)
    const isExcused = (id: number): boolean =>
      this.repeats.some(one => one.id === id && one.sink === sink) ||
      (this.excusedIds.has(id) && this.losses.get(id)?.includes(sink) !== true)
    return comparer.differences(sink, reference, actual).filter(difference => {
      // An excused step excuses its own row, but not a row that other steps update too, such as a total.
      const isOwnRow = difference.kind !== 'changed' || behaviour.changes?.hasSharedRows !== true
      const rows = [...rowsOf(difference), ...(difference.keyHolders ?? [])]
      if (isOwnRow && rows.some(({ ids }) => ids.some(isExcused))) return false
      if (difference.kind === 'repeated' && idleRows.has(signatureOf(difference.actual!))) return false
      // An allowed loss is tested last, because it must be remembered and counted as a risk.
      const settings = this.sinks.of(sink)
      const lossless = { ...settings, allowed: withoutLoss(settings.allowed) }
      if (isAllowed(difference, behaviour, lossless, actual, withoutLoss(this.allowed))) return false
      const isLoss =
        isAllowed(difference, behaviour, settings, actual, this.allowed) ||
        isAllowedLossOfStep(difference, behaviour, actual, this.allowed)
      if (!this.acceptsLoss || !isLoss) return true
      this.hasAllowedLoss = true
      return false
    })
  }

  behaviourOf(sink: string): SinkBehaviour {
    const changes = this.baseline.rowHistory?.changes.get(sink) ?? this.expected.rowHistory?.changes.get(sink)
    return { changes, isSummed: this.comparer.modelOf(sink).method === 'sums' }
  }

  isWritten(sink: string, run: RunObservation): boolean {
    if (!isStored(sink)) return this.comparer.rowsOf(run, sink).length > 0
    return [...new Set(run.writes.map(write => write.sink))].some(written => isSameSink(written, sink))
  }
}
