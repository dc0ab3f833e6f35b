/**
 * Applies the conditions (ordinary events in production, such as old or large records) that change the input or the
 * plan of a run with real processes. A replay token stores the conditions and the input without these changes, but no
 * seed. So no change may depend on the seed.
 */
import type { Conditions, ServiceFacts } from '../../../config/conditions.ts'
import { inputGroups, type InputOperation, isInputOperation } from '../../../config/input.ts'
import { AddedRecords } from '../../../plan/conditions/added-records.ts'
import { conditionNamed } from '../../../plan/conditions/catalogue.ts'
import { partitionAdditions } from '../../../plan/conditions/catalogue/added-partitions.ts'
import { fromFirst } from '../../../plan/conditions/catalogue/idle-partitions.ts'
import { keepingOldInput } from '../../../plan/conditions/catalogue/record-age.ts'
import { withServerSettings } from '../../../plan/conditions/gaps.ts'
import { repeated, withOperator } from '../../../plan/conditions/some-steps.ts'
import type { Plan } from '../../../plan/plan.ts'
import { isCall } from '../../../service/hosting/api/service-api.ts'
import type { ResolvedService } from '../../../service/definition/resolved-service.ts'
import { isTarget, sourceOf } from '../../../service/hosting/injection/input-steps.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import { allInputOf, BASELINE_BATCHES } from '../input-batches.ts'
import type { InputBatch } from '../../../plan/sweep/candidate.ts'

type Steps = readonly InputOperation[]

interface PlannedService {
  readonly definition: ResolvedService
  readonly facts: ServiceFacts
  readonly plan: Plan
}

/**
 * Whether the condition `lateTopics` delays the creation of the feeds (input topics). This is false if the definition's
 * own field `lateTopics` delays them, because that field has separate batches.
 */
export const hasLateFeeds = (conditions: Conditions | undefined, batches: readonly InputBatch[]): boolean =>
  conditions?.lateTopics !== undefined && batches.every(({ arrival }) => arrival === undefined)

export function applyConditionsToBatches(
  batches: readonly InputBatch[],
  service: PlannedService,
): readonly InputBatch[] {
  const { idlePartitions, repeatedRequests, addedPartitions } = service.plan.conditions ?? {}
  const isRepeatableRequest = (step: InputOperation): boolean =>
    step.f === 'request' && !isCall(service.definition, step)
  return (idlePartitions ? withEmptyPartition(batches, service) : batches).map((batch, index) => {
    let records = applyAsInSimulation('recordAge', batch.records, service)
    // Only the first batch after the baseline gets large records, because the run's recording stores every byte.
    if (index === BASELINE_BATCHES) records = applyAsInSimulation('recordSize', records, service)
    if (index >= BASELINE_BATCHES) records = applyAsInSimulation('overtakingSteps', records, service)
    if (repeatedRequests && index >= BASELINE_BATCHES)
      records = records.map(step => (isRepeatableRequest(step) ? repeated(step) : step))
    // All keys change partition once, while no record is being processed, so that each key keeps its order.
    return addedPartitions && index > 0 ? mapInput({ ...batch, records }, inAddedPartition) : { ...batch, records }
  })
}

/** Puts the batches from `applyConditionsToBatches` into the plan, and adapts the cluster to the conditions. */
export function applyConditionsToPlan(given: Plan, batches: readonly InputBatch[], feeds: readonly string[]): Plan {
  const { addedPartitions, rewind } = given.conditions ?? {}
  const sends = allInputOf(batches)
  const additions = addedPartitions ? partitionAdditions(given, feeds, 0) : []
  const others = given.operations.filter(one => !isInputOperation(one))
  let plan: Plan = { ...given, operations: [...sends, ...others, ...additions] }
  // A reference run (the same input without faults) has old records but no conditions, so the age comes from the input.
  const ageMs = sends.filter(step => step.f === 'send').find(send => send.ageMs)?.ageMs
  if (ageMs !== undefined) plan = keepingOldInput(plan, ageMs, feeds)
  if (hasLateFeeds(given.conditions, batches)) plan = withLateFeeds(plan, feeds)
  // The operator is a simulated admin client, which adds the partitions or resets the offsets.
  return addedPartitions || rewind ? withOperator(plan) : plan
}

