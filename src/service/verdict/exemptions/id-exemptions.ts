/**
 * Finds the exemptions to the id check of a trial. A step (input record or request) may seem lost or repeated for a
 * harmless reason: a filter, an overwritten row, a batch, or work that is only late. Runs without faults, or a longer
 * run of the trial, show whether such a reason applies.
 *
 * For example, every order of the baseline is in the topic `shipments`, but three orders of a trial are not.
 * 1. Order 7 is a download, and is missing there in a run without faults too. The topic is `notExpected` for it, and
 *    serial-violations.ts reports that, unless the topic is `optional`.
 * 2. Order 8 arrives when the trial is repeated with a longer wait. It is `late`.
 * 3. Order 9 arrives only without faults. It gets no exemption, so the id check reports it.
 */
import { invariant } from '../../../base/assert.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import { isRequiredTopic, type ServiceBaseline } from '../baseline/baseline.ts'
import { missedTopics } from '../baseline/intermediate-topics.ts'
import { missedSinks } from '../baseline/required-sinks.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import { type ObservedStep, type RunObservation, writesById } from '../observation/observation.ts'
import { isStored } from '../../side-effects.ts'
import { findCachedTopics, withCachedTopics } from './cached-topics.ts'
import { type CheckedStep, checkIds, lacksResult } from '../ids/check-ids.ts'
import type { IdExemptions } from '../comparison.ts'
import { allowedCopiesOf } from './distinct-effects.ts'
import type { TrialReferences } from '../trial-references.ts'
import { stepsWithoutId } from './steps-without-id.ts'
import { ordersFor } from '../baseline/commit-order.ts'
import { withoutOversizedSteps } from './large-records.ts'
import { confirmExemptions } from './confirm-exemptions.ts'
import { findIgnoredSteps, mayBeIgnored } from './ignored-steps.ts'

/** Tries the harmless reasons one after the other. Each looks only at the steps that still lack a result. */
export async function findIdExemptions(
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
  definition: ResolvedService,
): Promise<IdExemptions> {
  const { trial } = references
  invariant(trial.gotInput, 'only a service that got input can be excused for a step')
  const steps = checkIds(trial, { baseline, exceptions: {} }, sinks)
  references.cachedTopics = await findCachedTopics(steps, references, sinks, definition.allowed)
  const cached = references.cachedTopics.map(({ topic }) => topic)
  const unexplained =
    cached.length === 0
      ? steps
      : checkIds(trial, { baseline, exceptions: withCachedTopics({}, steps, cached, baseline) }, sinks)
  const serial = await exemptionsFromSerialRuns(unexplained.filter(lacksResult), references, baseline, sinks)
  const notExpected = { ...(await sinksOfUnsentSteps(steps, references, baseline, sinks)), ...serial.notExpected }
  const copies = await allowedCopiesOf(unexplained, references, sinks)
  let exemptions = withCachedTopics({ ...serial, notExpected, ...copies }, steps, cached, baseline)
  exemptions = withoutOversizedSteps(await withBatchedTopics(exemptions, references, baseline, sinks), trial)
  const checkedSteps = checkIds(trial, { baseline, exceptions: exemptions }, sinks)
  exemptions = { ...exemptions, ...(await findIgnoredSteps(checkedSteps, references, baseline, sinks)) }
  exemptions = await confirmExemptions(exemptions, references, baseline, sinks)
  return withLateWork(exemptions, references, baseline, sinks)
}

/** An entity ends at a request that has failed, which therefore lacks what later steps write under its id or key. */
async function sinksOfUnsentSteps(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
) {
  const failed = steps.filter(
    step =>
      step.request?.key && !step.isAcknowledged && step.results.size > 0 && missedSinks(baseline.required, step)[0],
  )
  if (failed.length === 0) return {}
  const quick = await references.quick()
  const missed = missedSinksIn({ ...quick, steps: quick.steps.filter(step => step.isAcknowledged) }, baseline, sinks)
  return Object.fromEntries(failed.map(({ id }) => [id, missed[id] ?? []]))
}

/**
 * Adds the steps that get their results, or become dead letters, if the trial waits longer. The relay of an outbox, or
 * a worker that waits for a lease to expire, may only be late.
 */
