/**
 * Confirms or corrects the exemptions for steps (input records and requests) whose ids are in no sink. A write without
 * an id is credited to the step during which it happens, but a timer or the relay of an outbox may have made it. A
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
import type { IdExemptions } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'
import { ControlRuns, type StepsEffect } from './control-runs.ts'
import type { Mutable } from '../../../base/mutable.ts'

type Steps = readonly ObservedStep[]

/** Says what control runs have shown about some steps. All other steps keep their exemptions. */
interface Correction {
  /** These steps have no effect although they need one, so they lose their exemptions. */
  readonly dropped?: Steps
  /** These steps seemed to be ignored, but make writes without ids. */
  readonly handled?: Steps
  /** These steps seemed to make writes, but have no effect, and need none. */
  readonly ignored?: Steps
  /** No run shows whether these steps have an effect, so they get a warning. */
  readonly unconfirmed?: Steps
  /** These steps make no write although equal steps do, so the trial is unknown. */
  readonly mayBeDropped?: Steps
}

/** Returns the exemptions, corrected for the filtered steps and for the feeds whose ids are in no result. */
export async function confirmExemptions(
  exemptions: IdExemptions,
  references: TrialReferences,
  { usedBy }: ServiceBaseline,
  sinks: Sinks,
  definition: ResolvedService,
): Promise<IdExemptions> {
  const { ignored = {}, withoutId = [] } = exemptions
  const { effective } = references.selection
  const checks = new ExemptionChecks(references, sinks, await references.runs.baseline())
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
  const newlyIgnored = idsOf('ignored').flatMap(id => (withoutId.includes(id) ? [[id, 'filtered'] as const] : []))

  const confirmed: Mutable<IdExemptions> = { ...exemptions }
  if (unconfirmed.length > 0) confirmed.unconfirmed = unconfirmed
  if (mayBeDropped.length > 0) confirmed.mayBeDropped = mayBeDropped
  if (corrected.size + newlyIgnored.length > 0) {
    const stillIgnored = Object.entries(ignored).filter(([id]) => !corrected.has(Number(id)))
    confirmed.ignored = Object.fromEntries([...newlyIgnored, ...stillIgnored])
    confirmed.withoutId = [...withoutId.filter(id => !corrected.has(id)), ...handled]
  }
  return confirmed
}

/**
 * A feed may only fill a cache for other input. If no result depends on that cache, the service behaves exactly like
 * one that drops the feed, so only `checked: true` in the definition can tell the two apart.
 */
function mayFillCache(source: string, { feeds }: ResolvedService): boolean {
  return feeds.some(({ name, checked }) => name === source && checked !== true)
}

const isChecked = ({ checks }: ObservedStep): boolean => checks === 'all'

const hasNoEffect = ({ state, extraWrites, hasOtherValues }: StepsEffect): boolean =>
  state === 'same' && extraWrites <= 0 && !hasOtherValues

/** A timer may fire once more in one of two runs, so extra writes only count if most of the steps can have made one. */
const provesEffect = ({ state, extraWrites }: StepsEffect, steps: Steps): boolean =>
  state === 'different' || extraWrites > Math.max(1, steps.length / 2)

class ExemptionChecks {
  private readonly references: TrialReferences
  private readonly sinks: Sinks
  private readonly baseline: RunObservation

  constructor(references: TrialReferences, sinks: Sinks, baseline: RunObservation) {
    this.references = references
    this.sinks = sinks
    this.baseline = baseline
  }

