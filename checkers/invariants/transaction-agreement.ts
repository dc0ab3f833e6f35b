/**
 * The states of the transaction coordinators, the open transactions of the partitions and the markers never contradict
 * each other.
 *
 * - A leader opens a transaction only if the coordinator lists the partition in a transaction of that producer and
 *   epoch, or has decided that transaction and will send a marker (`unknown-transaction`).
 * - A marker ends a transaction only if the coordinator has just decided this outcome, or an operator has asked to
 *   abort it (`undecided-marker`).
 * - Under transaction version 2 each epoch of a producer is one transaction, with one outcome on all partitions
 *   (`two-outcomes`).
 * - When everything has healed, the coordinator lists every open transaction, and no transaction is decided but
 *   unfinished (`hanging-transaction`). Otherwise the last stable offset would never advance again.
 *
 * A state of a coordinator counts once its record is acknowledged, or once the next coordinator has loaded the record.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { US_PER_SECOND } from '../../src/base/time.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import { OperatorAborts } from '../operator-aborts.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { ObservedStep, PartitionShadow } from './partition-shadow.ts'

type State = ObservationOf<'transaction-state'>

interface Coordinated extends ObservedStep {
  readonly event: State
}

interface Open extends ObservedStep {
  readonly producerEpoch: number
  readonly firstOffset: number
}

interface Outcome extends ObservedStep {
  readonly commit: boolean
  readonly key: string
}

/** How long markers may take when nothing fails any more: the coordinator retries every few milliseconds. */
const FINISHED_WITHIN_US = 5 * US_PER_SECOND
/** From this transaction.version on, every transaction has its own producer epoch (KIP-890). */
const EPOCH_BUMP_VERSION = 2

