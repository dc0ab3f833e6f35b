/** Finds what a service's Kafka client did last before a stall or a rewind: a pause, a seek or a failed request. */
import { builtInEvidence } from '../../checkers/evidence/evidence.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, isSameProcess } from './observed-events.ts'

type FetchCall = TracedEvent<'service-controls-fetch'>

export const fetchControlCalls = ({ timeline, trace }: ServiceRun): FetchCall[] =>
  observedEvents('service-controls-fetch', 'call', timeline, trace)

/** @param name `topic-partition` */
export const appliesTo = ({ data: { topic, partitions } }: FetchCall, name: string): boolean =>
  partitions?.some(one => partitionName(topic, one) === name) ?? name.slice(0, name.lastIndexOf('-')) === topic

export const clientStep = ({ index, event }: EventOfProcess, { nameOf }: ServiceRun, rest = ''): StoryStep =>
  stepAt({ code: 'client-call' }, `${nameOf(event.host)} ${event.text}${rest}.`, index, event)

const failedRequests = ({ timeline, trace }: ServiceRun) => observedEvents('service-refused', 'retry', timeline, trace)

/**
 * Shows the host's last pause or seek, and its last failed request unless it has received records since.
 * @param isLongAgo rules out what the client does while it shuts down at the end of the trial
 */
export function stalledClientSteps(
  host: string,
  run: ServiceRun,
  isLongAgo: (act: EventOfProcess) => boolean,
): StoryStep[] {
  const { events } = run.timeline
  const lastIndexOf = (kind: string): number => events.findLastIndex(one => one.host === host && one.kind === kind)
  const [started, polled] = [lastIndexOf('started'), lastIndexOf('polled')]
  const isOwn = ({ event, index }: EventOfProcess): boolean => event.host === host && index > started
  const control = fetchControlCalls(run).findLast(isOwn)
  const failed = failedRequests(run).findLast(one => isOwn(one) && one.index > polled && isLongAgo(one))
  return [control?.data.call === 'resume' ? undefined : control, failed].flatMap(one =>
    one ? clientStep(one, run) : [],
  )
}

/** Returns the commits that brokers have confirmed, with one entry for each partition. */
export const confirmedCommits = ({ timeline, trace }: ServiceRun) =>
  observedEvents('client-committed', 'committed-offset', timeline, trace).flatMap(
    ({ data: { groupId, offsets }, ...act }) =>
      offsets.map(({ topic, partition, offset }) => ({
        ...act,
        groupId,
        offset,
        partition: partitionName(topic, partition),
      })),
  )

/** Tells a committed offset that has moved back. Returns no steps for any other finding. */
export function rewindSteps(run: ServiceRun): StoryStep[] {
  const { limit, amount = 0, topic = '', partition, offset = 0 } = builtInEvidence(run.finding)
  if (limit !== 'rewoundOffsets') return []
  const name = partitionName(topic, Number(partition))
  const commits = confirmedCommits(run).filter(one => one.partition === name)
  const highest = commits.find(one => one.offset === offset + amount)
  const back =
    highest &&
    commits.find(one => one.index > highest.index && one.groupId === highest.groupId && one.offset === offset)
  if (highest === undefined || back === undefined) return []
  const before = [fetchControlCalls(run).filter(one => appliesTo(one, name)), failedRequests(run)].flatMap(
    (acts: readonly EventOfProcess[]) => acts.findLast(one => one.index < back.index && isSameProcess(one, back)) ?? [],
  )
  return [...[highest, ...before].map(one => clientStep(one, run)), { ...clientStep(back, run), isDecisive: true }]
}
