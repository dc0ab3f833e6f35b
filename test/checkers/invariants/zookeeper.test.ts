/**
 * Tests the monitors in ZooKeeper mode, and the mechanisms of its known issues. Each case has events that break an
 * invariant and a near miss, and fails if any monitor reports something else.
 */
import { describe, expect, it } from 'vitest'
import { ANOMALIES } from '../../../checkers/anomalies.ts'
import { ZOOKEEPER_ANOMALIES } from '../../../checkers/catalogue/zookeeper.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { suspectsFor, withHarm } from '../../../checkers/known-issues/known-issues.ts'
import type { MetadataMode } from '../../../src/config/cluster.ts'
import { ORDERS, STATE, ZooKeeperTrace } from '../zookeeper-trace.ts'

type Events = (trace: ZooKeeperTrace) => ZooKeeperTrace

const newEpoch: Events = t => t.state(1, 1, [1, 2]).leads(1, 1, 1, [1, 2]).follows(2, 1, 1)
const removed: Events = t => t.assign([1]).request(2, 'StopReplica', { leaderEpoch: 0, deletes: true })
const proposes: Events = t =>
  t.see(1, { kind: 'isr-proposed', ...ORDERS, leaderEpoch: 0, isr: [1], committed: [1, 2], change: 'shrink' })
const failover = (t: ZooKeeperTrace, liveBrokers: number[]) =>
  t.elect(3, 2).see(3, { kind: 'controller-ready', epoch: 2, liveBrokers })
const tellAll = (t: ZooKeeperTrace, ...ids: number[]) =>
  ids.reduce((all, id) => all.request(id, 'UpdateMetadata', { leader: 1, leaderEpoch: 1 }), t)
const uncommitted: Events = t => t.propose(1, { op: 'create', path: '/a' })

const CASES: readonly (readonly [anomaly: string, name: string, shows: Events, nearMiss: Events])[] = [
  [
    'lost-znode-write',
    'a new leader lacks it',
    t => t.put(1, '/a').lead(202, 2, t.zxid - 1),
    t => uncommitted(t).lead(202, 2, t.zxid - 1),
  ],
  [
    'lost-znode-write',
    'a deposed leader commits it',
    t =>
      uncommitted(t)
        .lead(202, 2, t.zxid - 1)
        .commit(t.zxid, 201),
    t => uncommitted(t).lead(202, 2, t.zxid).commit(t.zxid, 201),
  ],
  [
    'divergent-znodes',
    'a znode is missing',
    t => t.serves(202, { mzxids: { ...t.mzxids, [STATE]: 1 } }),
    t => t.serves(202),
  ],
  [
    'divergent-znodes',
    'a dropped write is back',
    t =>
      uncommitted(t)
        .lead(202, 2, t.zxid - 1)
        .put(1, '/b')
        .serves(201),
    t => uncommitted(t).lead(202, 2, t.zxid).put(1, '/b').serves(201),
  ],
  ['divergent-znodes', 'other writes, equal znodes', t => t.serves(202, { history: 1 }), t => t.serves(202)],
  [
    'divergent-znodes',
    'a zxid is used again',
    t => uncommitted(t.lead(201, 1, t.zxid)),
    t => uncommitted(t.lead(201, 2, t.zxid)),
  ],
  ['two-leaders-one-epoch', 'of the ensemble', t => t.lead(202, 1, t.zxid), t => t.lead(202, 2, t.zxid)],
  ['two-leaders-one-epoch', 'two controllers', t => t.elect(2, 1), t => t.elect(2, 2)],
  [
    'unfenced-write',
    'after an election',
    t => t.elect(2, 2).state(2, 1, [2], 1),
    t => t.elect(2, 2).state(2, 1, [2], 2),
  ],
  [
    'epoch-regression',
    'in the state znode',
    t => t.state(1, 2, [1]).state(1, 1, [1]),
    t => t.state(1, 2, [1]).state(1, 2, [1, 2]),
  ],
  ['empty-isr', 'the last member dies', t => t.state(-1, 1, []), t => t.state(-1, 1, [1])],
  ['dead-broker-kept', 'beside other members', t => failover(t, [1, 3]), t => failover(t.state(-1, 1, [2]), [1, 3])],
  [
    'unwritten-state',
    'a leader',
    t => t.leads(2, 1, 1, [2]),
    t => t.state(2, 1, [2]).state(-1, 2, [2]).leads(2, 1, 1, [2]),
  ],
  ['unwritten-state', 'a follower', t => t.follows(2, 1, 1), newEpoch],
  [
    'stale-control-request',
    'after a restart',
    t => t.stop(2).start(2).request(2, 'StopReplica', { leaderEpoch: 0 }),
    t => t.stop(2).start(2).register(2).request(2, 'StopReplica', { leaderEpoch: 0 }),
  ],
  [
    'outdated-update-metadata',
    'unless it is a late copy',
    t => newEpoch(t).request(2, 'UpdateMetadata', { leader: 1, leaderEpoch: 0 }),
    t => newEpoch(t).request(2, 'UpdateMetadata', { leader: 1, leaderEpoch: 0 }, { isLate: true }),
  ],
  [
    'candidate-completeness',
    'once the controller counts the new process',
    t => t.replicate().wipe(2).register(2).unfence(2),
    t => t.replicate().wipe(2).unfence(2),
  ],
  [
    'candidate-completeness',
    'by a state that the controller never learns of',
    t => t.replicate().assign([1, 2, 3]).state(1, 0, [1, 2, 3]),
    t => t.replicate().assign([1, 2, 3]).registered(1, [1, 2, 3]),
  ],
  [
    'inactive-broker-chosen',
    'unless the controller finds its own earlier write',
    t => t.registered(1, [1]).registered(2, [1, 2], [2]),
    t => t.registered(1, [1]).see(1, { kind: 'zk-write-repeated', path: STATE }).registered(2, [1, 2], [2]),
  ],
  [
    'unregistered-broker',
    'without a znode',
    t => t.remove('/brokers/ids/3').settle(),
    t => t.remove('/brokers/ids/3').stop(3).settle(),
  ],
  ['unregistered-broker', 'with that of its former process', t => t.stop(3).start(3).settle(), t => t.settle()],
  [
    'no-controller',
    'nobody runs for election',
    t => t.remove('/controller').settle(),
    t => t.remove('/controller').elect(2, 2).settle(),
  ],
  ['leaderless-partition', 'no election', t => t.state(-1, 1, [2]).settle(), t => t.state(-1, 1, [2]).stop(2).settle()],
  [
    'leaderless-partition',
    'no state',
    t => t.remove(STATE).settle(),
    t => t.put(1, '/admin/delete_topics/orders').remove(STATE).settle(),
  ],
  [
    'leader-out-of-step',
    'an older partition epoch',
    t => t.state(1, 0, [1]).settle(),
    t =>
      t
        .state(1, 0, [1])
        .see(1, { kind: 'isr-committed', ...ORDERS, leaderEpoch: 0, partitionEpoch: 1, isr: [1], maximalIsr: [1] })
        .settle(),
  ],
  [
    'leader-out-of-step',
    'a pending change',
    t => proposes(t).settle(),
    t => tellAll(newEpoch(proposes(t)), 1, 2, 3).settle(),
  ],
  [
    'stale-metadata-cache',
    'one broker is not told',
    t => tellAll(newEpoch(t), 1, 2).settle(),
    t => tellAll(newEpoch(t), 1, 2, 3).settle(),
  ],
  [
    'stray-replica',
    'it was told',
    t => removed(t).settle(),
    t =>
      removed(t)
        .see(2, { kind: 'log-deleted', ...ORDERS })
        .settle(),
  ],
  ['stray-replica', 'unless it was never told', t => removed(t).settle(), t => t.assign([1]).settle()],
]

