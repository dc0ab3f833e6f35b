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
import { type Sinks, matchesEndpoint } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { contentOfStep, sendersOf } from '../observation/step-writes.ts'
import { isStored } from '../../side-effects.ts'
import type { SerialViolation } from '../comparison.ts'
import { signatureOf } from '../state/row-differences.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import {
  hasRelayedAlternative,
  kindOf,
  type MissedSink,
  missedSinksOf,
  needsResults,
  relayedSinks,
  stepsWithSinks,
  type StepWithSinks,
} from './changed-sinks.ts'
import type { CheckedStep } from './check-ids.ts'
import { rowWritersOf } from '../../record/row-history.ts'

/**
 * @param steps the checked steps of the trial, with their exemptions
 * @param allowed the anomalies that the whole service allows
 */
export async function findSerialViolations(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  allowed: readonly string[],
): Promise<readonly SerialViolation[]> {
  const { trial, selection, runs, shared } = references
  const baseline = await runs.baseline()
  if (trial.isStuck || isFailedRun(baseline)) return []
  const relayed = await relayedSinks(baseline, runs, sinks)
  const checked = steps.filter(
    step => needsResults(step) && !selection.optional.has(step.id) && (step.exemption ?? 'filtered') === 'filtered',
  )
  return [
    ...(shared || allowed.includes('never-handled') ? [] : await findMissed(checked, references, sinks, relayed)),
    ...(await findRepeated(checked, references, sinks, relayed)),
  ]
}

/** A fault may have reordered the input or left out a step, and a quick run may end a step before its write. */
function patientRun(references: TrialReferences): Promise<RunObservation> {
  const steps = references.selection.possible.map(({ id, record }) => ({ id, partition: record?.partition, at: 0 }))
  return references.serial(
    'patient',
    steps.sort((a, b) => a.id - b.id),
  )
}

/** `filtered` names what the service ignores, so it excuses no record if it also names an equal one with a result. */
const isFiltered = ({ step, sink }: MissedSink, all: readonly StepWithSinks[]): boolean =>
  step.mayBeFiltered === true &&
  !all.some(one => one.mayBeFiltered && one.changed.has(sink) && contentOfStep(one) === contentOfStep(step))

async function findMissed(
  checked: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  relayedInBaseline: ReadonlySet<string>,
): Promise<readonly SerialViolation[]> {
  const { runs, cachedTopics } = references
  const baseline = await runs.baseline()
  const byId = new Map(checked.map(step => [step.id, step]))
  const isRequired = (sink: string): boolean =>
    !sinks.of(sink).optional &&
    !sinks.of(sink).allowed.includes('never-handled') &&
    !cachedTopics.some(({ topic }) => topic === sink)
  // A result with the id or the key of a request may belong to a later step of its entity.
  const mayLack = ({ step: { id }, sink }: MissedSink): boolean => {
    const step = byId.get(id)
    return step !== undefined && (!step.results.has(sink) || (step.isReferenced ?? step.isFoundByKey) === true)
  }
  /** @param timed a run that waits for each step, so that control runs can be compared with it */
  const missedIn = async (run: RunObservation, timed: RunObservation, relayed: ReadonlySet<string>) => {
    const own = isFailedRun(run) ? [] : stepsWithSinks(run, sinks, relayed)
    const all = [...stepsWithSinks(baseline, sinks, relayed), ...own]
    const found = missedSinksOf(own, all).filter(one => isRequired(one.sink) && mayLack(one) && !isFiltered(one, all))
    const missed: MissedSink[] = []
    for (const alike of groupBy(found, ({ step, sink }) => `${kindOf(step)} ${sink}`).values())
      if (!(await hasRelayedAlternative(alike[0]!, timed, relayed, { runs, sinks }))) missed.push(...alike)
    return { missed, all }
  }
  const suspects = (await missedIn(await references.cheapest(), baseline, relayedInBaseline)).missed
  if (suspects.length === 0) return []
  const patient = await patientRun(references)
  if (isFailedRun(patient)) return []
  const relayed = new Set([...relayedInBaseline, ...(await relayedSinks(patient, runs, sinks))])
  const { missed, all } = await missedIn(patient, patient, relayed)
  return missed
    .filter(({ step, sink }) => suspects.some(one => one.step.id === step.id && one.sink === sink))
    .map(({ step, sink }) => {
      const samples = ignoredSamples(step.source, all)
      const isLogin = baseline.tokenIssuers?.some(issuer => sinks.endpointOf(issuer) === sink) === true
      const isIgnored = step.record !== undefined && step.changed.size === 0 && step.mayBeFiltered !== true
      return { id: step.id, sink, effects: 0, ...(samples.includes(step.sample!) && { samples }), isLogin, isIgnored }
    })
}

