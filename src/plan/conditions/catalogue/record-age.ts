/**
 * Some records have old timestamps when they are sent. Retention deletes only whole segments, so the input begins with
 * consecutive old records, as in a backfill. After that, old and new records are interleaved.
 */
import { below, draw32 } from '../../../base/random.ts'
import type { Millis } from '../../../base/time.ts'
import { inputGroups } from '../../../config/input.ts'
import type { TopicSpec } from '../../../config/workload.ts'
import type { Plan } from '../../plan.ts'
import type { Condition } from '../condition.ts'
import { keepingProducers, withServerSettings } from '../gaps.ts'
import { whyNoFeeds } from '../some-steps.ts'
import { DAY, HOUR, SECOND } from '../units.ts'

const OLD_ONE_IN = 4
/** A shorter retention could remove new records while a trial runs. */
const LONGEST_TRIAL_MS = 2 * HOUR

export const recordAge: Condition = {
  name: 'recordAge',
  kind: 'bounded',
  runtimes: ['entry', 'command'],
  scale: { unit: 'ms', least: SECOND, most: 30 * DAY, limit: 3_650 * DAY },
  describe: amount => `an event is ${amount} old`,
  whyNot: whyNoFeeds,
  hides: ['idleTime'],
  apply(plan, ageMs, { feeds }) {
    // The steps of an entity have the same age, so that their times stay in order.
    const groups = inputGroups(plan.operations).filter(steps => steps.every(({ f }) => f === 'send'))
    const old = groups.filter(
      ([first], index) =>
        index < groups.length / 3 || below(draw32(plan.rootKey, 'record-age', first!.id), OLD_ONE_IN) === 0,
    )
    const ids = new Set(old.flat().map(({ id }) => id))
    const operations = plan.operations.map(one => (one.f === 'send' && ids.has(one.id) ? { ...one, ageMs } : one))
    return keepingOldInput({ ...plan, operations }, ageMs, feeds)
  },
}

/** Makes retention delete old records promptly, except in the input topics. */
export function keepingOldInput(given: Plan, ageMs: Millis, feeds: readonly string[]): Plan {
  const plan = keepingProducers(given, ageMs)
  // `downtime` moves the clocks forward, after which retention would delete all records.
  if (plan.conditions?.downtime !== undefined) return plan
  const isKept = ({ name, configs }: TopicSpec): boolean =>
    feeds.includes(name) || Number(configs['retention.ms']) < LONGEST_TRIAL_MS
  const topics = plan.topics.map(one =>
    isKept(one) ? { ...one, configs: { ...one.configs, 'retention.ms': '-1' } } : one,
  )
  const settings = { logRetentionCheckIntervalMs: 5 * SECOND, pausedCleanup: ['compact'] } as const
  return withServerSettings({ ...plan, topics }, settings)
}
