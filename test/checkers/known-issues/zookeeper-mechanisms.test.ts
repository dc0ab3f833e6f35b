/** Tests that the mark of a known issue of ZooKeeper mode is detected only together with the issue's precondition. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ORDERS, STATE, ZooKeeperTrace } from '../zookeeper-trace.ts'

/** `holds`: with the precondition; otherwise as a bug of the cluster would publish the same mark. */
type Events = (trace: ZooKeeperTrace, holds: boolean) => unknown

const TOPIC = '/brokers/topics/orders'
const CONFIGS = '/config/topics/orders'
const OFFSETS = '__consumer_offsets'

const RETENTION: Observation = {
  kind: 'log-start',
  ...ORDERS,
  topic: OFFSETS,
  offset: 1,
  previous: 0,
  highWatermark: 1,
  reason: 'retention-time',
  removed: [],
  wallClock: 0,
  retentionMs: 1,
  retentionBytes: -1,
  sizeBefore: 1,
}

const missesConfigs = (t: ZooKeeperTrace) =>
  t
    .request(2, 'LeaderAndIsr', { leader: 1, leaderEpoch: 0 })
    .see(2, { kind: 'zk-topic-config-missed', topic: OFFSETS })
    .see(2, RETENTION)
const overwrites = (t: ZooKeeperTrace, data: string) =>
  t.put(2, CONFIGS, data).see(2, { kind: 'zk-update-overwritten', path: CONFIGS, topic: 'orders', ageUs: 1 })
const trusts = (t: ZooKeeperTrace) => t.wipe(2).see(1, { kind: 'unclean-replica-trusted', ...ORDERS, brokerId: 2 })
const ready = (t: ZooKeeperTrace) => t.see(1, { kind: 'controller-ready', epoch: 1, liveBrokers: [1, 2, 3] })
const refused = (t: ZooKeeperTrace) =>
  t.expire(3).see(3, { kind: 'zk-registration-refused', brokerId: 3, owner: 'unknown-session' })

