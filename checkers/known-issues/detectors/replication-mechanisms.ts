/**
 * Detects known issues of partition leaders, in the ISR and in the high watermark. `issue`: the switch (`--fix`)
 * that corrects the behaviour. `text`: a part of a sentence, see `Detection`.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type Detection, type Detectors, type InPartition, keyOf, type Until } from '../detector.ts'
import { LOSS_OF_MARKER } from '../harms.ts'
import type { ClusterObservations } from '../observed-cluster.ts'

export function watermarkMechanisms(cluster: ClusterObservations): Detectors {
  const { minIsr, replicas, registrations, logs } = cluster
  /** By host and partition: the metadata that the leader had applied when it last checked its high watermark. */
  const checkedWith = new Map<string, number>()
  /** By host and partition: the leader's ISR, and those who have left it since the log reached `end`. */
  const isrs = new Map<string, { isr: readonly number[]; left: readonly number[]; end: number }>()
  /** By partition and host: the latest leader epoch in which the replica has followed or has been in the ISR. */
  const activeIn = new Map<string, number>()
  /** By host and partition: the first epoch that the broker has led since it last followed. */
  const ledSince = new Map<string, number>()
  const noteActive = (event: InPartition & { readonly leaderEpoch: number }, host: string): void => {
    const replica = `${keyOf(event)} ${host}`
    activeIn.set(replica, Math.max(event.leaderEpoch, activeIn.get(replica) ?? -1))
  }
  const check = (event: InPartition, node: string): void => {
    if (!minIsr.isEmpty) checkedWith.set(`${node} ${keyOf(event)}`, replicas.metadataOffsetOf(node))
  }
  const follow = (event: ObservationOf<'became-leader' | 'isr-committed'>, node: string): void => {
    const before = isrs.get(`${node} ${keyOf(event)}`)
    const { end } = logs.logOf(event, node)
    const members = [...(before?.isr ?? []), ...(before?.end === end ? before.left : [])]
    const left = event.kind === 'became-leader' ? [] : members.filter(id => !event.isr.includes(id))
    isrs.set(`${node} ${keyOf(event)}`, { isr: event.isr, left, end })
    for (const id of event.isr) noteActive(event, replicas.hostOf(id))
  }
  /** A leader also waits for a follower that is catching up outside the ISR, and does not check again if that stops. */
  const hasWaitedForOutsider = (event: ObservationOf<'watermark-left-behind'>, node: string): boolean => {
    const known = isrs.get(`${node} ${keyOf(event)}`)
    if (known === undefined) return false
    const left = known.end === logs.logOf(event, node).end ? known.left : []
    // A replica that was away during the whole leadership has never counted.
    const mayHaveCounted = (id: number): boolean =>
      (activeIn.get(`${keyOf(event)} ${replicas.hostOf(id)}`) ?? -1) >= (ledSince.get(`${node} ${keyOf(event)}`) ?? 0)
    return registrations
      .replicasOf(event)
      .some(id => !known.isr.includes(id) && !left.includes(id) && mayHaveCounted(id))
  }
  return {
    'isr-committed': follow,
    'became-follower': (event, node) => {
      noteActive(event, node)
      ledSince.delete(`${node} ${keyOf(event)}`)
    },
    'became-leader': (event, node) => {
      if (!ledSince.has(`${node} ${keyOf(event)}`)) ledSince.set(`${node} ${keyOf(event)}`, event.leaderEpoch)
      check(event, node)
      follow(event, node)
    },
    'log-append': (event, node) => (event.asLeader ? check(event, node) : undefined),
    'high-watermark': (event, node) => minIsrAppliedLate(event, node, cluster),
    'watermark-left-behind': (event, node) => {
      const hasNewMinIsr = minIsr.hasChangeAfter(event.topic, checkedWith.get(`${node} ${keyOf(event)}`) ?? -1)
      if (!hasNewMinIsr && !hasWaitedForOutsider(event, node)) return undefined
      return {
        issue: 'watermark-waits-for-write',
        until: {
          'high-watermark': (next, _node, key) => next.asLeader && keyOf(next) === key && next.offset > event.offset,
        },
        keys: [keyOf(event)],
        text: `keeps its high watermark at ${event.offset} although the ISR has more records and is now large enough`,
      }
    },
  }
}

