/**
 * Tests the exceptions that rest only on the time of a write without an id, which a timer or a relay may have made. A
 * control run is a reference run without the steps in question. If it ends in the same state, they have had no effect.
 *
 * For example, a heartbeat writes to `totals`, and that table also changes during the equal records 2 and 5, but not 8.
 * 1. The table ends the same without all three. The heartbeat has made the writes, and the records stay `filtered`.
 * 2. It ends differently without all three, but record 8 makes no difference. The service has dropped record 8.
 * 3. Records 2 and 5 make writes, but no run shows whether record 8 has a part in them. The trial is unknown.
 * 4. No record makes a write, but the table cannot be compared. The records stay `filtered`, with a warning.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { ServiceBaseline } from '../../baseline/baseline.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type ObservedStep, type RunObservation, writesById } from '../../observation/observation.ts'
import { contentOfStep, isInProgress, stepWrites, unnamedWritesDuring } from '../../observation/step-writes.ts'
import { filteredContents, resultChanges } from '../../observation/steps-without-effect.ts'
import type { IdExceptions } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'
import { ControlRuns, type Effect } from './control-runs.ts'

type Steps = readonly ObservedStep[]

/** What control runs have shown about some steps. The others keep their exceptions. */
interface Correction {
  readonly dropped?: Steps
  readonly handled?: Steps
  readonly ignored?: Steps
  readonly unconfirmed?: Steps
  readonly mayBeDropped?: Steps
}

export async function confirmExceptions(
  exceptions: IdExceptions,
  references: TrialReferences,
  { usedBy }: ServiceBaseline,
  sinks: Sinks,
  definition: ResolvedService,
): Promise<IdExceptions> {
  const { ignored = {}, withoutId = [] } = exceptions
  const { effective } = references.selection
  const checks = new ExceptionChecks(references, sinks, await references.runs.baseline())
  // A step of an input variant may be ignored even if an equal one is not.
  const filtered = effective.filter(one => ignored[one.id] === 'filtered' && !one.isVaried)
  const corrections = await checks.checkFiltered(filtered.filter(({ id }) => !withoutId.includes(id)))
  for (const [source, steps] of groupBy(effective, one => one.source))
    if (!(source in usedBy) && steps.some(({ id }) => withoutId.includes(id)))
      corrections.push(await checks.checkFeed(steps, mayFillCache(source, definition)))
  const idsOf = (kind: keyof Correction) => corrections.flatMap(one => one[kind] ?? []).map(({ id }) => id)
  const [dropped, handled, unconfirmed] = [idsOf('dropped'), idsOf('handled'), idsOf('unconfirmed')]
  const mayBeDropped = idsOf('mayBeDropped')
  const corrected = new Set([...dropped, ...handled])
  const added = idsOf('ignored').flatMap(id => (withoutId.includes(id) ? [[id, 'filtered'] as const] : []))
  return {
    ...exceptions,
    ...(unconfirmed.length > 0 && { unconfirmed }),
    ...(mayBeDropped.length > 0 && { mayBeDropped }),
    ...(corrected.size + added.length > 0 && {
      ignored: Object.fromEntries([...added, ...Object.entries(ignored).filter(([id]) => !corrected.has(Number(id)))]),
      withoutId: [...withoutId.filter(id => !corrected.has(id)), ...handled],
    }),
  }
}

/**
 * A feed may fill a cache for other input. If no result depends on that cache, the service does exactly what one does
 * that drops the feed, so only the definition can tell them apart.
 */
function mayFillCache(source: string, { feeds }: ResolvedService): boolean {
  return feeds.some(({ name, checked }) => name === source && checked !== true)
}

const isChecked = ({ checks }: ObservedStep): boolean => checks === 'all'

const isNone = ({ state, extraWrites, hasOtherValues }: Effect): boolean =>
  state === 'same' && extraWrites <= 0 && !hasOtherValues

