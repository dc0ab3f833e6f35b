/**
 * Builds story steps for handovers, in which work moves from one client of a workload to another. It shows the last
 * rebalance that moved a partition, and the last time that a producer fenced its predecessor.
 */
import type { Finding } from '../../checkers/contract.ts'
import { groupLeftIn } from '../trace/timeline/event-codes.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { partitionList } from '../trace/words/phrases.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, observedEvents } from './observed-events.ts'

interface Run {
  readonly finding: Finding
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly nameOf: (host: string) => string
  /** The period in which a handover may explain the story. */
  readonly from: number
  readonly to: number
}

/** Returns steps for the last handovers from or to a client that appears in the story. */
export function handoverStorySteps(story: readonly StoryStep[], run: Run): StoryStep[] {
  const { timeline, from, to } = run
  const storyEvents = story.flatMap(({ event }) => timeline.events[event ?? -1] ?? [])
  const hosts = new Set([...story, ...storyEvents].map(({ host }) => host))
  const isRelevant: HandoverFilter = ({ event }, former) =>
    event.time >= from && event.time <= to && (hosts.has(event.host) || hosts.has(former.event.host))
  return [...rebalanceStorySteps(storyEvents, isRelevant, run), ...fencingStorySteps(isRelevant, run)]
}

/** Decides on a handover, given the event with which the new owner takes over and the last one of the former owner. */
type HandoverFilter = (takeover: EventOfProcess, former: EventOfProcess) => boolean

function stepOf(
  code: 'assigned' | 'member-removed' | 'producer-initialized',
  index: number,
  { timeline, nameOf }: Run,
): StoryStep {
  const event = timeline.events[index]!
  return stepAt({ code }, `${nameOf(event.host)} ${event.text}.`, index, event)
}

/** Shows the last rebalance that moved a partition of the story or, failing that, the last one that moved any. */
function rebalanceStorySteps(storyEvents: readonly TimelineEvent[], isRelevant: HandoverFilter, run: Run): StoryStep[] {
  const { finding, timeline, trace, nameOf } = run
  const changes = observedEvents('client-rebalance', 'group', timeline, trace)
  const consumed = finding.records?.filter(({ key }) => changes.some(({ event }) => event.about.includes(key))) ?? []
  const rebalances = changes.flatMap((takeover, position) => {
    const { groupId, change } = takeover.data
    const isMovedPartition = (name: string): boolean => name !== groupId && takeover.event.about.includes(name)
    const former = changes.findLast(
      ({ data, event }, earlier) =>
        earlier < position && data.groupId === groupId && event.about.some(isMovedPartition),
    )
    if (change !== 'assigned' || former === undefined || !isRelevant(takeover, former)) return []
    // The handover of another partition does not explain what became of a record.
    if (consumed.length > 0 && !consumed.some(({ key }) => isMovedPartition(key))) return []
    const movesStoryPartition = storyEvents.some(({ about }) => about.some(isMovedPartition))
    const assigned = stepOf('assigned', takeover.index, run)
    if (former.data.change === 'revoked') {
      const owner = nameOf(former.event.host)
      const text = `A rebalance of group ${groupId} revokes ${partitionList(former.data.partitions)} from ${owner}.`
      return { movesStoryPartition, steps: [stepAt({ code: 'revoked' }, text, former.index, former.event), assigned] }
    }
    if (former.event.host === takeover.event.host) return []
    // A paused or dead client does not revoke its partitions, so look for its removal from the group.
    const removal = timeline.events.findLastIndex(
      (event, index) =>
        index < takeover.index && groupLeftIn(event) === groupId && event.involved.includes(former.event.host),
    )
    const steps = removal > former.index ? [stepOf('member-removed', removal, run), assigned] : [assigned]
    return { movesStoryPartition, steps }
  })
  return (rebalances.findLast(({ movesStoryPartition }) => movesStoryPartition) ?? rebalances.at(-1))?.steps ?? []
}

/** Shows the last InitProducerId with which a client took a transactional id from another client. */
function fencingStorySteps(isRelevant: HandoverFilter, run: Run): StoryStep[] {
  const { timeline, trace, nameOf, from } = run
  const initializations = observedEvents('client-transaction', 'transaction', timeline, trace).filter(
    ({ data }) => data.phase === 'initialized',
  )
  const fencings = initializations.map((takeover, position): StoryStep[] => {
    const { index, event } = takeover
    const { transactionalId } = takeover.data
    const former = initializations.findLast(
      ({ data }, earlier) => earlier < position && data.transactionalId === transactionalId,
    )
    if (former === undefined || former.event.host === event.host || !isRelevant(takeover, former)) return []
    const fenced = former.event.host
    const text = `${nameOf(event.host)} fences ${nameOf(fenced)} with InitProducerId for ${transactionalId}.`
    const step = stepAt({ code: 'fenced', client: event.host, fenced }, text, index, event)
    return former.event.time < from ? [step] : [step, stepOf('producer-initialized', former.index, run)]
  })
  return fencings.findLast(steps => steps.length > 0) ?? []
}