async function withLateWork(
  exemptions: IdExemptions,
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
): Promise<IdExemptions> {
  const stillLacking = checkIds(references.trial, { baseline, exceptions: exemptions }, sinks).filter(lacksResult)
  const longer = stillLacking.length === 0 ? undefined : await references.longer()
  if (longer === undefined) return exemptions
  const afterWaiting = new Map(
    checkIds(longer, { baseline, exceptions: exemptions }, sinks).map(step => [step.id, step]),
  )
  const late = stillLacking.flatMap(({ id, missed }) => {
    const step = afterWaiting.get(id)
    if (step === undefined || !step.isRequired || step.outcome === 'dead-lettered') return []
    const arrived = missed.filter(sink => !step.missed.includes(sink))
    // An empty list says that the step has reached all its sinks.
    if (step.outcome === 'handled') return [[id, []]]
    return arrived.length > 0 || !lacksResult(step) ? [[id, arrived]] : []
  })
  const deadLetters = stillLacking.flatMap(({ id }) => {
    const step = afterWaiting.get(id)
    if (step?.outcome !== 'dead-lettered') return []
    return [[id, { sink: step.deadLetters[0]! }] as const]
  })
  const withLate = { ...exemptions, late: Object.fromEntries(late) }
  return deadLetters.length === 0 ? withLate : { ...withLate, lateDeadLetters: Object.fromEntries(deadLetters) }
}

/**
 * Adds the steps that carry no id (`isUnnamed`) and become dead letters if the trial waits longer. Only a difference in
 * the state shows that such a step lacks its result.
 * @returns undefined if there are none
 */
export async function withLateDeadLettersWithoutId(
  exemptions: IdExemptions,
  references: TrialReferences,
  sinks: Sinks,
) {
  const { withoutId = [], lateDeadLetters } = exemptions
  const longer = references.trial.steps.some(({ isUnnamed }) => isUnnamed) ? await references.longer() : undefined
  const dead = (longer ? locateSteps(longer, sinks) : []).flatMap(({ id, isUnnamed, deadLetters: [sink] }) =>
    isUnnamed && sink !== undefined && withoutId.includes(id) ? [[id, { sink }] as const] : [],
  )
  if (dead.length === 0) return undefined
  const all = { ...lateDeadLetters, ...Object.fromEntries(dead) }
  return { ...exemptions, lateDeadLetters: all, withoutId: withoutId.filter(id => !(id in all)) }
}

/**
 * Returns the required sinks that each step misses in a run without faults. That reveals a filter that no record of the
 * baseline has triggered.
 */
function missedSinksIn(
  run: RunObservation,
  baseline: ServiceBaseline,
  sinks: Sinks,
): Record<number, readonly string[]> {
  const missed = locateSteps(run, sinks).map(step => {
    const lacking = step.results.size > 0 ? missedSinks(baseline.required, step) : []
    // Fewer side effects than `times` states are no filter.
    const results = lacking.filter(sink => step.isVaried || sinks.of(sink).optional || !step.results.has(sink))
    const topics = step.isRequired && !run.isStuck ? missedTopics(baseline.requiredTopics, step) : []
    return [step.id, [...results, ...topics]] as const
  })
  return Object.fromEntries(missed.filter(([, { length }]) => length > 0))
}

/**
 * Adds exemptions for intermediate topics (those that the service also reads) that get only the latest value of each
 * key in a batch, as a changelog may. The topic must have fewer ids when all steps come at once without faults.
 *
 * For example, order 7 has the key A in such a topic without faults, and is missing there in the trial.
 * 1. After it got order 7, the service wrote another record with the key A. The topic is `notExpected` for order 7.
 * 2. It only wrote records with other keys or none. One may stand for the whole batch, so order 7 is `uncertain`.
 * 3. It wrote nothing there afterwards. Order 7 gets no exemption.
 */
async function withBatchedTopics(
  exemptions: IdExemptions,
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
): Promise<IdExemptions> {
  const { trial } = references
  const suspects = checkIds(trial, { baseline, exceptions: exemptions }, sinks).filter(
    step => lacksResult(step) && step.hasResult && step.missed.every(sink => isRequiredTopic(sink, baseline)),
  )
  if (suspects.length === 0) return exemptions
  const missedTopicsIn = (run: RunObservation) => Object.values(missedSinksIn(run, baseline, sinks)).flat()
  const quick = await references.quick()
  const serial = missedTopicsIn(quick)
  const atOnce = missedTopicsIn((await references.atOnce()) ?? quick)
  const isBatched = (topic: string): boolean =>
    atOnce.filter(sink => sink === topic).length > serial.filter(sink => sink === topic).length
  const notExpected = { ...exemptions.notExpected }
  const expectedKeys = keysIn(quick, sinks)
  const writtenKeys = keysIn(trial, sinks)
  const uncertain: Record<number, readonly string[]> = {}
  for (const step of suspects) {
    const { id, missed } = step
    const batched = missed.filter(topic => isBatched(topic) && writesAfter(step, topic, trial).length > 0)
    notExpected[id] = [...(notExpected[id] ?? []), ...batched]
    uncertain[id] = batched.filter(topic => {
      const others = writesAfter(step, topic, trial).flatMap(({ ids }) => [...ids])
      const keys = expectedKeys(id, topic)
      const laterKeys = others.flatMap(other => writtenKeys(other, topic))
      return keys.length === 0 || keys.some(key => key === null || !laterKeys.includes(key))
    })
  }
  return { ...exemptions, notExpected, uncertain }
}

