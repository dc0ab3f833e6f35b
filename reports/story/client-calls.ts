/**
 * Builds story steps for what a service's Kafka client did last before it stalled or its committed offset moved back: a
 * pause, a seek or a failed request.
 */
import { builtInEvidence } from '../../checkers/evidence/evidence.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, isSameProcess } from './observed-events.ts'

type FetchCall = TracedEvent<'service-controls-fetch'>

/** Returns the service's calls of pause(), resume() and seek(). */
export const fetchControlCalls = ({ timeline, trace }: ServiceRun): FetchCall[] =>
  observedEvents('service-controls-fetch', 'call', timeline, trace)

/**
 * Returns whether the call affects a partition such as `orders-0`. A call without partitions affects its whole topic.
 */
export const appliesTo = ({ data: { topic, partitions } }: FetchCall, name: string): boolean =>
  partitions?.some(partition => partitionName(topic, partition) === name) ??
  name.slice(0, name.lastIndexOf('-')) === topic

/** Creates a step that repeats the text of a client's event, followed by `suffix`. */
export const clientStoryStep = ({ index, event }: EventOfProcess, { nameOf }: ServiceRun, suffix = ''): StoryStep =>
  stepAt({ code: 'client-call' }, `${nameOf(event.host)} ${event.text}${suffix}.`, index, event)

const failedRequests = ({ timeline, trace }: ServiceRun) => observedEvents('service-refused', 'retry', timeline, trace)

/**
 * Shows the host's last pause or seek, and its last failed request unless it has received records since.
 * @param isBeforeShutdown rules out the requests that fail while the client shuts down at the end of the trial
 */
export function stalledClientStorySteps(
  host: string,
  run: ServiceRun,
  isBeforeShutdown: (processEvent: EventOfProcess) => boolean,
): StoryStep[] {
  const { events } = run.timeline
  const lastIndexOf = (kind: string): number =>
    events.findLastIndex(event => event.host === host && event.kind === kind)
  const [started, polled] = [lastIndexOf('started'), lastIndexOf('polled')]
  const isFromCurrentProcess = ({ event, index }: EventOfProcess): boolean => event.host === host && index > started
  const control = fetchControlCalls(run).findLast(isFromCurrentProcess)
  const failed = failedRequests(run).findLast(
    request => isFromCurrentProcess(request) && request.index > polled && isBeforeShutdown(request),
  )
  const steps: StoryStep[] = []
  if (control !== undefined && control.data.call !== 'resume') steps.push(clientStoryStep(control, run))
  if (failed !== undefined) steps.push(clientStoryStep(failed, run))
  return steps
}

/** Returns the commits that brokers have confirmed, with one entry for each partition. */
export const confirmedCommits = ({ timeline, trace }: ServiceRun) =>
  observedEvents('client-committed', 'committed-offset', timeline, trace).flatMap(
    ({ data: { groupId, offsets }, ...processEvent }) =>
      offsets.map(({ topic, partition, offset }) => ({
        ...processEvent,
        groupId,
        offset,
        partition: partitionName(topic, partition),
      })),
  )

/**
 * Explains a committed offset that has moved back. It shows the highest commit, the last fetch control call and failed
 * request before the rewind, and the rewinding commit. Returns no steps for any other finding.
 */
export function rewindStorySteps(run: ServiceRun): StoryStep[] {
  const { limit, amount = 0, topic = '', partition, offset = 0 } = builtInEvidence(run.finding)
  if (limit !== 'rewoundOffsets') return []
  const name = partitionName(topic, Number(partition))
  const commits = confirmedCommits(run).filter(commit => commit.partition === name)
  // The finding says that the committed offset went back by `amount`, to `offset`.
  const highest = commits.find(commit => commit.offset === offset + amount)
  const rewind =
    highest &&
    commits.find(
      commit => commit.index > highest.index && commit.groupId === highest.groupId && commit.offset === offset,
    )
  if (highest === undefined || rewind === undefined) return []
  const before = [fetchControlCalls(run).filter(call => appliesTo(call, name)), failedRequests(run)].flatMap(
    (candidates: readonly EventOfProcess[]) =>
      candidates.findLast(candidate => candidate.index < rewind.index && isSameProcess(candidate, rewind)) ?? [],
  )
  return [
    ...[highest, ...before].map(processEvent => clientStoryStep(processEvent, run)),
    { ...clientStoryStep(rewind, run), isDecisive: true },
  ]
}
