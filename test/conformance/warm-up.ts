/**
 * Steps that read one batch through a share group. In a JVM that has just started, the first share-partition can take
 * longer to initialize than a ShareFetch of a conversation waits.
 */
import { apiDescription } from '../../src/kafka/protocol/api-keys.ts'
import type { Step } from './conversation.ts'
import { move } from './move.ts'
import { chosenIdOf } from './moves/consumer-groups.ts'
import { SHARE_GROUPS } from './moves/share-groups.ts'

const fetchUntilAcquired = move('ShareFetch', 1, turn => {
  const { memory } = turn
  const session = { groupId: memory.name('g'), memberId: chosenIdOf(turn), shareSessionEpoch: 0 }
  const limits = { maxWaitMs: 500, minBytes: 1, maxBytes: 100_000, maxRecords: 1, batchSize: 1 }
  const topics = [{ topicId: memory.topicId(memory.name('a')), partitions: [{ partitionIndex: 0 }] }]
  return {
    body: { ...session, ...limits, topics },
    isBusy: ({ responses }) =>
      !responses.some(({ partitions }) => partitions.some(one => one.acquiredRecords.length > 0)),
  }
})

export const SHARE_WARM_UP: readonly Step[] = [...SHARE_GROUPS.opening, fetchUntilAcquired].map((one, at) => ({
  move: one,
  client: 0,
  version: one.versions?.[1] ?? apiDescription(one.apiKey).max,
  seed: `warm-up/${at}`,
  isMalformed: false,
}))
