/** Scenes in which the controller elects a replica that lacks acknowledged records, or is down, or elects none. */
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import { defineScene } from '../scene.ts'
import { must, mustSucceed } from '../stage/must.ts'
import {
  awaitLogEnd,
  elect,
  elrOf,
  fence,
  fetcherOf,
  handOver,
  holdFetches,
  PATIENT_LEADERS,
  stopFetching,
  stopMetadata,
  STRICT_LEADERS,
  topicIdOf,
} from '../stage/replicas.ts'
import type { Stage } from '../stage/stage.ts'
import type { Topic } from '../stage/topic.ts'

/** The leader by all that the controller has decided so far: a new topic is behind that in the metadata log. */
async function currentLeader(stage: Stage, topic: Topic): Promise<number | undefined> {
  await stage.topic({}, [stage.informant])
  return (await topic.state())?.leaderId
}

const elrOutlives = defineScene({
  id: 'elr-outlives-replica',
  does:
    'With `min.insync.replicas=3`, a reassignment removes one of three replicas, and a second one is fenced. The ' +
    'first is added again, and the leader is fenced before it has fetched. It is elected with an empty log, although ' +
    'unclean elections are off.',
  control: 'The replica is not removed.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'min.insync.replicas': 3 })
    await topic.produce(['acknowledged'])
    if (!isControl) {
      await topic.reassign([1, 2])
      await awaitLogEnd(stage, topic, 3, undefined)
    }
    await fence(stage, 2)
    holdFetches(stage, 3)
    await topic.reassign([1, 2, 3])
    await fence(stage, 1)
    await topic.awaitLeader(3)
    return topic.read(3)
  },
  harm: [],
  harmless: ['acknowledged'],
})

const elrCleared = defineScene({
  id: 'elr-cleared-without-leader',
  does:
    'Both replicas of a partition are fenced, and `min.insync.replicas` is lowered from 2 to 1. Both return with ' +
    'all records, and the partition stays without a leader.',
  control: 'The setting is lowered after they have returned.',
  shape: PATIENT_LEADERS,
  // After the topic is deleted, the controller still lists its cleared ELR, and fails on an unclean registration.
  spoils: 'scene',
  async play(stage, isControl) {
    const topic = await stage.topic({ 'min.insync.replicas': 2 }, [1, 2])
    const lower = () => topic.configure({ 'min.insync.replicas': 1 })
    await topic.produce(['acknowledged'])
    const unfences = await Promise.all([fence(stage, 1), fence(stage, 2)])
    must((await elrOf(stage, topic)).length === 2, 'both replicas are eligible')
    if (!isControl) await lower()
    for (const unfence of unfences) await unfence()
    if (isControl) await lower()
    return { hasLeader: (await currentLeader(stage, topic)) !== -1 }
  },
  harm: { hasLeader: false },
  harmless: { hasLeader: true },
})

const followerOffsets = defineScene({
  id: 'follower-offsets-outlive-epoch',
  does:
    'A leader and one follower have a record when the third replica is elected, and the follower truncates it. The ' +
    'first leader is elected again, reads both changes at once, and acknowledges the record with `acks=all`. The ' +
    'follower is elected before its next fetch, and the record is lost.',
  control: 'The first leader reads the first change before the second is made.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'min.insync.replicas': 2 })
    const id = await topicIdOf(stage, topic)
    const third = await stopFetching(stage, 3, 1)
    const writing = topic.tryProduce(['record'], { timeoutMs: 55_000 }).catch(String)
    // The leader learns a follower's log end from its next fetch.
    const reports = stage.network.watch({
      api: 'Fetch',
      from: 2,
      to: 1,
      request: ({ topics }) => topics.some(each => each.topicId === id && each.partitions[0]?.fetchOffset === 1),
    })
    await stage.until('broker 2 to report the record', () => reports.length > 0)
    await stopFetching(stage, 2, 1)
    const metadata = await stopMetadata(stage, 1)
    await elect(stage, topic, 3)
    await awaitLogEnd(stage, topic, 2, 0)
    if (isControl) {
      metadata.release()
      await awaitLogEnd(stage, topic, 1, 0)
    }
    await elect(stage, topic, 1)
    metadata.release()
    await stage.until('broker 1 to read both changes', async () => {
      return (await topic.state(1))?.leaderEpoch === (await topic.state())?.leaderEpoch
    })
    third.drop()
    const result = await writing
    await handOver(stage, topic, 2)
    return { result, log: await topic.read(2) }
  },
  harm: { result: 0, log: [] },
  harmless: { result: 'NOT_LEADER_OR_FOLLOWER', log: [] },
})

