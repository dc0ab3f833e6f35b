/** Cases for the rules about roles, sessions and locks, and for rules after a change of voters or log directories. */
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import type { ObservationOf } from '../../../../src/simulator/api/observation.ts'
import { active, inTopic, register, SERVER_CASES, win } from './cases-servers.ts'
import { fetchOf, ORDERS, type RuleCase, type Wire } from './wire-fixture.ts'

const MEMBER = { groupId: 'g', memberId: 'm' }
const COORDINATED = { ...ORDERS, coordinatorEpoch: 3 }
const TRANSACTION = { transactionalId: 't' }
const RECORD = { firstOffset: 4, lastOffset: 4 }
const DISK = 'b2xkb2xkb2xkb2xkb2xkbw'
const NEW_DISK = 'bmV3bmV3bmV3bmV3bmV3bg'

const share = (wire: Wire, change: ObservationOf<'share-records'>['change']): Wire =>
  wire.see('share-records', { ...ORDERS, ...MEMBER, ...RECORD, change })
const disconnect = (wire: Wire, memberId: string): Wire =>
  wire.see('mark', { name: 'share-session-disconnected', memberId })
const fault = (wire: Wire, kind: string, host: string): Wire =>
  wire.see('fault', { phase: 'start', id: 0, fault: kind, text: '', hosts: [host] })
const votersOf = (...ids: number[]): string[] => ids.map(id => `${id}-${DISK}`)
const commitAfterFetch = (wire: Wire, voters: string[], replicaDirectoryId = DISK): Wire =>
  win(wire)
    .see('raft-voters', { voters })
    .exchange('QuorumFetch', fetchOf(2, { fetchOffset: 4, replicaDirectoryId }))
    .see('raft-high-watermark', { offset: 4, epoch: 3, asLeader: true })

function beginTransaction(wire: Wire): Wire {
  wire.ask('InitProducerId', { ...TRANSACTION, transactionTimeoutMs: 1_000 })
  return wire.see('transaction-state', { ...TRANSACTION, coordinatorEpoch: 1, state: 'Ongoing', partitions: [] })
}

export const HELD_STATE_CASES: Record<string, RuleCase> = {
  'controller-follows-quorum': (wire, isBad) =>
    active(wire)
      .role('follower', 2)
      .wait(isBad ? 1_000 : 100)
      .exchange('BrokerHeartbeat', {}),
  'coordinator-follows-leader': (wire, isBad) => {
    wire
      .lead()
      .see('coordinator-loaded', COORDINATED)
      .see('became-follower', { ...ORDERS, leaderEpoch: 4 })
    if (!isBad) wire.see('coordinator-unloaded', COORDINATED)
    wire.see('broker-metadata-applied')
  },
  'keeps-share-session': (wire, isBad) =>
    wire
      .exchange('ShareFetch', { ...MEMBER, shareSessionEpoch: isBad ? 1 : -1 })
      .exchange('ShareFetch', { ...MEMBER, shareSessionEpoch: 2 }, { errorCode: ErrorCode.SHARE_SESSION_NOT_FOUND }),
  'holds-record-lock': (wire, isBad) => share(share(wire, 'acquired').wait(isBad ? 29_000 : 30_000), 'released'),
  'election-timeout': (wire, isBad) =>
    wire
      .role('candidate', 3)
      .wait(isBad ? 5_000 : 2_000)
      .role('prospective', 3),
  'transaction-timeout': (wire, isBad) => {
    beginTransaction(wire).wait(30_000)
    if (!isBad) wire.see('transaction-timed-out', TRANSACTION)
    wire.ask('EndTxn', TRANSACTION)
  },
}

