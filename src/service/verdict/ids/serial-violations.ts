/**
 * Checks that, without faults, each step (input record or request) changes each of its results once. A comparison with
 * a reference run cannot show that, because that run makes the same mistake.
 *
 * For example, most orders change the table `bills` and call the bank, when they are sent one at a time.
 * 1. Order 7 only calls the bank, because its insert conflicts with another row. It has missed `bills`.
 * 2. Order 8 changes only the topic `refunds`, which no order reaches together with the others. These sinks exclude
 *    each other, so it has missed none.
 * 3. Order 9 makes two equal calls. That is a repeat, which the id check also finds if the calls have its id.
 */
import { groupBy } from '../../../base/group-by.ts'
import { parseSink } from '../../../base/sink-name.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type LocatedStep, locateSteps } from '../../observation/locate-steps.ts'
import { type ObservedStep, type RunObservation, writesById } from '../../observation/observation.ts'
import { contentOfStep, sendersOf, stepWrites, unnamedWritesDuring } from '../../observation/step-writes.ts'
import type { SerialViolation } from '../comparison.ts'
import { ControlRuns, hasNoEffect } from '../exemptions/control-runs.ts'
import { signatureOf } from '../state/row-differences.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import type { CheckedStep } from './check-ids.ts'

interface StepWithSinks extends LocatedStep {
  readonly changed: ReadonlySet<string>
  /** Also has the sinks that a timer or a relay may have written during the step. */
  readonly mayHaveChanged: ReadonlySet<string>
}

/** Steps are alike if they have one feed or route. The definition tells the steps of an entity apart. */
const kindOf = ({ source, kind, entity, sample }: ObservedStep): string =>
  `${source} ${kind} ${entity === undefined ? '' : sample}`

/** The trial's own changes to the input, and steps that the service has refused, need no particular result. */
const needsResults = (step: LocatedStep): boolean =>
  step.isRequired && step.isAcknowledged && step.deadLetters.length === 0 && !step.isVaried && !step.isLarge

/** Returns the changes of results. Any step of an entity may write the id of another, so these ids are left out. */
function changesIn(run: RunObservation, sinks: Sinks) {
  const ofEntities = new Set(run.steps.flatMap(({ id, follows }) => (follows === undefined ? [] : [id, follows])))
  const isResult = (sink: string): boolean =>
    sinks.of(sink).role === 'result' &&
    !run.intermediate.has(sink) &&
    !run.undeclared.includes(sink) &&
    parseSink(sink).name !== ''
  const changes = run.writes
    .filter(write => (write.hasChanged || write.isEqual) && !write.isUndeclared && isResult(write.sink))
    .map(write => ({
      ...write,
      sink: sinks.endpointOf(write.sink),
      ids: new Set([...write.ids].filter(id => !ofEntities.has(id))),
    }))
  return { changes, ofEntities }
}

/** @param relayed the sinks in which the time of a write does not show its step */
function stepsWithSinks(run: RunObservation, sinks: Sinks, relayed: ReadonlySet<string>): readonly StepWithSinks[] {
  const { changes, ofEntities } = changesIn(run, sinks)
  const named = writesById(changes)
  const during = unnamedWritesDuring(run, changes)
  return locateSteps(run, sinks)
    .filter(needsResults)
    .map(step => {
      const effects = ofEntities.has(step.id) ? [] : [...step.results.values()].flat()
      const byId = [...effects.map(effect => effect.seeded ?? effect), ...(named.get(step.id) ?? [])]
      const byTime = during.get(step.id) ?? []
      const changed = new Set([...byId, ...byTime.filter(({ sink }) => !relayed.has(sink))].map(({ sink }) => sink))
      return { ...step, changed, mayHaveChanged: new Set([...changed, ...byTime.map(({ sink }) => sink)]) }
    })
}

/** Returns each sink that a step has not changed, although a step of its kind among `all` has. */
function missedSinksOf(steps: readonly StepWithSinks[], all: readonly StepWithSinks[]) {
  const distinct = new Map(all.map(step => [`${kindOf(step)} ${[...step.changed]} ${[...step.mayHaveChanged]}`, step]))
  const byKind = groupBy([...distinct.values()], kindOf)
  return steps.flatMap(step => {
    const alike = byKind.get(kindOf(step))!
    const goTogether = (sink: string, other: string): boolean =>
      alike.some(({ changed, mayHaveChanged }) => changed.has(sink) && mayHaveChanged.has(other))
    return [...new Set(alike.flatMap(({ changed }) => [...changed]))]
      .filter(sink => !step.changed.has(sink) && [...step.mayHaveChanged].every(other => goTogether(sink, other)))
      .map(sink => ({ step, sink }))
  })
}

/**
 * Returns the sinks that a timer or a relay writes without ids. A write after the commit shows that. If the service
 * commits later than the next step, only a run without the steps that seem to write nothing can show it.
 */
async function relayedSinks({ runs }: TrialReferences, baseline: RunObservation, sinks: Sinks) {
  const { changes } = changesIn(baseline, sinks)
  const relayed = new Set(stepWrites(baseline, changes).timerSinks)
  const steps = stepsWithSinks(baseline, sinks, relayed)
  for (const [sink, missing] of groupBy(missedSinksOf(steps, steps), one => one.sink)) {
    const unnamed = changes.filter(write => write.sink === sink && write.ids.size === 0)
    const mayBeWrittenLater = ({ deliveries: [from = 0], committedAt = Infinity }: ObservedStep): boolean =>
      unnamed.some(({ time }) => from <= time && time <= committedAt)
    const suspects = missing.map(({ step }) => step)
    if (relayed.has(sink) || !suspects.some(mayBeWrittenLater)) continue
    if (!hasNoEffect(await new ControlRuns(baseline, runs, sinks, [sink]).effectOf(suspects))) relayed.add(sink)
  }
  return relayed
}

