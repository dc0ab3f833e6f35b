/**
 * Leads from an event back to the fault behind it, cause by cause. In this order, the cause of an event is
 *
 * 1. an event in the handling of the same message: a broker is fenced, so a partition gets a new leader;
 * 2. for the end or start of a process: the fault that did it;
 * 3. what is or was wrong with a host that the event names: its process ended or started again, or a fault held back
 *    its messages;
 * 4. for an event after a wait: a fault that was active during the wait, at one end of the awaited message;
 * 5. what the sender of the last message knew, or the fault that delayed the message;
 * 6. what happened before on the same host to the same partition, group or transaction.
 *
 * If a fault has begun after the cause found by rule 5 or 6, and still lasts on the host of the event, the fault is the
 * cause: the host acts on old knowledge.
 */
import { beginningOf, isOn, lastTroubleOf, lastWhere } from './earlier-events.ts'
import { type EventCode, groupLeftIn, isComeback, isMark } from './event-codes.ts'
import { leaderCause } from './leader-causes.ts'
import type { Timeline, TimelineEvent } from './timeline.ts'
import { WHOLE_ID } from '../../../src/base/names/record-ids.ts'

export interface CausalLink {
  /** Index of the event. */
  readonly event: number
  /** Index of the message that carried it to the event that it caused; -1: both happened on the same host. */
  readonly message: number
}

const LONGEST_CHAIN = 12
/** At most this many messages are followed back, to what their senders knew. */
const MAX_MESSAGES = 6
/** An event that follows its message later than this has waited. A message that arrives later than this was delayed. */
const WAIT_US = 20_000
/** Events that follow from a decision. They do not explain why it was made. */
const RESULTS: ReadonlySet<TimelineEvent['kind']> = new Set(['isr', 'fault-ended'])

/** @returns the causes, the nearest first; empty: none is known */
export function causesOf(timeline: Timeline, event: number): CausalLink[] {
  const causes: CausalLink[] = []
  for (let now = event; causes.length < LONGEST_CHAIN && timeline.events[now]!.kind !== 'fault';) {
    const cause = causeOf(timeline, now)
    if (cause === null || cause.event === now || causes.some(known => known.event === cause.event)) break
    causes.push(cause)
    now = cause.event
  }
  return causes
}

/** @returns the nearest cause; null: none is known */
export function causeOf(timeline: Timeline, index: number): CausalLink | null {
  const { events } = timeline
  const event = events[index]!
  const here = (found: number): CausalLink | null => (found < 0 ? null : { event: found, message: -1 })
  // Settings decide what compaction and retention remove, not the event before.
  if (isBySetting(event)) return null
  const direct =
    here(inSameHandling(events, index)) ??
    // The message that told a broker of its election is found below.
    here(event.code === 'became-leader' ? -1 : leaderCause(timeline, index)) ??
    here(event.kind === 'stopped' || event.kind === 'started' ? faultAt(timeline, event) : -1) ??
    here(troubleOfNamed(timeline, index)) ??
    here(faultDuringWait(timeline, event))
  if (direct !== null) return direct
  // Code writes to its database what it got from Kafka.
  const polled =
    event.kind === 'database' ? lastWhere(events, index, one => one.host === event.host && one.kind === 'polled') : -1
  if (polled >= 0) return here(polled)
  const vanished = isQuorumChange(event) ? troubleOfQuorumLeader(timeline, index) : -1
  if (vanished >= 0) return here(vanished)
  const deposed = troubleOfPredecessor(timeline, index)
  if (deposed >= 0) return here(deposed)
  const missed = hasFallenBehind(event) ? lastTroubleOf(timeline, index, event.host) : -1
  if (missed >= 0) return here(missed)
  const known = fromSender(timeline, index)
  const isolated = isolatedSince(timeline, event)
  if (isolated >= 0 && isolated > (known?.event ?? -1)) return here(isolated)
  if (known !== null) return known
  const elected = leaderCause(timeline, index)
  if (elected >= 0) return here(elected)
  if (event.kind === 'retry') return here(troubleOfServer(timeline, index))
  if (event.kind === 'failed' && event.message >= 0) {
    const server = timeline.hosts[timeline.messages.from[event.message]!]!.name
    return here(lastTroubleOf(timeline, index, server))
  }
  // What times out has waited in vain: the last trouble of its host explains why.
  return isTimeout(event) ? here(lastTroubleOf(timeline, index, event.host)) : null
}

/** A host missed what others did, because it was away or cut off. */
const hasFallenBehind = ({ code, fields }: TimelineEvent): boolean =>
  code === 'copied-past-gap' ||
  code === 'raft-snapshot-loaded' ||
  code === 'zk-registration-refused' ||
  (code === 'zk-state-loaded' && fields.source === 'SNAP') ||
  (code === 'zk-session-state' && fields.state === 'expired')

const isTimeout = (event: TimelineEvent): boolean =>
  event.code === 'transaction-timed-out' ||
  isMark(event, 'share-lock-expired') ||
  isMark(event, 'consumer-session-without-answer')