const findingsOf = (events: Events): readonly Finding[] => events(new ZooKeeperTrace()).findings()

describe('the monitors in ZooKeeper mode', () => {
  it.each(CASES)('%s: %s', (anomaly, _, shows, nearMiss) => {
    const { checker } = ANOMALIES.find(({ id }) => id === anomaly)!
    expect(findingsOf(shows)).toMatchObject([{ anomaly, checker, status: 'bad' }])
    expect(findingsOf(nearMiss)).toEqual([])
  })

  it('have a case for each of their anomalies', () => {
    expect(ZOOKEEPER_ANOMALIES.filter(({ id }) => CASES.every(([anomaly]) => anomaly !== id))).toEqual([])
  })

  it('let a trial wait until brokers and ZooKeeper agree', () => {
    const trace = newEpoch(new ZooKeeperTrace())
    expect(trace.invariants.inSyncReplicasAgree(() => true)).toBe(false)
    expect(tellAll(trace, 1, 2, 3).invariants.inSyncReplicasAgree(() => true)).toBe(true)
  })
})

const unlogged: Events = t => t.put(1, '/a').see(202, { kind: 'zk-epoch-before-log', epoch: 2, zxid: t.zxid })
const loses: Events = t => t.lead(202, 3, t.zxid - 1)
const trusts: Events = t =>
  t
    .register(2)
    .see(1, { kind: 'unclean-replica-trusted', ...ORDERS, brokerId: 2 })
    .unfence(2)
const refused = (t: ZooKeeperTrace, owner: 'unknown-session' | 'registered-session') =>
  t
    .repeats(3, '/brokers/ids/3')
    .expire(3)
    .remove('/brokers/ids/3')
    .see(3, { kind: 'zk-registration-refused', brokerId: 3, owner })
    .settle()
const setsBack = (t: ZooKeeperTrace, isLate: boolean) =>
  tellAll(newEpoch(t), 1, 2, 3).request(3, 'UpdateMetadata', { leader: 1, leaderEpoch: 0 }, { isLate }).settle()