export function replicationMechanisms(cluster: ClusterObservations): Detectors {
  const { replicas, logs } = cluster
  /** By host, and whether it wrote markers: when a handler was first held up between its append and the purgatory. */
  const stalledAt = new Map<string, number>()
  return {
    ...unsafeCommits(cluster),
    'thread-stalled': ({ point }, node, time) => {
      const isMarker = point === 'write-marker' || point === 'markers-written'
      const key = `${node} ${isMarker}`
      if ((isMarker || point === 'produce-appended') && !stalledAt.has(key)) stalledAt.set(key, time)
    },
    // A request that already waits in the purgatory fails when its broker becomes a follower.
    'truncated-append-acknowledged': (event, node) => {
      const isMarker = event.isMarker === true
      const since = stalledAt.get(`${node} ${isMarker}`) ?? Infinity
      const isTruncated = replicas
        .of(event, node)
        .truncations.some(
          ({ endOffset, previousEnd, time }) =>
            endOffset <= event.offset && event.offset < previousEnd && time >= since,
        )
      if (!isTruncated) return undefined
      return {
        issue: 'truncated-append-acknowledged',
        offsets: [event.offset, event.offset],
        keys: [keyOf(event)],
        ...(isMarker && { onlyCauses: LOSS_OF_MARKER }),
        text: `acknowledges offset ${event.offset} for a ${isMarker ? 'marker' : 'record'} that it has truncated since,`,
      }
    },
    'joins-with-deleted-records': (event, node) => {
      const follower = logs.logOf(event, replicas.hostOf(event.brokerId))
      if (follower.logStart >= event.leaderStart || logs.logOf(event, node).logStart < event.leaderStart)
        return undefined
      return {
        issue: 'deleted-records-return',
        offsets: [0, event.leaderStart],
        keys: [keyOf(event)],
        text:
          `adds broker ${event.brokerId} to the ISR before the broker knows that everything below offset ` +
          `${event.leaderStart} is deleted,`,
      }
    },
  }
}

interface DroppedProposal {
  readonly topicId: string
  readonly proposed: readonly number[]
  readonly partitionEpoch: number
  readonly since: number
  /** The leader has proposed another change since, and has no result of that yet. */
  isFollowed: boolean
}

