/** Which parts of the cluster have a part in a failure. The page folds the others away. */
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import type { StoryStep } from '../story/story.ts'
import type { InvolvedParts } from './page-data.ts'

/** What a broker asks of the controller, and what the controller registers. */
const OF_CONTROLLER: ReadonlySet<TimelineEvent['code']> = new Set([
  'isr-proposed',
  'controlled-shutdown',
  'partition-registered',
])

/** @param isOfUser the finding is about the user's code */
export function involvedParts(
  { hosts, events, activeController }: Timeline,
  story: readonly StoryStep[],
  isOfUser: boolean,
): InvolvedParts {
  // Without a story, nothing is known to be unimportant.
  if (story.length === 0) return { replicas: true, quorum: true }
  const brokers = hosts.filter(({ role }) => role.startsWith('broker'))
  // Some broker stores every record.
  const told = story.filter(({ event }) => event === null || events[event]!.kind !== 'appended')
  const voters = hosts.filter(({ role }) => role === 'controller' || role === 'zookeeper')
  const isOfQuorum = ({ code, event: index, text, isAdded }: StoryStep): boolean => {
    if (voters.some(({ name }) => hasName(text, name))) return true
    const event = events[index ?? -1]
    if (event === undefined) return false
    if (event.kind === 'quorum' || (code !== 'partition-added' && OF_CONTROLLER.has(event.code))) return true
    // A network partition may cut off the controllers, and a known issue of Kafka may be one of theirs.
    const isCut = event.code === 'fault' && event.fields.fault === 'partition'
    return !isOfUser && (isCut || (code === 'checker' && isAdded))
  }
  const times = story.flatMap(({ time }) => time ?? [])
  const [from, to] = [Math.min(...times), Math.max(...times)]
  return {
    replicas: !isOfUser || told.some(({ text }) => brokers.some(({ name }) => hasName(text, name))),
    quorum: told.some(isOfQuorum) || activeController.slice(1).some(([time]) => time >= from && time <= to),
  }
}
