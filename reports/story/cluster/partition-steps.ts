/**
 * Builds story steps for what a partition's leaders and one of its replicas decided before a monitor saw a violation:
 * appends, advances of the high watermark, truncations and ISR changes. Each step has the values on which the decision
 * was based.
 */
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { ApiKey, type RequestOf, type ResponseOf } from '../../../src/kafka/protocol/api-keys.ts'
import type { ObservationKind } from '../../../src/simulator/api/observation.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { KnownNames } from '../../trace/words/known-names.ts'
import { hosts } from '../../trace/words/phrases.ts'
import type { StoryRun } from '../build-story.ts'
import { stepAt, type StoryFact, type StoryStep } from '../story.ts'
import type { EventOfProcess, TracedEvent } from '../observed-events.ts'
import type { MonitorFinding } from './violation.ts'

const MAX_LEADERS = 3

/** Returns the events of one kind up to the violation. If it has a partition, only that partition's events count. */
export const eventsUpTo = <K extends ObservationKind>(
  kind: K,
  { time, partition }: Pick<MonitorFinding, 'time' | 'partition'>,
  { events }: Timeline,
): TracedEvent<K>[] =>
  events.flatMap((event, index) =>
    event.code === kind && event.time <= time && (partition === undefined || event.about.includes(partition))
      ? ({ index, event, data: event.fields, incarnation: event.incarnation } as TracedEvent<K>)
      : [],
  )

/** Creates a step that repeats the text of an event, followed by `details`. */
export const eventStoryStep = (
  { index, event }: EventOfProcess,
  fact: StoryFact = { code: 'event' },
  details = '',
): StoryStep => stepAt(fact, `${event.host} ${event.text}${details}.`, index, event)

interface PartitionSteps {
  readonly steps: readonly StoryStep[]
  /** Whether `steps` make a step of the draft unnecessary. */
  readonly replaces: (step: StoryStep) => boolean
}

export function partitionStorySteps(violation: MonitorFinding, run: StoryRun): PartitionSteps {
  if (violation.partition === undefined) return { steps: [], replaces: () => false }
  const { timeline } = run
  const { node, finding } = violation
  const { offset = -1 } = finding
  const names = new KnownNames(run.plan.cluster.servers)
  const leaders = eventsUpTo('became-leader', violation, timeline).filter(({ data }) => data.leaderEpoch > 0)
  const leaderStep = (election: EventOfProcess): StoryStep =>
    eventStoryStep(election, { code: 'elected', leader: election.event.host })
  const replica = replicaOf(violation, names)
  const shareSteps = shareStateStorySteps(violation, timeline)
  // If no particular replica is wrong, it is enough to show when the node became the leader.
  if (replica === undefined && shareSteps.length === 0) {
    const steps = leaders
      .filter(({ event }) => event.host === node)
      .slice(-1)
      .map(leaderStep)
    return { steps, replaces: step => steps.length > 0 && step.code === 'elected' && step.leader === node }
  }

  // Where two logs differ at the offset, the last two appends show both records.
  const appends = eventsUpTo('log-append', violation, timeline)
    .filter(({ data: { asLeader, batch } }) => asLeader && batch.baseOffset <= offset && offset <= batch.lastOffset)
    .slice(-2)
  const since = (appends[0] ?? leaders.at(-1))?.index ?? 0
  const steps = appends.map(append => eventStoryStep(append, { code: 'appended' }))
  const laterLeaders = leaders.filter(({ index }) => index >= since).slice(-MAX_LEADERS)
  steps.push(...laterLeaders.map(leaderStep), ...shareSteps)
  if (replica !== undefined) {
    steps.push(...highWatermarkStorySteps(violation, names, timeline))
    steps.push(...followerStorySteps(replica, since, violation, run))
    steps.push(...proposalStorySteps(replica, violation, names, run))
  }
  const replaces = ({ code, event, host, isAdded }: StoryStep): boolean => {
    const timelineEvent = timeline.events[event ?? -1]
    if (code === 'event') return timelineEvent?.kind !== 'fault'
    if (code === 'elected' || (code === 'record-lost' && host !== replica)) return true
    // A monitor remembers only the latest commit, which may be of later records.
    if (!isAdded && timelineEvent?.code === 'high-watermark')
      return steps.some(step => step.code === 'record-committed')
    return (
      timelineEvent?.code === 'log-truncate' &&
      steps.some(step => step.event === event) &&
      (code !== 'checker' || !isAdded)
    )
  }
  return { steps, replaces }
}