/** A leader commits records without a replica that the controller may elect. */
function unsafeCommits({ registrations, replicas }: ClusterObservations): Detectors {
  /** By host and partition: an offset at or after the metadata record of the ISR that the leader knows. */
  const recordOffsets = new Map<string, number>()
  const learn = (event: InPartition, node: string): void =>
    void recordOffsets.set(`${node} ${keyOf(event)}`, registrations.metadataOffsetOf(event))
  /** By host and partition. */
  const dropped = new Map<string, DroppedProposal>()
  return {
    'isr-proposed': (event, node) => {
      const earlier = dropped.get(`${node} ${keyOf(event)}`)
      if (earlier !== undefined) earlier.isFollowed = true
    },
    // While the dropped proposal waits for its response, the leader's own AlterPartitionManager rejects the next one.
    'isr-committed': (event, node) => {
      learn(event, node)
      const earlier = dropped.get(`${node} ${keyOf(event)}`)
      if (earlier?.isFollowed !== true || earlier.topicId !== event.topicId) return undefined
      const { proposed, partitionEpoch, since } = earlier
      if (partitionEpoch !== event.partitionEpoch) return undefined
      earlier.isFollowed = false
      return {
        issue: 'pending-isr-overwritten',
        since,
        until: untilIsrIsKnown(proposed, node, partitionEpoch),
        keys: [keyOf(event)],
        text: `gives up another ISR change, although the controller may still accept [${proposed.join(' ')}],`,
      }
    },
    'became-leader': learn,
    // The leader must have learned its ISR from the controller's response, and read the record of that ISR only now.
    'isr-proposal-forgotten': (event, node, since) => {
      const { proposed, partitionEpoch } = replicas.of(event, node)
      const isAhead = (recordOffsets.get(`${node} ${keyOf(event)}`) ?? Infinity) > replicas.metadataOffsetOf(node)
      if (!isAhead || proposed?.join() !== event.proposed.join()) return undefined
      const { topicId } = event
      dropped.set(`${node} ${keyOf(event)}`, { topicId, proposed, partitionEpoch, since, isFollowed: false })
      return {
        issue: 'pending-isr-overwritten',
        until: untilIsrIsKnown(event.proposed, node, partitionEpoch),
        keys: [keyOf(event)],
        text: `drops its pending ISR [${event.proposed.join(' ')}] when it applies metadata that it already knew,`,
      }
    },
    'follower-offsets-kept': (event, node) => {
      const { role, leaderEpoch } = replicas.of(event, node)
      const missed = registrations.leadersBetween(event, leaderEpoch, event.leaderEpoch)
      // Followers truncate only for another leader. With ZooKeeper, a controller may crash before it reports one.
      const isReplaced = missed.some(id => id === undefined || (id >= 0 && replicas.hostOf(id) !== node))
      if (role !== 'leader' || !isReplaced) return undefined
      return {
        issue: 'follower-offsets-outlive-epoch',
        until: untilOldRecordsAreCommitted(node),
        keys: [keyOf(event)],
        text: `has missed a leader epoch, and keeps the old end offsets of the followers [${event.followers.join(' ')}]`,
      }
    },
  }
}

/** Until the leader counts the proposed members again, or learns a newer state of the partition. */
function untilIsrIsKnown(proposed: readonly number[], leader: string, partitionEpoch: number): Until {
  const isOwn = (event: InPartition, node: string, key: string): boolean => node === leader && keyOf(event) === key
  return {
    'high-watermark': (event, node, key) =>
      isOwn(event, node, key) && proposed.every(id => event.maximalIsr.includes(id)),
    'isr-committed': (event, node, key) => isOwn(event, node, key) && event.partitionEpoch > partitionEpoch,
    'became-leader': isOwn,
    'became-follower': isOwn,
  }
}

/** The old end offsets of followers can commit only the records that the leader had when the epoch began. */
function untilOldRecordsAreCommitted(leader: string): Until {
  let epochStart = Infinity
  return {
    'log-append': (event, node, key) => {
      if (node === leader && keyOf(event) === key) epochStart = Math.min(epochStart, event.batch.baseOffset)
      return false
    },
    'high-watermark': (event, node, key) => node === leader && keyOf(event) === key && event.previous >= epochStart,
    'became-follower': (event, node, key) => node === leader && keyOf(event) === key,
  }
}

/**
 * The controller keeps an ELR only while the ISR is smaller than min.insync.replicas. The leader must not advance its
 * high watermark then, unless its maximal ISR includes the whole ELR and is therefore large enough. A leader that
 * applies its new role before the new min.insync.replicas advances it nevertheless.
 */
function minIsrAppliedLate(
  event: ObservationOf<'high-watermark'>,
  node: string,
  { registrations: { withElr }, minIsr, replicas }: ClusterObservations,
): Detection | undefined {
  if (withElr.size === 0 || !event.asLeader) return undefined
  const registered = withElr.get(keyOf(event))
  if (
    registered === undefined ||
    registered.leaderEpoch !== event.leaderEpoch ||
    registered.elr.every(id => event.maximalIsr.includes(id)) ||
    !minIsr.hasChangeAfter(event.topic, replicas.metadataOffsetOf(node))
  )
    return undefined
  return {
    issue: 'min-isr-applied-late',
    keys: [keyOf(event)],
    text:
      `moves the high watermark to ${event.offset} with the ISR [${event.maximalIsr.join(' ')}], which is smaller ` +
      "than the controller's min.insync.replicas,",
  }
}