const minIsrLate = defineScene({
  id: 'min-isr-applied-late',
  does:
    '`min.insync.replicas` is raised to 2 while the leader gets no metadata. It shrinks the ISR to itself, and ' +
    'acknowledges a record with `acks=all`. When it is killed, the other replica is elected from the ELR without ' +
    'the record.',
  control: 'The leader gets its metadata.',
  shape: STRICT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({ 'min.insync.replicas': 1 }, [1, 2])
    if (!isControl) await stopMetadata(stage, 1)
    await topic.configure({ 'min.insync.replicas': 2 })
    await stage.awaitSettings(isControl ? 1 : 3, 'topic', topic.name, { 'min.insync.replicas': 2 })
    await stopFetching(stage, 2, 1)
    // Only a follower that lacks a record can lag.
    await topic.produce(['unreplicated'], { acks: 1 })
    await topic.awaitIsr([1])
    must((await elrOf(stage, topic)).join() === '2', 'broker 2 is eligible')
    const result = await stage.until('the leader to apply the new ISR', async () => {
      const attempt = await topic.tryProduce(['record'])
      return attempt !== 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' && attempt !== 'REQUEST_TIMED_OUT' && attempt
    })
    await stage.cluster.server(1).stop('SIGKILL')
    await topic.awaitLeader(2)
    return { result, log: await topic.read(2) }
  },
  harm: { result: 1, log: [] },
  harmless: { result: 'NOT_ENOUGH_REPLICAS', log: [] },
})

const pendingIsr = defineScene({
  id: 'pending-isr-overwritten',
  does:
    'A leader asks to take a follower back into the ISR, and only then reads the metadata of its removal. It ' +
    'acknowledges a record with `acks=all` that the follower lacks. The request arrives, the follower is elected, ' +
    'and the record is lost.',
  control: 'The leader reads that metadata before it asks.',
  shape: STRICT_LEADERS,
  async play(stage, isControl) {
    const { network } = stage
    const topic = await stage.topic({}, [1, 2])
    const holdChanges = (size: number) =>
      network.hold({
        api: 'AlterPartition',
        from: 1,
        request: ({ topics }) => topics[0]?.partitions[0]?.newIsrWithEpochs.length === size,
      })
    const metadata = await stopMetadata(stage, 1)
    async function readMetadata(): Promise<void> {
      metadata.release()
      await topic.awaitIsr([1], 1)
    }
    const fetches = await stopFetching(stage, 2, 1)
    await topic.produce(['first'], { acks: 1 })
    await topic.awaitIsr([1])
    if (isControl) await readMetadata()
    const expansion = holdChanges(2)
    fetches.release()
    await expansion.caught()
    await stopFetching(stage, 2, 1)
    if (!isControl) await readMetadata()
    // The leader waits for the follower until that has lagged for `replica.lag.time.max.ms`, and checks at a write.
    const writing = topic.tryProduce(['record'], { timeoutMs: 18_000 })
    let result: number | string | undefined
    void writing.then(value => (result = value), String)
    await awaitLogEnd(stage, topic, 1, 2)
    await stage.until('the outcome of the write', () => topic.produce(['filler'], { acks: 1 }).then(() => result))
    holdChanges(1)
    expansion.release()
    await handOver(stage, topic, 2)
    return { result, log: await topic.read(2) }
  },
  harm: { result: 1, log: ['first'] },
  harmless: { result: 'REQUEST_TIMED_OUT', log: ['first'] },
})

