/** What each broker process knows of its own replicas: role, ISR, high watermark, and the fetches of followers. */
import type { Micros } from '../../../src/base/time.ts'
import type { Replica } from '../../../src/simulator/api/observations/replica.ts'
import type { FetchRequest } from '../../../src/kafka/protocol/generated/types.ts'
import { entry, type Watch } from './watch.ts'

export class ReplicaView {
  readonly names: { readonly topic: string; readonly partition: number }
  readonly topicId: string
  readonly key: string
  isLeader = false
  /** -1: the replica has no role, or its role is not known. */
  leaderEpoch = -1
  roleSince: Micros = 0
  epochStart = 0
  isr: readonly number[] = []
  isrSince: Micros = 0
  end = 0
  /** False after a truncation, which may end in a gap that the next process does not know. */
  endsWithBatch = false
  highWatermark = 0
  watermarkSince: Micros = 0
  /** The highest high watermark in this process. */
  peak = 0
  /** Appends as leader that the high watermark has not passed yet. */
  readonly uncommitted: { readonly lastOffset: number; readonly time: Micros }[] = []
  /** When the latest of the appends as leader was made that the high watermark has passed. */
  committedAppendAt: Micros = -1

  constructor({ topic, topicId, partition }: Replica) {
    this.names = { topic, partition }
    this.topicId = topicId
    this.key = `${topic}-${partition}`
  }

  moveWatermark(offset: number, now: Micros): void {
    this.highWatermark = offset
    this.watermarkSince = now
    if (offset > this.peak) this.peak = offset
    const { uncommitted } = this
    while (uncommitted.length > 0 && uncommitted[0]!.lastOffset < offset)
      this.committedAppendAt = uncommitted.shift()!.time
  }

  /** Whether the replica has had its present role since before `time`. */
  hasRoleSince(time: Micros): boolean {
    return this.leaderEpoch >= 0 && this.roleSince < time
  }
}

export interface ReplicaViews {
  of(host: string, replica: Replica): ReplicaView
  /** By the name in a request, or by its id if the name is empty. A name that two topics have had finds nothing. */
  find(host: string, name: string, topicId: string, partition: number): ReplicaView | undefined
  ofTopic(host: string, name: string): readonly (ReplicaView | undefined)[]
}

const noViews = (): ReplicaView[] => []

export function replicaViews(watch: Watch): ReplicaViews {
  const hosted = watch.perProcess(() => new Map<string, (ReplicaView | undefined)[]>())
  const ids = new Map<string, string>()
  const create = (replica: Replica): ReplicaView => {
    const { topic, topicId } = replica
    ids.set(topic, (ids.get(topic) ?? topicId) === topicId ? topicId : '')
    return new ReplicaView(replica)
  }
  const views: ReplicaViews = {
    of: (host, replica) => (entry(hosted(host), replica.topicId, noViews)[replica.partition] ??= create(replica)),
    find: (host, name, topicId, partition) =>
      hosted(host).get(name === '' ? topicId : (ids.get(name) ?? ''))?.[partition],
    ofTopic: (host, name) => [...hosted(host).values()].flat().filter(view => view?.names.topic === name),
  }
  followRoles(watch, views)
  followLogs(watch, views)
  return views
}

function followRoles(watch: Watch, views: ReplicaViews): void {
  const take = (host: string, replica: Replica, leaderEpoch: number, isLeader: boolean): ReplicaView =>
    Object.assign(views.of(host, replica), { leaderEpoch, isLeader, roleSince: watch.now })
  watch.on('became-leader', (event, node) => {
    const view = take(node, event, event.leaderEpoch, true)
    view.epochStart = event.logEndOffset
    view.isr = event.isr
    view.isrSince = watch.now
    view.moveWatermark(event.highWatermark, watch.now)
  })
  watch.on('became-follower', (event, node) => take(node, event, event.leaderEpoch, false))
  watch.on('log-deleted', (event, node) => take(node, event, -1, false))
  watch.on('replica-offline', (event, node) => take(node, event, -1, false))
  watch.on('isr-committed', (event, node) => {
    const view = views.of(node, event)
    view.isr = event.isr
    view.isrSince = watch.now
  })
}

function followLogs(watch: Watch, views: ReplicaViews): void {
  watch.on('high-watermark', (event, node) => views.of(node, event).moveWatermark(event.offset, watch.now))
  watch.on('log-append', (event, node) => {
    const view = views.of(node, event)
    const { lastOffset } = event.batch
    view.end = lastOffset + 1
    view.endsWithBatch = true
    if (event.asLeader) view.uncommitted.push({ lastOffset, time: watch.now })
  })
  for (const kind of ['log-loaded', 'log-truncate'] as const)
    watch.on(kind, (event, node) => {
      const view = views.of(node, event)
      view.end = event.endOffset
      view.endsWithBatch = false
      view.moveWatermark(Math.min(event.highWatermark, event.endOffset), watch.now)
      while ((view.uncommitted.at(-1)?.lastOffset ?? -1) >= event.endOffset) view.uncommitted.pop()
      // A log that starts anew has its high watermark there.
      if (event.kind === 'log-truncate' && event.reason === 'full') view.moveWatermark(event.endOffset, watch.now)
    })
  watch.on('log-start', (event, node) => {
    const view = views.of(node, event)
    if (event.reason === 'full') view.end = event.offset
    if (event.offset > view.highWatermark) view.moveWatermark(event.offset, watch.now)
  })
}

/** The id of the broker that fetches; -1: a consumer. */
export const replicaIdOf = ({ replicaId, replicaState }: FetchRequest): number =>
  replicaId >= 0 ? replicaId : replicaState.replicaId
