/**
 * Builds story steps for what a partition's leaders and one of its replicas decided before a violation: appends,
 * commits, truncations and ISR changes, each with the values that it was decided on.
 */
import { evidenceOf } from '../../checkers/evidence/evidence.ts'
import { ApiKey, type RequestOf, type ResponseOf } from '../../src/kafka/protocol/api-keys.ts'
import type { ObservationKind } from '../../src/simulator/api/observation.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { KnownNames } from '../trace/words/known-names.ts'
import { hosts } from '../trace/words/phrases.ts'
import type { StoryRun } from './complete-story.ts'
import { stepAt, type StoryFact, type StoryStep } from './story.ts'
import type { EventOfProcess, TracedEvent } from './observed-events.ts'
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

export const eventStep = (
  { index, event }: EventOfProcess,
  fact: StoryFact = { code: 'event' },
  details = '',
): StoryStep => stepAt(fact, `${event.host} ${event.text}${details}.`, index, event)

interface PartitionSteps {
  readonly steps: readonly StoryStep[]
  /** Whether `steps` make a step of the draft unnecessary. */
  readonly replaces: (step: StoryStep) => boolean
}

export function partitionSteps(violation: MonitorFinding, run: StoryRun): PartitionSteps {
  if (violation.partition === undefined) return { steps: [], replaces: () => false }
  const { timeline } = run
  const { node, finding } = violation
  const { offset = -1 } = finding
  const names = new KnownNames(run.plan.cluster.servers)
  const leaders = eventsUpTo('became-leader', violation, timeline).filter(({ data }) => data.leaderEpoch > 0)
  const leaderStep = (fact: EventOfProcess): StoryStep => eventStep(fact, { code: 'elected', leader: fact.event.host })
  const replica = replicaOf(violation, names)
  const loaded = shareStateSteps(violation, timeline)
  if (replica === undefined && loaded.length === 0) {
    const steps = leaders
      .filter(({ event }) => event.host === node)
      .slice(-1)
      .map(leaderStep)
    return { steps, replaces: step => steps.length > 0 && step.code === 'elected' && step.leader === node }
  }

  // Two appends show both records where logs differ.
  const appends = eventsUpTo('log-append', violation, timeline)
    .filter(({ data: { asLeader, batch } }) => asLeader && batch.baseOffset <= offset && offset <= batch.lastOffset)
    .slice(-2)
  const since = (appends[0] ?? leaders.at(-1))?.index ?? 0
  const steps = [
    ...appends.map(fact => eventStep(fact, { code: 'appended' })),
    ...leaders
      .filter(({ index }) => index >= since)
      .slice(-MAX_LEADERS)
      .map(leaderStep),
    ...loaded,
    ...(replica === undefined
      ? []
      : [
          ...commitSteps(violation, names, timeline),
          ...followerSteps(replica, since, violation, run),
          ...proposalSteps(replica, violation, names, run),
        ]),
  ]
  const replaces = ({ code, event, host, isAdded }: StoryStep): boolean => {
    const told = timeline.events[event ?? -1]
    if (code === 'event') return told?.kind !== 'fault'
    if (code === 'elected' || (code === 'record-lost' && host !== replica)) return true
    // A monitor remembers only the latest commit, which may be of later records.
    if (!isAdded && told?.code === 'high-watermark') return steps.some(step => step.code === 'record-committed')
    return told?.code === 'log-truncate' && steps.some(step => step.event === event) && (code !== 'checker' || !isAdded)
  }
  return { steps, replaces }
}

/** Returns the replica whose log or ISR membership is wrong, or undefined if the finding is about something else. */
function replicaOf({ finding, node }: MonitorFinding, names: KnownNames): string | undefined {
  const { brokerId, controllerIsr, maximalIsr, committed, follower } = evidenceOf(finding)
  const id = brokerId ?? controllerIsr?.find(member => !maximalIsr?.includes(member))
  if (typeof id === 'number') return names.host(id)
  return finding.offset !== undefined && (committed ?? follower) !== undefined ? node : undefined
}

/** Shows the first commit of the finding's offset. Without an offset, it shows the highest commit. */
function commitSteps(violation: MonitorFinding, names: KnownNames, timeline: Timeline): StoryStep[] {
  const commits = eventsUpTo('high-watermark', violation, timeline).filter(({ data }) => data.asLeader)
  const { offset = commits.reduce((highest, { data }) => Math.max(highest, data.offset - 1), 0) } = violation.finding
  const commit = commits.find(({ data }) => data.previous <= offset && offset < data.offset)
  if (commit === undefined) return []
  const { leaderEpoch, maximalIsr } = commit.data
  const details = ` in epoch ${leaderEpoch}, with the ISR ${hosts(maximalIsr, names)}`
  return [eventStep(commit, { code: 'record-committed', isr: maximalIsr }, details)]
}