/** A timer may fire once more in one of two runs, so further writes must be about as many as the steps. */
const showsWork = ({ state, extraWrites }: Effect, steps: Steps): boolean =>
  state === 'different' || extraWrites > Math.max(1, steps.length / 2)

class ExceptionChecks {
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
    if (steps.length === 0) return []
    const { baseline, references } = this
    const [groups, known] = [groupBy(steps, contentOfStep), filteredContents(baseline, this.sinks)]
    const whole = [...groups.keys()].every(content => known.has(content))
      ? baseline
      : await references.serial('patient')
    const [byContent, during] = [groupBy(whole.steps, contentOfStep), this.changesDuring(whole)]
    const suspects = [...groups].flatMap(([content, equal]) => {
      const written = (byContent.get(content) ?? []).flatMap(during).map(({ sink }) => sink)
      return written.length === 0 ? [] : { equal, written }
    })
    if (suspects.length === 0) return []
    // Trials share the control run if it lacks all ignored steps, and not only those that one trial has sent.
    const leftOut = [...byContent].flatMap(([content, all]) => (groups.has(content) || known.get(content) ? all : []))
    const allWritten = suspects.flatMap(({ written }) => written)
    const effect = await this.controlsOf(whole, allWritten).effectOf(leftOut)
    if (effect.state !== 'different' && (await this.writersAmong(leftOut, whole, effect)).length === 0)
      return effect.state === 'same' ? [] : [{ unconfirmed: suspects.flatMap(({ equal }) => equal) }]
    const corrections: Correction[] = []
    for (const { equal, written } of suspects) corrections.push(await this.findDropped(equal, written))
    return corrections
  }

  private async findDropped(equal: Steps, written: readonly string[]): Promise<Correction> {
    const whole = await this.references.serial('patient')
    const [controls, during] = [this.controlsOf(whole, written), this.changesDuring(whole)]
    const effect = await controls.effectOf(equal)
    const inOrder = this.references.order.flatMap(({ id }) => equal.filter(step => step.id === id))
    const dropped = inOrder.filter(step => during(step).length === 0)
    const found = { dropped, handled: equal.filter(one => !dropped.includes(one)) }
    if (effect.state === 'different' && dropped.length > 0) {
      // A timer may write the step's result later. Both runs lack the later steps, which could be dropped in its place.
      const later = inOrder.slice(inOrder.indexOf(dropped[0]!) + 1)
      const { state } = await controls.effectOf(dropped.slice(0, 1), later)
      if (state !== 'unknown') return state === 'same' ? found : { unconfirmed: equal }
    }
    const writers = await this.writersAmong(equal, whole, effect)
    if (writers.length === equal.length) return found
    if (writers.length === 0 && effect.state === 'same') return {}
    if (writers.length === 0 || dropped.length === 0) return { unconfirmed: equal }
    if (writers.length === 1) return effect.state === 'same' ? { unconfirmed: equal } : { mayBeDropped: dropped }
    const { state, extraWrites } = await controls.effectOf(dropped)
    // A service that writes after every tenth record does so during other steps if some are left out.
    const keepWrites = writers.every(this.writesBeforeCommit(await controls.without(dropped)))
    return keepWrites && state !== 'different' && extraWrites <= 0 ? found : { mayBeDropped: dropped }
  }

  /**
   * Finds the steps that write, even if no compared value shows it. They have a write in two runs with different times,
   * and the control run lacks most of these writes.
   */
  private async writersAmong(steps: Steps, whole: RunObservation, effect: Effect): Promise<Steps> {
    // The last batch of a relay may come just before the end of the input in one run, and after it in the other.
    const extra = Math.min(effect.extraPromptWrites, effect.state === 'same' ? effect.extraWrites : Infinity)
    // A send without `await` may follow the commit, but a single write there is more likely to be from a timer.
    const writersIn = (run: RunObservation, among: Steps): Steps => {
      const during = this.changesDuring(run)
      return among.filter(extra > 1 ? step => during(step).length > 0 : this.writesBeforeCommit(run))
    }
    const candidates = extra > 0 ? writersIn(whole, steps) : []
    if (candidates.length === 0) return []
    const { references } = this
    const other = await (whole === this.baseline ? references.runs.repeatedBaseline() : references.asTrial())
    const writers = writersIn(other, candidates)
    return extra > writers.length / 2 ? writers : []
  }

  /** The writes during the steps of a feed whose ids are in no result may be late work for another feed. */
  async checkFeed(steps: Steps, mayBeCache: boolean): Promise<Correction> {
    const { baseline, references } = this
    const { source } = steps[0]!
    const ofBaseline = baseline.steps.filter(step => step.source === source)
    if (this.needsNoControl(baseline, source) || this.isNamedIn(await references.cheapest(), source)) return {}
    // All trials share this run. It can only clear the feed, because a trial may send other values.
    if (ofBaseline.length > 0 && showsWork(await this.controlsOf(baseline).effectOf(ofBaseline), ofBaseline)) return {}
    // A quick run may end before the relay has sent its last record.
    const whole = await references.serial('patient')
    const controls = this.controlsOf(whole)
    const others = references.selection.effective.filter(step => step.source !== source)
    let effect = await controls.effectOf(steps)
    // Another feed may make up for this one, as when both create a row that is missing.
    if (isNone(effect) && others.length > 0) effect = await controls.effectOf(steps, others)
    if (showsWork(effect, steps)) return {}
    // The trial may have sent only those kinds of records that the service is allowed to ignore.
    const sent = new Set(steps.map(contentOfStep))
    const mayAllBeFiltered =
      steps.every(step => step.isVaried ?? step.mayBeFiltered) && ofBaseline.some(one => !sent.has(contentOfStep(one)))
    if (!isNone(effect) || mayAllBeFiltered) return { unconfirmed: steps }
    const isExcused = mayBeCache && (await this.hasResultsBeside(source, whole))
    return isExcused ? { ignored: steps, unconfirmed: steps } : { dropped: steps }
  }

  /** Whether other input that is checked has results. Otherwise a trial would pass without having checked any step. */
  private async hasResultsBeside(source: string, whole: RunObservation): Promise<boolean> {
    const { baseline } = this
    const hasNamedResults = (run: RunObservation): boolean =>
      [...groupBy(run.steps, step => step.source)].some(
        ([other, steps]) => other !== source && steps.some(isChecked) && this.isNamedIn(run, other),
      )
    if (hasNamedResults(baseline) || hasNamedResults(whole)) return true
    const checked = baseline.steps.filter(isChecked)
    const others = checked.filter(step => step.source !== source)
    return others.length > 0 && showsWork(await this.controlsOf(baseline).effectOf(checked), others)
  }

  /**
   * A feed that is alone has been compared with a run without input already. That suffices unless a timer writes, and
   * the runtime has not made that run as long as the other.
   */
  private needsNoControl(run: RunObservation, source: string): boolean {
    const { runs, selection } = this.references
    if (this.isNamedIn(run, source)) return true
    if (selection.effective.some(step => step.source !== source)) return false
    return runs.idle !== undefined || stepWrites(run, resultChanges(run, this.sinks)).deferred.length === 0
  }

  private isNamedIn(run: RunObservation, source: string): boolean {
    const named = writesById(resultChanges(run, this.sinks))
    return run.steps.some(step => step.source === source && named.has(step.id))
  }

  private changesDuring(run: RunObservation) {
    const during = unnamedWritesDuring(run, resultChanges(run, this.sinks))
    return ({ id }: ObservedStep) => during.get(id) ?? []
  }

  private writesBeforeCommit(run: RunObservation) {
    const during = this.changesDuring(run)
    const writers = run.steps.filter(step => during(step).some(({ time }) => isInProgress(step, time)))
    return ({ id }: ObservedStep): boolean => writers.some(step => step.id === id)
  }

  private controlsOf(whole: RunObservation, written?: readonly string[]): ControlRuns {
    return new ControlRuns(whole, this.references.runs, this.sinks, written)
  }
}
