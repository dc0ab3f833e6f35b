/**
 * Two invariants. `CoordinatorStateMonitor`: the committed state of a coordinator equals a replay of its log, whichever
 * broker replays it and whatever compaction has removed. `SingleOwner`: a partition of a group belongs to one member at
 * a time.
 *
 * `SingleOwner` checks the assignments of one coordinator in one epoch. A KIP-848 member owns a partition until it has
 * acknowledged the revocation. In the classic protocol the group leader's assignment names each partition once in a
 * generation. A fenced member that continues for a while is no fault of the coordinator; the `groups` checker checks
 * the commits of such a member from the histories of clients.
 *
 * A coordinator that lacks the record of an owner assigns its partitions again, and a successor that has both records
 * loads two owners (ConsumerGroup#addPartitionEpochs). This is permitted only for the state that a coordinator loads,
 * and only if the configuration has permitted the loss that made the replicas differ (`LossesAfterCompaction`).
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import { LossesAfterCompaction } from './losses-after-compaction.ts'
import type { ObservedStep } from './partition-shadow.ts'

interface Replayed {
  readonly digest: number
  readonly node: string
  readonly moment: ObservedStep
}

export class CoordinatorStateMonitor extends InvariantMonitor {
  override readonly kinds = ['transaction-state', 'coordinator-state'] as const
  /** By `topic-partition offset`: the first state that a coordinator reported there. */
  private readonly replayed = new Map<string, Replayed>()
  private readonly transactions = new Map<string, AcknowledgedTransaction>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('coordinator-state', context, cluster)
  }

  observe(event: Observed<CoordinatorStateMonitor>, node: string, _incarnation: number, time: number): void {
    if (event.kind === 'transaction-state') return this.checkTransaction(event, node, time)
    if (event.kind !== 'coordinator-state') return
    const { topic, partition, offset, digest, coordinatorEpoch } = event
    const name = partitionName(topic, partition)
    const key = `${name} ${offset}`
    const text =
      `${node}, coordinator of ${name} in epoch ${coordinatorEpoch}, ` +
      `has a committed state with digest ${digest} up to offset ${offset}.`
    const first = this.replayed.get(key)
    if (first === undefined) {
      this.replayed.set(key, { digest, node, moment: this.cluster.moment(text) })
      return
    }
    if (first.digest === digest || !this.isNew(undefined, node, name)) return
    this.report('coordinator-state-mismatch', undefined, node, time, {
      title: `The coordinators ${first.node} and ${node} of ${name} disagree about the state up to offset ${offset}.`,
      evidence: { topic, partition, offset, digest, other: first.digest, coordinatorEpoch },
      before: [first.moment],
      event: text,
      contradiction:
        `Both have the same state, because both replayed the same committed log up to offset ${offset}; however, ` +
        `the state of ${first.node} has digest ${first.digest}, and the state of ${node} has digest ${digest}.`,
      offset,
    })
  }

  /**
   * Compares the state of one transactional id with its last acknowledged state. The state from the same record must be
   * equal on every coordinator, and no coordinator may return to an older record. Only a record that a new coordinator
   * loaded from above the high watermark may be lost again, so it is not remembered (`isReplicated` is false).
   */
  private checkTransaction(event: ObservationOf<'transaction-state'>, node: string, time: number): void {
    const { transactionalId, coordinatorEpoch, offset } = event
    const content =
      `${event.state}, producer ${event.producerId}, epoch ` +
      `${event.producerEpoch}${event.nextProducerId < 0 ? '' : `, then producer ${event.nextProducerId}`}, ` +
      `partitions [${event.partitions.toSorted().join(' ')}]`
    const text = `${node}, coordinator of epoch ${coordinatorEpoch}, has ${transactionalId} from offset ${offset}: ${content}.`
    const last = this.transactions.get(transactionalId)
    // The event comes from a deposed coordinator that does not know its successor yet.
    if (last !== undefined && last.coordinatorEpoch > coordinatorEpoch) return
    const isKept = last === undefined || offset > last.offset || (offset === last.offset && content === last.content)
    if (event.isReplicated)
      this.transactions.set(transactionalId, { coordinatorEpoch, offset, content, moment: this.cluster.moment(text) })
    if (isKept || !this.isNew(undefined, node, transactionalId)) return
    this.report('coordinator-state-mismatch', undefined, node, time, {
      title:
        `${node} has ${transactionalId} from offset ${offset} as "${content}", although the previous ` +
        `coordinator had "${last.content}" from offset ${last.offset}.`,
      evidence: { transactionalId, offset, known: last.offset, coordinatorEpoch },
      before: [last.moment],
      event: text,
      contradiction:
        `Whoever coordinates ${transactionalId} has what its last acknowledged record says, ` +
        `because the log holds it; however, ${node} has ` +
        `${offset < last.offset ? 'an older state' : 'a different state from the same record'}.`,
    })
  }
}

