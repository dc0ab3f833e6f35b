/**
 * Computes the orders in which a reference run sends a trial's steps (input records and requests), one at a time. Each
 * order keeps the order of every partition and delivers a step once, or it would repeat the trial's mistake.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { Micros } from '../../../base/time.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import type { ReferenceStep } from './reference-runs.ts'
import type { SinkWrite } from '../../record/writes.ts'

type Order = readonly ReferenceStep[]

/** A tiny time between writes, which keeps the order of those that one commit makes visible together. */
const TIE_US = 1e-6

/**
 * Orders the steps by their first write. A step whose id is in no write is placed by its delivery, but a sample not
 * before the earlier steps of its entity.
 */
export function commitOrder(steps: readonly ObservedStep[], writes: readonly SinkWrite[]): Order {
  const times = writeTimes(writes)
  return inOrder(steps, firstTimeIn(times), ({ id, entity }) => entity !== undefined && !times.has(id))
}

/** As `commitOrder`, but no step overtakes an earlier step of its entity. */
export const entityOrder = (steps: readonly ObservedStep[], writes: readonly SinkWrite[]): Order =>
  inOrder(steps, firstTimeIn(writeTimes(writes)), () => true)

/**
 * Keeps the order of the plan as far as the trial allows it, so that trials with one input mostly get one order.
 * Requests take their places in the order of their deliveries, so none precedes one that was acknowledged before it.
 * @returns undefined if that order would swap a request and a record, whose order the caller may have seen
 */
export function plannedOrder(steps: readonly ObservedStep[], plannedIds: readonly number[]): Order | undefined {
  const places = new Map(plannedIds.map((id, at) => [id, at * steps.length]))
  const placeOf = ({ id }: ObservedStep): number => places.get(id) ?? 0
  const requests = steps.filter(({ request }) => request !== undefined)
  const ofRequests = requests.map(placeOf).sort((a, b) => a - b)
  requests.sort((a, b) => (a.deliveries.at(-1) ?? 0) - (b.deliveries.at(-1) ?? 0))
  for (const [at, { id }] of requests.entries()) places.set(id, ofRequests[at]!)
  const order = inOrder(steps, placeOf, () => true)
  const ranks = new Map(order.map(({ id }, at) => [id, at]))
  const isSwapped = (earlier: ObservedStep, later: ObservedStep): boolean =>
    (earlier.deliveries[0] ?? Infinity) < (later.deliveries.at(-1) ?? 0) &&
    ranks.get(earlier.id)! > ranks.get(later.id)!
  const records = steps.filter(({ request }) => request === undefined)
  return requests.some(one => records.some(other => isSwapped(one, other) || isSwapped(other, one))) ? undefined : order
}

const firstTimeIn = (times: ReadonlyMap<number, readonly Micros[]>) => (step: ObservedStep) =>
  times.get(step.id)?.[0] ?? step.deliveries[0] ?? 0

/**
 * Returns three orders in which a sink may have seen the steps, which overlap in a trial: by their first write to it,
 * by their last write after a redelivery, and by their start, when they read the data that they later wrote. The
 * steps of entities whose writes have no ids get a fourth order, by the commits of their offsets.
 */
export function ordersFor(
  sink: string,
  steps: readonly ObservedStep[],
  writes: readonly SinkWrite[],
): readonly Order[] {
  const all = writeTimes(writes)
  const own = writeTimes(writes.filter(write => isSameSink(write.sink, sink)))
  const first = ({ id, deliveries }: ObservedStep): Micros => (own.get(id) ?? all.get(id) ?? deliveries)[0] ?? 0
  const last = ({ id, deliveries }: ObservedStep): Micros => (own.get(id) ?? deliveries).at(-1) ?? 0
  const start = (step: ObservedStep, previous: ObservedStep | undefined): Micros =>
    own.has(step.id)
      ? Math.max(step.deliveries.findLast(time => time <= first(step)) ?? 0, previous ? first(previous) : 0)
      : first(step)
  const isHidden = ({ id, entity }: ObservedStep): boolean => entity !== undefined && !all.has(id)
  const commit = (step: ObservedStep): Micros => (isHidden(step) && step.committedAt) || first(step)
  return [first, last, start, ...(steps.some(isHidden) ? [commit] : [])].map(timeOf => inOrder(steps, timeOf))
}