  /**
   * Checks the steps that the service seems to filter out. Such a step is suspect if, without faults, a sink has
   * changed during a step with the same content. One control run usually clears all suspects.
   */
  async checkFiltered(steps: Steps): Promise<Correction[]> {
    if (steps.length === 0) return []
    const { baseline, references } = this
    const [groups, filteredInBaseline] = [groupBy(steps, contentOfStep), filteredContents(baseline, this.sinks)]
    const fullRun = [...groups.keys()].every(content => filteredInBaseline.has(content))
      ? baseline
      : await references.serial('patient')
    const [byContent, during] = [groupBy(fullRun.steps, contentOfStep), this.changesDuring(fullRun)]
    const suspects = [...groups].flatMap(([content, equalSteps]) => {
      const changedSinks = (byContent.get(content) ?? []).flatMap(during).map(({ sink }) => sink)
      return changedSinks.length === 0 ? [] : { equalSteps, changedSinks }
    })
    if (suspects.length === 0) return []
    // Trials share the control run if it lacks all ignored steps, and not only those that one trial has sent.
    const leftOut = [...byContent].flatMap(([content, all]) =>
      groups.has(content) || filteredInBaseline.get(content) ? all : [],
    )
    const allChangedSinks = suspects.flatMap(({ changedSinks }) => changedSinks)
    const effect = await this.controlRunsOf(fullRun, allChangedSinks).effectOf(leftOut)
    if (effect.state !== 'different' && (await this.writersAmong(leftOut, fullRun, effect)).length === 0)
      return effect.state === 'same' ? [] : [{ unconfirmed: suspects.flatMap(({ equalSteps }) => equalSteps) }]
    const corrections: Correction[] = []
    for (const { equalSteps, changedSinks } of suspects)
      corrections.push(await this.findDropped(equalSteps, changedSinks))
    return corrections
  }

  /** Decides which of several steps with the same content the service has dropped: the cases 2 to 4 above. */
  private async findDropped(equalSteps: Steps, changedSinks: readonly string[]): Promise<Correction> {
    const fullRun = await this.references.serial('patient')
    const [controls, during] = [this.controlRunsOf(fullRun, changedSinks), this.changesDuring(fullRun)]
    const effect = await controls.effectOf(equalSteps)
    const inOrder = this.references.order.flatMap(({ id }) => equalSteps.filter(step => step.id === id))
    const dropped = inOrder.filter(step => during(step).length === 0)
    // This is returned if the runs below prove that the steps without a write have no effect, while the others have.
    const correction = { dropped, handled: equalSteps.filter(one => !dropped.includes(one)) }
    if (effect.state === 'different' && dropped.length > 0) {
      // A timer may write the step's result later. Both runs lack the later steps, which the service might drop
      // instead.
      const later = inOrder.slice(inOrder.indexOf(dropped[0]!) + 1)
      const { state } = await controls.effectOf(dropped.slice(0, 1), later)
      if (state !== 'unknown') return state === 'same' ? correction : { unconfirmed: equalSteps }
    }
    const writers = await this.writersAmong(equalSteps, fullRun, effect)
    if (writers.length === equalSteps.length) return correction
    if (writers.length === 0 && effect.state === 'same') return {}
    if (writers.length === 0 || dropped.length === 0) return { unconfirmed: equalSteps }
    if (writers.length === 1) return effect.state === 'same' ? { unconfirmed: equalSteps } : { mayBeDropped: dropped }
    const { state, extraWrites } = await controls.effectOf(dropped)
    // A service that writes after every tenth record does so during other steps if some are left out.
    const writersStillWrite = writers.every(this.writesBeforeCommit(await controls.without(dropped)))
    return writersStillWrite && state !== 'different' && extraWrites <= 0 ? correction : { mayBeDropped: dropped }
  }

  /**
   * Finds the steps that write, even if no compared value shows it. They have a write in two runs with different times,
   * and the control run lacks most of these writes.
   */
  private async writersAmong(steps: Steps, fullRun: RunObservation, effect: StepsEffect): Promise<Steps> {
    // The last batch of a relay may come just before the end of the input in one run, and after it in the other.
    const extra = Math.min(effect.extraWritesDuringInput, effect.state === 'same' ? effect.extraWrites : Infinity)
    // A send without `await` may follow the commit, but a single write there is more likely to be from a timer.
    const writersIn = (run: RunObservation, among: Steps): Steps => {
      const during = this.changesDuring(run)
      return among.filter(extra > 1 ? step => during(step).length > 0 : this.writesBeforeCommit(run))
    }
    const candidates = extra > 0 ? writersIn(fullRun, steps) : []
    if (candidates.length === 0) return []
    const { references } = this
    const other = await (fullRun === this.baseline ? references.runs.repeatedBaseline() : references.asTrial())
    const writers = writersIn(other, candidates)
    return extra > writers.length / 2 ? writers : []
  }

