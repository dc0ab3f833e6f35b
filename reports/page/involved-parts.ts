/** Which parts of the cluster have a part in a failure. The page folds the others away. */
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import type { StoryStep } from '../story/story.ts'
import type { InvolvedParts } from './page-data.ts'

const OF_QUORUM = /\b(?:controller|quorum|metadata log|voter|zookeeper|znode)/i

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
  const times = story.flatMap(({ time }) => time ?? [])
  const [from, to] = [Math.min(...times), Math.max(...times)]
  return {
    replicas: !isOfUser || told.some(({ text }) => brokers.some(({ name }) => hasName(text, name))),
    quorum:
      told.some(({ text }) => OF_QUORUM.test(text)) ||
      activeController.slice(1).some(([time]) => time >= from && time <= to),
  }
}