/** Two orders that disagree on every pair of steps from different partitions. They show what depends on the order. */
export function oppositeOrders(steps: readonly ObservedStep[]): readonly Order[] {
  const queues = queuesOf(steps)
  // Requests come first, because a record may use the response to an earlier request of its entity.
  const requestsFirst = (a: ObservedStep, b: ObservedStep): number => Number(!a.request) - Number(!b.request)
  return [queues, queues.toReversed()].map(all => {
    const ranks = new Map(
      all
        .flat()
        .sort(requestsFirst)
        .map((step, at) => [step, at * steps.length]),
    )
    return inOrder(steps, step => ranks.get(step)!).map(step => ({ ...step, at: 0 }))
  })
}

/**
 * Sends the records partition by partition, in both directions. Requests keep their places, and no record passes a
 * request that is part of an entity with records, because one may need the result of the other.
 */
export function byPartition(order: Order, steps: readonly ObservedStep[]): readonly Order[] {
  const byId = new Map<number | undefined, ObservedStep>(steps.map(step => [step.id, step]))
  const isRecord = (id: number | undefined): boolean => byId.get(id)?.record !== undefined
  const besideRecords = new Set(
    steps.flatMap(({ id, follows }) => (isRecord(id) ? [follows] : isRecord(follows) ? [id] : [])),
  )
  const queues = new Map(queuesOf(steps).flatMap((queue, at) => queue.map(({ id }) => [id, at] as const)))
  let part = 0
  const records = order.flatMap(step => {
    if (isRecord(step.id)) return { step, part, queue: queues.get(step.id)! }
    if (besideRecords.has(step.id)) part++
    return []
  })
  return [1, -1].map(direction => {
    const sorted = records.toSorted((a, b) => a.part - b.part || direction * (a.queue - b.queue))
    return order.map(step => ({ ...(isRecord(step.id) ? sorted.shift()!.step : step), at: 0 }))
  })
}

/** Whether the service had committed a step before it got the other one, so that no other order is possible. */
export const isDoneBefore = (step: ObservedStep | undefined, { deliveries }: ObservedStep): boolean =>
  (step?.committedAt ?? Infinity) <= (deliveries[0] ?? -1)

/** Whether every change names its steps, so that the writes show which steps took effect, and in which order. */
export function areWritesAttributed({ steps, writes }: Pick<RunObservation, 'steps' | 'writes'>): boolean {
  const sent = new Set(steps.map(({ id }) => id))
  const start = steps.reduce((first, { deliveries }) => Math.min(first, deliveries[0] ?? Infinity), Infinity)
  return writes.every(write => !write.hasChanged || write.time < start || idsOf(write).some(id => sent.has(id)))
}

export const idsOf = ({ ids, transactionIds = ids }: SinkWrite): readonly number[] => [
  ...(ids.size > 0 ? ids : transactionIds),
]

/** Returns the times of the writes by step. A write that changed nothing only counts for a step that has no other. */
function writeTimes(writes: readonly SinkWrite[]): ReadonlyMap<number, readonly Micros[]> {
  const named = writes.flatMap(write => idsOf(write).map(id => ({ ...write, id })))
  const timed = named.map((write, index) => ({ ...write, time: write.time + index * TIE_US }))
  const groups = [timed, timed.filter(({ hasChanged }) => hasChanged)].flatMap(all => [...groupBy(all, ({ id }) => id)])
  return new Map(groups.map(([id, own]) => [id, own.map(({ time }) => time)]))
}

/** Groups the steps whose order is fixed: the records of a partition, and the requests of an entity. */
export function queuesOf(steps: readonly ObservedStep[]): readonly (readonly ObservedStep[])[] {
  const queueOf = ({ id, record, request }: ObservedStep) =>
    record === undefined ? (request?.key ?? id) : `${record.topic} ${record.partition}`
  const position = ({ id, record }: ObservedStep): number => record?.offset ?? id
  return [...groupBy(steps, queueOf).values()].map(queue => queue.sort((a, b) => position(a) - position(b)))
}

/** Gives each record a gap for those that the order leaves out directly before it in its partition. */
export function withGaps(order: Order, all: readonly ObservedStep[]): Order {
  const sent = new Set(order.map(({ id }) => id))
  const gaps = new Map<number, number>()
  for (const queue of queuesOf(all.filter(({ record }) => record !== undefined))) {
    let gap = 0
    for (const { id } of queue) {
      gaps.set(id, gap)
      gap = sent.has(id) ? 0 : gap + 1
    }
  }
  return order.map(step => (gaps.get(step.id) ? { ...step, gap: gaps.get(step.id)! } : step))
}

