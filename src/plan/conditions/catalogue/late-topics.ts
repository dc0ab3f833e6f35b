/** One of the input topics is created while the service runs. */
import { below, draw32 } from '../../../base/random.ts'
import { msToUs } from '../../../base/time.ts'
import { inputGroups } from '../../../config/input.ts'
import { afterCreation, DISCOVERY_US } from '../../service/feeding.ts'
import { withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'
import { endOfInput, whyNoFeeds } from '../some-steps.ts'

/** The consumer group has formed by this time. */
const CREATED_AT = msToUs(5_000)

export const lateTopics: Condition = {
  name: 'lateTopics',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  hides: ['logStartOffset', 'backlog', 'addedPartitions'],
  describe: () => 'a topic is created after the start',
  whyNot: service => (service.feeding.lateTopics.length > 0 ? 'each trial has its `lateTopics`' : whyNoFeeds(service)),
  apply(plan, _value, { feeds }) {
    const name = feeds[below(draw32(plan.rootKey, 'late topic'), feeds.length)]
    const late = plan.topics.find(topic => topic.name === name)
    if (late === undefined || plan.topics.some(({ createdAt }) => createdAt !== undefined)) return plan
    const endUs = CREATED_AT + Math.max(CREATED_AT, endOfInput(plan))
    const moved = inputGroups(plan.operations)
      .filter(steps => steps.some(step => step.f === 'send' && step.topic === name))
      .flatMap(steps => steps.map(step => afterCreation(step, CREATED_AT, endUs)))
    const { cluster, topics, timing } = plan
    return {
      ...withChanged(plan, moved),
      // A client may auto-create the topic first, so `num.partitions` must be what the service expects.
      cluster: { ...cluster, server: { ...cluster.server, numPartitions: late.partitions } },
      topics: topics.map(topic => (topic === late ? { ...topic, createdAt: CREATED_AT } : topic)),
      timing: { ...timing, chaosUs: Math.max(timing.chaosUs, endUs), settleUs: timing.settleUs + DISCOVERY_US },
    }
  },
}
