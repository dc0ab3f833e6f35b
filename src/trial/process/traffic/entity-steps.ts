/**
 * Finds the input record behind a message that names only an entity. An entity is a sequence of records (steps) about
 * one thing, and its steps may carry only the entity's number, such as an order id.
 *
 * The first baseline sends the steps of each entity one at a time, and so shows which messages each step causes. Later,
 * several steps may arrive in one fetch. For example:
 * 1. In the baseline, the steps `created` and `paid` each cause one `UPDATE orders`.
 * 2. In an experiment, both steps of order 7 arrive in one fetch.
 * 3. The first `UPDATE orders` for order 7 belongs to `created`, and the second belongs to `paid`.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { RecordTracker } from './record-tracker.ts'
import type { RecordWaits } from '../experiments/record-waits.ts'
import { FIRST_WRITE_MS, LATE_WORK_MS, SETTLE_MS } from '../wait-limits.ts'

/** How often a step reaches an injection point. The key is the kind of the step and the name of the point. */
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
 * @param point the injection point at which the request is complete, so that a retry belongs to the same step
 * @param baselineCounts the counts of the baseline
 */
export function resolveEntityNumbers(
  tracker: RecordTracker,
  ids: readonly number[],
  point: string,
  baselineCounts?: StepPointCounts,
) {
  const countInBaseline = (id: number): number => baselineCounts?.get(`${tracker.kindOf(id)} ${point}`) ?? 0
  const countSinceDelivery = (id: number): number => {
    const points = tracker.messagesOf(id).map(one => one.point)
    return points.slice(points.lastIndexOf(points[0]!)).filter(one => one === point).length
  }
  return ids.flatMap(idOrEntity => {
    if (tracker.has(idOrEntity)) return idOrEntity
    const steps = tracker.fetchedStepsOf(idOrEntity)
    // The message also has the id of a step, so the number adds nothing.
    if (steps.some(id => ids.includes(id))) return []
    const firstUnfinished = steps.find(id => countSinceDelivery(id) < countInBaseline(id))
    return firstUnfinished ?? steps.findLast(id => countInBaseline(id) > 0) ?? steps.slice(-1)
  })
}

/** Sends the steps that were held back: the second step of each entity when the first ones are done, and so on. */
export async function sendHeldSteps(waits: RecordWaits, ids: readonly number[]): Promise<void> {
  const { cluster, expected } = waits
  const { tracker } = cluster
  const idsByStepIndex = groupBy(ids, id => tracker.stepIndexOf(id))
  for (let stepIndex = 1; stepIndex <= Math.max(...idsByStepIndex.keys()); stepIndex++) {
    const sent = idsByStepIndex.get(stepIndex - 1)?.filter(id => tracker.entityOf(id) !== undefined) ?? []
    // The less evidence there is that the service has finished, the longer it must be silent.
    const quietMs = (): number => {
      if (!sent.every(id => expected.hasWrites(id) || tracker.mayBeFiltered(id))) return FIRST_WRITE_MS
      return sent.every(id => tracker.isCommitted(id)) ? 2 * SETTLE_MS : LATE_WORK_MS
    }
    await waits.forFetches(sent)
    await waits.until('the earlier steps of the entities', () => !waits.canContinue || cluster.isQuietFor(quietMs()))
    tracker.lastProgressAt = cluster.now
    // `isCalm` is the key with which recordings mark the records of the baseline.
    cluster.recordEvent({ feed: idsByStepIndex.get(stepIndex) ?? [], isCalm: true })
  }
}