/**
 * Gives each record the gap that puts it at its offset in the trial. The offsets between may belong to markers,
 * aborted records, repeats or records that the order leaves out, and the log may begin above 0.
 */
export function withOffsets(order: Order, all: readonly ObservedStep[]): Order {
  const sent = new Set(order.map(({ id }) => id))
  const gaps = new Map(
    queuesOf(all.filter(({ id, record }) => record && sent.has(id))).flatMap(queue =>
      queue.map(({ id, record }, at) => [id, record!.offset - (queue[at - 1]?.record!.offset ?? -1) - 1] as const),
    ),
  )
  return order.map(step => (gaps.get(step.id) ? { ...step, gap: gaps.get(step.id)! } : step))
}

/**
 * Gives each record the timestamp that it has in the trial. Those of one key still rise, or a service that drops a
 * record of the same millisecond would do so in the reference run too.
 */
export function withTimestamps(order: Order, all: readonly ObservedStep[]): Order {
  const byId = new Map(all.map(step => [step.id, step]))
  const latest = new Map<string, number>()
  return order.map(step => {
    const { source, key, timestamp } = byId.get(step.id)!
    if (timestamp === undefined) return step
    const name = `${source} ${key}`
    latest.set(name, Math.max(timestamp, (latest.get(name) ?? -Infinity) + 1))
    return { ...step, timestamp: latest.get(name) }
  })
}

/** Sends the records in the order of their timestamps, of which no two are then equal. Requests keep their places. */
export function byTimestamp(order: Order): Order {
  const records = order.filter(({ timestamp }) => timestamp !== undefined).sort((a, b) => a.timestamp! - b.timestamp!)
  let latest = -Infinity
  return order.map(step => {
    if (step.timestamp === undefined) return step
    const record = records.shift()!
    latest = Math.max(record.timestamp!, latest + 1)
    return { ...record, at: step.at, timestamp: latest }
  })
}

/** @param waits tells whether a step stays after the earlier steps of its entity, even if it may have overtaken them */
function inOrder(
  steps: readonly ObservedStep[],
  timeOf: (step: ObservedStep, previous: ObservedStep | undefined) => Micros,
  waits = (_: ObservedStep): boolean => false,
): Order {
  const queues = queuesOf(steps)
  const times = new Map<number | undefined, Micros>()
  const byId = new Map<number | undefined, ObservedStep>(steps.map(step => [step.id, step]))
  const staysAfter = (step: ObservedStep): Micros => {
    let at = 0
    for (let earlier = byId.get(step.follows); earlier !== undefined; earlier = byId.get(earlier.follows))
      if (waits(step) || (step.entity !== undefined && isDoneBefore(earlier, step)))
        at = Math.max(at, (times.get(earlier.id) ?? 0) + 1)
    return at
  }
  // A step that waits also delays the rest of its partition, for which other steps may wait in turn.
  for (let round = 0, hasMoved = true; hasMoved && round <= steps.length; round++) {
    hasMoved = false
    for (const queue of queues)
      for (const [index, step] of queue.entries()) {
        const previous = queue[index - 1]
        const at = Math.max(times.get(previous?.id) ?? 0, staysAfter(step), timeOf(step, previous))
        hasMoved ||= at !== times.get(step.id)
        times.set(step.id, at)
      }
  }
  const timed = queues.flat().map(step => referenceStep(step, times.get(step.id)!))
  return timed.sort((a, b) => a.at - b.at).map(step => ({ ...step, at: Math.floor(step.at) }))
}

const referenceStep = ({ id, record }: ObservedStep, at: Micros): ReferenceStep => ({
  id,
  partition: record?.partition,
  at,
})

/** Returns the order in which a serial run has sent its steps, with `gapUs` between them. */
export function repeatedOrder({ steps, intervals }: RunObservation, from: Micros, gapUs: Micros): Order {
  const byId = new Map(steps.map(step => [step.id, step]))
  return intervals.flatMap(({ id }) => byId.get(id) ?? []).map((step, at) => referenceStep(step, from + at * gapUs))
}
