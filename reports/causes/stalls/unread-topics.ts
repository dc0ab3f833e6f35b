/** Finds topics that a service should read, but of which no member of any group was ever assigned a partition. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { parseSink } from '../../../src/base/names/sink-name.ts'
import { listed } from '../../../src/base/text/words.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { shownTime } from '../../page/shown-time.ts'
import { type TracedEvent, observedEvents } from '../../story/observed-events.ts'
import type { Detector, FoundCause, DetectorContext } from '../detector.ts'
import { hasCommitted } from '../controls.ts'
import { endsWithRestart } from '../service-predictions.ts'
import { claim } from '../proofs.ts'

interface Subscription {
  readonly group: string
  readonly topics: readonly string[]
  readonly hosts: ReadonlySet<string>
  /** The first time that a process joined the group. */
  readonly join: TracedEvent<'service-joins'>
}

/** Matches a regular expression literal that contains a word, and captures its pattern. */
const PATTERNS = /(?<=[=(,[:]\s*)\/((?=[^/\n]*[a-z]{3})(?:[^/\\\n]|\\.)+)\/[a-z]*(?=\s*[,;)\]}]|\s*$)/gim

export const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

function subscriptions({ timeline, trace }: DetectorContext): Subscription[] {
  const joins = observedEvents('service-joins', 'call', timeline, trace)
  return Object.entries(timeline.groups).flatMap(([group, { members }]) => {
    const own = joins.filter(({ data }) => data.groupId === group)
    const partitions = Object.values(members).flatMap(({ assigned }) =>
      assigned.flatMap(([, given]) => given?.partitions ?? []),
    )
    if (own.length === 0) return []
    const hosts = new Set(own.map(({ event }) => event.host))
    return [{ group, topics: [...new Set(partitions.map(topicOf))], hosts, join: own[0]! }]
  })
}

const createdAt = (topic: string, { partitions }: Timeline): number =>
  partitions[`${topic}-0`]?.registration[0]?.[0] ?? 0

const isUnread = (topic: string, all: readonly Subscription[], { reads }: DetectorContext): boolean =>
  all.every(({ topics }) => !topics.includes(topic)) &&
  reads.every(({ data }) => data.partitions.every(span => span.topic !== topic))

/** @param unread the partitions whose next record the service has never fetched */
export function differingSubscriptions(unread: readonly string[], context: DetectorContext): FoundCause[] {
  const joins = observedEvents('service-joins', 'call', context.timeline, context.trace)
  for (const [group, own] of groupBy(joins, ({ data }) => data.groupId)) {
    const all = [...new Map(own.map(({ data: { topics = [] } }) => [topics.join(), topics])).values()]
    // The subscription of one member grows when its pattern matches a further topic.
    const isApart = (one: readonly string[], other: readonly string[]): boolean => one.some(at => !other.includes(at))
    const first = all.find(one => unread.some(partition => one.includes(topicOf(partition))))
    const second = first && all.find(one => isApart(one, first) && isApart(first, one))
    if (first === undefined || second === undefined) continue
    const text = `In group ${group}, one member subscribed to ${listed(first)}, and another to ${listed(second)}.`
    const cause = causeOf('subscriptions-differ', text, { group, topics: [...first], otherTopics: [...second] })
    const proof = [first, second].map(topics => own.find(({ data }) => (data.topics ?? []).join() === topics.join())!)
    return [claim(cause, ...proof.sort((a, b) => b.index - a.index))]
  }
  return []
}

/** Explains why no consumer reads a topic that the service's definition lists in `feeds`. */
export function unreadFeed(topic: string, context: DetectorContext): FoundCause | undefined {
  const all = subscriptions(context)
  const working = all.filter(({ topics }) => topics.length > 0)
  if (working.length === 0 || !isUnread(topic, all, context)) return undefined
  const earlier = working.filter(({ join }) => join.event.time < createdAt(topic, context.timeline))
  // A pattern finds the topic when it is matched again. A missing or misspelt name does not.
  if (earlier.length > 0 && endsWithRestart(context))
    return younger(topic, earlier.find(one => matches(topic, one, context)) ?? earlier[0]!, context)
  const joins = observedEvents('service-joins', 'call', context.timeline, context.trace)
  if (joins.some(({ data }) => data.topics?.includes(topic) === true)) return undefined
  // A process that hangs in its start may only not have come to the subscription.
  const other = context.control?.({ kind: 'other-records' })
  const hasWorked = hasCommitted(context.trace) || context.attempts.some(({ isWrite }) => isWrite)
  if (other === undefined ? !hasWorked : other.subscribed?.includes(topic) === true) return undefined
  const read = [...new Set(working.flatMap(({ topics }) => topics))]
  const text = `No member of any group subscribed to ${topic}. The services read only ${listed(read)}.`
  return claim(causeOf('topic-not-subscribed', text, { topic, subscribed: read }), ...working.map(({ join }) => join))
}

/**
 * Detects a record that one service wrote to a topic for another service, which never subscribed to it. A final output
 * topic has no consumers either, so a matching subscription pattern is required as evidence.
 */
export const unreadResult: Detector = context => {
  const { activity, finding, timeline } = context
  if (activity === undefined || finding.anomaly !== 'never-handled') return []
  const all = subscriptions(context)
  for (const { sink, isDone } of [...activity.writes, ...activity.otherWrites]) {
    const { kind, name: topic } = parseSink(sink)
    if (!isDone || kind !== 'topic' || !isUnread(topic, all, context)) continue
    const reader = all.find(one => one.join.event.time < createdAt(topic, timeline) && matches(topic, one, context))
    if (reader !== undefined) return [younger(topic, reader, context)]
  }
  return []
}

/**
 * Returns whether the source code has a pattern that matches both this topic and one that the group reads. Clients
 * resolve subscription patterns themselves, so their requests do not show them.
 */
function matches(topic: string, { topics, hosts }: Subscription, { timeline, textOf }: DetectorContext): boolean {
  const sources = timeline.events.flatMap(({ host, source }) => (hosts.has(host) && source !== null ? [source] : []))
  const files = new Set(sources.map(source => source.replace(/:\d+$/, '')))
  return [...files].some(file =>
    [...(textOf(file) ?? '').matchAll(PATTERNS)].some(([, text]) => {
      try {
        const pattern = new RegExp(text!)
        return pattern.test(topic) && topics.some(other => pattern.test(other))
      } catch {
        // The slashes were division operators, not a regular expression.
        return false
      }
    }),
  )
}

function younger(topic: string, { group, topics, join }: Subscription, context: DetectorContext): FoundCause {
  const time = createdAt(topic, context.timeline)
  const text =
    `Topic ${topic} was created at ${shownTime(time)}, after group ${group} had subscribed to ${listed(topics)} at ` +
    `${shownTime(join.event.time)}. No member ever subscribed to it, so nobody reads it.`
  return claim(causeOf('topic-after-subscription', text, { topic, group, subscribed: [...topics] }), join)
}
