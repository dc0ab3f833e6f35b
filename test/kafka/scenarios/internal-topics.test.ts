/** Tests that clients cannot change the topics in which coordinators store their state. */
import { expect, test } from 'vitest'
import { GROUP_TOPIC } from '../../../src/kafka/coordinator/internal-topics.ts'
import { SmallCluster } from './small-cluster.ts'

test('Produce and DeleteRecords are refused for an internal topic; only __admin_client may produce', () => {
  const seen = new SmallCluster().client(function* (clients) {
    // The search for the coordinator creates the topic.
    yield* clients.admin.groups.listOffsets('g')
    const record = { topic: GROUP_TOPIC, partition: 0, key: Uint8Array.of(127, 127), value: null }
    return [
      yield* clients.producer().send(record).wait(),
      ...(yield* clients.admin.deleteRecords([{ topic: GROUP_TOPIC, partition: 0, beforeOffset: -1 }])),
      yield* clients.producer({ clientId: '__admin_client' }).send(record).wait(),
    ]
  })
  const refused = { ok: false, error: 'INVALID_TOPIC_EXCEPTION', definite: true }
  expect(seen).toMatchObject([refused, refused, { ok: true }])
})
