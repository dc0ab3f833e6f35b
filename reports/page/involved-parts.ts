/**
 * Decides whether the replicas and the controller quorum matter to a failure. If not, the HTML report collapses them.
 */
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import type { StoryStep } from '../story/story.ts'
import type { InvolvedParts } from './page-data.ts'

/** What a broker asks of the controller, and what the controller registers. */
const OF_CONTROLLER: ReadonlySet<TimelineEvent['code']> = new Set([
  'isr-proposed',
  'controlled-shutdown',
  'partition-registered',
])

/** These steps are about clients and topics, although their events may happen on a server. */
const NOT_OF_SERVERS: ReadonlySet<StoryStep['code']> = new Set(['cause', 'committed'])

function hostsIn(step: StoryStep, events: Timeline['events']): readonly string[] {
  if (step.code === 'elected') return [step.leader]
  if (NOT_OF_SERVERS.has(step.code)) return []
  const event = events[step.event ?? -1]
  return [...(step.host === undefined ? [] : [step.host]), ...(event ? [event.host, ...event.involved] : [])]
}

/** @param isOfUser the finding is about the user's code */
export function involvedParts(
  { hosts, events, activeController }: Timeline,
  story: readonly StoryStep[],
  isOfUser: boolean,
): InvolvedParts {
  // Without a story, nothing is known to be unimportant.
  if (story.length === 0) return { replicas: true, quorum: true }
  const brokers = hosts.filter(({ role }) => role.startsWith('broker'))
  // Every record is appended by some broker, so an append alone does not make the brokers relevant.
  const told = story.filter(({ event }) => event === null || events[event]!.kind !== 'appended')
  const voters = hosts.filter(({ role }) => role === 'controller' || role === 'zookeeper')
  const isAbout = (step: StoryStep, servers: Timeline['hosts']): boolean =>
    hostsIn(step, events).some(host => servers.some(({ name }) => name === host))
  const isOfQuorum = (step: StoryStep): boolean => {
    if (isAbout(step, voters)) return true
    const { code, event: index, isAdded } = step
    const event = events[index ?? -1]
    if (event === undefined) return false
    if (event.kind === 'quorum' || OF_CONTROLLER.has(event.code)) return true
    // A network partition may cut off the controllers, and a known issue of Kafka may be one of theirs.
    const isCut = event.code === 'fault' && event.fields.fault === 'partition'
    return !isOfUser && (isCut || (code === 'checker' && isAdded))
  }
  const times = story.flatMap(({ time }) => time ?? [])
  const from = Math.min(...times)
  const to = Math.max(...times)
  return {
    replicas: !isOfUser || told.some(step => isAbout(step, brokers)),
    quorum: told.some(isOfQuorum) || activeController.slice(1).some(([time]) => time >= from && time <= to),
  }
}