/** Returns the writes to the sink since the service first got the step. */
const writesAfter = ({ deliveries }: ObservedStep, sink: string, { writes }: RunObservation) =>
  writes.filter(write => isSameSink(write.sink, sink) && write.time >= (deliveries[0] ?? Infinity))

/** Returns a function that lists the keys of the records that a step has in an intermediate topic. */
function keysIn(run: RunObservation, sinks: Sinks): (id: number, topic: string) => readonly unknown[] {
  const records = new Map(locateSteps(run, sinks).map(({ id, intermediate }) => [id, intermediate]))
  return (id, topic) => (records.get(id)?.get(topic) ?? []).map(({ fields }) => fields?.['key'] ?? null)
}

/**
 * First tries the reference run that trials with the same input share, because a run
 * in this trial's own order serves no other trial.
 */
async function exemptionsFromSerialRuns(
  lacking: readonly CheckedStep[],
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
): Promise<IdExemptions> {
  if (lacking.length === 0) return {}
  if (references.shared === undefined && references.runs.plannedIds !== undefined) {
    const exemptions = await exemptionsFromRun('shared', lacking, references, baseline, sinks)
    const stillLacking = checkIds(references.trial, { baseline, exceptions: exemptions }, sinks).filter(lacksResult)
    // A step that the service may ignore gets its exemption later.
    if (stillLacking.every(step => !step.hasResult && mayBeIgnored(step, baseline, sinks))) return exemptions
  }
  return exemptionsFromRun('own', lacking, references, baseline, sinks)
}

/**
 * Excuses a missing result if the step also misses that sink without faults, if its row was written and later
 * overwritten or expired, or if the step only makes writes without its id.
 * @param which whether to use the reference run that trials share, or runs in this trial's own order
 */
async function exemptionsFromRun(
  which: 'shared' | 'own',
  lacking: readonly CheckedStep[],
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
): Promise<IdExemptions> {
  const quick = await (which === 'shared' ? references.cheapest() : references.quick())
  const written = writtenSinks(references.trial)
  const hasWritten = (id: number, sink: string): boolean => written.get(id)?.some(one => isSameSink(one, sink)) === true
  const transient = [await references.runs.baseline(), quick].flatMap(run => transientSinks(run, sinks))
  const isTransient = (sink: string): boolean => transient.some(one => isSameSink(one, sink))
  // A key may expire later than the baseline has ended.
  if (lacking.some(({ id, missed }) => missed.some(sink => hasWritten(id, sink) && !isTransient(sink))))
    transient.push(...transientSinks(await references.asTrial(), sinks))
  const missedWithoutFaults = missedSinksIn(quick, baseline, sinks)
  const writingWithoutId = await stepsWithoutId(quick, references, baseline, sinks)
  // If other steps miss the sink in the reference run, the order may decide which ones do.
  for (const sink of new Set(which === 'own' ? Object.values(missedWithoutFaults).flat() : []))
    for (const order of ordersFor(sink, references.selection.effective, references.trial.writes))
      if (lacking.some(({ id, missed }) => missed.includes(sink) && !missedWithoutFaults[id]?.includes(sink)))
        Object.assign(missedWithoutFaults, missedSinksIn(await references.quick(order), baseline, sinks))
  const notExpected: Record<number, readonly string[]> = {}
  const withoutId: number[] = []
  for (const { id, missed, deliveries } of lacking) {
    const removed = missed.filter(sink => hasWritten(id, sink) && isTransient(sink))
    notExpected[id] = [...(missedWithoutFaults[id] ?? []), ...removed]
    const results = missed.filter(sink => !isRequiredTopic(sink, baseline))
    const haveAllExpired =
      results.some(sink => removed.includes(sink)) && results.every(sink => notExpected[id]!.includes(sink))
    if (haveAllExpired || (writingWithoutId.has(id) && deliveries.length > 0)) withoutId.push(id)
  }
  return { notExpected, withoutId }
}

/** Returns, for each step, the tables, keys and intermediate topics that have accepted a write with its id. */
function writtenSinks({ writes, intermediate }: RunObservation): ReadonlyMap<number, readonly string[]> {
  const byId = writesById(writes.filter(({ sink }) => isStored(sink) || intermediate.has(sink)))
  return new Map([...byId].map(([id, own]) => [id, own.map(({ sink }) => sink)]))
}

/**
 * Returns the sinks that lose ids without any fault, because rows are overwritten or deleted, or keys or records
 * expire.
 */
function transientSinks(run: RunObservation, sinks: Sinks): readonly string[] {
  const written = writtenSinks(run)
  const removed = locateSteps(run, sinks).flatMap(({ id, results, intermediate }) => {
    const kept = [...results, ...intermediate].map(([sink, [effect]]) => effect!.seeded?.sink ?? sink)
    return (written.get(id) ?? []).filter(sink => !kept.some(one => isSameSink(one, sink)))
  })
  return [...new Set(removed)]
}
