/**
 * Records that the quorum has committed are never truncated or changed, every new leader holds them, and the high
 * watermark of one process never goes back.
 *
 * One truncation is allowed: a member may lose records that were committed in an epoch that it does not know yet. This
 * happens when a paused leader of an earlier epoch continues without these records. The member then follows that leader
 * and truncates its log to match. The member has not applied the lost records, and no majority depends on it.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { ObservedStep } from './partition-shadow.ts'
import { CommittedLog, type Mismatch, ShadowLog } from './shadow-log.ts'

interface Participant {
  readonly log: ShadowLog
  incarnation: number
  highWatermark: number
  /** The latest epoch that the member knows. */
  epoch: number
}

/** The epoch in which the records from `from` on were committed, up to the next entry. */
interface CommitEpoch {
  readonly from: number
  readonly epoch: number
}

export class MetadataRegression extends InvariantMonitor {
  override readonly kinds = [
    'process-started',
    'raft-recovered',
    'raft-append',
    'raft-snapshot-loaded',
    'raft-truncate',
    'raft-high-watermark',
    'raft-role',
  ] as const
  private readonly committed = new CommittedLog()
  private readonly participants = new Map<string, Participant>()
  private readonly commitEpochs: CommitEpoch[] = []
  private committedBy: ObservedStep | undefined = undefined
  private leaderEpoch = -1

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('metadata-regression', context, cluster)
  }

  observe(event: Observed<MetadataRegression>, node: string, incarnation: number, time: number): void {
    switch (event.kind) {
      case 'process-started':
        if (event.wiped) this.participants.delete(node)
        return
      case 'raft-recovered': {
        const { log } = this.participant(node, incarnation)
        log.reload(event.batches, event.batches.count === 0 ? event.endOffset : event.batches.base[0]!, event.endOffset)
        return
      }
      case 'raft-append': {
        const participant = this.participant(node, incarnation)
        const { log } = participant
        if (event.epoch > participant.epoch) participant.epoch = event.epoch
        // A snapshot was loaded, and the log continues after it.
        if (event.baseOffset > log.end) log.restartAt(event.baseOffset)
        log.append({
          baseOffset: event.baseOffset,
          lastOffset: event.lastOffset,
          leaderEpoch: event.epoch,
          crc: event.crc,
        })
        return
      }
      case 'raft-snapshot-loaded':
        this.participant(node, incarnation).log.restartAt(event.endOffset)
        return
      case 'raft-truncate':
        return this.checkTruncation(event, node, incarnation, time)
      case 'raft-high-watermark':
        return this.checkHighWatermark(event, node, incarnation, time)
      case 'raft-role': {
        const participant = this.participant(node, incarnation)
        if (event.epoch > participant.epoch) participant.epoch = event.epoch
        if (event.role === 'leader' && event.epoch >= this.leaderEpoch)
          this.checkLeader(participant.log, event.epoch, node, time)
        return
      }
      default:
    }
  }

  private checkLeader(log: ShadowLog, epoch: number, node: string, time: number): void {
    this.leaderEpoch = epoch
    const mismatch = this.committed.verify(log, this.committed.end)
    if (mismatch === undefined) return
    const event = `${node} becomes leader of the metadata quorum in epoch ${epoch} with a log that ends at ${log.end}`
    this.reportMismatch(node, time, event, mismatch)
    this.rebase(mismatch.offset)
  }

  private checkTruncation(
    { endOffset, previousEnd }: ObservationOf<'raft-truncate'>,
    node: string,
    incarnation: number,
    time: number,
  ): void {
    const participant = this.participant(node, incarnation)
    const { log } = participant
    // Moves `verified` to the offset up to which the member holds the committed records, before it truncates them.
    this.committed.verify(log, this.committed.end)
    const held = log.verified
    const { batches } = this.committed
    const first = batches.find(endOffset)
    log.truncateTo(endOffset)
    // The truncation that is allowed, see the top of this file: the member has not applied the records that it removes,
    // and does not know the epoch that committed them.
    const mayFollow = endOffset >= participant.highWatermark && participant.epoch < this.commitEpochOf(endOffset)
    if (held > endOffset && first < batches.count && !mayFollow) {
      this.reportMismatch(node, time, `${node} truncates the metadata log from ${previousEnd} to ${endOffset}`, {
        offset: batches.base[first]!,
        committed: batches.describe(first),
        found: undefined,
      })
    }
  }

  private checkHighWatermark(
    { offset, epoch, asLeader }: ObservationOf<'raft-high-watermark'>,
    node: string,
    incarnation: number,
    time: number,
  ): void {
    const participant = this.participant(node, incarnation)
    if (offset < participant.highWatermark && this.isNew(undefined, node, 'watermark')) {
      this.report('metadata-regression', undefined, node, time, {
        title: `The metadata high watermark of ${node} went back from ${participant.highWatermark} to ${offset}.`,
        evidence: { offsets: [participant.highWatermark, offset], epoch },
        before: [this.committedBy],
        event: `${node} moves its metadata high watermark from ${participant.highWatermark} to ${offset}.`,
        contradiction:
          `Metadata below ${participant.highWatermark} is committed, because ${node} had applied it; however, the ` +
          `same process now has high watermark ${offset}.`,
        offset,
      })
    }
    participant.highWatermark = offset
    const mismatch = this.committed.verify(participant.log, offset)
    if (mismatch !== undefined) {
      this.reportMismatch(node, time, `${node} moves its metadata high watermark to ${offset}`, mismatch)
      if (!asLeader) return
      this.rebase(mismatch.offset)
    }
    const { end } = this.committed
    if (asLeader && this.committed.extend(participant.log, offset)) {
      if (this.commitEpochs.at(-1)?.epoch !== epoch) this.commitEpochs.push({ from: end, epoch })
      this.committedBy = this.cluster.moment(
        `${node}, leader of epoch ${epoch}, commits metadata up to offset ${offset}.`,
      )
    }
  }

  private reportMismatch(node: string, time: number, event: string, mismatch: Mismatch): void {
    const { committed, found = 'nothing', offset } = mismatch
    if (this.isNew(undefined, node, 'records')) {
      this.report('metadata-regression', undefined, node, time, {
        title: `${node} has ${found} in its metadata log, although ${committed} was committed there.`,
        evidence: { offset, committed, found },
        before: [this.committedBy],
        event: `${event}. It has ${found} where ${committed} was committed.`,
        contradiction:
          `Every quorum member that leads or has applied offset ${offset} has ${committed} there, because it was ` +
          `committed; however, ${node} has ${found}.`,
        offset,
      })
    }
  }

  private commitEpochOf(offset: number): number {
    return this.commitEpochs.findLast(({ from }) => from <= offset)?.epoch ?? -1
  }

  /** Cuts the committed log at `offset`, where the leader's log differs. It then continues as the leader's log does. */
  private rebase(offset: number): void {
    this.committed.rebase(offset)
    while (this.commitEpochs.length > 0 && this.commitEpochs.at(-1)!.from >= offset) this.commitEpochs.pop()
    for (const { log } of this.participants.values())
      if (log.verified > this.committed.end) log.verified = this.committed.end
  }

  private participant(node: string, incarnation: number): Participant {
    let participant = this.participants.get(node)
    if (participant === undefined) {
      participant = { log: new ShadowLog(), incarnation, highWatermark: -1, epoch: -1 }
      this.participants.set(node, participant)
    }
    if (participant.incarnation !== incarnation) {
      participant.incarnation = incarnation
      participant.highWatermark = -1
    }
    return participant
  }
}