const meets = (t: ZooKeeperTrace, partition: number) =>
  t
    .state(1, 0, [1])
    .repeats(1, STATE)
    .see(1, { kind: 'isr-change-met-own-write', ...ORDERS, partition, brokerId: 1 })
    .settle()
/** Broker 2 was the controller in `epoch`, and the trace's controller has created the partition in epoch 1. */
const refusesUnknown = (t: ZooKeeperTrace, epoch: number) => {
  const refusal = { id: ORDERS.topicId, index: ORDERS.partition, brokerId: 1, epoch }
  t.state(1, 0, [1]).recorder.observe({ kind: 'controller-active', epoch }, 'broker-2', 0, t.time)
  return t.see(2, { kind: 'isr-change-of-unknown-partition', ...refusal }).settle()
}
const joins: Events = t => t.replicate().assign([1, 2, 3]).state(1, 0, [1, 2, 3])
const staleJoin: Events = t => {
  const brokerEpoch = t.epochs.get(3)!
  t.see(1, { kind: 'isr-proposed', ...ORDERS, leaderEpoch: 0, isr: [1, 2, 3], committed: [1, 2], change: 'expand' })
  t.wipe(3).register(3).unfence(3)
  return t.see(1, { kind: 'stale-replica-joined-isr', ...ORDERS, brokerId: 3, brokerEpoch, registeredEpoch: t.zxid })
}

function suspects(events: Events, change: Partial<Finding> = {}, metadata: MetadataMode = 'zookeeper'): string[] {
  const trace = events(new ZooKeeperTrace())
  const [finding] = trace.findings()
  expect(finding?.status).toBe('bad')
  const changed = { ...finding!, ...change }
  const { seen } = trace.recorder
  return suspectsFor(changed, seen, { metadata }).flatMap(suspect => withHarm(suspect, changed, seen)?.issue ?? [])
}

describe('a known issue of ZooKeeper mode is a suspect only with its whole mechanism', () => {
  it.each<readonly [string, Events, Events]>([
    [
      'ZOOKEEPER-4785',
      t => loses(unlogged(t).stop(202)),
      t => loses(unlogged(t).see(202, { kind: 'zk-logged', zxid: t.zxid, asLeader: false }).stop(202)),
    ],
    ['isr-ignores-broker-epoch', t => joins(staleJoin(t)), t => staleJoin(joins(t))],
    ['last-replica-standing', t => trusts(t.replicate().wipe(2)), t => t.replicate().wipe(2).register(2).unfence(2)],
    ['alter-partition-meets-own-write', t => meets(t, 0), t => meets(t, 1)],
    [
      'new-partition-meets-own-write',
      t =>
        t
          .repeats(1, STATE)
          .see(1, { kind: 'partition-creation-met-own-write', ...ORDERS })
          .remove(STATE)
          .settle(),
      t => t.remove(STATE).settle(),
    ],
    ['deposed-controller-refuses-isr', t => refusesUnknown(t, 0), t => refusesUnknown(t, 1)],
    ['KAFKA-14845', t => refused(t, 'unknown-session'), t => refused(t, 'registered-session')],
    ['late-control-request', t => setsBack(t, true), t => setsBack(t, false)],
  ])('%s', (issue, shows, nearMiss) => {
    expect(suspects(shows)).toEqual([issue])
    expect(suspects(nearMiss)).toEqual([])
    expect(suspects(shows, {}, 'kraft')).toEqual([])
    expect(suspects(shows, { anomaly: 'invented-value' })).toEqual([])
  })

  it('last-replica-standing: not if the replica has lost nothing', () => {
    expect(trusts(new ZooKeeperTrace().wipe(2)).recorder.seen.list).toEqual([])
  })

  it('late-control-request: not for a late StopReplica that the leader epoch must stop', () => {
    const late = (leaderEpoch: number) =>
      new ZooKeeperTrace()
        .request(2, 'StopReplica', { leaderEpoch, deletes: true })
        .request(2, 'LeaderAndIsr', { leader: 1, leaderEpoch: 0 })
        .request(2, 'StopReplica', { leaderEpoch, deletes: true }, { isLate: true }).recorder.seen.list
    expect([late(-2).length, late(0).length]).toEqual([1, 0])
  })

  it('unconditional-znode-write: for the znode that holds the lost change', () => {
    const overwrites: Events = t =>
      t
        .put(1, '/config/topics/orders', 'a')
        .put(2, '/config/topics/orders', 'b')
        .see(2, { kind: 'zk-update-overwritten', path: '/config/topics/orders', topic: 'orders', ageUs: 2 })
        .put(1, '/a')
        .lead(202, 2, t.zxid - 1)
    const lost = (evidence: Finding['evidence']) => suspects(overwrites, { anomaly: 'lost-metadata', evidence })
    expect(lost({ topic: 'orders', name: 'retention.ms' })).toEqual(['unconditional-znode-write'])
    expect([lost({ topic: 'other', name: 'retention.ms' }), lost({ topic: 'orders' })]).toEqual([[], []])
  })
})
