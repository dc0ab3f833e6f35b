/**
 * Holds the response to a change of topics until this broker's metadata cache shows it (DelayedCreatePartitions,
 * DelayedDeleteTopics). After REQUEST_TIMED_OUT the change is still in ZooKeeper, and takes effect.
 */
import { Future, type Task } from '../../../../../base/task.ts'
import type { Millis } from '../../../../../base/time.ts'
import { NO_LEADER } from '../../../../metadata/partition-image.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import { type AdminContext, type AdminOutcome, outcome } from './admin-context.ts'

/** Waits for the topics whose outcome is success. Those that are not done in time get another outcome. */
export function* awaitTopics(
  { delayedTopics }: AdminContext,
  outcomes: Map<string, AdminOutcome>,
  timeoutMs: Millis,
  isDone: (topic: string) => boolean,
): Task<void> {
  const written = [...outcomes.keys()].filter(topic => outcomes.get(topic)!.errorCode === ErrorCode.NONE)
  const late = new Future<string[]>()
  const onComplete = (): void => void late.complete(written.filter(topic => !isDone(topic)))
  if (timeoutMs <= 0) late.complete(written)
  else delayedTopics.completeElseWatch({ isSatisfied: () => written.every(isDone), onComplete }, written, timeoutMs)
  for (const topic of yield* late.wait()) outcomes.set(topic, outcome(ErrorCode.REQUEST_TIMED_OUT))
}

/** Whether the cache has a leader for each of the first `count` partitions. */
export function hasLeaders({ broker }: AdminContext, topic: string, count: number): boolean {
  const partitions = broker.image.topicByName(topic)?.partitions
  for (let index = 0; index < count; index++)
    if ((partitions?.get(index)?.leader ?? NO_LEADER) === NO_LEADER) return false
  return true
}
