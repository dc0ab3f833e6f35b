/** Cases in which a timeout must take effect although its peer, its session or another host has changed. */
import { partitionForId } from '../../../../src/base/java-hash.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { HELD_STATE_CASES } from './cases-held-state.ts'
import { active, inTopic, register } from './cases-servers.ts'
import { ORDERS, type RuleCase, type Wire } from './wire-fixture.ts'

const MEMBER = { groupId: 'g', memberId: 'm' }
const RECORD = { firstOffset: 4, lastOffset: 4 }
const OF_GROUP = partitionForId('g', DEFAULT_SERVER_CONFIG.offsetsTopicNumPartitions)
const ACCEPT = 1
const RENEW = 4
const LONG_MS = 200_000

const load = (wire: Wire, partition = OF_GROUP): Wire =>
  wire.see('coordinator-loaded', { topic: '__consumer_offsets', partition })
const assign = (wire: Wire, epoch: number): Wire =>
  wire.see('member-assigned', { ...MEMBER, protocol: 'consumer', epoch, partitions: [], releasing: [] })
const shareBeat = (wire: Wire, memberEpoch: number, response = {}): Wire =>
  wire.exchange('ShareGroupHeartbeat', { ...MEMBER, memberEpoch }, response)
const stable = (wire: Wire): Wire =>
  wire
    .exchange('JoinGroup', { ...MEMBER, sessionTimeoutMs: 1_000 })
    .see('group-state', { groupId: 'g', from: 'CompletingRebalance', to: 'Stable', epoch: 4 })
const beat = (wire: Wire): Wire => wire.exchange('Heartbeat', { ...MEMBER, generationId: 4 })
const remove = (wire: Wire, memberId: string, isReplaced: boolean): Wire =>
  wire.see('member-left', { groupId: 'g', memberId, protocol: 'classic', isReplaced })
const acknowledge = (wire: Wire, type: number): ((response: object) => Wire) =>
  wire
    .see('share-records', { ...ORDERS, ...MEMBER, ...RECORD, change: 'acquired' })
    .wait(20_000)
    .ask('ShareAcknowledge', {
      ...MEMBER,
      ...inTopic({ acknowledgementBatches: [{ ...RECORD, acknowledgeTypes: [type] }] }),
    })
const end = (wire: Wire, afterMs = LONG_MS): void => wire.wait(afterMs).settle()
const inherit = (wire: Wire, inactive: number[] = []): Wire => register(active(wire), { leader: 3, isr: [3], inactive })

export const TIMEOUT_CASES: readonly (readonly [rule: string, situation: string, run: RuleCase])[] = [
  [
    'election-timeout',
    'another node waits for a slow fsync',
    (wire, isBad) => {
      wire.slowHost = isBad ? 'node-2' : 'node-1'
      HELD_STATE_CASES['election-timeout']!(wire, true)
    },
  ],
  [
    'broker-session',
    'a new controller never fences a dead broker',
    (wire, isBad) => end(isBad ? inherit(wire) : inherit(wire).see('broker-fenced', { brokerId: 3 })),
  ],
  [
    'broker-session',
    'the dead broker was not fenced before the failover',
    (wire, isBad) => end(inherit(wire, isBad ? [] : [3])),
  ],
  [
    'broker-session',
    'the topic of the dead broker still exists',
    (wire, isBad) => end(isBad ? inherit(wire) : inherit(wire).see('topic-deleted', ORDERS)),
  ],
  [
    'broker-session',
    'the first heartbeat to a new controller is late',
    (wire, isBad) =>
      inherit(wire.wait(LONG_MS))
        .wait(isBad ? LONG_MS : 1_000)
        .exchange('BrokerHeartbeat', { brokerId: 3 }),
  ],
  [
    'member-session',
    'a loaded member never returns',
    (wire, isBad) => end(isBad ? assign(load(wire), 2) : assign(assign(load(wire), 2), -1)),
  ],
  [
    'member-session',
    'a loaded member returns late',
    (wire, isBad) => shareBeat(load(wire.wait(LONG_MS)).wait(isBad ? LONG_MS : 1_000), 2),
  ],
  [
    'member-session',
    'a late member does not join anew',
    (wire, isBad) => shareBeat(load(wire).wait(LONG_MS), isBad ? 2 : 0),
  ],
  [
    'member-session',
    'a late member has not got a new id',
    (wire, isBad) => {
      const join = { groupId: 'g', memberId: '', sessionTimeoutMs: 1_000 }
      beat(
        load(wire)
          .wait(LONG_MS)
          .exchange('JoinGroup', join, { memberId: isBad ? 'other' : 'm' }),
      )
    },
  ],
  [
    'member-session',
    'another partition is loaded while a late heartbeat waits',
    (wire, isBad) => {
      const respond = load(wire)
        .wait(LONG_MS)
        .ask('ShareGroupHeartbeat', { ...MEMBER, memberEpoch: 2 })
      load(wire, isBad ? OF_GROUP + 1 : OF_GROUP)
      respond({})
    },
  ],
  [
    'member-session',
    'the coordinator has loaded another partition',
    (wire, isBad) => end(load(shareBeat(wire, 2), isBad ? OF_GROUP + 1 : OF_GROUP)),
  ],
  [
    'member-session',
    'a removed member has joined again',
    (wire, isBad) => {
      shareBeat(wire, 2).see('member-left', { ...MEMBER, protocol: 'share' })
      end(shareBeat(wire, isBad ? 0 : 2, isBad ? {} : { errorCode: ErrorCode.UNKNOWN_MEMBER_ID }))
    },
  ],
  [
    'member-session',
    'another coordinator has removed the member',
    (wire, isBad) => end(shareBeat(wire, 2).see('member-left', MEMBER, isBad ? 'node-3' : 'node-1')),
  ],
  [
    'member-session',
    'no group was deleted while a heartbeat waited',
    (wire, isBad) => {
      const respond = wire.ask('ShareGroupHeartbeat', { ...MEMBER, memberEpoch: 2 })
      if (!isBad) wire.see('member-left', MEMBER).see('group-deleted', MEMBER)
      end(respond({}))
    },
  ],
  [
    'checks-member',
    'a static member is replaced after the removal of another member',
    (wire, isBad) => beat(remove(remove(stable(wire), 'm', !isBad), 'other', true)),
  ],
  [
    'holds-record-lock',
    'a renewed lock never expires',
    (wire, isBad) => end(acknowledge(wire, RENEW)({}), isBad ? LONG_MS : 50_000),
  ],
  [
    'holds-record-lock',
    'a lock never expires after a failed acknowledgement',
    (wire, isBad) => {
      const respond = acknowledge(wire, ACCEPT)
      if (isBad) respond(inTopic({ errorCode: ErrorCode.INVALID_RECORD_STATE }))
      end(wire)
    },
  ],
  [
    'cleans-logs',
    'a follower has copied a transaction, but not into its first segment',
    (wire, isBad) => {
      const table = { ...ORDERS, topic: 'table' }
      wire.append(0, table, false, !isBad).append(1, table, false, isBad)
      wire.commit(2, table).wait(LONG_MS).commit(2, table)
    },
  ],
]