export class TransactionAgreement extends InvariantMonitor {
  override readonly kinds = [
    'transaction-state',
    'transaction-opened',
    'marker-written',
    'operator-aborts',
    'producer-state',
    'log-deleted',
    'fault',
  ] as const
  /** By producer id: the latest state that a coordinator reported. Producer ids are never assigned twice. */
  private readonly coordinated = new Map<number, Coordinated>()
  /** By transactional id: its current producer id. */
  private readonly producerOf = new Map<string, number>()
  /**
   * By partition and node, then by producer id: the open transaction. Followers report these only after a recovery, and
   * when they become leader.
   */
  private readonly open = new Map<string, Map<number, Open>>()
  /** By producer id and epoch, from the first marker. */
  private readonly outcomes = new Map<string, Outcome>()
  private readonly operatorAborts = new OperatorAborts()
  private lastFaultAt = 0

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('transaction-agreement', context, cluster)
  }

  observe(event: Observed<TransactionAgreement>, node: string, _incarnation: number, time: number): void {
    switch (event.kind) {
      case 'transaction-state':
        return this.followCoordinator(event, node)
      case 'transaction-opened':
        return this.checkOpening(event, node, time)
      case 'marker-written':
        return this.checkMarker(event, node, time)
      case 'operator-aborts':
        return this.operatorAborts.add(event)
      case 'producer-state':
        return this.followProducerState(event, node)
      case 'log-deleted':
        return void this.open.delete(this.replicaKey(event, node))
      case 'fault':
        this.lastFaultAt = time
        return
      default:
    }
  }

  private followCoordinator(event: State, node: string): void {
    const before = this.producerOf.get(event.transactionalId)
    const known = before === undefined ? undefined : this.coordinated.get(before)
    // The state comes from a deposed coordinator that does not know its successor yet, and may have an older producer
    // id.
    if (known !== undefined && known.event.coordinatorEpoch > event.coordinatorEpoch) return
    // The epochs of the old producer id are used up and its markers are written, so it has no open transaction any
    // more.
    if (before !== undefined && before !== event.producerId) this.coordinated.delete(before)
    this.producerOf.set(event.transactionalId, event.producerId)
    this.coordinated.set(event.producerId, {
      event,
      ...this.cluster.moment(`${node}, coordinator of epoch ${event.coordinatorEpoch}, has ${describe(event)}.`),
    })
  }

  private checkOpening(event: ObservationOf<'transaction-opened'>, node: string, time: number): void {
    const { producerId, producerEpoch, firstOffset } = event
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    const text =
      `${node} opens a transaction of producer ${producerId}, epoch ${producerEpoch}, ` +
      `at ${partition.key} offset ${firstOffset}.`
    this.openTransactionsOf(event, node).set(producerId, { producerEpoch, firstOffset, ...this.cluster.moment(text) })
    const coordinated = this.coordinated.get(producerId)
    // The node may have been deposed as leader during a pause, after the coordinator had verified the partition. Its
    // records will be truncated, so they need no marker.
    if (node !== partition.leader) return
    if (
      includes(coordinated?.event, partition.key, producerEpoch) ||
      !this.isNew(partition, node, `opened ${producerId} ${producerEpoch}`)
    )
      return
    this.report('unknown-transaction', partition, node, time, {
      title:
        `${node} opened a transaction of producer ${producerId} on ${partition.key} that its coordinator does not ` +
        'know.',
      evidence: {
        producerId,
        producerEpoch,
        offsets: [firstOffset],
        coordinator: coordinated === undefined ? null : describe(coordinated.event),
        guarded: event.guarded,
      },
      before: [coordinated],
      event: text,
      contradiction:
        `Its coordinator would send a marker to ${partition.key} only for a transaction that includes it, because ` +
        `only the coordinator ends transactions; however, it has ${stateIn(coordinated)}.`,
      offset: firstOffset,
    })
  }

  private checkMarker(event: ObservationOf<'marker-written'>, node: string, time: number): void {
    const { producerId, producerEpoch, commit, firstOffset, transactionVersion, coordinatorEpoch } = event
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    this.openTransactionsOf(event, node).delete(producerId)
    if (this.operatorAborts.has(event)) return
    const word = commit ? 'commits' : 'aborts'
    const ended =
      firstOffset < 0
        ? `where producer ${producerId} has no open transaction`
        : `which ${word} the records of producer ${producerId} from offset ${firstOffset} on`
    const text =
      `${node} writes ${commit ? 'a commit' : 'an abort'} marker of coordinator epoch ${coordinatorEpoch} to ` +
      `${partition.key}, ${ended}.`
    if (transactionVersion >= EPOCH_BUMP_VERSION) this.checkOutcome(event, partition, node, time, text)
    // A marker without an open transaction (`firstOffset` -1) ends nothing. A deposed leader may still append a marker
    // that was sent long ago, but its log will be truncated.
    if (firstOffset < 0 || node !== partition.leader) return
    const coordinated = this.coordinated.get(producerId)
    const decided = commit ? 'PrepareCommit' : 'PrepareAbort'
    if (
      coordinated !== undefined &&
      coordinated.event.state === decided &&
      coordinated.event.producerEpoch === producerEpoch
    )
      return
    if (!this.isNew(partition, node, `marked ${producerId} ${producerEpoch} ${firstOffset}`)) return
    this.report('undecided-marker', partition, node, time, {
      title:
        `A marker ${word} the transaction of producer ${producerId} on ${partition.key} from offset ${firstOffset} ` +
        'on, but the coordinator has not decided this.',
      evidence: {
        producerId,
        producerEpoch,
        commit,
        offsets: [firstOffset],
        coordinator: coordinated === undefined ? null : describe(coordinated.event),
      },
      before: [coordinated],
      event: text,
      contradiction:
        'A marker ends only a transaction that its coordinator has decided and not completed yet, because it is ' +
        `sent in between; however, the coordinator has ${stateIn(coordinated)}.`,
      offset: firstOffset,
    })
  }

  private checkOutcome(
    event: ObservationOf<'marker-written'>,
    partition: PartitionShadow,
    node: string,
    time: number,
    text: string,
  ): void {
    const { producerId, producerEpoch, commit } = event
    const id = `${producerId} ${producerEpoch}`
    const known = this.outcomes.get(id)
    if (known === undefined) {
      this.outcomes.set(id, { commit, key: partition.key, ...this.cluster.moment(text) })
      return
    }
    if (known.commit === commit || !this.isNew(undefined, '', `outcome ${id}`)) return
    const outcomeOf = (isCommit: boolean): string => (isCommit ? 'committed' : 'aborted')
    const outcomes =
      known.key === partition.key
        ? `first ${outcomeOf(known.commit)} and then ${outcomeOf(commit)} on ${partition.key}`
        : `${outcomeOf(known.commit)} on ${known.key} and ${outcomeOf(commit)} on ${partition.key}`
    this.report('two-outcomes', partition, node, time, {
      title: `The transaction of producer ${producerId} that ends in epoch ${producerEpoch} was ${outcomes}.`,
      evidence: { producerId, producerEpoch, partitions: [known.key, partition.key] },
      before: [known, this.coordinated.get(producerId)],
      event: text,
      contradiction:
        `Epoch ${producerEpoch} of producer ${producerId} ends one transaction, because under transaction.version ` +
        '2 every transaction has its own epoch; however, it has two outcomes.',
    })
  }

  /** Sets all open transactions that a new leader, or a replica after its recovery, finds in its log. */
  private followProducerState(event: ObservationOf<'producer-state'>, node: string): void {
    const open = this.openTransactionsOf(event, node)
    const before = new Map(open)
    open.clear()
    for (const { producerId, producerEpoch, currentTxnFirstOffset: firstOffset } of event.producers) {
      if (firstOffset < 0) continue
      const known = before.get(producerId)
      const isSame = known !== undefined && known.firstOffset === firstOffset
      open.set(
        producerId,
        isSame
          ? known
          : {
              producerEpoch,
              firstOffset,
              ...this.cluster.moment(
                `${node} finds a transaction of producer ${producerId}, epoch ${producerEpoch}, ` +
                  `open from ${event.topic}-${event.partition} offset ${firstOffset} on.`,
              ),
            },
      )
    }
  }

  override checkSettled(isUp: (host: string) => boolean, time: number): void {
    for (const partition of this.cluster.partitions.values()) {
      const { leader, topicId } = partition
      if (leader === undefined || !isUp(leader)) continue
      for (const [producerId, open] of this.open.get(`${partitionName(topicId, partition.partition)} ${leader}`) ?? [])
        this.checkOpenTransaction(partition, leader, producerId, open, time)
    }
    for (const decided of this.coordinated.values()) {
      const { event } = decided
      if (!event.state.startsWith('Prepare') || time - Math.max(decided.time, this.lastFaultAt) < FINISHED_WITHIN_US)
        continue
      this.report('hanging-transaction', undefined, '', time, {
        title: `The transaction of ${event.transactionalId} was decided, but never completed.`,
        evidence: {
          transactionalId: event.transactionalId,
          producerId: event.producerId,
          partitions: [...event.partitions],
        },
        before: [decided],
        event: 'All faults have ended, and the cluster has recovered.',
        contradiction:
          'A decided transaction is completed as soon as the leaders of its partitions respond, because its ' +
          `coordinator retries for ever; however, ${event.transactionalId} is still in ${event.state}.`,
      })
    }
  }

  private checkOpenTransaction(
    partition: PartitionShadow,
    leader: string,
    producerId: number,
    open: Open,
    time: number,
  ): void {
    const coordinated = this.coordinated.get(producerId)
    if (includes(coordinated?.event, partition.key, open.producerEpoch)) return
    this.report('hanging-transaction', partition, leader, time, {
      title:
        `A transaction of producer ${producerId} on ${partition.key} from offset ${open.firstOffset} on never ` +
        'ends.',
      evidence: {
        producerId,
        producerEpoch: open.producerEpoch,
        offsets: [open.firstOffset],
        coordinator: coordinated === undefined ? null : describe(coordinated.event),
      },
      before: [open, coordinated],
      event: 'All faults have ended, and the cluster has recovered.',
      contradiction:
        'The coordinator must end every open transaction, because it holds back the last stable offset; however, ' +
        `the coordinator has ${stateIn(coordinated)}.`,
      offset: open.firstOffset,
      ...(this.context.hasLostMarker?.(partition.key) === true ? { requires: 'never' } : {}),
    })
  }

  private openTransactionsOf(
    event: { readonly topicId: string; readonly partition: number },
    node: string,
  ): Map<number, Open> {
    const id = this.replicaKey(event, node)
    let open = this.open.get(id)
    if (open === undefined) this.open.set(id, (open = new Map()))
    return open
  }

  private replicaKey(
    { topicId, partition }: { readonly topicId: string; readonly partition: number },
    node: string,
  ): string {
    return `${partitionName(topicId, partition)} ${node}`
  }
}

/**
 * True if the transaction of this epoch is ongoing or decided, and includes this partition. The decision may have
 * raised the epoch by one.
 */
function includes(state: State | undefined, key: string, producerEpoch: number): boolean {
  if (state === undefined || !state.partitions.includes(key)) return false
  if (state.state === 'Ongoing') return state.producerEpoch === producerEpoch
  return (
    state.state.startsWith('Prepare') &&
    (state.producerEpoch === producerEpoch || state.producerEpoch === producerEpoch + 1)
  )
}

function describe({ transactionalId, state, producerId, producerEpoch, partitions }: State): string {
  return (
    `${transactionalId} (producer ${producerId}, epoch ${producerEpoch}) in ` +
    `${state}${partitions.length === 0 ? '' : ` with ${partitions.join(', ')}`}`
  )
}

function stateIn(coordinated: Coordinated | undefined): string {
  return coordinated === undefined ? 'no transaction of this producer' : describe(coordinated.event)
}
