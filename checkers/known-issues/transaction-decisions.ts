/**
 * Detects KAFKA-17754 in a trace: under transaction.version 1 a late EndTxn request or a late marker can end a later
 * transaction by mistake. Two signs:
 *
 * - Between the begin and the end of a client's transaction, EndTxn requests make the coordinator decide more than
 *   once, or its decision differs from the outcome that the client then reports. A client that fails, or that a newer
 *   instance replaces, reports no outcome: then the decision must differ from what the client had requested until then.
 *   Decisions without an EndTxn request (timeout, newer producer instance) do not count: they have their own producer
 *   epoch and cannot end another transaction.
 * - A marker ends an open transaction in a leader's log, but the coordinator's last state is not the decision in that
 *   marker.
 */
import type { Observation, ObservationOf } from '../../src/simulator/api/observation.ts'
import { type Detection, keyOf } from './detector.ts'

interface Decision {
  readonly commit: boolean
  /** The client of this transaction had sent an EndTxn request for this outcome before the decision. */
  readonly isRequested: boolean
  readonly partitions: readonly string[]
}

type Followed = Extract<
  Observation,
  {
    readonly kind:
      | 'client-transaction'
      | 'client-end-sent'
      | 'transaction-decided'
      | 'transaction-state'
      | 'marker-written'
  }
>

export class TransactionDecisions {
  /** By transactional id: the decisions on EndTxn requests since the client's transaction began. */
  private readonly decided = new Map<string, Decision[]>()
  /** By producer id and epoch: whether the client requested to commit or to abort its current transaction. */
  private readonly requested = new Map<string, boolean>()
  /** Transactional ids with a transaction that the coordinator is ending by itself, without an EndTxn request. */
  private readonly unrequested = new Set<string>()
  /**
   * By transactional id: `requested` at the time of the latest decision. The state follows only when the decision is
   * replicated, and the client may send its own EndTxn request in between.
   */
  private readonly requestedAtDecision = new Map<string, ReadonlyMap<string, boolean>>()
  /** By producer id: the last state of its transaction. */
  private readonly states = new Map<number, ObservationOf<'transaction-state'>>()

  follow(event: Followed): Detection | undefined {
    switch (event.kind) {
      case 'client-transaction':
        return this.followClient(event)
      case 'client-end-sent':
        this.requested.set(producerOf(event), event.commit)
        return undefined
      case 'transaction-decided':
        this.requestedAtDecision.set(event.transactionalId, new Map(this.requested))
        if (event.isAsked) this.unrequested.delete(event.transactionalId)
        else this.unrequested.add(event.transactionalId)
        return undefined
      case 'transaction-state':
        this.followCoordinator(event)
        return undefined
      case 'marker-written':
        return this.misplacedMarker(event)
    }
  }

  private followClient(event: ObservationOf<'client-transaction'>): Detection | undefined {
    const { transactionalId, phase } = event
    if (phase === 'begin' || phase === 'initialized') {
      this.decided.delete(transactionalId)
      this.requested.delete(producerOf(event))
      return undefined
    }
    const decisions = this.decided.get(transactionalId) ?? []
    const isExpected = ({ commit, isRequested }: Decision): boolean =>
      phase === 'commit' || phase === 'abort' ? commit === (phase === 'commit') : isRequested
    if (decisions.length <= 1 && decisions.every(isExpected)) return undefined
    const keys = new Set(decisions.flatMap(({ partitions }) => partitions))
    return {
      issue: 'KAFKA-17754',
      keys,
      text:
        `gets ${phase} for a transaction of ${transactionalId} that was decided as ` +
        decisions.map(({ commit }) => (commit ? 'commit' : 'abort')).join(', '),
    }
  }

  private followCoordinator(event: ObservationOf<'transaction-state'>): void {
    const before = this.states.get(event.producerId)
    this.states.set(event.producerId, event)
    // The same state again is no second decision: a new coordinator publishes the states that it loads from the log.
    // With transaction.version 2, each transaction has its own producer epoch, so late requests do no harm.
    if (!event.state.startsWith('Prepare') || event.clientVersion >= 2 || before?.state === event.state) return
    if (this.unrequested.delete(event.transactionalId)) return
    const decisions = this.decided.get(event.transactionalId)
    const commit = event.state === 'PrepareCommit'
    const requested = this.requestedAtDecision.get(event.transactionalId) ?? this.requested
    const isRequested = requested.get(producerOf(event)) === commit
    const decision = { commit, isRequested, partitions: event.partitions }
    if (decisions === undefined) this.decided.set(event.transactionalId, [decision])
    else decisions.push(decision)
  }

  private misplacedMarker({
    producerId,
    commit,
    firstOffset,
    transactionVersion,
    topic,
    partition,
  }: ObservationOf<'marker-written'>): Detection | undefined {
    // A negative first offset means that the marker ended no open transaction.
    if (firstOffset < 0 || transactionVersion >= 2) return undefined
    const state = this.states.get(producerId)
    if (state?.state === (commit ? 'PrepareCommit' : 'PrepareAbort')) return undefined
    return {
      issue: 'KAFKA-17754',
      keys: [keyOf({ topic, partition })],
      text: `ends an open transaction of producer ${producerId} with a marker for another transaction`,
    }
  }
}

function producerOf({ producerId, producerEpoch }: { producerId: number; producerEpoch: number }): string {
  return `${producerId} ${producerEpoch}`
}