/** Returns the samples of a feed whose records never change anything. */
function ignoredSamples(source: string, steps: readonly StepWithSinks[]): readonly number[] {
  const records = steps.filter(step => step.source === source && step.record && step.sample !== undefined)
  return [...groupBy(records, ({ sample }) => sample!)]
    .flatMap(([sample, ofSample]) => (ofSample.every(({ changed }) => changed.size === 0) ? sample : []))
    .sort((a, b) => a - b)
}

/** Counts, by sink and step, the equal side effects without an id in a run without faults. Lone ones are left out. */
async function repeatsIn(run: RunObservation, { runs }: TrialReferences, sinks: Sinks, idle?: RunObservation) {
  const baseline = await runs.baseline()
  const comparer = new SinkComparer(sinks, run, baseline)
  const referenced = new Set(run.steps.flatMap(({ id, isReferenced }) => (isReferenced ? id : [])))
  const count = (sink: string, contentOf: typeof signatureOf) => {
    const isUpdated = (run.rowHistory?.changes.get(sink)?.updates.size ?? 0) > 0
    const ofTimers = new Set(idle && comparer.comparedRowsOf(idle, sink).map(signatureOf))
    const rows = comparer.comparedRowsOf(run, sink).filter(row => row.ids.every(id => referenced.has(id)))
    const ofSteps = ofTimers.size === 0 ? rows : rows.filter(row => !ofTimers.has(signatureOf(row)))
    return [...groupBy(ofSteps, contentOf).values()].flatMap(equal => {
      // The equal rows of a table without a key share one list of writers.
      const distinct = new Map(equal.map(({ source }) => [source.row ? JSON.stringify(source.row) : source, source]))
      const writers = [...distinct.values()].flatMap(source => {
        const ids = source.row ? rowWritersOf(run.rowHistory, source) : sendersOf(source, run)
        return isUpdated && ids.length > 1 ? [] : ids
      })
      return [...groupBy(writers, id => id)].flatMap(([id, { length }]) => (length > 1 ? [[id, length] as const] : []))
    })
  }
  const suspects = comparer.sinksIn([run]).filter(sink => {
    const { delivery, allowed } = sinks.of(sink)
    const isTraced = run.rowHistory !== undefined || !isStored(sink)
    return isTraced && delivery !== 'at-least-once' && !allowed.includes('handled-twice') && count(sink, () => '')[0]
  })
  if (suspects.length > 0) comparer.learn(baseline, await runs.repeatedBaseline())
  const repeats = suspects.map(sink => [sink, new Map(count(sink, signatureOf))] as const)
  return new Map(repeats.filter(([, { size }]) => size > 0))
}

/** Only the baseline knows which step has inserted a row without an id, so its steps stand for those of the trial. */
async function findRepeated(
  checked: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  relayed: ReadonlySet<string>,
): Promise<readonly SerialViolation[]> {
  const violations = new Map<string, SerialViolation>()
  const search = async (run: RunObservation, ofTimers: ReadonlySet<string>): Promise<void> => {
    const byKind = groupBy(run.steps, kindOf)
    const violationsIn = (sink: string, repeats: ReadonlyMap<number, number> | undefined) =>
      checked.flatMap(step => {
        const alike = byKind.get(kindOf(step)) ?? []
        const same = alike.filter(one => one.id === step.id && contentOfStep(one) === contentOfStep(step))
        // A relay may send the results of several steps during one, but not during each.
        const counts = (ofTimers.has(sink) ? run.steps : same.length > 0 ? same : alike).map(
          ({ id }) => repeats?.get(id) ?? 1,
        )
        const effects = counts.length === 0 ? 1 : Math.min(...counts)
        return effects > (timesOf(step, sink) ?? 1) ? { id: step.id, sink, effects } : []
      })
    for (const [sink, repeats] of await repeatsIn(run, references, sinks)) {
      let found = violationsIn(sink, repeats)
      if (found.length > 0 && ofTimers.has(sink)) {
        const idle = await references.idle(run)
        found = violationsIn(sink, idle && (await repeatsIn(run, references, sinks, idle)).get(sink))
      }
      for (const violation of found) violations.set(`${violation.id} ${sink}`, violation)
    }
  }
  await search(await references.runs.baseline(), relayed)
  if (references.shared || (violations.size > 0 && !sinks.expectsFailures)) return [...violations.values()]
  const quick = await references.cheapest()
  const isSuspect = ([sink, repeats]: readonly [string, ReadonlyMap<number, number>]): boolean =>
    !relayed.has(sink) && checked.some(step => (repeats.get(step.id) ?? 1) > (timesOf(step, sink) ?? 1))
  if (isFailedRun(quick) || ![...(await repeatsIn(quick, references, sinks))].some(isSuspect))
    return [...violations.values()]
  const patient = await patientRun(references)
  if (!isFailedRun(patient))
    await search(patient, new Set([...relayed, ...(await relayedSinks(patient, references.runs, sinks))]))
  return [...violations.values()]
}

const timesOf = ({ times }: CheckedStep, sink: string): number | undefined =>
  times[sink] ?? Object.entries(times).find(([entry]) => matchesEndpoint(entry, sink))?.[1]
