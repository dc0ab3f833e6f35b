/**
 * The final topics of a plan. A broker that is behind returns an older metadata image, so the request is repeated
 * until three successive responses agree.
 */
import type { Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import type { Admin } from '../../src/kafka/client/admin/admin.ts'
import type { DrainContext } from '../contract.ts'
import { uncertainTopics } from './requested-changes.ts'
import { recreatedTopics } from './topic-incarnations.ts'

export interface SettledTopic {
  readonly name: string
  readonly topicId: string
  readonly partitions: number
}

/** Interval between requests, long enough for every broker to catch up. */
const APART_MS = 250
const AGREEING = 3

/** Topics that need not exist at the end: a client deletes them, or its request to create them may have failed. */
export function topicsThatMayBeGone({ operations, runState }: DrainContext): ReadonlySet<string> {
  return new Set([...recreatedTopics(operations), ...uncertainTopics(runState)])
}

/** Leaves out a missing topic if it may be gone, and waits for every other topic. */
export function* settledTopics(context: DrainContext, admin: Admin): Task<readonly SettledTopic[]> {
  const { env, topics } = context
  const mayBeGone = topicsThatMayBeGone(context)
  for (let last = '', same = 0; ;) {
    const found: SettledTopic[] = []
    let isWhole = true
    for (const [index, described] of (yield* admin.describeTopics(topics.map(({ name }) => name))).entries()) {
      if (described.ok)
        found.push({
          name: described.value.name,
          topicId: described.value.topicId,
          partitions: described.value.partitions.length,
        })
      else if (!(described.error === 'UNKNOWN_TOPIC_OR_PARTITION' && mayBeGone.has(topics[index]!.name)))
        isWhole = false
    }
    const text = JSON.stringify(found)
    same = isWhole && text === last ? same + 1 : 1
    last = isWhole ? text : ''
    if (isWhole && same === AGREEING) return found
    yield* env.sleep(APART_MS * US_PER_MS).wait()
  }
}
