/**
 * Checks how a broker starts and stops leading in an epoch. It starts only once, because replicas truncate by the
 * offset at which the epoch began (KIP-101); only a restarted broker may start again in the same epoch. After a broker
 * has applied metadata with a later epoch of the partition, it appends no more records as leader of the earlier epoch.
 * That holds only with KRaft: in ZooKeeper mode metadata and roles come apart, and a broker may keep its old role.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'

interface Leadership {
  readonly incarnation: number
  readonly leaderEpoch: number
  readonly start: number
  readonly time: number
}

export class LeaderTransitions extends InvariantMonitor {
  override readonly kinds = ['became-leader', 'log-append', 'broker-metadata-applied', 'process-started'] as const
  /** `node topicId-partition` -> the last leadership that began there. */
  private readonly leaderships = new Map<string, Leadership>()
  /** By running broker: the metadata that it has applied. */
  private readonly applied = new Map<string, ObservationOf<'broker-metadata-applied'>>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('reigns', context, cluster)
  }

  observe(event: Observed<LeaderTransitions>, node: string, incarnation: number, time: number): void {
    switch (event.kind) {
      case 'became-leader':
        return this.checkStart(event, node, incarnation, time)
      case 'log-append':
        return event.asLeader && this.cluster.mode === 'kraft' ? this.checkAppend(event, node, time) : undefined
      case 'broker-metadata-applied':
        return void this.applied.set(node, event)
      case 'process-started':
        return void this.applied.delete(node)
      default:
    }
  }

  private checkStart(event: ObservationOf<'became-leader'>, node: string, incarnation: number, time: number): void {
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    const { leaderEpoch, logEndOffset: start } = event
    const id = `${node} ${event.topicId}-${event.partition}`
    const last = this.leaderships.get(id)
    this.leaderships.set(id, { incarnation, leaderEpoch, start, time })
    if (
      last === undefined ||
      last.incarnation !== incarnation ||
      last.leaderEpoch !== leaderEpoch ||
      !this.isNew(partition, node, `begins ${leaderEpoch}`)
    )
      return
    this.report('reign-restarted', partition, node, time, {
      title:
        `${node} starts leader epoch ${leaderEpoch} of ${partition.key} again at offset ${start}, although ` +
        `it has led in that epoch since offset ${last.start}.`,
      evidence: { leaderEpoch, starts: [last.start, start] },
      before: [
        {
          time: last.time,
          text: `${node} leads ${partition.key} in epoch ${leaderEpoch} from offset ${last.start} on.`,
          observed: { kind: event.kind, host: node },
        },
      ],
      event: `${node} leads ${partition.key} in epoch ${leaderEpoch} from offset ${start} on.`,
      contradiction:
        `Epoch ${leaderEpoch} began at offset ${last.start}, because ${node} has been its leader without ` +
        `interruption; however, ${node} now uses offset ${start} as the start, and loses all state of its ` +
        'followers.',
      offset: start,
    })
  }

  private checkAppend(event: ObservationOf<'log-append'>, node: string, time: number): void {
    const partition = this.cluster.partitionOf(event)
    const registration = partition?.registration
    if (partition === undefined || registration === undefined || event.batch.leaderEpoch >= registration.leaderEpoch)
      return
    const applied = this.applied.get(node)
    // The registration was observed before it was committed, so under another controller the same metadata offset may
    // hold another record.
    if (
      applied === undefined ||
      applied.epoch !== this.cluster.controllerEpoch ||
      applied.offset < registration.metadataOffset ||
      !this.isNew(partition, node, 'writes')
    )
      return
    const { baseOffset, leaderEpoch } = event.batch
    this.report('deposed-leader-writes', partition, node, time, {
      title:
        `${node} writes to ${partition.key} as the leader of epoch ${leaderEpoch}, although it has applied ` +
        `metadata of epoch ${registration.leaderEpoch}.`,
      evidence: {
        leaderEpoch,
        successor: registration.leader,
        successorEpoch: registration.leaderEpoch,
        appliedOffset: applied.offset,
        metadataOffset: registration.metadataOffset,
      },
      before: [
        this.cluster.registrationMoment(partition, registration, `, at metadata offset ${registration.metadataOffset}`),
      ],
      event:
        `${node} has applied metadata up to offset ${applied.offset} and appends offset ${baseOffset} of epoch ` +
        `${leaderEpoch}.`,
      contradiction:
        `${node} is no longer the leader of ${partition.key}, because it has applied metadata with another leader; ` +
        'however, it continues to write, and records that it acknowledges alone are lost.',
      offset: baseOffset,
    })
  }
}