  /**
   * Checks a feed whose ids are in no result. The writes during its steps may be late work for another feed, so they do
   * not prove that the service handles this one.
   */
  async checkFeed(steps: Steps, mayOnlyFillCache: boolean): Promise<Correction> {
    const { baseline, references } = this
    const { source } = steps[0]!
    const ofBaseline = baseline.steps.filter(step => step.source === source)
    if (this.needsNoControlRun(baseline, source) || this.hasIdsIn(await references.cheapest(), source)) return {}
    // All trials share this run. It can only clear the feed, because a trial may send other values.
    if (ofBaseline.length > 0 && provesEffect(await this.controlRunsOf(baseline).effectOf(ofBaseline), ofBaseline))
      return {}
    // A quick run may end before the relay has sent its last record.
    const fullRun = await references.serial('patient')
    const controls = this.controlRunsOf(fullRun)
    const others = references.selection.effective.filter(step => step.source !== source)
    let effect = await controls.effectOf(steps)
    // Another feed may make up for this one, as when both create a row that is missing.
    if (hasNoEffect(effect) && others.length > 0) effect = await controls.effectOf(steps, others)
    if (provesEffect(effect, steps)) return {}
    // The trial may have sent only those kinds of records that the service is allowed to ignore.
    const sent = new Set(steps.map(contentOfStep))
    const mayAllBeFiltered =
      steps.every(step => step.isVaried ?? step.mayBeFiltered) && ofBaseline.some(one => !sent.has(contentOfStep(one)))
    if (!hasNoEffect(effect) || mayAllBeFiltered) return { unconfirmed: steps }
    const isExcused = mayOnlyFillCache && (await this.hasOtherInputResults(source, fullRun))
    return isExcused ? { ignored: steps, unconfirmed: steps } : { dropped: steps }
  }

  /** Whether other input that is checked has results. Otherwise a trial would pass without having checked any step. */
  private async hasOtherInputResults(source: string, fullRun: RunObservation): Promise<boolean> {
    const { baseline } = this
    const hasNamedResults = (run: RunObservation): boolean =>
      [...groupBy(run.steps, step => step.source)].some(
        ([other, steps]) => other !== source && steps.some(isChecked) && this.hasIdsIn(run, other),
      )
    if (hasNamedResults(baseline) || hasNamedResults(fullRun)) return true
    const checkedSteps = baseline.steps.filter(isChecked)
    const others = checkedSteps.filter(step => step.source !== source)
    return others.length > 0 && provesEffect(await this.controlRunsOf(baseline).effectOf(checkedSteps), others)
  }

  /**
   * The only feed of a trial has already been compared with a run without input. That is enough, unless a timer writes
   * and the runtime cannot make a run without input last as long as the trial.
   */
  private needsNoControlRun(run: RunObservation, source: string): boolean {
    const { runs, selection } = this.references
    if (this.hasIdsIn(run, source)) return true
    if (selection.effective.some(step => step.source !== source)) return false
    return runs.idle !== undefined || stepWrites(run, resultChanges(run, this.sinks)).deferred.length === 0
  }

  /** Whether a result of the run holds the id of a step of this feed or route. */
  private hasIdsIn(run: RunObservation, source: string): boolean {
    const named = writesById(resultChanges(run, this.sinks))
    return run.steps.some(step => step.source === source && named.has(step.id))
  }

  /** Returns a function that lists the changes without an id that the run has made during a step. */
  private changesDuring(run: RunObservation) {
    const during = unnamedWritesDuring(run, resultChanges(run, this.sinks))
    return ({ id }: ObservedStep) => during.get(id) ?? []
  }

  /** Returns a function that tells whether a change without an id came between a step's delivery and its commit. */
  private writesBeforeCommit(run: RunObservation) {
    const during = this.changesDuring(run)
    const writers = run.steps.filter(step => during(step).some(({ time }) => isInProgress(step, time)))
    return ({ id }: ObservedStep): boolean => writers.some(step => step.id === id)
  }

  private controlRunsOf(fullRun: RunObservation, changedSinks?: readonly string[]): ControlRuns {
    return new ControlRuns(fullRun, this.references.runs, this.sinks, changedSinks)
  }
}
