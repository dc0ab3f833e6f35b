/**
 * Finds partitions that lost the marker of a transaction in an unclean election but kept its data. The coordinator has
 * already completed that transaction and writes no second marker, so read_committed readers wait there until an
 * operator aborts the transaction (a hanging transaction, KIP-664). This is no violation: with unclean elections Kafka
 * may elect replicas that lack committed records.
 *
 * There are two cases. The marker was written before the election, but the new leader's log does not contain it. Or it
 * was written after the election by a deposed leader that does not know of its successor, and committed by the replicas
 * that still follow the deposed leader.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Observation, Observer } from '../../src/simulator/api/observation.ts'

interface Transaction {
  readonly epoch: number
  readonly firstOffset: number
}

export interface HangingTransaction {
  readonly topic: string
  readonly partition: number
  readonly producerId: number
  readonly firstOffset: number
}

interface Partition {
  readonly topic: string
  readonly partition: number
  /** Leader epochs that began with an unclean election. */
  readonly unclean: Set<number>
  /** By host: the last leader epoch in which it led the partition. */
  readonly ledBy: Map<string, number>
  /**
   * By producer: transactions with a marker in any replica's log. First offset -1: that log had no data of the
   * transaction.
   */
  readonly ended: Map<number, Transaction[]>
  /** The leader that the last unclean election chose, and the transactions that were open in its log, by producer. */
  winner:
    | { readonly host: string; readonly leaderEpoch: number; open: Map<number, Transaction> | undefined }
    | undefined
}

export class LostMarkers implements Observer {
  private readonly tracked = new Map<string, Partition>()

  wants(kind: Observation['kind']): boolean {
    return (
      kind === 'marker-written' || kind === 'leader-elected' || kind === 'became-leader' || kind === 'producer-state'
    )
  }

  observe(event: Observation, node: string): void {
    switch (event.kind) {
      case 'marker-written': {
        const { ended, ledBy, winner } = this.of(event)
        const { producerId, producerEpoch: epoch, firstOffset } = event
        ended.set(producerId, [...(ended.get(producerId) ?? []), { epoch, firstOffset }])
        // Only a marker of the elected leader or of a later leader ends the transaction in the log that survives.
        if (winner !== undefined && (ledBy.get(node) ?? 0) >= winner.leaderEpoch) winner.open?.delete(producerId)
        return
      }
      case 'leader-elected':
        if (event.reason === 'unclean' || event.reason === 'last-known-leader')
          this.of(event).unclean.add(event.leaderEpoch)
        return
      case 'became-leader': {
        const at = this.of(event)
        at.ledBy.set(node, event.leaderEpoch)
        if (at.unclean.has(event.leaderEpoch))
          at.winner = { host: node, leaderEpoch: event.leaderEpoch, open: undefined }
        return
      }
      case 'producer-state': {
        // The first producer state after the election shows which transactions are open in the new leader's log.
        const { winner } = this.of(event)
        if (winner?.host !== node || winner.open !== undefined) return
        winner.open = new Map(
          event.producers
            .filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
            .map(({ producerId, producerEpoch: epoch, currentTxnFirstOffset: firstOffset }) => [
              producerId,
              { epoch, firstOffset },
            ]),
        )
        return
      }
      default:
    }
  }

  /** The hanging transactions, in the order in which their partitions were first observed. */
  get transactions(): readonly HangingTransaction[] {
    return [...this.tracked.values()].flatMap(({ topic, partition, ended, winner }) =>
      [...(winner?.open ?? [])]
        .filter(([producerId, open]) => ended.get(producerId)?.some(one => isEndOf(one, open)) === true)
        .map(([producerId, { firstOffset }]) => ({ topic, partition, producerId, firstOffset })),
    )
  }

  /** The partitions with a hanging transaction. */
  get partitions(): readonly string[] {
    return [...new Set(this.transactions.map(({ topic, partition }) => partitionName(topic, partition)))]
  }

  private of({ topic, partition }: { readonly topic: string; readonly partition: number }): Partition {
    const name = partitionName(topic, partition)
    let at = this.tracked.get(name)
    if (at === undefined) {
      at = { topic, partition, unclean: new Set(), ledBy: new Map(), ended: new Map(), winner: undefined }
      this.tracked.set(name, at)
    }
    return at
  }
}

/**
 * Returns whether a marker for `ended` also ended `open`. With transaction.version 1 a producer has many transactions
 * in one epoch, and their first offsets distinguish them. A marker with a higher epoch ends every older transaction.
 */
function isEndOf(ended: Transaction, open: Transaction): boolean {
  return (
    ended.epoch > open.epoch ||
    (ended.epoch === open.epoch && (ended.firstOffset === open.firstOffset || ended.firstOffset < 0))
  )
}