const isBySetting = ({ code, fields }: TimelineEvent): boolean =>
  code === 'log-cleaned' ||
  (code === 'log-start' && (fields.reason === 'retention-time' || fields.reason === 'retention-size'))

const winsQuorum = ({ code, fields }: TimelineEvent): boolean => code === 'raft-role' && fields.role === 'leader'

/** Another controller leads the quorum from now on, and so decides which metadata stays. */
const isQuorumChange = (event: TimelineEvent): boolean =>
  event.code === 'raft-truncate' || event.code === 'controller-active' || winsQuorum(event)

/** What was wrong with the controller that had led the metadata quorum before; -1: nothing, or there was none. */
function troubleOfQuorumLeader(timeline: Timeline, index: number): number {
  const { events } = timeline
  const last = winsQuorum(events[index]!) ? index : lastWhere(events, index, winsQuorum)
  const before = last < 0 ? -1 : lastWhere(events, last, one => winsQuorum(one) && one.host !== events[last]!.host)
  return before < 0 ? -1 : lastTroubleOf(timeline, last, events[before]!.host)
}

/** The two elections of ZooKeeper mode. */
const ZOOKEEPER_ELECTIONS: readonly ((event: TimelineEvent) => boolean)[] = [
  ({ code }) => code === 'controller-active',
  ({ code, fields }) => code === 'zk-role' && fields.role === 'leading',
]

/** What was wrong with the winner of the previous election of this kind; -1: nothing, or the event is no election. */
function troubleOfPredecessor(timeline: Timeline, index: number): number {
  const { events } = timeline
  if (timeline.hosts.every(({ role }) => role !== 'zookeeper')) return -1
  const election = ZOOKEEPER_ELECTIONS.find(isOne => isOne(events[index]!))
  const before = election === undefined ? -1 : lastWhere(events, index, election)
  return before < 0 ? -1 : lastTroubleOf(timeline, index, events[before]!.host)
}

/** A client tries again: what was wrong with the broker that has not answered, or with one that it waited for. */
function troubleOfServer(timeline: Timeline, index: number): number {
  const { events, hosts, messages, partitions } = timeline
  const { host, time, about } = events[index]!
  const client = hosts.findIndex(({ name }) => name === host)
  let last = -1
  for (let i = 0; i < messages.length && messages.sentAt[i]! < time; i++)
    if (messages.from[i] === client && about.includes(messages.partitions[messages.partition[i]!]!)) last = i
  if (last < 0) return -1
  const server = hosts[messages.to[last]!]!.name
  const copies = about.flatMap(name => Object.keys(partitions[name]?.replicas ?? {}))
  for (const name of [server, ...copies]) {
    const trouble = lastTroubleOf(timeline, index, name)
    if (trouble >= 0) return trouble
  }
  return -1
}

/** The last fault that still lasts on the host of an event; -1: none. */
function isolatedSince({ faults, events }: Timeline, { host, time }: TimelineEvent): number {
  const fault = faults.findLast(one => one.from < time && (one.to ?? Infinity) > time && isOn(one, host))
  return fault === undefined ? -1 : beginningOf(events, fault)
}

/** An earlier event of the same host and moment, in the handling of the same message. */
function inSameHandling(events: readonly TimelineEvent[], index: number): number {
  const event = events[index]!
  for (let i = index - 1; i >= 0 && events[i]!.time === event.time; i--) {
    const { host, message, weight, kind } = events[i]!
    const isOne = host === event.host && message === event.message && weight > 0
    if (isOne && !RESULTS.has(kind) && kind !== event.kind && kind !== 'fault') return i
  }
  return -1
}

/** The fault that begins or ends on the host at the moment of the event, or else lasts there. */
function faultAt({ faults, events }: Timeline, { host, time }: TimelineEvent): number {
  const injected = faults.filter(fault => isOn(fault, host))
  const fault =
    injected.findLast(({ from, to }) => from === time || to === time) ??
    injected.findLast(({ from, to }) => from <= time && (to ?? Infinity) > time)
  return fault === undefined ? -1 : beginningOf(events, fault)
}

/** What is wrong with another host that the event names. */
function troubleOfNamed(timeline: Timeline, index: number): number {
  const { events, hosts, faults } = timeline
  const event = events[index]!
  for (const { name, process } of hosts) {
    if (name === event.host || !event.involved.includes(name)) continue
    const state = process.findLast(([time]) => time <= event.time)
    if (state !== undefined && state[1].status !== 'up') {
      const stopped = lastWhere(events, index, other => other.kind === 'stopped' && other.host === name)
      if (stopped >= 0) return stopped
    }
    const fault = faults.findLast(
      ({ from, to, ...rest }) => from <= event.time && (to ?? Infinity) > event.time && isOn(rest, name),
    )
    if (fault !== undefined && event.kind === 'fenced') return beginningOf(events, fault)
    // The host may be up again by the time a controller or a coordinator notices.
    const isNoticed = BROKER_CHANGES.has(event.code) || (groupLeftIn(event) !== undefined && isByTimer(timeline, event))
    const before = isNoticed ? lastTroubleOf(timeline, index, name) : -1
    if (before >= 0) return before
  }
  return -1
}

