/** Scenes in which broker 1 is cut off from the other servers, is replaced, and goes on serving clients. */
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import { defineScene } from '../scene.ts'
import type { Consumer } from '../stage/java-clients.ts'
import { must, mustSucceed } from '../stage/must.ts'
import { THREE_BROKERS } from '../stage/shapes.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

async function depose(stage: Stage, topic: Topic): Promise<void> {
  stage.network.isolate(1)
  await topic.awaitLeader(2)
}

/** A broker that is in sync again has learned of its successor. */
async function reunite(stage: Stage, topic: Topic): Promise<void> {
  stage.network.heal()
  await topic.awaitIsr([1, 2, 3], 2)
}

const coordinatorAnswers = defineScene({
  id: 'deposed-coordinator-answers',
  does:
    'A group coordinator is cut off from the other servers, and its successor acknowledges offset 4. `OffsetFetch` ' +
    'with `requireStable` then gets offset 2 from the old one.',
  control: 'The network heals before the request.',
  shape: THREE_BROKERS,
  async play(stage, isControl) {
    const topic = await stage.topic()
    const offsets = await stage.internalTopic('__consumer_offsets')
    const { name } = topic
    async function commit(at: number, committedOffset: number): Promise<void> {
      const request = { groupId: stage.name, topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset }] }] }
      const send = async () => (await stage.ask(at, 'OffsetCommit', request, 8)).topics[0]!.partitions[0]!
      mustSucceed('OffsetCommit', await stage.untilCoordinated(send))
    }
    await commit(1, 2)
    await depose(stage, offsets)
    await commit(2, 4)
    if (isControl) await reunite(stage, offsets)
    const request = { groupId: stage.name, requireStable: true, topics: [{ name, partitionIndexes: [0] }] }
    const { errorCode, topics } = await stage.ask(1, 'OffsetFetch', request, 7)
    return errorCode === 0 ? topics[0]!.partitions[0]!.committedOffset : errorName(errorCode)
  },
  harm: 2,
  harmless: 'NOT_COORDINATOR',
})

const leaderResetsReaders = defineScene({
  id: 'deposed-leader-resets-readers',
  does:
    'A leader is cut off from the other servers, and its successor appends offsets 2 and 3. A Java consumer that ' +
    'still fetches from the old leader seeks to 3, and gets the record at 0.',
  control: 'The network heals before the seek.',
  shape: THREE_BROKERS,
  async play(stage, isControl) {
    const topic = await stage.topic()
    await topic.produce(['at 0', 'at 1'])
    const reader = await (await stage.consumer()).assign(topic)
    await reader.take(2)
    await depose(stage, topic)
    await topic.produce(['at 2', 'at 3'], { at: 2 })
    if (isControl) await reunite(stage, topic)
    const fetches = stage.network.watch({ api: 'Fetch', from: reader, to: 1 })
    await reader.seek(topic, 3)
    const values = await reader.take(1)
    const offsets = fetches.map(({ request }) => request.topics[0]?.partitions[0]?.fetchOffset)
    must(isControl || offsets.includes(3), 'the consumer asks the old leader for offset 3')
    return values
  },
  harm: ['at 0'],
  harmless: ['at 3'],
})

const hasPartition = async (member: Consumer) => (await member.call('assignment')).length > 0

const coordinatorKeepsMembers = defineScene({
  id: 'deposed-coordinator-keeps-members',
  does:
    'A group coordinator is cut off from the other servers, and goes on responding to the heartbeats of a Java ' +
    'consumer. Its successor gives the partition to a second one, and both get the next record.',
  control: 'The network heals before that record is written.',
  shape: THREE_BROKERS,
  async play(stage, isControl) {
    const topic = await stage.topic({}, [3])
    const offsets = await stage.internalTopic('__consumer_offsets')
    await stage.configure('group', stage.name, { 'consumer.session.timeout.ms': 10_000 })
    await topic.produce(['first'])
    const old = await stage.member(topic, 'consumer')
    await old.take(1)
    // A heartbeat that changes the group would wait for followers that the old coordinator no longer has.
    const heartbeats = stage.network.watch({ api: 'ConsumerGroupHeartbeat', from: old, to: 1 })
    await old.pollUntil('a stable group', () => heartbeats.length >= 3)
    await depose(stage, offsets)
    const successor = await stage.member(topic, 'consumer')
    await successor.take(1)
    if (isControl) {
      await reunite(stage, offsets)
      await old.pollUntil('the old member to lose its partition', async () => !(await hasPartition(old)))
    }
    await topic.produce(['second'])
    const receivedBy = (member: Consumer) =>
      member.pollUntil('the record, or no partition', async got => got.length > 0 || !(await hasPartition(member)))
    const received = { successor: await receivedBy(successor), old: await receivedBy(old) }
    const expected: number[] = [ErrorCode.NONE, ErrorCode.NOT_COORDINATOR]
    const isInTime = heartbeats.every(({ response }) => expected.includes(response.errorCode))
    must(isControl || isInTime, 'no heartbeat is too late for the old coordinator')
    return received
  },
  harm: { successor: ['second'], old: ['second'] },
  harmless: { successor: ['second'], old: [] },
})

export const DEPOSED_BROKER_SCENES = [coordinatorAnswers, leaderResetsReaders, coordinatorKeepsMembers]
