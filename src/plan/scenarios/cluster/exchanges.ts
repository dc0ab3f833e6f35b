/**
 * The exchanges of requests and responses in which a leader, a coordinator or the active controller takes part, as
 * candidates for a late message (late-responses.ts). An exchange lists several APIs where the plan's settings decide
 * which of them are used. An exchange that is listed twice is drawn twice as often.
 */
import type { ActionOf } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'

/** What a plan must have for an exchange to happen. */
export type ExchangeRequirement = 'partitions' | 'readers' | 'transactions' | 'groups' | 'shares'

/** What brings about an exchange that is otherwise rare. */
type Occasion = 'isr-change' | 'new-leader' | 'divergence' | 'loading' | 'registration' | 'election' | 'start'

export interface ExchangeKind {
  readonly apiKeys: readonly ApiKey[]
  /** Does the holder of the role send the request? Otherwise it answers. */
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
/** A follower closes its connection to a broker that leads none of its partitions any more. */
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

/** By the internal topic in which a coordinator keeps its state. */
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