export const FURTHER_CASES: readonly (readonly [rule: string, situation: string, run: RuleCase])[] = [
  [
    'commits-by-majority',
    'a removed leader counts itself',
    (wire, isBad) => commitAfterFetch(wire, isBad ? votersOf(2, 3) : votersOf(1, 2)),
  ],
  [
    'commits-by-majority',
    'a leader counts a removed voter',
    (wire, isBad) => commitAfterFetch(wire, votersOf(1, isBad ? 3 : 2)),
  ],
  [
    'commits-by-majority',
    'a leader counts a voter with a new disk',
    (wire, isBad) => commitAfterFetch(wire, votersOf(1, 2, 3), isBad ? NEW_DISK : DISK),
  ],
  [
    'needs-majority',
    'a candidate ignores an added voter',
    (wire, isBad) =>
      wire
        .see('raft-voters', { voters: votersOf(1) })
        .role('candidate', 3)
        .see('raft-role', { role: 'leader', epoch: 3, voters: isBad ? votersOf(1, 2) : votersOf(1) }),
  ],
  [
    'resignation',
    'a leader resigns early after a change of voters',
    (wire, isBad) =>
      win(wire)
        .see('raft-voters', { voters: votersOf(1, 2) })
        .wait(isBad ? 2_900 : 3_000)
        .see('mark', { name: 'raft-check-quorum-resign' }),
  ],
  [
    'partition-change',
    'a replica leaves the ISR because another log directory has failed',
    (wire, isBad) => {
      const heartbeat = { brokerId: 3, brokerEpoch: 7, offlineLogDirs: [DISK] }
      register(active(wire))
        .exchange('BrokerHeartbeat', heartbeat, { isFenced: false })
        .ask('BrokerHeartbeat', heartbeat)
      register(wire, { isr: [2], offline: isBad ? [] : [3] })
    },
  ],
  [
    'controller-follows-quorum',
    'a controller gives up without resigning',
    (wire, isBad) =>
      wire
        .role(isBad ? 'leader' : 'resigned', 1)
        .see('controller-inactive', { epoch: 1 })
        .wait(1_000)
        .exchange('BrokerHeartbeat', {}),
  ],
  [
    'coordinator-follows-leader',
    'a leader unloads its state',
    (wire, isBad) => wire.lead({ leaderEpoch: isBad ? 3 : 4 }).see('coordinator-unloaded', COORDINATED),
  ],
  [
    'holds-record-lock',
    'a lock never expires',
    (wire, isBad) => {
      const accepted = inTopic({ acknowledgementBatches: [{ ...RECORD, acknowledgeTypes: [1] }] })
      share(wire, 'acquired')
        .wait(isBad ? 70_000 : 20_000)
        .ask('ShareAcknowledge', { ...MEMBER, ...accepted })
      share(wire.wait(70_000), 'acknowledged')
    },
  ],
  [
    'controller-follows-quorum',
    'a leader that has committed never becomes active',
    (wire, isBad) => {
      if (isBad) commitAfterFetch(wire, votersOf(1, 2))
      else win(wire)
      wire.wait(1_000).exchange('BrokerHeartbeat', {})
    },
  ],
  [
    'holds-record-lock',
    'another member has disconnected',
    (wire, isBad) => share(disconnect(share(wire, 'acquired'), isBad ? 'other' : 'm'), 'released'),
  ],
  [
    'keeps-share-session',
    'another member has disconnected',
    (wire, isBad) => {
      disconnect(wire.exchange('ShareFetch', MEMBER), isBad ? 'other' : 'm')
      wire.exchange('ShareFetch', { ...MEMBER, shareSessionEpoch: 1 }, { errorCode: ErrorCode.SHARE_SESSION_NOT_FOUND })
    },
  ],
  [
    'election-timeout',
    'another node is paused',
    (wire, isBad) => HELD_STATE_CASES['election-timeout']!(fault(wire, 'pause', isBad ? 'node-2' : 'node-1'), true),
  ],
  [
    'election-timeout',
    'the voters are being changed',
    (wire, isBad) => HELD_STATE_CASES['election-timeout']!(fault(wire, 'remove-voter', 'node-1'), isBad),
  ],
  [
    'reloads-log',
    'a log directory of another broker has failed',
    (wire, isBad) => SERVER_CASES['reloads-log']!(fault(wire, 'log-dir-error', isBad ? 'node-2' : 'node-1'), true),
  ],
  [
    'reloads-log',
    'a disk was only slow',
    (wire, isBad) =>
      SERVER_CASES['reloads-log']!(
        isBad ? fault(wire, 'disk-slow', 'node-1') : fault(wire, 'bit-flip', 'node-2'),
        true,
      ),
  ],
]

type Step = (wire: Wire) => unknown

/** For each rule, the events that start its timer, and an event after which nothing is due. */
export const TIMERS: readonly (readonly [rule: string, start: Step, end: Step])[] = [
  [
    'broker-session',
    wire => active(wire).exchange('BrokerHeartbeat', { brokerId: 3, brokerEpoch: 7 }, { isFenced: false }),
    wire => wire.see('broker-fenced', { brokerId: 3 }),
  ],
  ['quorum-leader', wire => wire.role('follower', 3), wire => wire.see('process-stopped', { how: 'crash' })],
  ['election-timeout', wire => wire.role('candidate', 3), wire => wire.role('follower', 3)],
  ['member-session', wire => wire.exchange('ShareGroupHeartbeat', MEMBER), wire => wire.see('member-left', MEMBER)],
  ['transaction-timeout', beginTransaction, wire => wire.see('transaction-timed-out', TRANSACTION)],
  ['holds-record-lock', wire => share(wire, 'acquired'), wire => share(wire, 'initialized')],
  [
    'controller-follows-quorum',
    wire => active(wire).role('follower', 2),
    wire => wire.see('controller-inactive', { epoch: 1 }),
  ],
]
