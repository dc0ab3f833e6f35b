/**
 * What only the controller of ZooKeeper mode observes. It publishes those of controller.ts too, with its controller
 * epoch as `epoch`, and a partition only once ZooKeeper is known to hold its state.
 */
import type { Replica } from './replica.ts'

export type ZkControllerObservation =
  /** The znode of a broker has a higher epoch than the controller knew: it went and came between two looks. */
  | { readonly kind: 'broker-bounced'; readonly brokerId: number; readonly brokerEpoch: number }
  /** The failover is complete. `liveBrokers`: those that were registered when it began. */
  | { readonly kind: 'controller-ready'; readonly epoch: number; readonly liveBrokers: readonly number[] }
  /** ZooKeeper refused a write of the controller of this epoch, because there is a newer one. */
  | { readonly kind: 'controller-write-fenced'; readonly epoch: number }
  /** An exception ended the handling of an event. Kafka logs it and goes on. */
  | { readonly kind: 'controller-event-failed'; readonly error: string }
  /** A state machine left out a transition that its table does not have. Without `brokerId`: that of partitions. */
  | (Replica & {
      readonly kind: 'state-change-refused'
      readonly brokerId?: number
      readonly from: string
      readonly to: string
    })
  /** Known issue isr-ignores-broker-epoch: a replica joins the ISR for what it fetched in an earlier broker epoch. */
  | (Replica & {
      readonly kind: 'stale-replica-joined-isr'
      readonly brokerId: number
      readonly brokerEpoch: number
      readonly registeredEpoch: number
    })
  /** Known issue removed-replica-stays-in-isr: a leader commits without a member of its ISR that is no replica. */
  | (Replica & { readonly kind: 'removed-isr-member-passed'; readonly brokerId: number })
  /** Known issue deletion-stays-ineligible: a deletion does not begin, because of an earlier topic of that name. */
  | { readonly kind: 'deletion-mark-inherited'; readonly topic: string }
  /** Known issue last-replica-standing: a broker is back from an unclean shutdown and still counts as in sync. */
  | (Replica & { readonly kind: 'unclean-replica-trusted'; readonly brokerId: number })
  /** Known issue alter-partition-meets-own-write: the leader `brokerId` is refused a change that ZooKeeper holds. */
  | (Replica & { readonly kind: 'isr-change-met-own-write'; readonly brokerId: number })
  /** The controller of `epoch` refuses `brokerId`: it knows no partition `index` of the topic with this `id`. */
  | {
      readonly kind: 'isr-change-of-unknown-partition'
      readonly id: string
      readonly index: number
      readonly brokerId: number
      readonly epoch: number
    }
  /** Known issue new-partition-meets-own-write: the partition stays without a leader, although its state exists. */
  | (Replica & { readonly kind: 'partition-creation-met-own-write' })
