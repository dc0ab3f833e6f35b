import { expect, it } from 'vitest'
import { KnownTopics } from '../../../src/kafka/client/known-topics.ts'
import type { MetadataResponseMetadataResponseTopic } from '../../../src/kafka/protocol/generated/types.ts'

const OLD = 'AAAAAAAAAAAAAAAAAAAAAQ'
const NEW = 'AAAAAAAAAAAAAAAAAAAAAg'

/** A topic with one partition for each given leader epoch. */
function topic(
  epochs: readonly number[],
  o: { readonly topicId?: string; readonly errorCode?: number } = {},
): MetadataResponseMetadataResponseTopic {
  return {
    errorCode: o.errorCode ?? 0,
    name: 't',
    topicId: o.topicId ?? OLD,
    isInternal: false,
    topicAuthorizedOperations: 0,
    partitions: epochs.map((leaderEpoch, partitionIndex) => ({
      errorCode: 0,
      partitionIndex,
      leaderId: leaderEpoch,
      leaderEpoch,
      replicaNodes: [],
      isrNodes: [],
      offlineReplicas: [],
    })),
  }
}

function known(...answers: readonly MetadataResponseMetadataResponseTopic[][]): {
  readonly topics: KnownTopics
  readonly epochs: () => (number | undefined)[]
} {
  const topics = new KnownTopics()
  for (const answer of answers) topics.replaceBy(answer)
  return { topics, epochs: () => [0, 1].map(partition => topics.lastSeenEpoch('t', partition)) }
}

it('keeps the partitions of a response as they are, but those of which something newer is known', () => {
  const first = topic([3, 5])
  const { topics } = known([first])
  expect(topics.topic('t')!.partitions).toBe(first.partitions)
  expect(topics.replaceBy([topic([2, 6])])).toEqual({ isNew: true, isUnsettled: false })
  expect(topics.topic('t')!.partitions.map(partition => partition!.leaderEpoch)).toEqual([3, 6])
  expect(topics.replaceBy([topic([3, 6])])).toEqual({ isNew: false, isUnsettled: false })
})

it('remembers the epochs of partitions that a response leaves out, and those seen elsewhere', () => {
  const { topics, epochs } = known([topic([3, 5])], [topic([4])])
  expect(epochs()).toEqual([4, 5])
  expect(topics.observeEpoch('t', 1, 5)).toBe(false)
  expect(topics.observeEpoch('t', 1, 7)).toBe(true)
  expect(topics.observeEpoch('t', 2, 7)).toBe(false)
  topics.replaceBy([topic([4, 6])])
  expect([epochs(), topics.topic('t')!.partitions[1]]).toEqual([[4, 7], undefined])
  topics.replaceBy([topic([], { errorCode: 3 })])
  expect([epochs(), topics.errorOf('t'), topics.topic('t')]).toEqual([[4, 7], 3, undefined])
  // The cache holds no newer epoch any more, so the response is accepted.
  topics.replaceBy([topic([4, 6])])
  expect(epochs()).toEqual([4, 6])
})

it('begins anew with a topic of another id, whose epochs are lower', () => {
  const { epochs } = known([topic([3, 5])], [topic([0, 1], { topicId: NEW })])
  expect(epochs()).toEqual([0, 1])
})
