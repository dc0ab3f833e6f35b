/**
 * Finds the step behind a message that has only the number of an entity. The first baseline sends the steps of
 * each entity one at a time, and so shows which messages each sample causes. Later, several steps may arrive in one
 * fetch, and a message belongs to the first of them that still lacks it.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { RecordTracker } from './record-tracker.ts'
import type { RecordWaits } from './record-waits.ts'
import { FIRST_WRITE_MS, LATE_WORK_MS, SETTLE_MS } from './wait-limits.ts'

/** How often a step passes an injection point, by the kind of the step and the name of the point. */
export type StepPointCounts = ReadonlyMap<string, number>

export function countStepPoints(tracker: RecordTracker): StepPointCounts {
  // The last step of each kind counts, because earlier ones may have had retries while the service warmed up.
  return new Map(
    tracker.ids.flatMap(id =>
      [...groupBy(tracker.messagesOf(id), ({ point }) => `${tracker.kindOf(id)} ${point}`)].map(
        ([key, { length }]) => [key, length] as const,
      ),
    ),
  )
}

/**
 * Replaces each number of an entity among `ids` with the id of one of its steps.
 * @param point the injection point after which the request is done. A retry thus belongs to the same step.
 */
export function resolveEntityNumbers(
  tracker: RecordTracker,
  ids: readonly number[],
  point: string,
  passes?: StepPointCounts,
) {
  const usual = (id: number): number => passes?.get(`${tracker.kindOf(id)} ${point}`) ?? 0
  const sinceDelivery = (id: number): number => {
    const points = tracker.messagesOf(id).map(one => one.point)
    return points.slice(points.lastIndexOf(points[0]!)).filter(one => one === point).length
  }
  return ids.flatMap(number => {
    if (tracker.has(number)) return number
    const steps = tracker.fetchedStepsOf(number)
    if (steps.some(id => ids.includes(id))) return []
    return steps.find(id => sinceDelivery(id) < usual(id)) ?? steps.findLast(id => usual(id) > 0) ?? steps.slice(-1)
  })
}

/** Sends the steps that were held back: the second step of each entity when the first ones are done, and so on. */
export async function sendHeldSteps(waits: RecordWaits, ids: readonly number[]): Promise<void> {
  const { cluster, expected } = waits
  const { tracker } = cluster
  const turns = groupBy(ids, id => tracker.stepIndexOf(id))
  for (let position = 1; position <= Math.max(...turns.keys()); position++) {
    const sent = turns.get(position - 1)?.filter(id => tracker.entityOf(id) !== undefined) ?? []
    const quietMs = (): number => {
      if (!sent.every(id => expected.hasWrites(id) || tracker.mayBeFiltered(id))) return FIRST_WRITE_MS
      return sent.every(id => tracker.isCommitted(id)) ? 2 * SETTLE_MS : LATE_WORK_MS
    }
    await waits.forFetches(sent)
    await waits.until('the earlier steps of the entities', () => !waits.canContinue || cluster.isQuietFor(quietMs()))
    tracker.lastProgressAt = cluster.now
    cluster.recordEvent({ feed: turns.get(position) ?? [], isCalm: true })
  }
}
