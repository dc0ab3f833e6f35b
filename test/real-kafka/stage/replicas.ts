/** Steps that decide which replica leads, which one falls behind, and which broker is fenced. */
import { must } from './must.ts'
import type { Hold } from './network.ts'
import { type Shape, THREE_BROKERS } from './shapes.ts'
import type { Stage } from './stage.ts'
import { LATEST, type Topic } from './topic.ts'

/** A follower leaves the ISR only with its broker, so a scene need not hurry while it holds fetches up. */
export const PATIENT_LEADERS: Shape = {
  ...THREE_BROKERS,
  settings: {
    ...THREE_BROKERS.settings,
    // The interval is also the timeout of a heartbeat, and a busy machine would fence brokers with a shorter one.
    'broker.heartbeat.interval.ms': 2_000,
    'broker.session.timeout.ms': 12_000,
    'replica.lag.time.max.ms': 600_000,
    'replica.fetch.backoff.ms': 200,
    'offsets.commit.timeout.ms': 10_000,
  },
}

/** For scenes in which the leader itself shrinks the ISR. */
export const STRICT_LEADERS: Shape = {
  ...PATIENT_LEADERS,
  settings: { ...PATIENT_LEADERS.settings, 'replica.lag.time.max.ms': 6_000 },
}

/** With this replica id, followers respond to ListOffsets, too. */
const DEBUGGING_REPLICA = -2

/** The client id of a broker's fetcher. Its node id would also match its fetches of the metadata log. */
export const fetcherOf = (id: number): string => `broker-${id}-fetcher-0`

/** Holds the fetches of a follower, by default at every leader. */
export function holdFetches(stage: Stage, follower: number, leader?: number): Hold<'Fetch'> {
  return stage.network.hold({ api: 'Fetch', from: fetcherOf(follower), ...(leader !== undefined && { to: leader }) })
}

/** Also waits until no fetch is under way. The follower must be fetching from one leader only. */
export async function stopFetching(stage: Stage, follower: number, leader?: number): Promise<Hold<'Fetch'>> {
  const hold = holdFetches(stage, follower, leader)
  await hold.caught()
  return hold
}

/** From its return on, the broker learns nothing from the metadata log. Its heartbeats go on. */
export async function stopMetadata(stage: Stage, id: number): Promise<Hold<'Fetch'>> {
  const hold = stage.network.hold({ api: 'Fetch', from: `raft-client-${id}` })
  await hold.caught()
  return hold
}

/** @returns undefined if the broker has no such replica */
export async function logEnd(stage: Stage, topic: Topic, at: number): Promise<number | undefined> {
  const topics = [{ name: topic.name, partitions: [{ partitionIndex: 0, timestamp: LATEST }] }]
  const response = await stage.ask(at, 'ListOffsets', { replicaId: DEBUGGING_REPLICA, topics }, 7)
  const { errorCode, offset } = response.topics[0]!.partitions[0]!
  return errorCode === 0 ? offset : undefined
}

export async function awaitLogEnd(stage: Stage, topic: Topic, at: number, end: number | undefined): Promise<void> {
  await stage.until(`the log end ${end} of broker ${at}`, async () => (await logEnd(stage, topic, at)) === end)
}

/** A preferred election of a replica that is in the ISR or about to join it. The broker may not know of it yet. */
export async function elect(stage: Stage, topic: Topic, id: number): Promise<void> {
  const state = await topic.state()
  must(state !== undefined, `${topic.name} exists`)
  await topic.reassign([id, ...state.replicaNodes.filter(replica => replica !== id)])
  const request = { topicPartitions: [{ topic: topic.name, partitions: [0] }], timeoutMs: 30_000 }
  await stage.until(`broker ${id} to be elected in ${topic.name}`, async () => {
    await stage.ask(stage.informant, 'ElectLeaders', request)
    return (await topic.state())?.leaderId === id
  })
}

/** Also waits until the broker serves consumers, for which its followers may have to fetch. */
export async function handOver(stage: Stage, topic: Topic, id: number): Promise<void> {
  await elect(stage, topic, id)
  await topic.awaitLeader(id)
}

/** Waits until all brokers know. */
async function awaitFenced(stage: Stage, id: number, isFenced: boolean): Promise<void> {
  for (const at of stage.cluster.shape.brokers)
    await stage.until(`broker ${id} to be ${isFenced ? 'fenced' : 'unfenced'}`, async () => {
      return (await stage.cluster.brokersKnownTo(at)).includes(id) !== isFenced
    })
}

/**
 * Holds the heartbeats of a broker until its session has expired.
 * @returns what lets them pass, and waits until the broker is unfenced
 */
export async function fence(stage: Stage, id: number): Promise<() => Promise<void>> {
  const heartbeats = stage.network.hold({ api: 'BrokerHeartbeat', from: id })
  await awaitFenced(stage, id, true)
  return () => {
    heartbeats.drop()
    return awaitFenced(stage, id, false)
  }
}

export async function topicIdOf(stage: Stage, { name }: Topic) {
  return (await stage.ask(stage.informant, 'Metadata', { topics: [{ name }] })).topics[0]!.topicId
}

export async function elrOf(stage: Stage, { name }: Topic): Promise<readonly number[]> {
  const { topics } = await stage.ask(stage.informant, 'DescribeTopicPartitions', { topics: [{ name }], cursor: null })
  return topics[0]?.partitions[0]?.eligibleLeaderReplicas ?? []
}