/** Returns the replica whose log or ISR membership is wrong, or undefined if the finding is about something else. */
function replicaOf({ finding, node }: MonitorFinding, names: KnownNames): string | undefined {
  const { brokerId, controllerIsr, maximalIsr, committed, follower } = evidenceOf(finding)
  // The evidence names the broker, or has one that is in the controller's ISR but not in the leader's.
  const id = brokerId ?? controllerIsr?.find(member => !maximalIsr?.includes(member))
  if (typeof id === 'number') return names.host(id)
  return finding.offset !== undefined && (committed ?? follower) !== undefined ? node : undefined
}

/**
 * Shows when the high watermark first passed the finding's offset, which commits it. Without an offset, it shows the
 * highest commit.
 */
function highWatermarkStorySteps(violation: MonitorFinding, names: KnownNames, timeline: Timeline): StoryStep[] {
  const commits = eventsUpTo('high-watermark', violation, timeline).filter(({ data }) => data.asLeader)
  const { offset = commits.reduce((highest, { data }) => Math.max(highest, data.offset - 1), 0) } = violation.finding
  const commit = commits.find(({ data }) => data.previous <= offset && offset < data.offset)
  if (commit === undefined) return []
  const { leaderEpoch, maximalIsr } = commit.data
  const details = ` in epoch ${leaderEpoch}, with the ISR ${hosts(maximalIsr, names)}`
  return [eventStoryStep(commit, { code: 'record-committed', isr: maximalIsr }, details)]
}

/** Shows how the replica came back after a restart, and how it truncated its log or failed to. */
function followerStorySteps(replica: string, since: number, violation: MonitorFinding, run: StoryRun): StoryStep[] {
  const { timeline, plan } = run
  const { offset = Infinity } = violation.finding
  const eventsOfReplica = <K extends ObservationKind>(kind: K): TracedEvent<K>[] =>
    eventsUpTo(kind, violation, timeline).filter(({ event }) => event.host === replica)
  const { found, follower } = evidenceOf(violation.finding)
  // The evidence has the replica's own record only if that differs from the leader's.
  const otherRecord = found ?? follower
  const truncation = eventsOfReplica('log-truncate').findLast(
    ({ index, data }) => index > since && data.previousEnd > offset,
  )
  const steps = truncation === undefined ? [] : [truncationStoryStep(truncation, run)]
  if (typeof otherRecord !== 'string') {
    const id = plan.cluster.servers.find(({ host }) => host === replica)?.nodeId
    const registration = eventsUpTo('broker-registered', { ...violation, partition: undefined }, timeline)
      // The first registration is the broker's first start, so only a later one shows a restart.
      .filter(({ data }) => data.brokerId === id)
      .findLast(({ index }, nth) => nth > 0 && index > since)
    return registration === undefined ? steps : [...steps, eventStoryStep(registration)]
  }
  // The replica kept a diverging record. Show that it became a follower with that record, and did not truncate.
  const roles = [...eventsOfReplica('became-follower'), ...eventsOfReplica('became-leader')].sort(
    (a, b) => a.index - b.index,
  )
  const becameFollower = eventsOfReplica('became-follower').at(-1)
  if (
    becameFollower === undefined ||
    becameFollower.data.logEndOffset <= offset ||
    becameFollower.index < (truncation?.index ?? 0)
  )
    return steps
  const previousRole = roles.findLast(({ data }) => data.leaderEpoch < becameFollower.data.leaderEpoch)
  if (previousRole === undefined) return steps
  const previousEpoch = previousRole.data.leaderEpoch
  const details =
    `. The last epoch that it knew was ${previousEpoch}. ` +
    `Until the violation it does not truncate, and keeps ${otherRecord}`
  return [...steps, eventStoryStep(becameFollower, { code: 'not-truncated', previousEpoch }, details)]
}

/** Returns the body of a message, if it is a Fetch message of this kind. */
function fetchBody(message: number, kind: 'request' | 'response', { timeline, trace }: StoryRun): unknown {
  const row = timeline.messages.row[message]
  const sent = row === undefined ? undefined : trace.at(row)
  const isResponse = kind === 'response'
  const isFetch = sent?.type === 'frame' && sent.frame.apiKey === ApiKey.Fetch && sent.frame.isResponse === isResponse
  return isFetch ? sent.frame.body : undefined
}

