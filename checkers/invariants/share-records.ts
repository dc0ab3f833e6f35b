/**
 * Share groups (KIP-932): in one leader epoch no record is acquired by two members at a time; and a record is never
 * acquired again once its outcome is decided and persisted, whichever broker leads.
 *
 * A deposed leader that does not know its successor yet may hand out the same records as the successor.
 * Acknowledgements of these records are rejected, so from a deposed leader only persisted decisions count.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { ObservedStep } from './partition-shadow.ts'

type ShareRecords = ObservationOf<'share-records'>

interface Held {
  readonly memberId: string
  readonly moment: ObservedStep
}

interface SharePartition {
  leaderEpoch: number
  /** By offset: the member that has acquired the record in this leader epoch. */
  readonly held: Map<number, Held>
  /** By offset: when the final outcome of the record was first persisted, in any leader epoch. */
  readonly decided: Map<number, ObservedStep>
}

export class SingleHolder extends InvariantMonitor {
  override readonly kinds = ['share-records'] as const
  private readonly shares = new Map<string, SharePartition>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('single-holder', context, cluster)
  }

  observe(event: Observed<SingleHolder>, node: string): void {
    const { groupId, topicId, partition, leaderEpoch, change, firstOffset, lastOffset, memberId, deliveryCount } = event
    const key = `${groupId} ${topicId} ${partition}`
    let share = this.shares.get(key)
    if (share === undefined) this.shares.set(key, (share = { leaderEpoch, held: new Map(), decided: new Map() }))
    // Leaders do not persist which member holds a record, so a new leader may give all records to other members.
    if (change === 'initialized' && leaderEpoch >= share.leaderEpoch) {
      share.leaderEpoch = leaderEpoch
      share.held.clear()
    }
    const isCurrent = leaderEpoch === share.leaderEpoch
    const what =
      change === 'acquired'
        ? `gives ${memberId} delivery ${deliveryCount} of`
        : `records that ${memberId} has ${change}`
    const moment = this.cluster.moment(
      `${node}, leader in epoch ${leaderEpoch}, ${what} offsets ${firstOffset}-${lastOffset} of ` +
        `${event.topic}-${partition} in share group ${groupId}.`,
    )
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      if (change === 'acquired' && isCurrent) this.checkAcquisition(share, event, offset, node, moment)
      else if (change === 'acknowledged' || change === 'archived')
        share.decided.set(offset, share.decided.get(offset) ?? moment)
      // A released, acknowledged or archived record has no holder any more.
      if (isCurrent && change !== 'acquired' && change !== 'initialized' && change !== 'start')
        share.held.delete(offset)
    }
  }

  /**
   * Reports an acquired record that a member still holds (`two-holders`), or whose outcome is already decided
   * (`decided-record-acquired`). The partition of both reports is `undefined`, because the share group is wrong, not
   * the log.
   */
  private checkAcquisition(
    share: SharePartition,
    event: ShareRecords,
    offset: number,
    node: string,
    moment: ObservedStep,
  ): void {
    const { groupId, topic, partition, leaderEpoch, memberId } = event
    const evidence = { groupId, topic, partition, offset, leaderEpoch, memberId }
    const name = `${topic}-${partition}`
    const holder = share.held.get(offset)
    if (holder !== undefined && this.isNew(undefined, node, `holder ${groupId} ${name}`)) {
      this.report('two-holders', undefined, node, moment.time, {
        title: `Two members of share group ${groupId} hold offset ${offset} of ${name}.`,
        evidence: { ...evidence, holder: holder.memberId },
        before: [holder.moment],
        event: moment.text,
        offset,
        contradiction:
          `Only ${holder.memberId} holds offset ${offset}, because it has neither acknowledged the record nor lost ` +
          `its lock; however, ${memberId} gets the record, too.`,
      })
    }
    const decided = share.decided.get(offset)
    if (decided !== undefined && this.isNew(undefined, node, `decided ${groupId} ${name}`)) {
      this.report('decided-record-acquired', undefined, node, moment.time, {
        title:
          `Offset ${offset} of ${name} is delivered again in share group ${groupId} after its final ` +
          'acknowledgement.',
        evidence,
        before: [decided],
        event: moment.text,
        offset,
        contradiction:
          `The acknowledgement of offset ${offset} is final, because it is persisted; however, ` +
          `${memberId} gets the record.`,
      })
    }
    share.held.set(offset, { memberId, moment })
  }
}