/** Shows how the replica came back after a restart, and how it truncated its log or failed to. */
function followerSteps(replica: string, since: number, violation: MonitorFinding, run: StoryRun): StoryStep[] {
  const { timeline, plan } = run
  const { offset = Infinity } = violation.finding
  const own = <K extends ObservationKind>(kind: K): TracedEvent<K>[] =>
    eventsUpTo(kind, violation, timeline).filter(({ event }) => event.host === replica)
  const { found, follower } = evidenceOf(violation.finding)
  const otherRecord = found ?? follower
  const truncation = own('log-truncate').findLast(({ index, data }) => index > since && data.previousEnd > offset)
  const steps = truncation === undefined ? [] : [truncationStep(truncation, run)]
  if (typeof otherRecord !== 'string') {
    const id = plan.cluster.servers.find(({ host }) => host === replica)?.nodeId
    const registration = eventsUpTo('broker-registered', { ...violation, partition: undefined }, timeline)
      .filter(({ data }) => data.brokerId === id)
      .findLast(({ index }, nth) => nth > 0 && index > since)
    return registration === undefined ? steps : [...steps, eventStep(registration)]
  }
  const roles = [...own('became-follower'), ...own('became-leader')].sort((a, b) => a.index - b.index)
  const follows = own('became-follower').at(-1)
  if (follows === undefined || follows.data.logEndOffset <= offset || follows.index < (truncation?.index ?? 0))
    return steps
  const previousEpoch = roles.findLast(({ data }) => data.leaderEpoch < follows.data.leaderEpoch)?.data.leaderEpoch
  if (previousEpoch === undefined) return steps
  const details =
    `. The last epoch that it knew was ${previousEpoch}. ` +
    `Until the violation it does not truncate, and keeps ${otherRecord}`
  return [...steps, eventStep(follows, { code: 'not-truncated', previousEpoch }, details)]
}

/** Returns the body of a message, if it is a Fetch request or response. */
function fetchAt(message: number, isResponse: boolean, { timeline, trace }: StoryRun): unknown {
  const row = timeline.messages.row[message]
  const sent = row === undefined ? undefined : trace.at(row)
  const isFetch = sent?.type === 'frame' && sent.frame.apiKey === ApiKey.Fetch && sent.frame.isResponse === isResponse
  return isFetch ? sent.frame.body : undefined
}

function truncationStep(truncation: TracedEvent<'log-truncate'>, run: StoryRun): StoryStep {
  const { topic, topicId, partition } = truncation.data
  const response = fetchAt(truncation.event.message, true, run) as ResponseOf<typeof ApiKey.Fetch> | undefined
  const { epoch = -1, endOffset = -1 } =
    response?.responses
      .find(one => one.topicId === topicId || one.topic === topic)
      ?.partitions.find(one => one.partitionIndex === partition)?.divergingEpoch ?? {}
  const end = endOffset < 0 ? `it knows no end offset for epoch ${epoch}` : `epoch ${epoch} ends at ${endOffset}`
  const details = epoch < 0 ? '' : `. The leader has responded that ${end}`
  return eventStep(truncation, { code: 'truncated', divergingEpoch: epoch, endOffset }, details)
}

/** An incremental fetch omits unchanged partitions, so the position may be in an earlier request of the follower. */
function fetchBehind({ event: { message }, data }: TracedEvent<'isr-proposed'>, run: StoryRun) {
  const { from, to } = run.timeline.messages
  if (fetchAt(message, false, run) === undefined) return undefined
  for (let at = message; at >= 0; at--) {
    if (from[at] !== from[message] || to[at] !== to[message]) continue
    const fetched = (fetchAt(at, false, run) as RequestOf<typeof ApiKey.Fetch> | undefined)?.topics
      .find(one => one.topicId === data.topicId || one.topic === data.topic)
      ?.partitions.find(one => one.partition === data.partition)
    if (fetched !== undefined) return fetched
  }
  return undefined
}

/** Shows the last proposal to add the replica to the ISR, or to remove it. */
function proposalSteps(replica: string, violation: MonitorFinding, names: KnownNames, run: StoryRun): StoryStep[] {
  const { timeline } = run
  const has = (isr: readonly number[]): boolean => isr.some(id => names.host(id) === replica)
  const proposal = eventsUpTo('isr-proposed', violation, timeline).findLast(
    ({ data }) => has(data.isr) !== has(data.committed),
  )
  if (proposal === undefined) return []
  const { index, event, data } = proposal
  if (data.change === 'shrink') {
    const isAccepted = timeline.partitions[violation.partition!]!.registration.some(
      ([time, now]) => time >= event.time && time <= violation.time && now?.isr.includes(replica) === false,
    )
    const details = isAccepted ? '' : '. The controller has not made that change by the time of the violation'
    return [eventStep(proposal, { code: 'isr-shrink-proposed', isAccepted }, details)]
  }
  const fetched = fetchBehind(proposal, run)
  if (fetched === undefined) return [eventStep(proposal)]
  const { fetchOffset, lastFetchedEpoch } = fetched
  const sentAt = timeline.messages.sentAt[event.message]!
  const isStale = timeline.events.some(
    ({ code, host, time }, at) => code === 'process-started' && host === replica && time > sentAt && at < index,
  )
  const details =
    `, because of a fetch at offset ${fetchOffset}` +
    (lastFetchedEpoch < 0 ? '' : ` (last fetched epoch ${lastFetchedEpoch})`) +
    (isStale ? ` that ${replica} had sent before its restart` : '')
  return [eventStep(proposal, { code: 'isr-expansion-proposed', fetchOffset, isStale }, details)]
}

/** Shows from which start offset the leader of a share-partition began, and where it has moved that offset back. */
function shareStateSteps(violation: MonitorFinding, timeline: Timeline): StoryStep[] {
  const changes = eventsUpTo('share-records', violation, timeline).filter(
    ({ event, data }) => event.host === violation.node && data.groupId === evidenceOf(violation.finding).groupId,
  )
  const loaded = changes.findLastIndex(({ data }) => data.change === 'initialized')
  return changes
    .filter(({ data }, at) => at === loaded || (at > loaded && data.change === 'start'))
    .map(fact => eventStep(fact, { code: 'share-start', startOffset: fact.data.startOffset }))
}