/** @param steps the checked steps of the trial, with their exemptions */
export async function findSerialViolations(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<readonly SerialViolation[]> {
  const { trial, selection } = references
  const baseline = await references.runs.baseline()
  if (trial.isStuck || isFailedRun(baseline)) return []
  const relayed = await relayedSinks(references, baseline, sinks)
  const checked = steps.filter(step => needsResults(step) && !selection.optional.has(step.id) && !step.exemption)
  return [
    ...(references.shared ? [] : await findMissed(checked, references, sinks, relayed)),
    ...(await findRepeated(checked, references, sinks, relayed)),
  ]
}

async function findMissed(
  checked: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  relayed: ReadonlySet<string>,
): Promise<readonly SerialViolation[]> {
  const baseline = await references.runs.baseline()
  const ofBaseline = stepsWithSinks(baseline, sinks, relayed)
  const isRequired = (sink: string): boolean =>
    !sinks.of(sink).optional &&
    !sinks.of(sink).allowed.includes('never-handled') &&
    !references.cachedTopics.some(({ topic }) => topic === sink)
  const missedIn = (run: RunObservation) => {
    const own = isFailedRun(run) ? [] : stepsWithSinks(run, sinks, relayed)
    const all = [...ofBaseline, ...own]
    const missed = missedSinksOf(own, all).filter(
      ({ step, sink }) =>
        isRequired(sink) &&
        !step.mayBeFiltered &&
        checked.some(({ id, results }) => id === step.id && !results.has(sink)),
    )
    return { missed, all }
  }
  const suspects = missedIn(await references.cheapest()).missed
  if (suspects.length === 0) return []
  // A fault may have reordered the input or left out a step, and a quick run may end a step before its write.
  const inOrderOfIds = references.selection.possible
    .map(({ id, record }) => ({ id, partition: record?.partition, at: 0 }))
    .sort((a, b) => a.id - b.id)
  const { missed, all } = missedIn(await references.serial('patient', inOrderOfIds))
  return missed
    .filter(({ step, sink }) => suspects.some(one => one.step.id === step.id && one.sink === sink))
    .map(({ step, sink }) => {
      const samples = ignoredSamples(step.source, all)
      const isLogin = baseline.tokenIssuers?.some(issuer => sinks.endpointOf(issuer) === sink) === true
      return { id: step.id, sink, effects: 0, ...(samples.includes(step.sample!) && { samples }), isLogin }
    })
}

/** Returns the samples of a feed whose records never change anything. */
function ignoredSamples(source: string, steps: readonly StepWithSinks[]): readonly number[] {
  const records = steps.filter(step => step.source === source && step.record && step.sample !== undefined)
  return [...groupBy(records, ({ sample }) => sample!)]
    .flatMap(([sample, ofSample]) => (ofSample.every(({ changed }) => changed.size === 0) ? sample : []))
    .sort((a, b) => a - b)
}

/** Only the baseline knows which step has inserted a row without an id, so it stands for the trial's input. */
async function findRepeated(
  checked: readonly CheckedStep[],
  { runs }: TrialReferences,
  sinks: Sinks,
  relayed: ReadonlySet<string>,
): Promise<readonly SerialViolation[]> {
  const baseline = await runs.baseline()
  const comparer = new SinkComparer(sinks, baseline, baseline)
  const repeatsIn = (sink: string, contentOf: typeof signatureOf) => {
    const rows = comparer.comparedRowsOf(baseline, sink).filter(({ ids }) => ids.length === 0)
    return [...groupBy(rows, contentOf).values()].flatMap(equal => {
      // The equal rows of a table without a key share one list of writers.
      const distinct = new Map(equal.map(({ source }) => [source.row ? JSON.stringify(source.row) : source, source]))
      const writers = [...distinct.values()].flatMap(source =>
        source.row ? (baseline.rowHistory?.writersOf(source) ?? []) : sendersOf(source, baseline),
      )
      return [...groupBy(writers, id => id)].flatMap(([id, { length }]) => (length > 1 ? { id, effects: length } : []))
    })
  }
  const suspects = comparer.sinksIn([baseline]).filter(sink => {
    const { delivery, allowed } = sinks.of(sink)
    const isUpdated = (baseline.rowHistory?.changes.get(sink)?.updates.size ?? 0) > 0
    const mayRepeat = delivery === 'at-least-once' || allowed.includes('handled-twice')
    return !mayRepeat && !isUpdated && !relayed.has(sink) && repeatsIn(sink, () => '').length > 0
  })
  if (suspects.length > 0) comparer.learn(baseline, await runs.repeatedBaseline())
  const byKind = groupBy(baseline.steps, kindOf)
  return suspects.flatMap(sink => {
    const repeats = new Map(repeatsIn(sink, signatureOf).map(({ id, effects }) => [id, effects]))
    return checked.flatMap(step => {
      const alike = byKind.get(kindOf(step)) ?? []
      const same = alike.filter(one => one.id === step.id && contentOfStep(one) === contentOfStep(step))
      const counts = (same.length > 0 ? same : alike).map(({ id }) => repeats.get(id) ?? 1)
      const effects = counts.length === 0 ? 1 : Math.min(...counts)
      return effects > (step.times[sink] ?? 1) ? { id: step.id, sink, effects } : []
    })
  })
}
