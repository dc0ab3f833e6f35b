/** Lists the offset commits that the user's code has asked for, in one form for services and for scripts. */
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { type TracedEvent, observedEvents, isSameProcess } from './observed-events.ts'

interface AskedCommit extends TracedEvent<'service-commits'> {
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

const COMMITTING = /^(?:commit(?!Transaction)|sendOffsets)/
const cache = new WeakMap<Timeline, readonly AskedCommit[]>()

/** Returns the commits in chronological order. */
export function requestedCommits(timeline: Timeline, trace: ColumnarTrace): readonly AskedCommit[] {
  if (!cache.has(timeline)) {
    const all = [...observedEvents('service-commits', 'call', timeline, trace), ...commitsOfScripts(timeline, trace)]
    cache.set(
      timeline,
      all.sort((a, b) => a.index - b.index),
    )
  }
  return cache.get(timeline)!
}

/** A call need not name its offsets, so they are read from its request. An automatic commit has no line. */
function commitsOfScripts(timeline: Timeline, trace: ColumnarTrace): AskedCommit[] {
  const { messages } = timeline
  const calls = observedEvents('call-begun', 'call', timeline, trace)
  if (calls.length === 0) return []
  const ends = (['call', 'failed'] as const).flatMap(kind => observedEvents('call-ended', kind, timeline, trace))
  const commits = new Map<string, AskedCommit>()
  for (let at = 0; at < messages.length; at++) {
    if (!/^(?:Txn)?OffsetCommit$/.test(messages.apis[messages.api[at]! >> 1]!)) continue
    const row = messages.row[at]!
    const request = trace.at(row)
    if (request.type !== 'frame' || request.frame.isResponse) continue
    const earlier = calls.filter(({ event }) => event.host === request.from && event.row < row)
    const last = earlier.at(-1)
    if (last === undefined) continue
    const call = earlier.findLast(one => COMMITTING.test(one.data.call) && isSameProcess(one, last))
    const end = call && ends.find(one => one.data.id === call.data.id && isSameProcess(one, call))
    const isCalled = call !== undefined && (end?.event.row ?? Infinity) > row
    const { index, event, incarnation } = isCalled ? call : last
    const source = isCalled ? event.source : null
    const { groupId, transactionalId = null, topics } = request.frame.body as unknown as CommitBody
    const offsets = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(one => ({ topic, partition: one.partitionIndex, offset: one.committedOffset })),
    )
    const data = { kind: 'service-commits', groupId, offsets, transactionalId, source } as const
    const thrown = isCalled && end?.data.definite === true ? (end.data.error ?? undefined) : undefined
    commits.set(`${index} ${groupId}`, { index, event: { ...event, source }, incarnation, data, thrown })
  }
  return [...commits.values()]
}