/** Shows a truncation, with the diverging epoch from the fetch response that caused it. */
function truncationStoryStep(truncation: TracedEvent<'log-truncate'>, run: StoryRun): StoryStep {
  const { topic, topicId, partition } = truncation.data
  const response = fetchBody(truncation.event.message, 'response', run) as ResponseOf<typeof ApiKey.Fetch> | undefined
  const { epoch = -1, endOffset = -1 } =
    response?.responses
      .find(entry => entry.topicId === topicId || entry.topic === topic)
      ?.partitions.find(entry => entry.partitionIndex === partition)?.divergingEpoch ?? {}
  const end = endOffset < 0 ? `it knows no end offset for epoch ${epoch}` : `epoch ${epoch} ends at ${endOffset}`
  const details = epoch < 0 ? '' : `. The leader has responded that ${end}`
  return eventStoryStep(truncation, { code: 'truncated', divergingEpoch: epoch, endOffset }, details)
}

/**
 * Finds the follower's fetch position that led to the proposal. An incremental fetch omits unchanged partitions, so the
 * position may be in an earlier request.
 */
function fetchThatTriggered({ event: { message }, data }: TracedEvent<'isr-proposed'>, run: StoryRun) {
  const { from, to } = run.timeline.messages
  if (fetchBody(message, 'request', run) === undefined) return undefined
  for (let earlier = message; earlier >= 0; earlier--) {
    if (from[earlier] !== from[message] || to[earlier] !== to[message]) continue
    const fetched = (fetchBody(earlier, 'request', run) as RequestOf<typeof ApiKey.Fetch> | undefined)?.topics
      .find(topic => topic.topicId === data.topicId || topic.topic === data.topic)
      ?.partitions.find(entry => entry.partition === data.partition)
    if (fetched !== undefined) return fetched
  }
  return undefined
}

/** Shows the last proposal to add the replica to the ISR, or to remove it. */
function proposalStorySteps(replica: string, violation: MonitorFinding, names: KnownNames, run: StoryRun): StoryStep[] {
  const { timeline } = run
  const hasReplica = (isr: readonly number[]): boolean => isr.some(id => names.host(id) === replica)
  const proposal = eventsUpTo('isr-proposed', violation, timeline).findLast(
    ({ data }) => hasReplica(data.isr) !== hasReplica(data.committed),
  )
  if (proposal === undefined) return []
  const { index, event, data } = proposal
  if (data.change === 'shrink') {
    const isAccepted = timeline.partitions[violation.partition!]!.registration.some(
      ([time, state]) => time >= event.time && time <= violation.time && state?.isr.includes(replica) === false,
    )
    const details = isAccepted ? '' : '. The controller has not made that change by the time of the violation'
    return [eventStoryStep(proposal, { code: 'isr-shrink-proposed', isAccepted }, details)]
  }
  const fetched = fetchThatTriggered(proposal, run)
  if (fetched === undefined) return [eventStoryStep(proposal)]
  const { fetchOffset, lastFetchedEpoch } = fetched
  const sentAt = timeline.messages.sentAt[event.message]!
  const isStale = timeline.events.some(
    ({ code, host, time }, eventIndex) =>
      code === 'process-started' && host === replica && time > sentAt && eventIndex < index,
  )
  const details =
    `, because of a fetch at offset ${fetchOffset}` +
    (lastFetchedEpoch < 0 ? '' : ` (last fetched epoch ${lastFetchedEpoch})`) +
    (isStale ? ` that ${replica} had sent before its restart` : '')
  return [eventStoryStep(proposal, { code: 'isr-expansion-proposed', fetchOffset, isStale }, details)]
}

/** Shows from which start offset the leader of a share-partition began, and where it has moved that offset back. */
function shareStateStorySteps(violation: MonitorFinding, timeline: Timeline): StoryStep[] {
  const changes = eventsUpTo('share-records', violation, timeline).filter(
    ({ event, data }) => event.host === violation.node && data.groupId === evidenceOf(violation.finding).groupId,
  )
  const lastLoad = changes.findLastIndex(({ data }) => data.change === 'initialized')
  return changes
    .filter(({ data }, position) => position === lastLoad || (position > lastLoad && data.change === 'start'))
    .map(change => eventStoryStep(change, { code: 'share-start', startOffset: change.data.startOffset }))
}
