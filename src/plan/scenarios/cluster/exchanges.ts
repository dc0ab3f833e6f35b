/**
 * Lists the request-response exchanges of a leader, a coordinator or the active controller that late-responses.ts can
 * delay. An exchange lists several APIs if the plan's settings decide which of them is used. An exchange that is listed
 * twice is chosen twice as often.
 */
import type { ActionOf } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'

/** What a plan must have for an exchange to happen. */
export type ExchangeRequirement = 'partitions' | 'readers' | 'transactions' | 'groups' | 'shares'

/** The event that must be provoked for an otherwise rare exchange to happen. */
type Occasion = 'isr-change' | 'new-leader' | 'divergence' | 'loading' | 'registration' | 'election' | 'start'

export interface ExchangeKind {
  readonly apiKeys: readonly ApiKey[]
  /** True if the leader, coordinator or controller sends the request, and false if it responds. */
  readonly asks: boolean
  readonly peers: ActionOf<'hold-message'>['peers']
  readonly needs?: ExchangeRequirement
  readonly occasion?: Occasion
}

type Details = Pick<ExchangeKind, 'needs' | 'occasion'>

const asks = (peers: ExchangeKind['peers'], apiKeys: readonly ApiKey[], details: Details = {}): ExchangeKind => ({
  apiKeys,
  asks: true,
  peers,
  ...details,
})
const answers = (...parts: Parameters<typeof asks>): ExchangeKind => ({ ...asks(...parts), asks: false })

const { AddPartitionsToTxn, AlterPartition, Fetch, JoinGroup, SyncGroup, WriteTxnMarkers } = ApiKey
const SHARE_STATE = [ApiKey.ReadShareGroupState, ApiKey.WriteShareGroupState]
const isrChange = asks('controllers', [AlterPartition], { occasion: 'isr-change' })
/** This needs several partitions, because a follower disconnects from a broker that leads none of its partitions. */
const replication = answers('brokers', [Fetch], { needs: 'partitions' })
const truncation: ExchangeKind = { ...replication, occasion: 'divergence' }
const markers = asks('brokers', [WriteTxnMarkers])

export const OF_LEADERS: readonly ExchangeKind[] = [
  isrChange,
  isrChange,
  replication,
  truncation,
  truncation,
  answers('clients', [ApiKey.Produce]),
  answers('clients', [Fetch], { needs: 'readers' }),
  answers('clients', [ApiKey.OffsetForLeaderEpoch], { needs: 'readers', occasion: 'new-leader' }),
  answers('clients', [ApiKey.ListOffsets], { needs: 'readers', occasion: 'start' }),
  answers('brokers', [WriteTxnMarkers], { needs: 'transactions' }),
  asks('brokers', [AddPartitionsToTxn], { needs: 'transactions' }),
  asks('brokers', [AddPartitionsToTxn], { needs: 'transactions' }),
  answers('clients', [ApiKey.ShareFetch, ApiKey.ShareAcknowledge], { needs: 'shares' }),
  asks('brokers', SHARE_STATE, { needs: 'shares' }),
  asks('brokers', SHARE_STATE, { needs: 'shares' }),
]

/** The exchanges of each kind of coordinator, keyed by the internal topic that holds its state. */
export const OF_COORDINATORS: Readonly<Record<string, readonly ExchangeKind[]>> = {
  __transaction_state: [
    markers,
    markers,
    markers,
    answers('brokers', [AddPartitionsToTxn]),
    answers('clients', [AddPartitionsToTxn, ApiKey.AddOffsetsToTxn, ApiKey.EndTxn]),
    answers('clients', [ApiKey.EndTxn]),
    answers('clients', [ApiKey.InitProducerId], { occasion: 'loading' }),
  ],
  __consumer_offsets: [
    answers('clients', [JoinGroup, ApiKey.ConsumerGroupHeartbeat], { needs: 'groups', occasion: 'loading' }),
    answers('clients', [SyncGroup, ApiKey.ConsumerGroupHeartbeat], { needs: 'groups', occasion: 'loading' }),
    answers('clients', [ApiKey.Heartbeat, ApiKey.ConsumerGroupHeartbeat], { needs: 'groups' }),
    answers('clients', [ApiKey.OffsetFetch], { needs: 'groups', occasion: 'loading' }),
    answers('clients', [ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit], { needs: 'groups' }),
    answers('clients', [ApiKey.OffsetCommit, ApiKey.TxnOffsetCommit], { needs: 'groups' }),
    answers('brokers', [WriteTxnMarkers], { needs: 'transactions' }),
    asks('brokers', [AddPartitionsToTxn], { needs: 'transactions' }),
    answers('clients', [ApiKey.ShareGroupHeartbeat], { needs: 'shares' }),
    asks('brokers', [ApiKey.InitializeShareGroupState], { needs: 'shares', occasion: 'loading' }),
  ],
  __share_group_state: [
    answers('brokers', SHARE_STATE),
    answers('brokers', [ApiKey.InitializeShareGroupState, ...SHARE_STATE], { occasion: 'loading' }),
  ],
}

export const OF_CONTROLLERS: readonly ExchangeKind[] = [
  answers('brokers', [ApiKey.BrokerHeartbeat]),
  answers('brokers', [ApiKey.BrokerRegistration], { occasion: 'registration' }),
  answers('brokers', [AlterPartition], { occasion: 'isr-change' }),
  answers('brokers', [ApiKey.AllocateProducerIds, ApiKey.Envelope], { occasion: 'start' }),
  answers('brokers', [Fetch]),
  answers('controllers', [Fetch]),
  asks('controllers', [ApiKey.Vote], { occasion: 'election' }),
  asks('controllers', [ApiKey.BeginQuorumEpoch], { occasion: 'election' }),
]
