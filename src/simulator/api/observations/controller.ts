/** Observations of the active controller: brokers, topics and the leaders of partitions. */
import type { Replica } from './replica.ts'

export type ControllerObservation =
  | { readonly kind: 'controller-active'; readonly epoch: number }
  | { readonly kind: 'controller-inactive'; readonly epoch: number }
  | {
      readonly kind: 'broker-registered'
      readonly brokerId: number
      readonly brokerEpoch: number
      /** The broker did not shut down cleanly before, so its logs may have lost records. */
      readonly unclean: boolean
    }
  | { readonly kind: 'broker-fenced'; readonly brokerId: number; readonly brokerEpoch: number }
  | { readonly kind: 'broker-unfenced'; readonly brokerId: number; readonly brokerEpoch: number }
  /** A broker reported failed log directories to the controller, while others still work (KIP-858). */
  | {
      readonly kind: 'log-dirs-offline'
      readonly brokerId: number
      readonly brokerEpoch: number
      readonly directories: readonly string[]
    }
  | { readonly kind: 'topic-created'; readonly topic: string; readonly topicId: string; readonly partitions: number }
  | { readonly kind: 'topic-deleted'; readonly topic: string; readonly topicId: string }
  /**
   * All settings that a topic has of its own now. `topic` null: the dynamic settings of the broker `brokerId`, or
   * without it the dynamic defaults of all brokers.
   */
  | {
      readonly kind: 'configs-changed'
      readonly topic: string | null
      readonly brokerId?: number
      readonly configs: { readonly [name: string]: string }
      /** The batch of metadata records, and the settings of this resource that it writes. Absent with ZooKeeper. */
      readonly batch?: { readonly lastOffset: number; readonly names: readonly string[] }
    }
  /** A partition's registration after the active controller has applied a record (uncommitted). */
  | (Replica & {
      readonly kind: 'partition-registered'
      readonly leader: number
      readonly leaderEpoch: number
      readonly partitionEpoch: number
      readonly replicas: readonly number[]
      readonly isr: readonly number[]
      readonly elr: readonly number[]
      readonly lastKnownElr: readonly number[]
      readonly recovering: boolean
      /** Offset of the record in the metadata log, or of a later record. */
      readonly metadataOffset: number
      /** The leader and ISR members that are fenced or shutting down. */
      readonly inactive: readonly number[]
      /** The replicas whose log directory is not among those that their broker has registered. Absent: none. */
      readonly offline?: readonly number[]
    })
  /** The active controller elected a leader (-1: none). `reason` is the election rule; `kept`: the leader stays. */
  | (Replica & {
      readonly kind: 'leader-elected'
      readonly leader: number
      readonly previousLeader: number
      readonly leaderEpoch: number
      readonly reason: 'isr' | 'elr' | 'last-known-leader' | 'unclean' | 'preferred' | 'none' | 'kept'
    })
  | (Replica & { readonly kind: 'alter-partition-rejected'; readonly brokerId: number; readonly errorCode: number })
  /** Known issue late-heartbeat-unfences: a delayed heartbeat unfences a broker that has shut down. */
  | { readonly kind: 'unfenced-after-shutdown'; readonly brokerId: number; readonly brokerEpoch: number }
  /**
   * Known issue elr-cleared-without-leader: the ISR is too small to commit records, and no replica outside it is
   * eligible any more.
   */
  | (Replica & { readonly kind: 'elr-cleared-without-leader' })
  /** Known issue elr-outlives-replica: the ELR contains a broker that is no longer a replica. */
  | (Replica & { readonly kind: 'elr-kept-removed-replica'; readonly brokers: readonly number[] })
  /**
   * Known issue last-leader-outlives-replica: an election considered a broker that is not a replica, so the
   * controller gives up leadership.
   */
  | (Replica & { readonly kind: 'unassigned-replica-considered'; readonly broker: number })