it.each<readonly [string, string, Events]>([
  [
    'isr-ignores-broker-epoch',
    'the process that fetched has stopped',
    (t, holds) => {
      const brokerEpoch = t.epochs.get(3)!
      t.see(1, { kind: 'isr-proposed', ...ORDERS, leaderEpoch: 0, isr: [1, 2, 3], committed: [1, 2], change: 'expand' })
      if (holds) t.wipe(3)
      t.register(3).see(1, {
        kind: 'stale-replica-joined-isr',
        ...ORDERS,
        brokerId: 3,
        brokerEpoch,
        registeredEpoch: t.zxid,
      })
    },
  ],
  [
    'removed-replica-stays-in-isr',
    'a reassignment removes the member',
    (t, holds) =>
      t
        .assign([1, 2], { removing_replicas: { 0: [2] } })
        .assign([1, 2], holds ? { removing_replicas: { 0: [2] } } : {})
        .state(1, 1, [1, 2])
        .leads(1, 1, 1, [1, 2])
        .see(1, { kind: 'removed-isr-member-passed', ...ORDERS, brokerId: 2 }),
  ],
  [
    'deposed-controller-refuses-isr',
    'its successor has created the partition',
    (t, holds) => {
      t.elect(2, 2)
      if (holds) t.remove(STATE).state(1, 0, [1], 2)
      t.see(1, { kind: 'isr-change-of-unknown-partition', id: ORDERS.topicId, index: 0, brokerId: 1, epoch: 1 })
    },
  ],
  [
    'alter-partition-meets-own-write',
    'its last write was repeated',
    (t, holds) => {
      t.repeats(1, STATE).state(1, 0, [1])
      if (holds) t.repeats(1, STATE)
      t.see(1, { kind: 'isr-change-met-own-write', ...ORDERS, brokerId: 1 })
    },
  ],
  [
    'new-partition-meets-own-write',
    'this controller has created the znode',
    (t, holds) =>
      t.repeats(holds ? 1 : 2, STATE).see(holds ? 1 : 2, { kind: 'partition-creation-met-own-write', ...ORDERS }),
  ],
  [
    'create-topic-meets-own-write',
    'this broker has created the znode',
    (t, holds) =>
      t.repeats(holds ? 1 : 2, TOPIC).see(holds ? 1 : 2, { kind: 'zk-create-topic-met-own-write', topic: 'orders' }),
  ],
  [
    'deletion-stays-ineligible',
    'a broker failed during the earlier deletion',
    (t, holds) => {
      const fails = () => t.see(1, { kind: 'broker-fenced', brokerId: 2, brokerEpoch: t.epochs.get(2)! })
      t.see(1, { kind: 'topic-deleted', ...ORDERS })
      if (holds) fails()
      t.remove(TOPIC).assign([1], { topic_id: 'next' })
      fails().see(1, { kind: 'deletion-mark-inherited', topic: 'orders' })
    },
  ],
  ['KAFKA-14845', 'the registration was repeated', (t, holds) => refused(holds ? t.repeats(3, '/brokers/ids/3') : t)],
  [
    'KAFKA-14845',
    'the registration has failed',
    (t, holds) => refused(t.see(holds ? 3 : 2, { kind: 'controller-event-failed', error: 'SESSIONEXPIRED' })),
  ],
  [
    'unconditional-znode-write',
    'other data is replaced',
    (t, holds) => overwrites(t.put(1, CONFIGS, 'a'), holds ? 'b' : 'a'),
  ],
  [
    'unconditional-znode-write',
    'the read may have missed that data',
    (t, holds) => overwrites(t.put(1, CONFIGS, 'a').put(holds ? 1 : 2, '/a'), 'b'),
  ],
  [
    'stale-topic-config',
    'the configs were written before the topic',
    (t, holds) => {
      const paths = [`/config/topics/${OFFSETS}`, `/brokers/topics/${OFFSETS}`]
      for (const path of holds ? paths : paths.toReversed()) t.put(1, path, { partitions: {} })
      missesConfigs(t)
    },
  ],
  [
    'stale-topic-config',
    'the server of the broker may lag',
    (t, holds) =>
      missesConfigs(
        t.put(1, `/config/topics/${OFFSETS}`).put(holds ? 1 : 2, `/brokers/topics/${OFFSETS}`, { partitions: {} }),
      ),
  ],
  [
    'late-control-request',
    'another copy was handled',
    (t, holds) =>
      t
        .request(3, 'UpdateMetadata', { leader: 1, leaderEpoch: 2 })
        .request(3, 'UpdateMetadata', { leader: 1, leaderEpoch: holds ? 0 : 1 }, { isLate: true }),
  ],
  [
    'last-replica-standing',
    'the replica is the last of the ISR',
    (t, holds) =>
      trusts(
        ready(t)
          .replicate()
          .registered(1, holds ? [2] : [1, 2]),
      ),
  ],
  ['last-replica-standing', 'no controller saw it fail', (t, holds) => trusts((holds ? t : ready(t)).replicate())],
  [
    'ZOOKEEPER-4785',
    'the lost write was not on the disk of the follower',
    (t, holds) => {
      const before = t.zxid
      t.put(1, '/a').see(202, { kind: 'zk-logged', zxid: holds ? before : t.zxid, asLeader: false })
      t.put(1, '/b').see(202, { kind: 'zk-epoch-before-log', epoch: 2, zxid: t.zxid }).stop(202).lead(202, 3, before)
    },
  ],
])('%s is detected only if %s', (issue, _, events) => {
  const detected = (holds: boolean): string[] => {
    const trace = new ZooKeeperTrace()
    events(trace, holds)
    return [...new Set(trace.recorder.seen.list.map(one => one.issue))]
  }
  expect([detected(true), detected(false)]).toEqual([[issue], []])
})