/** What is decided about a broker because of its heartbeats, its session and its incarnation. */
const BROKER_CHANGES: ReadonlySet<EventCode> = new Set([
  'broker-fenced',
  'broker-unfenced',
  'broker-registered',
  'broker-bounced',
  'unfenced-after-shutdown',
  'partition-registered',
  'stranger-fenced',
  'unclean-replica-trusted',
  'zk-session-expired',
])

/** Whether no message has just led to the event: a member that leaves says so, and one that is silent is removed. */
const isByTimer = ({ messages }: Timeline, { message, time }: TimelineEvent): boolean =>
  message < 0 || time - messages.arrivedAt[message]! >= WAIT_US

/** A timeout: a fault kept a message from an end of the connection on which the host has waited. */
function faultDuringWait({ faults, events, messages, hosts }: Timeline, event: TimelineEvent): number {
  const { message, host, time } = event
  if (message < 0 || time - messages.arrivedAt[message]! < WAIT_US) return -1
  const ends = [messages.from[message]!, messages.to[message]!].map(end => hosts[end]!.name)
  const since = messages.arrivedAt[message]!
  const during = faults.filter(({ from, to }) => from <= time && (to ?? Infinity) >= since)
  const fault =
    during.findLast(one => ends.every(end => isOn(one, end))) ??
    during.findLast(one => isOn(one, host)) ??
    during.findLast(one => ends.some(end => isOn(one, end)))
  return fault === undefined ? -1 : beginningOf(events, fault)
}

/** Follows the messages that led to an event back to the last related event of a sender, or of the host itself. */
function fromSender(timeline: Timeline, index: number): CausalLink | null {
  const { events, messages, hosts } = timeline
  const event = events[index]!
  let best: CausalLink = { event: lastRelated(timeline, index, event.host, event.time), message: -1 }
  let { message } = event
  for (let count = 0; message >= 0 && count < MAX_MESSAGES; count++) {
    const delay = faultThatDelayed(timeline, message)
    if (delay >= 0) return { event: delay, message }
    const sender = hosts[messages.from[message]!]!.name
    const known = lastRelated(timeline, index, sender, messages.sentAt[message]!)
    if (known > best.event) best = { event: known, message }
    message = messages.cause[message]!
  }
  return best.event < 0 ? null : best
}

/** -1: the message was not late, or no fault was on its way. */
function faultThatDelayed({ faults, events, messages, hosts }: Timeline, message: number): number {
  const sentAt = messages.sentAt[message]!
  const arrivedAt = messages.arrivedAt[message]!
  // `fate` 0: no fault held the message back, and it was not lost.
  if (messages.fate[message] === 0 && arrivedAt - sentAt < WAIT_US) return -1
  const ends = [messages.from[message]!, messages.to[message]!].map(host => hosts[host]!.name)
  const lasting = faults.filter(({ from, to }) => from <= arrivedAt && (to ?? Infinity) >= sentAt)
  const fault =
    lasting.findLast(one => ends.every(end => isOn(one, end))) ??
    lasting.findLast(one => ends.some(end => isOn(one, end)))
  return fault === undefined ? -1 : beginningOf(events, fault)
}

/** Index of the last event on a host until a time that concerns the same as a later one; -1: none. */
function lastRelated({ events, hosts }: Timeline, later: number, host: string, time: number): number {
  const event = events[later]!
  const related = lastWhere(
    events,
    later,
    other =>
      other.host === host &&
      other.time <= time &&
      other.weight > 0 &&
      !RESULTS.has(other.kind) &&
      !(SERIES.has(other.kind) && (other.kind === event.kind || other.kind === 'appended') && other.weight === 1) &&
      event.about.some(name => other.about.includes(name)),
  )
  // A client forgets everything when it starts again.
  const isClient = hosts.some(({ name, role }) => name === host && role === 'client')
  const started = isClient
    ? lastWhere(
        events,
        later,
        other => other.host === host && other.time <= time && other.code === 'process-started' && isComeback(other),
      )
    : -1
  return Math.max(related, started)
}

/** Of these there are many in a row, and one is not the reason for the next. */
const SERIES: ReadonlySet<TimelineEvent['kind']> = new Set(['appended', 'committed-offset', 'polled', 'database'])

/** Whether a text contains the name, and not only as part of a longer name. */
export function hasName(text: string, name: string): boolean {
  if (name === '') return false
  // The id of a record counts within a UUID or `order-1000017`, as it does for the default check of services.
  const continues = WHOLE_ID.test(name) ? /\d/ : /[\w-]/
  for (let at = text.indexOf(name); at >= 0; at = text.indexOf(name, at + 1))
    if (!continues.test(text[at - 1] ?? ' ') && !continues.test(text[at + name.length] ?? ' ')) return true
  return false
}
