/** Scenes in which a group's coordinator or a share-partition's leader changes, or cannot replicate. */
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import { defineScene } from '../scene.ts'
import { must, mustSucceed } from '../stage/must.ts'
import {
  awaitLogEnd,
  elect,
  fetcherOf,
  handOver,
  holdFetches,
  logEnd,
  PATIENT_LEADERS,
  stopFetching,
  topicIdOf,
} from '../stage/replicas.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

const staleWatermark = defineScene({
  id: 'coordinator-reads-stale-watermark',
  does:
    'A commit is acknowledged, and a follower is elected before it learns the new high watermark. Its `OffsetFetch` ' +
    'has no offset.',
  control: 'Its followers fetch before the request.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const { name } = await stage.topic({}, [3])
    const offsets = await stage.internalTopic('__consumer_offsets')
    async function commit(at: number, groupId: string): Promise<void> {
      const topics = [{ name, partitions: [{ partitionIndex: 0, committedOffset: 4 }] }]
      const send = async () => (await stage.ask(at, 'OffsetCommit', { groupId, topics }, 8)).topics[0]!.partitions[0]!
      mustSucceed('OffsetCommit', await stage.untilCoordinated(send))
    }
    await commit(1, `${stage.name}-before`)
    const id = await topicIdOf(stage, offsets)
    const end = (await logEnd(stage, offsets, 1))!
    stage.network.holdResponses({
      api: 'Fetch',
      from: fetcherOf(2),
      to: 1,
      response: ({ responses }) =>
        responses.some(each => each.topicId === id && each.partitions[0]!.highWatermark > end),
    })
    await commit(1, stage.name)
    if (!isControl) holdFetches(stage, 3, 2)
    await elect(stage, offsets, 2)
    if (isControl) await commit(2, `${stage.name}-after`)
    const request = { groupId: stage.name, topics: [{ name, partitionIndexes: [0] }] }
    const response = await stage.untilCoordinated(() => stage.ask(2, 'OffsetFetch', request, 7))
    mustSucceed('OffsetFetch', response)
    return response.topics[0]!.partitions[0]!.committedOffset
  },
  harm: -1,
  harmless: 4,
})

/** A subscription of version 0, without topics or user data. */
const SUBSCRIPTION = Uint8Array.of(0, 0, 0, 0, 0, 0, 255, 255, 255, 255)
const SESSION_MS = 300_000

/** A new instance of a static member joins the stage's classic group at broker 1. */
async function join(stage: Stage, groupInstanceId: string) {
  const groupId = stage.name
  const protocols = [{ name: 'range', metadata: SUBSCRIPTION }]
  const timeouts = { sessionTimeoutMs: SESSION_MS, rebalanceTimeoutMs: SESSION_MS }
  const request = { groupId, groupInstanceId, memberId: '', protocolType: 'consumer', protocols, ...timeouts }
  const response = await stage.untilCoordinated(() => stage.ask(1, 'JoinGroup', request))
  mustSucceed(`the join of ${groupInstanceId}`, response)
  return { groupId, groupInstanceId, memberId: response.memberId, generationId: response.generationId }
}

type Member = Awaited<ReturnType<typeof join>>

/** The leader of the group assigns nothing. */
async function sync(stage: Stage, member: Member): Promise<void> {
  const request = { ...member, protocolType: 'consumer', protocolName: 'range', assignments: [] }
  mustSucceed('SyncGroup', await stage.ask(1, 'SyncGroup', request))
}

async function heartbeat(stage: Stage, member: Member, at: number): Promise<string> {
  return errorName((await stage.untilCoordinated(() => stage.ask(at, 'Heartbeat', member))).errorCode)
}

const unrecordedJoin = defineScene({
  id: 'unrecorded-join',
  does:
    'A static member restarts during a rebalance, and gets a new member id. The coordinator changes before the ' +
    'assignment is written, and the next one fences the member.',
  control: 'The assignment is written before the change.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const offsets = await stage.internalTopic('__consumer_offsets')
    const old = await join(stage, 'restarts')
    await sync(stage, old)
    const [, member] = await Promise.all([
      join(stage, 'other'),
      stage
        .until('a rebalance', async () => (await heartbeat(stage, old, 1)) === 'REBALANCE_IN_PROGRESS')
        .then(() => join(stage, 'restarts')),
    ])
    if (isControl) await sync(stage, member)
    await handOver(stage, offsets, 2)
    return heartbeat(stage, member, 2)
  },
  harm: 'FENCED_INSTANCE_ID',
  harmless: 'NONE',
})

