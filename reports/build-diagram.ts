/**
 * Selects the messages and marks of `report.json` that a diagram of the failure shows. It starts shortly before the
 * first fault or the first event that the explanation names, and ends shortly after the last. Routine messages
 * (ROUTINE_APIS) are left out, unless they never arrived or a fault held them back. Of the others, the first 150 are
 * listed.
 */
import type { Finding } from '../checkers/contract.ts'
import type { HostTimeline, Messages, Timeline, TimelineEvent } from './trace/timeline/timeline.ts'
import { ROUTINE_ZK_APIS } from './trace/words/zookeeper-messages.ts'
import type { DiagramMark, DiagramMessage, DiagramSection, DiagramSpan, MessageFate } from './report-model.ts'

interface TimeWindow {
  readonly from: number
  readonly to: number
}

const MAX_MESSAGES = 150
const MAX_MARKS = 120
/** Messages that take longer than this count as late. */
const LATE_AFTER_US = 50_000

const ROUTINE_APIS: ReadonlySet<string> = new Set([
  'Fetch',
  'BrokerHeartbeat',
  'Vote',
  'BeginQuorumEpoch',
  'EndQuorumEpoch',
  'ApiVersions',
  'Metadata',
  'BrokerRegistration',
  ...ROUTINE_ZK_APIS,
])

const MARKS: Readonly<Partial<Record<TimelineEvent['kind'], DiagramMark['kind']>>> = {
  fault: 'fault',
  stopped: 'crash',
  elected: 'leader',
  isr: 'isr',
  truncated: 'truncate',
  retention: 'truncate',
  retry: 'client',
  failed: 'client',
  group: 'client',
  transaction: 'client',
}

export function buildDiagram(timeline: Timeline, finding: Finding | undefined): DiagramSection {
  const marks = timeline.events.flatMap(markOf)
  const { from, to } = windowOf(timeline, marks, finding)
  const { messages } = timeline
  const apiOf = (index: number): string => messages.apis[messages.api[index]! >> 1]!
  let inWindow = 0
  const notable: number[] = []
  for (let index = 0; index < messages.length; index++) {
    const sentAt = messages.sentAt[index]!
    if (sentAt < from || sentAt > to) continue
    inWindow++
    const arrived = messages.arrivedAt[index]! >= 0 && messages.fate[index] === 0
    if (!arrived || !ROUTINE_APIS.has(apiOf(index))) notable.push(index)
  }
  const listed = notable
    .slice(0, MAX_MESSAGES)
    .map(index => diagramMessage(timeline.hosts, messages, index, apiOf(index)))
  const marked = mostTelling(marks.filter(({ time }) => time >= from && time <= to))
  const named = new Set([...listed.flatMap(message => [message.from, message.to]), ...marked.map(({ host }) => host)])
  const hosts = timeline.hosts.filter(({ name }) => named.has(name))
  const cut = notable.length > MAX_MESSAGES ? `, and what came after the first ${MAX_MESSAGES}` : ''
  const protocol = timeline.hosts.some(({ role }) => role === 'zookeeper') ? 'ZooKeeper' : 'raft'
  return {
    hosts: hosts.map(({ name, role }) => ({ name, group: groupOf(role) })),
    messages: listed,
    marks: marked,
    spans: hosts.flatMap(host => spansOf(host, timeline.end)).filter(span => span.to >= from && span.from <= to),
    from,
    to,
    omitted:
      `${inWindow - listed.length} of ${inWindow} messages in the window are not drawn: ` +
      `fetches, heartbeats, metadata and ${protocol} traffic that arrived in time${cut}.`,
  }
}

function markOf({ host, time, text, kind, weight }: TimelineEvent): DiagramMark[] {
  const mark = MARKS[kind]
  return mark === undefined || weight < 1 || host === '' ? [] : [{ host, time, text, kind: mark }]
}

function windowOf({ end }: Timeline, marks: readonly DiagramMark[], finding: Finding | undefined): TimeWindow {
  const stepTimes = finding?.steps.flatMap(step => (step.time === undefined ? [] : [step.time])) ?? []
  const faultTimes = marks.filter(({ kind }) => kind === 'fault' || kind === 'crash').map(({ time }) => time)
  const times = [...stepTimes, ...faultTimes].sort((a, b) => a - b)
  return { from: Math.max(0, (times[0] ?? 0) - 200_000), to: Math.min(end, (times.at(-1) ?? end) + 300_000) }
}

function diagramMessage(hosts: Timeline['hosts'], messages: Messages, index: number, api: string): DiagramMessage {
  const sentAt = messages.sentAt[index]!
  const arrivedAt = messages.arrivedAt[index]!
  return {
    from: hosts[messages.from[index]!]!.name,
    to: hosts[messages.to[index]!]!.name,
    sentAt,
    arrivedAt: arrivedAt < 0 ? null : arrivedAt,
    label: `${api}${messages.api[index]! % 2 === 1 ? ' reply' : ''}`,
    fate: fateOf(sentAt, arrivedAt, messages.fate[index]! > 0),
  }
}

function fateOf(sentAt: number, arrivedAt: number, wasHeld: boolean): MessageFate {
  if (arrivedAt < 0) return 'lost'
  return wasHeld || arrivedAt - sentAt > LATE_AFTER_US ? 'late' : 'delivered'
}

function groupOf(role: HostTimeline['role']): DiagramSection['hosts'][number]['group'] {
  return role === 'broker and controller' ? 'broker' : role
}

function spansOf({ name, process }: HostTimeline, end: number): DiagramSpan[] {
  return process.flatMap(([from, { status, why }], row) =>
    status === 'up' ? [] : [{ host: name, from, to: process[row + 1]?.[0] ?? end, kind: status, text: why || status }],
  )
}

/**
 * Drops the most frequent kinds of marks if there are too many: first those of clients and ISRs, then those of leaders.
 */
function mostTelling(marks: readonly DiagramMark[]): readonly DiagramMark[] {
  if (marks.length <= MAX_MARKS) return marks
  const rare = marks.filter(({ kind }) => kind !== 'client' && kind !== 'isr')
  return (rare.length <= MAX_MARKS ? rare : rare.filter(({ kind }) => kind !== 'leader')).slice(0, MAX_MARKS)
}
