/**
 * Snapshots and voters: a metadata snapshot equals the state of the log before it, on every node, and covers only
 * committed records. The voters of the quorum change one at a time, and each change waits until the previous change is
 * committed.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Violation, type Observed } from './invariant-monitor.ts'
import type { ObservedStep } from './partition-shadow.ts'

interface Written {
  readonly crc: number
  readonly node: string
  readonly moment: ObservedStep
}

export class MetadataSnapshots extends InvariantMonitor {
  override readonly kinds = ['raft-high-watermark', 'raft-snapshot'] as const
  /** By `endOffset-epoch`: the first snapshot that a node wrote of the log before this offset. */
  private readonly written = new Map<string, Written>()
  /** The highest high watermark that a leader of the quorum has had. */
  private committedEnd = 0
  private committedBy: ObservedStep | undefined = undefined

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('metadata-snapshots', context, cluster)
  }

  observe(event: Observed<MetadataSnapshots>, node: string, _incarnation: number, time: number): void {
    if (event.kind === 'raft-high-watermark' && event.asLeader && event.offset > this.committedEnd) {
      this.committedEnd = event.offset
      this.committedBy = this.cluster.moment(
        `${node}, leader of epoch ${event.epoch}, commits metadata up to offset ${event.offset}.`,
      )
    } else if (event.kind === 'raft-snapshot') this.checkSnapshot(event, node, time)
  }

  private checkSnapshot(event: ObservationOf<'raft-snapshot'>, node: string, time: number): void {
    const { endOffset, epoch, crc, replayed } = event
    const text = `${node} writes a metadata snapshot of the log before offset ${endOffset}, epoch ${epoch}.`
    const first = this.written.get(`${endOffset}-${epoch}`)
    if (first === undefined) this.written.set(`${endOffset}-${epoch}`, { crc, node, moment: this.cluster.moment(text) })
    if (endOffset > this.committedEnd) {
      this.reportMismatch(node, time, {
        title:
          `The metadata snapshot of ${node} ends at offset ${endOffset}, above the high watermark ` +
          `${this.committedEnd}.`,
        evidence: { endOffset, epoch, committed: this.committedEnd },
        before: [this.committedBy],
        event: text,
        contradiction:
          `A snapshot ends at or below the high watermark ${this.committedEnd}, because it replaces committed ` +
          `records; however, this one ends at ${endOffset}.`,
      })
      // `replayed` is -1 if a newer snapshot has already replaced the log from which the state could be rebuilt.
    } else if (replayed >= 0 && replayed !== crc) {
      this.reportMismatch(node, time, {
        title: `The metadata snapshot of ${node} at offset ${endOffset} differs from the state of its log.`,
        evidence: { endOffset, epoch, crc, replayed },
        before: [this.committedBy],
        event: text,
        contradiction:
          `Replaying the log before ${endOffset} gives a state with checksum ${replayed}; however, the state in ` +
          `the snapshot has checksum ${crc}.`,
      })
    } else if (first !== undefined && first.crc !== crc) {
      this.reportMismatch(node, time, {
        title: `The metadata snapshots of ${first.node} and ${node} at ${endOffset} differ.`,
        evidence: { endOffset, epoch, crc, other: first.crc },
        before: [first.moment],
        event: text,
        contradiction:
          `Both snapshots are equal, because both nodes read the same log up to offset ${endOffset}; however, that ` +
          `of ${first.node} has checksum ${first.crc}, and that of ${node} has ${crc}.`,
      })
    }
  }

  private reportMismatch(node: string, time: number, violation: Violation<'metadata-snapshot-mismatch'>): void {
    if (this.isNew(undefined, node, 'snapshot'))
      this.report('metadata-snapshot-mismatch', undefined, node, time, violation)
  }
}

export class VoterChangesMonitor extends InvariantMonitor {
  override readonly kinds = ['raft-voters'] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('voter-changes', context, cluster)
  }

  observe(event: Observed<VoterChangesMonitor>, node: string, _incarnation: number, time: number): void {
    if (!this.isNew(undefined, node, `${event.offset} ${event.epoch}`)) return
    const { offset, epoch, voters, previous, previousOffset, highWatermark } = event
    const changed = [
      ...voters.filter(voter => !previous.includes(voter)),
      ...previous.filter(voter => !voters.includes(voter)),
    ]
    const evidence = { offset, epoch, voters, previous, previousOffset, highWatermark }
    const what = `${node}, leader of epoch ${epoch}, appends the voters [${voters.join(' ')}] at offset ${offset}.`
    if (previousOffset >= highWatermark) {
      this.report('two-voter-changes', undefined, node, time, {
        title: `${node} changes the voters at ${offset} while the change at ${previousOffset} is not committed.`,
        evidence,
        event: what,
        offset,
        contradiction:
          'A leader changes voters only once the last change is committed, because two changes at once make ' +
          `majorities that do not overlap; however, its high watermark is ${highWatermark}, not above the change ` +
          `at ${previousOffset}.`,
      })
    } else if (changed.length > 1) {
      this.report('two-voter-changes', undefined, node, time, {
        title:
          `${node} changes the voters from [${previous.join(' ')}] to [${voters.join(' ')}], although only one ` +
          'voter may change at a time.',
        evidence,
        event: what,
        offset,
        contradiction:
          'Each change of the voters adds or removes only one, because any two majorities must overlap; however, ' +
          `[${previous.join(' ')}] and [${voters.join(' ')}] differ by ${changed.join(', ')}.`,
      })
    }
  }
}