const memberReverted = defineScene({
  id: 'static-member-reverted',
  does:
    'A static member restarts while the coordinator cannot replicate, and a rebalance gives it its new member id. ' +
    'The write of that id times out, and the next heartbeat is fenced.',
  control: 'The follower fetches before the write times out.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const offsets = await stage.internalTopic('__consumer_offsets')
    await sync(stage, await join(stage, 'restarts'))
    const end = (await logEnd(stage, offsets, 1))!
    const fetches = await stopFetching(stage, 2, 1)
    const [member] = await Promise.all([
      join(stage, 'restarts'),
      awaitLogEnd(stage, offsets, 1, end + 1).then(() => join(stage, 'other')),
    ])
    const hasTimedOut = (line: string) =>
      line.includes(`Failed to persist metadata for group ${stage.name} static member`)
    if (!isControl) await stage.until('the write to time out', () => stage.cluster.server(1).log.some(hasTimedOut))
    fetches.release()
    return heartbeat(stage, member, 1)
  },
  harm: 'FENCED_INSTANCE_ID',
  harmless: 'NONE',
})

/** A topic on brokers 1 and 2 with one record, which the stage's share group is to read from the start. */
async function sharedTopic(stage: Stage): Promise<Topic> {
  await stage.internalTopic('__consumer_offsets', [3])
  await stage.internalTopic('__share_group_state', [2, 3])
  const topic = await stage.topic({}, [1, 2])
  const earliest = { 'share.auto.offset.reset': 'earliest' }
  await stage.configure('group', stage.name, earliest)
  for (const at of topic.replicas) await stage.awaitSettings(at, 'group', stage.name, earliest)
  await topic.produce(['first'])
  return topic
}

const ACCEPT = 1

/** A member of the stage's share group that has the partition, and a share session with broker `at`. */
async function shareSession(stage: Stage, topic: Topic, at: number) {
  const member = { groupId: stage.name, memberId: `${stage.name}-member-at-${at}`.padEnd(22, '-') }
  let memberEpoch = 0
  await stage.until('an assignment', async () => {
    const request = { ...member, memberEpoch, subscribedTopicNames: [topic.name] }
    const response = await stage.untilCoordinated(() => stage.ask(3, 'ShareGroupHeartbeat', request))
    mustSucceed('ShareGroupHeartbeat', response)
    memberEpoch = response.memberEpoch
    return (response.assignment?.topicPartitions.length ?? 0) > 0
  })
  const topicId = await topicIdOf(stage, topic)
  const connection = stage.connect(at)
  let epoch = 0
  async function fetch() {
    const topics = [{ topicId, partitions: [{ partitionIndex: 0 }] }]
    const limits = { maxWaitMs: 500, minBytes: 1, maxBytes: 1_000_000, maxRecords: 10, batchSize: 10 }
    const response = await connection.ask('ShareFetch', { ...member, ...limits, shareSessionEpoch: epoch++, topics })
    mustSucceed('ShareFetch', response)
    return response.responses[0]?.partitions[0]
  }
  return {
    /** @returns the first offset that the member acquires, or the name of the error */
    next: () =>
      stage.until('records or an error', async () => {
        const partition = await fetch()
        return partition?.errorCode ? errorName(partition.errorCode) : partition?.acquiredRecords[0]?.firstOffset
      }),
    async accept(offset: number): Promise<void> {
      const acknowledgementBatches = [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [ACCEPT] }]
      const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
      const response = await connection.ask('ShareAcknowledge', { ...member, shareSessionEpoch: epoch++, topics })
      mustSucceed('ShareAcknowledge', response.responses[0]?.partitions[0])
    },
  }
}

async function consume(session: Awaited<ReturnType<typeof shareSession>>, offset: number): Promise<void> {
  const got = await session.next()
  must(got === offset, `the member acquires offset ${offset}, but got ${got}`)
  await session.accept(offset)
}

const deposedDelivers = defineScene({
  id: 'deposed-leader-delivers',
  does:
    'A leader is cut off from the other servers. A member of a share group acknowledges a record at its successor, ' +
    'and another member then acquires that record from the old leader.',
  control: 'The network heals before that fetch.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await sharedTopic(stage)
    const old = await shareSession(stage, topic, 1)
    await consume(old, 0)
    await topic.produce(['second'])
    stage.network.isolate(1)
    await topic.awaitLeader(2)
    await consume(await shareSession(stage, topic, 2), 1)
    if (isControl) {
      stage.network.heal()
      await topic.awaitIsr([1, 2])
    }
    return old.next()
  },
  harm: 1,
  harmless: 'NOT_LEADER_OR_FOLLOWER',
})

const lateInitialization = defineScene({
  id: 'late-initialization-resets',
  does:
    "A copy of a group coordinator's `InitializeShareGroupState` request arrives after a member has acknowledged " +
    'offset 0. The next leader delivers offset 0 again.',
  control: 'The copy never arrives.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await sharedTopic(stage)
    const late = stage.network.delay({ api: 'InitializeShareGroupState' })
    await consume(await shareSession(stage, topic, 1), 0)
    if (!isControl) mustSucceed('the late request', (await late.deliver()).results[0]?.partitions[0])
    await topic.produce(['second'])
    await handOver(stage, topic, 2)
    return (await shareSession(stage, topic, 2)).next()
  },
  harm: 0,
  harmless: 1,
})

export const GROUP_FAILOVER_SCENES = [
  staleWatermark,
  unrecordedJoin,
  memberReverted,
  deposedDelivers,
  lateInitialization,
]