interface AcknowledgedTransaction {
  readonly coordinatorEpoch: number
  readonly offset: number
  readonly content: string
  readonly moment: ObservedStep
}

interface Owned {
  readonly memberId: string
  readonly partitions: readonly string[]
  readonly moment: ObservedStep
}

interface Owners {
  coordinatorEpoch: number
  /** Generation of the classic protocol; 0 with KIP-848. */
  generation: number
  readonly byMember: Map<string, Owned>
}

export class SingleOwner extends InvariantMonitor {
  override readonly kinds = [
    'group-state',
    'member-assigned',
    'topic-created',
    'coordinator-loaded',
    'log-cleaned',
    'log-truncate',
    'became-leader',
  ] as const
  private readonly losses = new LossesAfterCompaction(this.cluster)
  /** By node. A coordinator reports the assignments that it has loaded at this same time. */
  private readonly loadedAt = new Map<string, number>()
  private readonly groups = new Map<string, Owners>()
  /** By topic id. */
  private readonly topicNames = new Map<string, string>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('single-owner', context, cluster)
  }

  observe(event: Observed<SingleOwner>, node: string, _incarnation: number, time: number): void {
    // A classic group enters CompletingRebalance when a new generation begins, and no member owns a partition yet. The
    // number of the generation does not suffice to notice this: a group that is deleted and created again counts from
    // the beginning.
    if (event.kind === 'group-state' && event.to === 'CompletingRebalance') this.groups.delete(event.groupId)
    else if (event.kind === 'member-assigned') this.checkAssignment(event, node, time)
    else if (event.kind === 'topic-created') this.topicNames.set(event.topicId, event.topic)
    else if (event.kind === 'coordinator-loaded') this.loadedAt.set(node, time)
    else if (event.kind !== 'group-state') this.losses.observe(event, node)
  }

  /** Turns the `topicId-index` of a KIP-848 group into `topic-index`. Both a topic and its id may contain `-`. */
  private nameOf(partition: string): string {
    const end = partition.lastIndexOf('-')
    const topic = this.topicNames.get(partition.slice(0, end))
    return topic === undefined ? partition : topic + partition.slice(end)
  }

  private checkAssignment(event: ObservationOf<'member-assigned'>, node: string, time: number): void {
    const { groupId, memberId, coordinatorEpoch, protocol, epoch, partitions, releasing } = event
    const generation = protocol === 'classic' ? epoch : 0
    let owners = this.groups.get(groupId)
    // The event comes from a deposed coordinator that does not know its successor yet.
    if (owners !== undefined && coordinatorEpoch < owners.coordinatorEpoch) return
    if (owners === undefined || owners.coordinatorEpoch !== coordinatorEpoch || owners.generation !== generation) {
      owners = { coordinatorEpoch, generation, byMember: new Map() }
      this.groups.set(groupId, owners)
    }
    const held = owners.byMember.get(memberId)?.partitions ?? []
    owners.byMember.delete(memberId)
    const named = (list: readonly string[]): string => list.map(one => this.nameOf(one)).join(' ')
    const text =
      `${node} assigns [${named(partitions)}] to member ${memberId} of group ` +
      `${groupId}${releasing.length > 0 ? `, to revoke [${named(releasing)}]` : ''} in epoch ${epoch}.`
    const owned = [...partitions, ...releasing]
    const others = [...owners.byMember.values()]
    const own = { memberId, partitions: owned, moment: this.cluster.moment(text) }
    if (owned.length > 0) owners.byMember.set(memberId, own)
    for (const [index, partition] of owned.entries()) {
      // A partition that the member keeps was checked when it got it.
      const rivals = owned.indexOf(partition) < index ? [own] : held.includes(partition) ? [] : others
      const owner = rivals.find(other => other.partitions.includes(partition))
      if (owner === undefined) continue
      const members = [owner.memberId, memberId]
      const loss = this.loadedAt.get(node) === time ? this.losses.ofAssignments(groupId, members) : undefined
      if (this.isNew(undefined, node, `${groupId} ${partition} ${loss === undefined}`)) {
        const name = this.nameOf(partition)
        this.report('two-owners', undefined, node, time, {
          title: `Group ${groupId} assigns ${name} to ${memberId}, although ${owner.memberId} still owns it.`,
          evidence: {
            groupId,
            partition: name,
            members,
            epoch,
            protocol,
            coordinatorEpoch,
            ...(loss && { lostAt: loss.time }),
          },
          before: [loss, owner.moment],
          ...(loss && { requires: ['read-stays'] }),
          event: text,
          contradiction:
            `${name} belongs only to ${owner.memberId}, because ${owner.memberId} has not revoked it yet; ` +
            `however, ${memberId} owns it, too.`,
        })
      }
    }
  }
}
