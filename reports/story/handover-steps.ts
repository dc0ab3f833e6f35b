/**
 * Builds story steps for the last rebalance and the last producer fencing that moved work between a workload's clients.
 */
import type { Finding } from '../../checkers/contract.ts'
import { groupLeftIn } from '../trace/timeline/event-codes.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { partitionList } from '../trace/words/phrases.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, observedEvents } from './observed-events.ts'

interface Run {
  readonly finding: Finding
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly nameOf: (host: string) => string
  /** The time in which a handover may explain the story. */
  readonly from: number
  readonly to: number
}

/** Only handovers from or to a client of the story count. */
export function handoverSteps(story: readonly StoryStep[], run: Run): StoryStep[] {
  const { finding, timeline, trace, nameOf, from, to } = run
  const { events } = timeline
  const told = story.flatMap(({ event }) => events[event ?? -1] ?? [])
  const hosts = new Set([...story, ...told].map(({ host }) => host))
  const isRelevant = ({ event }: EventOfProcess, former: EventOfProcess): boolean =>
    event.time >= from && event.time <= to && (hosts.has(event.host) || hosts.has(former.event.host))
  const stepOf = (code: 'assigned' | 'member-removed' | 'producer-initialized', at: number): StoryStep =>
    stepAt({ code }, `${nameOf(events[at]!.host)} ${events[at]!.text}.`, at, events[at]!)

  const changes = observedEvents('client-rebalance', 'group', timeline, trace)
  const rebalances = changes.flatMap((taken, at) => {
    const { groupId, change } = taken.data
    const isShared = (name: string): boolean => name !== groupId && taken.event.about.includes(name)
    const former = changes.findLast(
      ({ data, event }, before) => before < at && data.groupId === groupId && event.about.some(isShared),
    )
    if (change !== 'assigned' || former === undefined || !isRelevant(taken, former)) return []
    const consumed = finding.records?.filter(({ key }) => changes.some(({ event }) => event.about.includes(key))) ?? []
    // The handover of another partition does not explain what became of a record.
    if (consumed.length > 0 && !consumed.some(({ key }) => isShared(key))) return []
    const isOfRecords = told.some(({ about }) => about.some(isShared))
    const assigned = stepOf('assigned', taken.index)
    if (former.data.change === 'revoked') {
      const owner = nameOf(former.event.host)
      const text = `A rebalance of group ${groupId} revokes ${partitionList(former.data.partitions)} from ${owner}.`
      return { isOfRecords, steps: [stepAt({ code: 'revoked' }, text, former.index, former.event), assigned] }
    }
    if (former.event.host === taken.event.host) return []
    // A paused or dead client does not revoke its partitions, so look for its removal from the group.
    const removal = events.findLastIndex(
      (event, index) =>
        index < taken.index && groupLeftIn(event) === groupId && event.involved.includes(former.event.host),
    )
    return { isOfRecords, steps: removal > former.index ? [stepOf('member-removed', removal), assigned] : [assigned] }
  })
  const rebalance = rebalances.findLast(({ isOfRecords }) => isOfRecords) ?? rebalances.at(-1)

  const starts = observedEvents('client-transaction', 'transaction', timeline, trace).filter(
    ({ data }) => data.phase === 'initialized',
  )
  const fencings = starts.map(({ index, event, data: { transactionalId } }, at): StoryStep[] => {
    const former = starts.findLast(({ data }, before) => before < at && data.transactionalId === transactionalId)
    if (former === undefined || former.event.host === event.host || !isRelevant(starts[at]!, former)) return []
    const fenced = former.event.host
    const text = `${nameOf(event.host)} fences ${nameOf(fenced)} with InitProducerId for ${transactionalId}.`
    const step = stepAt({ code: 'fenced', client: event.host, fenced }, text, index, event)
    return former.event.time < from ? [step] : [step, stepOf('producer-initialized', former.index)]
  })
  return [...(rebalance?.steps ?? []), ...(fencings.findLast(steps => steps.length > 0) ?? [])]
}