/**
 * Lets the feeds be missing at the start. A client may auto-create such a topic, which then gets `num.partitions`
 * partitions. So only the feeds with as many partitions as the first one are late.
 */
function withLateFeeds(plan: Plan, feeds: readonly string[]): Plan {
  const numPartitions = plan.topics.find(({ name }) => name === feeds[0])?.partitions
  if (numPartitions === undefined) return plan
  const topics = plan.topics.map(one =>
    feeds.includes(one.name) && one.partitions === numPartitions ? { ...one, createdAt: 0 } : one,
  )
  return withServerSettings({ ...plan, topics }, { numPartitions })
}

/** Changes the steps as the condition changes the input of a simulated trial, and keeps their order. */
function applyAsInSimulation(name: keyof Conditions, steps: Steps, { plan, facts }: PlannedService): Steps {
  const value = plan.conditions?.[name]
  if (value === undefined) return steps
  const { operations } = conditionNamed(name).apply!({ ...plan, rootKey: 0, operations: steps }, value, facts)
  const byId = new Map(operations.filter(isInputOperation).map(step => [step.id, step]))
  return steps.map(({ id }) => byId.get(id)!)
}

const inAddedPartition = (steps: Steps): Steps =>
  steps.map(step => (step.f === 'send' ? { ...step, partition: null, isInAddedPartition: true } : step))

const mapInput = (batch: InputBatch, change: (steps: Steps) => Steps): InputBatch => ({
  ...batch,
  records: change(batch.records),
  trailers: change(batch.trailers),
  ...(batch.probes && { probes: change(batch.probes) }),
})

/**
 * Applies the condition `idlePartitions`. The partition with the fewest records stays empty, in all feeds with the same
 * partition count, because they may have to stay co-partitioned. For example, if partition 2 of 3 is chosen:
 * 1. A record that names partition 2 moves to partition 0.
 * 2. A record whose key hashes to partition 2 is left out, together with the later steps of its entity.
 */
function withEmptyPartition(
  batches: readonly InputBatch[],
  { definition, plan, facts }: PlannedService,
): readonly InputBatch[] {
  const records = new AddedRecords(plan, facts)
  const sends = allInputOf(batches).filter(step => step.f === 'send')
  const partitionCount = sends.map(send => records.partitionsOf(send)).find(count => count > 1)
  if (partitionCount === undefined) return batches
  const assigned = sends.flatMap(send =>
    records.partitionsOf(send) === partitionCount ? records.withPartition(send, send.id % partitionCount) : [],
  )
  const partitions = assigned.map(send => records.partitionOf(send))
  const counts = Array.from(
    { length: partitionCount },
    (_, partition) => partitions.filter(one => one === partition).length,
  )
  const emptyPartition = counts.lastIndexOf(Math.min(...counts))
  const nextPartition = (emptyPartition + 1) % partitionCount
  const byId = new Map(
    assigned.map(send => [send.id, send.partition === emptyPartition ? { ...send, partition: nextPartition } : send]),
  )
  const idsHashedToEmpty = new Set(
    assigned.flatMap(({ id, partition }, at) => (partition === null && partitions[at] === emptyPartition ? id : [])),
  )
  const leftOut = new Set(inputGroups(allInputOf(batches)).flatMap(steps => fromFirst(steps, idsHashedToEmpty)))
  const change = (steps: Steps): Steps => steps.flatMap(step => (leftOut.has(step) ? [] : (byId.get(step.id) ?? step)))
  return batches.map(batch => {
    const kept = batch.records.filter(step => !leftOut.has(step) && isTarget(definition, step))
    // If a record at which a fault is aimed is left out, the next record of the same feed becomes the target.
    const targets = batch.records
      .filter(({ id }) => batch.targets.includes(FIRST_ID + id))
      .flatMap(target => kept.find(step => step.id >= target.id && sourceOf(step) === sourceOf(target)) ?? [])
      .map(({ id }) => FIRST_ID + id)
    return { ...mapInput(batch, change), targets, ...(batch.backlog && { backlog: change(batch.backlog) }) }
  })
}
