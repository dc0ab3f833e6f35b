/** Selects the events that `trial trace` prints. */
import { closest } from '../../base/text/closest.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { DescribedEvent } from '../../../reports/trace/words/described-events.ts'
import type { EventKind, Weight } from '../../../reports/trace/words/event-words.ts'

export interface EventSelection {
  readonly host?: string | undefined
  /** Virtual microseconds; both ends are included. */
  readonly from: number
  readonly to: number
  /** A partition, topic, group, transactional id, or kind of fault. */
  readonly about?: string | undefined
  /** Empty: all kinds. */
  readonly kinds: readonly EventKind[]
  /** True: also requests and responses. */
  readonly messages: boolean
  readonly leastWeight: Weight
}

export interface Selection {
  readonly events: readonly DescribedEvent[]
  /** Number of the events that the command could print, chosen or not; requests and responses are not counted. */
  readonly total: number
  /** Time of the last event. */
  readonly end: number
}

/** @throws TrialError('usage') when nothing in the run has the name of the wanted host or subject */
export function selectEvents(all: Iterable<DescribedEvent>, wanted: EventSelection): Selection {
  const events: DescribedEvent[] = []
  const seen = { hosts: new Set<string>(), subjects: new Set<string>() }
  let total = 0
  let end = 0
  for (const event of all) {
    if (event.isMessage && !wanted.messages) continue
    end = event.time
    if (!event.isMessage) total++
    if (wanted.host !== undefined) for (const host of event.hosts) seen.hosts.add(host)
    if (wanted.about !== undefined) for (const subject of event.about) seen.subjects.add(subject)
    if (isWanted(event, wanted)) events.push(event)
  }
  if (wanted.host !== undefined) mustBeKnown('no host of this run is called', wanted.host, seen.hosts)
  if (wanted.about !== undefined) {
    const topics = [...seen.subjects].map(subject => topicOf(subject))
    mustBeKnown('no event of this run is about', wanted.about, new Set([...seen.subjects, ...topics]))
  }
  return { events, total, end }
}

function isWanted(event: DescribedEvent, wanted: EventSelection): boolean {
  const { host, about, kinds } = wanted
  return (
    event.weight >= wanted.leastWeight &&
    event.time >= wanted.from &&
    event.time <= wanted.to &&
    (kinds.length === 0 || kinds.includes(event.kind)) &&
    (host === undefined || event.hosts.includes(host)) &&
    (about === undefined || event.about.some(subject => subject === about || topicOf(subject) === about))
  )
}

/** `orders-0` -> `orders`; other names stay as they are. */
const topicOf = (subject: string): string => subject.replace(/-\d+$/, '')

const MAX_LISTED = 12

function mustBeKnown(sentence: string, name: string, known: ReadonlySet<string>): void {
  if (known.has(name)) return
  const near = closest(name, [...known])
  const all = [...known].sort()
  const more = all.length > MAX_LISTED ? `, and ${all.length - MAX_LISTED} more` : ''
  const list = all.length === 0 ? 'the run has none' : `there are ${all.slice(0, MAX_LISTED).join(', ')}${more}`
  throw new TrialError('usage', `${sentence} '${name}'`, near === undefined ? list : `did you mean '${near}'?`)
}
