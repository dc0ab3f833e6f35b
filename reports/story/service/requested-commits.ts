/**
 * Lists the offset commits that the user's code has requested, in one form for services and for the scripts of a
 * workload.
 */
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { type TracedEvent, observedEvents, isSameProcess } from '../observed-events.ts'

export interface RequestedCommit extends TracedEvent<'service-commits'> {
  /** The error with which the call of a script has ended. */
  readonly thrown?: string | undefined
}

interface CommitBody {
  readonly groupId: string
  readonly transactionalId?: string
  readonly topics: readonly {
    readonly name: string
    readonly partitions: readonly { readonly partitionIndex: number; readonly committedOffset: number }[]
  }[]
}

const COMMIT_CALL = /^(?:commit(?!Transaction)|sendOffsets)/
const cache = new WeakMap<Timeline, readonly RequestedCommit[]>()

/** Returns the commits in chronological order. */
export function requestedCommits(timeline: Timeline, trace: ColumnarTrace): readonly RequestedCommit[] {
  if (!cache.has(timeline)) {
    const all = [...observedEvents('service-commits', 'call', timeline, trace), ...scriptCommits(timeline, trace)]
    cache.set(
      timeline,
      all.sort((a, b) => a.index - b.index),
    )
  }
  return cache.get(timeline)!
}

/**
 * Finds the commits of scripts by their OffsetCommit and TxnOffsetCommit requests, because a call of commit() need not
 * name its offsets. A request that is sent outside such a call is an auto-commit, and has no source line.
 */
function scriptCommits(timeline: Timeline, trace: ColumnarTrace): RequestedCommit[] {
  const { messages } = timeline
  const calls = observedEvents('call-begun', 'call', timeline, trace)
  if (calls.length === 0) return []
  const ends = (['call', 'failed'] as const).flatMap(kind => observedEvents('call-ended', kind, timeline, trace))
  const commits = new Map<string, RequestedCommit>()
  for (let message = 0; message < messages.length; message++) {
    // `api` is twice the index in `apis`, plus 1 for a response.
    if (!/^(?:Txn)?OffsetCommit$/.test(messages.apis[messages.api[message]! >> 1]!)) continue
    const row = messages.row[message]!
    const request = trace.at(row)
    if (request.type !== 'frame' || request.frame.isResponse) continue
    const earlier = calls.filter(({ event }) => event.host === request.from && event.row < row)
    const latestCall = earlier.at(-1)
    if (latestCall === undefined) continue
    const call = earlier.findLast(begun => COMMIT_CALL.test(begun.data.call) && isSameProcess(begun, latestCall))
    const end = call && ends.find(ended => ended.data.id === call.data.id && isSameProcess(ended, call))
    const isExplicit = call !== undefined && (end?.event.row ?? Infinity) > row
    const { index, event, incarnation } = isExplicit ? call : latestCall
    const source = isExplicit ? event.source : null
    const { groupId, transactionalId = null, topics } = request.frame.body as unknown as CommitBody
    const offsets = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(entry => ({ topic, partition: entry.partitionIndex, offset: entry.committedOffset })),
    )
    const data = { kind: 'service-commits', groupId, offsets, transactionalId, source } as const
    const thrown = isExplicit && end?.data.definite === true ? (end.data.error ?? undefined) : undefined
    // A retry of the request replaces the earlier entry of the same call.
    commits.set(`${index} ${groupId}`, { index, event: { ...event, source }, incarnation, data, thrown })
  }
  return [...commits.values()]
}