const withoutBrokerEpoch = defineScene({
  id: 'fetch-without-broker-epoch',
  does:
    'A follower starts, and fetches before it has its broker epoch. The ISR change for that fetch arrives after it ' +
    'has restarted with an empty disk. It joins the ISR and is elected, and an acknowledged record is lost.',
  control: 'The follower has its broker epoch before it fetches.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const { cluster, network } = stage
    const topic = await stage.topic({}, [1, 2])
    const follower = cluster.server(2)
    await topic.produce(['acknowledged'])
    await follower.stop('SIGTERM')
    await topic.awaitIsr([1], 1)
    const fetches = holdFetches(stage, 2, 1)
    const first = isControl
      ? network.hold({ api: 'Fetch', from: 'raft-client-2' })
      : network.holdResponses({ api: 'BrokerRegistration', from: 2 })
    const heartbeats = network.watch({ api: 'BrokerHeartbeat', from: 2 })
    follower.start()
    await (isControl ? stage.until('a heartbeat', () => heartbeats.length > 0) : fetches.caught())
    first.release()
    must(((await fetches.caught()).replicaState.replicaEpoch === -1) !== isControl, 'only the scene lacks the epoch')
    await stage.until('broker 2 to be unfenced', async () => (await cluster.brokersKnownTo(1)).includes(2))
    const expansion = network.hold({ api: 'AlterPartition', from: 1 })
    network.holdResponses({ api: 'Fetch', from: fetcherOf(2) })
    fetches.release()
    await expansion.caught()
    holdFetches(stage, 2, 1)
    await follower.stop('SIGTERM')
    await follower.format()
    const assignment = network.hold({ api: 'AssignReplicasToDirs', from: 2 })
    await cluster.start(2)
    const changes = network.watch({ api: 'AlterPartition', from: 1 })
    expansion.release()
    const { response } = await stage.until('the ISR change', () => changes[0])
    const change = errorName(response.topics[0]!.partitions[0]!.errorCode)
    // The controller elects no replica whose directory is gone.
    assignment.release()
    const leader = change === 'NONE' ? 2 : 1
    await handOver(stage, topic, leader)
    return { change, log: await topic.read(leader) }
  },
  harm: { change: 'NONE', log: [] },
  harmless: { change: 'INELIGIBLE_REPLICA', log: ['acknowledged'] },
})

const lateHeartbeat = defineScene({
  id: 'late-heartbeat-unfences',
  does: 'A heartbeat of a broker arrives after its process has ended, and the controller makes the broker leader.',
  control: 'The heartbeat never arrives.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const topic = await stage.topic({}, [1])
    const late = stage.network.delay({ api: 'BrokerHeartbeat', from: 1 })
    await late.caught()
    await stage.cluster.server(1).stop('SIGTERM')
    must((await currentLeader(stage, topic)) === -1, 'the partition has no leader')
    if (!isControl) mustSucceed('the late heartbeat', await late.deliver())
    return { leader: await currentLeader(stage, topic) }
  },
  harm: { leader: 1 },
  harmless: { leader: -1 },
})

const lateRegistration = defineScene({
  id: 'late-registration-replaces',
  does:
    "The registration of a killed broker arrives between its successor's registration and first heartbeat. The " +
    'controller then refuses every heartbeat.',
  control: 'The registration never arrives.',
  shape: PATIENT_LEADERS,
  async play(stage, isControl) {
    const { network } = stage
    const server = stage.cluster.server(1)
    await server.stop('SIGTERM')
    const late = network.delay({ api: 'BrokerRegistration', from: 1 })
    const retries = network.hold({ api: 'BrokerRegistration', from: 1 })
    server.start()
    await late.caught()
    await server.stop('SIGKILL')
    retries.drop()
    const heartbeats = network.hold({ api: 'BrokerHeartbeat', from: 1 })
    server.start()
    await heartbeats.caught()
    if (!isControl) mustSucceed('the late registration', await late.deliver())
    const responses = network.watch({ api: 'BrokerHeartbeat', from: 1 })
    heartbeats.release()
    const { response } = await stage.until('five heartbeats', () => responses[4])
    // Only a restart ends the harm, and the next scene needs the broker.
    await server.stop('SIGKILL')
    return { heartbeat: errorName(response.errorCode) }
  },
  harm: { heartbeat: 'STALE_BROKER_EPOCH' },
  harmless: { heartbeat: 'NONE' },
})

export const ELECTION_SCENES = [
  elrOutlives,
  elrCleared,
  followerOffsets,
  minIsrLate,
  pendingIsr,
  withoutBrokerEpoch,
  lateHeartbeat,
  lateRegistration,
]
