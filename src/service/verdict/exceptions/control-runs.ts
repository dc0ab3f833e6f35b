/**
 * Tests the exceptions that rest only on the time of a write without an id, which a timer or a relay may have made. A
 * control run is a reference run without the steps in question. If it ends in the same state, they have had no effect.
 *
 * For example, a heartbeat writes to `totals`, and that table also changes during the equal records 2 and 5, but not 8.
 * 1. The table ends the same without all three. The heartbeat has made the writes, and the records stay `filtered`.
 * 2. It ends differently without all three, but record 8 makes no difference. The service has dropped record 8.
 * 3. The table cannot be compared. The records keep their exception, and a warning says that it is unconfirmed.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import type { ServiceBaseline } from '../../baseline/baseline.ts'
import { plannedOrder } from '../../baseline/commit-order.ts'
import type { ReferencePace } from '../../baseline/reference-runs.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type ObservedStep, type RunObservation, writesById } from '../../observation/observation.ts'
import { contentOfStep, isInProgress, unnamedWritesDuring } from '../../observation/step-writes.ts'
import { isStored } from '../../side-effects.ts'
import type { IdExceptions } from '../comparison.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { hasFailed, type TrialReferences } from '../trial-references.ts'

type Steps = readonly ObservedStep[]

/** What control runs have shown about some steps. The others keep their exceptions. */
interface Correction {
  readonly dropped?: Steps
  readonly handled?: Steps
  readonly unconfirmed?: Steps
}

export async function confirmExceptions(
  exceptions: IdExceptions,
  references: TrialReferences,
  { usedBy }: ServiceBaseline,
  sinks: Sinks,
): Promise<IdExceptions> {
  const { ignored = {}, withoutId = [] } = exceptions
  const { effective } = references.selection
  const controls = new ControlRuns(references, sinks, await references.runs.baseline())
  // A step of an input variant may be ignored even if an equal one is not.
  const filtered = effective.filter(one => ignored[one.id] === 'filtered' && !one.isVaried)
  const corrections = await controls.checkFiltered(filtered.filter(({ id }) => !withoutId.includes(id)))
  for (const [source, steps] of groupBy(effective, one => one.source)) {
    // A feed that is alone has been compared with a run without input already.
    const mayBeIgnored = !(source in usedBy) && steps.length < effective.length
    if (mayBeIgnored && steps.some(({ id }) => withoutId.includes(id)))
      corrections.push(await controls.checkFeed(steps))
  }
  const idsOf = (kind: keyof Correction) => corrections.flatMap(one => one[kind] ?? []).map(({ id }) => id)
  const [dropped, handled, unconfirmed] = [idsOf('dropped'), idsOf('handled'), idsOf('unconfirmed')]
  const corrected = new Set([...dropped, ...handled])
  return {
    ...exceptions,
    ...(unconfirmed.length > 0 && { unconfirmed }),
    ...(corrected.size > 0 && {
      ignored: Object.fromEntries(Object.entries(ignored).filter(([id]) => !corrected.has(Number(id)))),
      withoutId: [...withoutId.filter(id => !corrected.has(id)), ...handled],
    }),
  }
}

class ControlRuns {
  private readonly references: TrialReferences
  private readonly sinks: Sinks
  private readonly baseline: RunObservation

  constructor(references: TrialReferences, sinks: Sinks, baseline: RunObservation) {
    this.references = references
    this.sinks = sinks
    this.baseline = baseline
  }

  /** Ignored steps are in doubt if a sink has changed during an equal step. One run usually clears them all. */
  async checkFiltered(steps: Steps): Promise<Correction[]> {
    const suspects: { equal: Steps; written: readonly string[] }[] = []
    for (const [content, equal] of groupBy(steps, contentOfStep)) {
      const isEqual = (step: ObservedStep): boolean => contentOfStep(step) === content
      const run = this.baseline.steps.some(isEqual) ? this.baseline : await this.references.quick()
      const changes = run.steps.filter(isEqual).flatMap(this.changesDuring(run))
      if (changes.length > 0) suspects.push({ equal, written: changes.map(({ sink }) => sink) })
    }
    if (suspects.length === 0) return []
    const [all, allWritten] = [suspects.flatMap(one => one.equal), suspects.flatMap(one => one.written)]
    const states = await this.compare(await this.without([], 'quick'), await this.without(all, 'quick'), allWritten)
    if (states !== 'different') return states === 'same' ? [] : [{ unconfirmed: all }]
    const corrections: Correction[] = []
    for (const { equal, written } of suspects) corrections.push(await this.findDropped(equal, written))
    return corrections
  }

