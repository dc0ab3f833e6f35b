/**
 * Builds story steps that explain why a replica that lacks a record was elected in ZooKeeper mode. The ISR had shrunk
 * to that replica, and the last member stays in the ISR when its session expires.
 */
import type { Timeline, TimelineEvent } from '../../trace/timeline/timeline.ts'
import { eventsAt } from '../events-at.ts'
import type { StoryStep } from '../story.ts'

/** Explains the election of `host` at `time`. Returns no steps in KRaft mode, or if the ISR had other members. */
export function lastIsrMemberStorySteps(
  timeline: Timeline,
  partition: string,
  host: string,
  time: number,
): StoryStep[] {
  const { events, hosts, partitions } = timeline
  if (hosts.every(({ role }) => role !== 'zookeeper')) return []
  // The registration is the controller's history of the partition: its leader, epoch and ISR over time.
  const earlierStates = partitions[partition]!.registration.filter(([eventTime]) => eventTime < time)
  const lastOtherIsr = earlierStates.findLastIndex(([, state]) => state?.isr.length !== 1 || state.isr[0] !== host)
  const [shrunkAt] = earlierStates[lastOtherIsr + 1] ?? []
  if (lastOtherIsr < 0 || shrunkAt === undefined) return []
  const step = (
    code: 'isr-shrunk' | 'session-expired',
    text: string,
    eventTime: number,
    event: number | undefined,
  ): StoryStep => {
    return { code, text, time: eventTime, event: event ?? null, operation: null, source: null, isAdded: true }
  }
  const change = eventsAt(events, shrunkAt).find(index => events[index]!.about.includes(partition))
  const shrunk = step('isr-shrunk', `The ISR of ${partition} shrinks to ${host} alone.`, shrunkAt, change)
  const isExpiry = (event: TimelineEvent): boolean =>
    event.time > shrunkAt && event.time < time && event.code === 'zk-session-expired' && event.fields.host === host
  const expiry = events.findLastIndex(isExpiry)
  if (expiry < 0) return [shrunk]
  const text =
    `The ZooKeeper session of ${host} expires. As the last member it stays in the ISR, so no other ` + `is elected.`
  return [shrunk, step('session-expired', text, events[expiry]!.time, expiry)]
}
