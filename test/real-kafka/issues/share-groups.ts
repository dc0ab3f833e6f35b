/** Scenes in which the Java consumer of a share group never gets a record, on a single broker. */
import { defineScene } from '../scene.ts'
import type { Consumer } from '../stage/java-clients.ts'
import { must, mustSucceed } from '../stage/must.ts'
import { ONE_BROKER } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import { LATEST, type Topic } from '../stage/topic.ts'

/** Writes records until the member gets one: then the group has its start offset in this partition. */
async function probe(member: Consumer, topic: Topic, partition: number): Promise<string[]> {
  return member.pollUntil(`a record of partition ${partition}`, async values => {
    if (values.includes(`probe ${partition}`)) return true
    await topic.produce([`probe ${partition}`], { partition })
    return false
  })
}

const addedPartition = defineScene({
  id: 'KAFKA-20742',
  does:
    'A partition is added to a topic that a share group reads, and gets a record before the Java consumer learns ' +
    'of it. The consumer gets later records of the partition, but never this one.',
  control: 'The record is written after the first fetch from the new partition.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const member = await stage.shareMember(topic)
    await probe(member, topic, 0)
    const heartbeats = stage.network.holdResponses({ api: 'ShareGroupHeartbeat', from: member })
    const topics = [{ name: topic.name, count: 2, assignments: null }]
    mustSucceed('CreatePartitions', (await stage.ask(1, 'CreatePartitions', { topics, timeoutMs: 30_000 })).results[0])
    await stage.until('the new partition', async () => (await topic.listOffset(LATEST, 1, 1)) === 0)
    if (!isControl) await topic.produce(['wanted'], { partition: 1 })
    heartbeats.release()
    const early = await probe(member, topic, 1)
    if (isControl) await topic.produce(['wanted'], { partition: 1 })
    await topic.produce(['last'], { partition: 1 })
    return [...early, ...(await member.takeThrough('last'))].filter(value => !value.startsWith('probe'))
  },
  harm: ['last'],
  harmless: ['wanted', 'last'],
})

/** The default of `group.share.delivery.count.limit`. */
const DELIVERY_LIMIT = 5

/** Whether every record is acknowledged or archived. */
async function hasNoLag(stage: Stage, topic: Topic): Promise<boolean> {
  const groups = [{ groupId: stage.name, topics: [{ topicName: topic.name, partitions: [0] }] }]
  const response = await stage.ask(1, 'DescribeShareGroupOffsets', { groups })
  return response.groups[0]?.topics[0]?.partitions[0]?.lag === 0
}

const lostDeliveries = defineScene({
  id: 'lost-deliveries-count',
  does:
    'Five responses that deliver a record to a Java consumer are lost. The share group moves past the record, which ' +
    'the consumer never got.',
  control: 'Four responses are lost.',
  shape: ONE_BROKER,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const earliest = { 'share.auto.offset.reset': 'earliest' }
    await stage.configure('group', stage.name, earliest)
    await stage.awaitSettings(1, 'group', stage.name, earliest)
    await topic.produce(['wanted'])
    const member = await stage.shareMember(topic)
    const losses = isControl ? DELIVERY_LIMIT - 1 : DELIVERY_LIMIT
    const lost = stage.network.loseResponses(
      {
        api: 'ShareFetch',
        from: member,
        response: ({ responses }) => (responses[0]?.partitions[0]?.acquiredRecords.length ?? 0) > 0,
      },
      losses,
    )
    const early = await member.pollUntil('the group to move on', () => hasNoLag(stage, topic))
    must(lost.length === losses, `${losses} responses are lost`)
    await topic.produce(['last'])
    return [...early, ...(await member.takeThrough('last'))]
  },
  harm: ['last'],
  harmless: ['wanted', 'last'],
})

export const SHARE_GROUP_SCENES = [addedPartition, lostDeliveries]
