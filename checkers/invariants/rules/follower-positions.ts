/** What a leader certainly knows of how far its followers have fetched. */
import type { Micros } from '../../../src/base/time.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { replicaIdOf, type ReplicaView, replicaViews } from './replica-views.ts'
import { type Asked, entry, type Watch } from './watch.ts'

interface Position {
  /** The lowest offset among the last fetch that the leader has accepted and those that came after it. */
  offset: number
  /** The arrival of that fetch; -1: none. */
  acceptedAt: Micros
}

/** A fetch session repeats its partitions without naming them, so each fetch counts for all that were ever named. */
interface Connection {
  readonly follower: number
  /** When the leader was last busy with a fetch; Infinity: it may still be. */
  busyUntil: Micros
  /** By topic id and partition. */
  readonly positions: Map<string, (Position | undefined)[]>
}

interface FollowerPosition {
  /** The leader counts the follower as having at least this end offset; -1: not known. */
  readonly offset: number
  /** The leader has recorded no fetch after this time. */
  readonly heardUntil: Micros
}

/** By broker id: the followers that have asked this process for the partition. */
export type FollowerPositions = (host: string, view: ReplicaView) => Map<number, FollowerPosition>

export function followerPositions(watch: Watch): FollowerPositions {
  const replicas = watch.view(replicaViews)
  const connections = watch.perProcess(() => new Map<number, Connection>())
  const connectionOf = ({ server, connection }: Asked<'Fetch'>): Connection | undefined =>
    connections(server).get(connection)
  watch.arrived('Fetch', ({ server, connection, request }) => {
    const follower = replicaIdOf(request)
    if (follower < 0) return
    const known = entry(connections(server), connection, () => ({ follower, busyUntil: 0, positions: new Map() }))
    known.busyUntil = Infinity
    for (const { topicId, partitions } of request.topics)
      for (const { partition, fetchOffset } of partitions) {
        const position = (entry(known.positions, topicId, () => [])[partition] ??= { offset: -1, acceptedAt: -1 })
        position.offset = Math.min(position.offset, fetchOffset)
      }
  })
  watch.at('completed', 'Fetch', exchange => {
    const known = connectionOf(exchange)
    if (known !== undefined) known.busyUntil = watch.now
  })
  watch.responded('Fetch', exchange => {
    const { server, request, response, arrivedAt } = exchange
    const known = connectionOf(exchange)
    if (known === undefined || response.errorCode !== ErrorCode.NONE || response.throttleTimeMs > 0) return
    // With `--fix fetch-without-broker-epoch`, such a fetch is served but not recorded.
    if (request.replicaState.replicaEpoch < 0) return
    for (const { topicId, partitions } of request.topics) {
      const results = response.responses.filter(topic => topic.topicId === topicId).flatMap(topic => topic.partitions)
      for (const { partition, fetchOffset } of partitions) {
        // A session leaves out a partition that has no error and no news.
        const result = results.find(({ partitionIndex }) => partitionIndex === partition)
        if (result !== undefined && (result.errorCode !== ErrorCode.NONE || result.divergingEpoch.epoch >= 0)) continue
        const position = known.positions.get(topicId)?.[partition]
        if (position === undefined || replicas.find(server, '', topicId, partition)?.isLeader !== true) continue
        position.offset = fetchOffset
        position.acceptedAt = arrivedAt
      }
    }
  })
  return (host, view) => {
    const byFollower = new Map<number, (Position & { readonly busyUntil: Micros })[]>()
    for (const { follower, busyUntil, positions } of connections(host).values()) {
      const position = positions.get(view.topicId)?.[view.names.partition]
      if (position !== undefined) entry(byFollower, follower, () => []).push({ ...position, busyUntil })
    }
    const found = new Map<number, FollowerPosition>()
    for (const [follower, all] of byFollower) {
      const latest = all.reduce((a, b) => (b.acceptedAt > a.acceptedAt ? b : a))
      // A late fetch on another connection may have replaced the offset.
      const isCertain =
        view.hasRoleSince(latest.acceptedAt) && all.every(one => one === latest || one.busyUntil < latest.acceptedAt)
      const heardUntil = Math.max(...all.map(({ busyUntil }) => busyUntil))
      found.set(follower, { offset: isCertain ? latest.offset : -1, heardUntil })
    }
    return found
  }
}