  /** These runs have the same length, so that a timer fires equally often in them. */
  private async findDropped(equal: Steps, written: readonly string[]): Promise<Correction> {
    const without = (steps: Steps) => this.without(steps, 'as-trial')
    const whole = await without([])
    const states = await this.compare(whole, await without(equal), written)
    if (states === 'same') return {}
    const during = this.changesDuring(whole)
    const inOrder = this.references.order.flatMap(({ id }) => equal.filter(step => step.id === id))
    const dropped = inOrder.filter(step => during(step).length === 0)
    if (states === 'unknown' || dropped.length === 0) return { unconfirmed: equal }
    // A timer may write the step's result later. Both runs lack the later steps, which could be dropped in its place.
    const rest = inOrder.slice(inOrder.indexOf(dropped[0]!))
    const ofFirst = await this.compare(await without(rest.slice(1)), await without(rest), written)
    return ofFirst === 'same'
      ? { dropped, handled: equal.filter(one => !dropped.includes(one)) }
      : { unconfirmed: equal }
  }

  /** The writes during the steps of a feed whose ids are in no result may be late work for another feed. */
  async checkFeed(steps: Steps): Promise<Correction> {
    const { source } = steps[0]!
    if (this.showsWork(this.baseline, source) || this.showsWork(await this.references.cheapest(), source)) return {}
    // A quick run may end before the relay has sent its last record.
    const [whole, control] = [await this.without([], 'patient'), await this.without(steps, 'patient')]
    const states = await this.compare(whole, control)
    if (states === 'different') return {}
    // A write may be overwritten, or change only values that are not compared. Records may be sent in any batches.
    const countWrites = (run: RunObservation): number =>
      this.changesIn(run).filter(({ sink }) => isStored(sink)).length +
      run.state.filter(({ place }) => !isStored(place) && this.sinks.of(place).role === 'result').length
    // The trial may have sent only those kinds of records that the service is allowed to ignore.
    const sent = new Set(steps.map(contentOfStep))
    const mayAllBeFiltered =
      steps.every(step => step.isVaried ?? step.mayBeFiltered) &&
      this.baseline.steps.some(step => step.source === source && !sent.has(contentOfStep(step)))
    const isIgnored = states === 'same' && countWrites(whole) <= countWrites(control) && !mayAllBeFiltered
    return isIgnored ? { dropped: steps } : { unconfirmed: steps }
  }

  /** Whether a write names a step of the feed, or each of several steps has a write before its commit. */
  private showsWork(run: RunObservation, source: string): boolean {
    const own = run.steps.filter(step => step.source === source)
    const [named, during] = [writesById(this.changesIn(run)), this.changesDuring(run)]
    const hasWrite = (step: ObservedStep): boolean => during(step).some(({ time }) => isInProgress(step, time))
    return own.some(({ id }) => named.has(id)) || (own.length > 1 && own.every(hasWrite))
  }

  private changesIn({ writes }: RunObservation) {
    return writes.filter(({ sink, hasChanged }) => hasChanged && this.sinks.of(sink).role === 'result')
  }

  private changesDuring(run: RunObservation) {
    const during = unnamedWritesDuring(run, this.changesIn(run))
    return ({ id }: ObservedStep) => during.get(id) ?? []
  }

  /** Trials with the same input share the runs in the planned order, but that order lacks the times of a trial. */
  private without(steps: Steps, pace: ReferencePace): Promise<RunObservation> {
    const { runs, selection, order } = this.references
    const planned =
      pace === 'as-trial' ? undefined : runs.plannedIds && plannedOrder(selection.effective, runs.plannedIds)
    const others = (planned ?? order).filter(({ id }) => !steps.some(step => step.id === id))
    return this.references.serial(pace, others)
  }

  /** @param written the sinks to compare; by default, all results */
  private async compare(run: RunObservation, control: RunObservation, written?: readonly string[]) {
    if (hasFailed(run) || hasFailed(control)) return 'unknown'
    const { sinks, baseline } = this
    const comparer = new SinkComparer(sinks, run, baseline)
    comparer.learn(baseline, await this.references.runs.repeatedBaseline())
    const compared = [...comparer.sinksIn([run, control]), ...run.undeclared]
      .filter(sink => sinks.of(sink).role === 'result')
      .filter(sink => written?.some(one => isSameSink(sinks.endpointOf(one), sink)) ?? true)
    if (compared.some(sink => comparer.differences(sink, run, control).length > 0)) return 'different'
    return compared.every(sink => comparer.modelOf(sink).method === 'rows') ? 'same' : 'unknown'
  }
}
