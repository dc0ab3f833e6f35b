/**
 * Finds, for each step of a story, the earlier steps that it follows from. These are the steps of the same host, those
 * that changed a partition, group, table or endpoint that it uses, and the faults that hit one of these.
 */
import type { Finding } from '../../checkers/contract.ts'
import { databaseOn } from '../../src/config/databases.ts'
import { hostOf } from '../../src/base/names/sink-name.ts'
import { accessOf } from '../../src/base/sql/classify.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { StoryStep } from '../story/story.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { isOn } from '../trace/timeline/earlier-events.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import type { StepCauses } from './why-chain.ts'

interface Run {
  readonly timeline: Timeline
  readonly history: readonly Operation[]
  readonly finding?: Finding | undefined
}

/** The hosts, partitions, groups, tables and endpoints of a step, by their names. */
interface Footprint {
  readonly actor: string | undefined
  readonly origin: StepCauses['origin']
  /** What the outcome of the step depends on. */
  readonly uses: readonly string[]
  readonly changes: readonly string[]
}

/** Stands for all data of a database, for a fault on its host and for commands that name no table. */
const DATABASE = 'the database'

export function stepCauses(story: readonly StoryStep[], run: Run): StepCauses[] {
  const footprints: Footprint[] = []
  for (const step of story) footprints.push(footprintOf(step, story, footprints, run))
  const lastTimed = story.findLastIndex(({ time }) => time !== null)
  const hasMarks = story.some(({ isOnChain }) => isOnChain)
  const firstFault = run.timeline.events.find(({ kind }) => kind === 'fault')?.time ?? Infinity
  const firstFaultStep = footprints.findIndex(({ origin }) => origin === 'fault')
  const ancestors: ReadonlySet<number>[] = []
  return story.map((step, index): StepCauses => {
    const { actor, origin, uses } = footprints[index]!
    // A story ends with its finding, which follows from all the steps that the story has marked.
    const isConclusion = index >= lastTimed && (!hasMarks || step.isOnChain === true || step.time === null)
    const until = endTimeOf(step, run.timeline)
    const isLinked = (other: Footprint, position: number): boolean => {
      const { time, isOnChain } = story[position]!
      const isFault = other.origin === 'fault'
      // A fault that begins after a request may still decide its response.
      if (position >= index && !(isFault && until !== undefined && (time ?? Infinity) <= until)) return false
      if (isConclusion && (!hasMarks || isOnChain || isFault)) return true
      if (origin === 'input') return false
      return (actor !== undefined && other.actor === actor) || other.changes.some(name => uses.includes(name))
    }
    const time = until ?? step.time ?? run.timeline.end
    const isBeforeFaults = time < firstFault || (time === firstFault && until === undefined && index < firstFaultStep)
    const linked = footprints.flatMap((other, position) =>
      origin !== 'fault' && isLinked(other, position) ? position : [],
    )
    const indirect = new Set(linked.flatMap(position => [...(ancestors[position] ?? [])]))
    ancestors.push(new Set([...linked, ...indirect]))
    // A story may leave out the sending of a record that its finding is not about.
    const isReadOfInput = linked.length === 0 && readsInput(step, run)
    const shownOrigin = isReadOfInput ? 'input' : origin
    return {
      follows: linked.filter(earlier => !indirect.has(earlier)).map(earlier => earlier + 1),
      ...(shownOrigin && { origin: shownOrigin }),
      ...(isReadOfInput && { isReadOfInput }),
      ...(isBeforeFaults && { isBeforeFaults }),
    }
  })
}

/** The event of the step. For a step in which a database runs a statement, it is the event of the statement. */
export function requestEventOf({ event, told = [] }: StoryStep, events: Timeline['events']): TimelineEvent | undefined {
  const own = events[event ?? -1]
  if (own?.code !== 'database-statement') return own
  return told.map(index => events[index]).find(one => one?.code === 'service-queried') ?? own
}

/** The time of a request's response, or the end of the run for a statement without one. Other steps take no time. */
function endTimeOf({ event, end }: StoryStep, { events, end: runEnd }: Timeline): number | undefined {
  return events[end ?? -1]?.time ?? (events[event ?? -1]?.code === 'service-queried' ? runEnd : undefined)
}

function footprintOf(step: StoryStep, story: readonly StoryStep[], earlier: readonly Footprint[], run: Run): Footprint {
  const { timeline } = run
  const event = requestEventOf(step, timeline.events)
  const hit = hostsHitIn(step, timeline)
  if (hit !== undefined) {
    // A fault also affects the data that its hosts store, their groups, and the work that they have begun.
    const stored = Object.entries(timeline.partitions).filter(([, { replicas }]) => hit.some(host => host in replicas))
    const databases = hit.some(host => databaseOn(host) !== undefined) ? [DATABASE] : []
    const begun = earlier.flatMap(({ actor = '', uses, changes }) => (hit.includes(actor) ? [...uses, ...changes] : []))
    const groups = Object.entries(timeline.groups).filter(([, { members }]) =>
      Object.values(members).some(({ host }) => hit.includes(host)),
    )
    const names = [...stored, ...groups].map(([name]) => name)
    const changes = [...hit, ...names, ...databases, ...begun.filter(name => name !== DATABASE)]
    return { actor: undefined, origin: 'fault', uses: [], changes }
  }
  const actor = step.host ?? event?.host
  const isNamed = (name: string): boolean => hasName(step.text, name)
  const partitions = Object.keys(timeline.partitions).filter(isNamed)
  const about = [...(event?.about ?? []), ...(step.about ?? []), ...partitions]
  // The commits of a group for different partitions are independent of each other.
  const named = event?.code === 'service-commits' ? about.filter(name => name in timeline.partitions) : about
  const own = (event && requestFootprint(event)) ?? { uses: named, changes: isRead(step, event) ? [] : named }
  // An acknowledgement, for example, names no partition. It is about that of its request.
  const inherited =
    own.uses.length === 0 && actor !== undefined ? (earlier.findLast(one => one.actor === actor)?.changes ?? []) : []
  // The step of a client quotes the user's data, in which the name of a host means nothing.
  const isOfClient = actor?.startsWith('client') === true
  const hosts = timeline.hosts.map(({ name }) => name).filter(name => name === actor || (!isOfClient && isNamed(name)))
  const origin = isInput(step, story, run) ? 'input' : undefined
  const changes = origin === 'input' && named.length === 0 ? partitionsNamedIn(step.text, timeline) : own.changes
  // A checker may leave it to the title of its finding to name the partition.
  const key = own.uses.length === 0 && !step.isAdded ? run.finding?.key : undefined
  return { actor, origin, uses: [...own.uses, ...inherited, ...hosts, ...(key === undefined ? [] : [key])], changes }
}

/** Returns undefined unless the step is a fault, or the end of a process that a fault has killed. */
function hostsHitIn({ event: index, code }: StoryStep, { events, faults, hosts }: Timeline): string[] | undefined {
  const event = events[index ?? -1]
  if (event === undefined) return code === 'fault' ? [] : undefined
  const fault = faults.findLast(
    one =>
      one.from === event.time &&
      (one.id === faultBegunIn(event) || (event.kind === 'stopped' && isOn(one, event.host))),
  )
  if (fault === undefined && event.kind !== 'fault') return undefined
  return hosts.map(({ name }) => name).filter(name => event.involved.includes(name) || (fault && isOn(fault, name)))
}

/** The footprint of a statement or an HTTP call, whose event is about no partition. */
function requestFootprint({ code, fields, kind }: TimelineEvent): Pick<Footprint, 'uses' | 'changes'> | undefined {
  if (code === 'service-called') {
    const endpoint = hostOf(`${fields.method} ${fields.url}`)
    return { uses: [endpoint], changes: [endpoint] }
  }
  if (code !== 'service-queried')
    return kind === 'database' ? { uses: [DATABASE], changes: code === 'database-read' ? [] : [DATABASE] } : undefined
  if (fields.place !== undefined) return { uses: [DATABASE], changes: fields.place === null ? [] : [DATABASE] }
  const { reads, writes } = fields.access ?? accessOf(fields.sql)
  const tables = (names: readonly string[]): string[] => names.map(name => `table ${name}`)
  return { uses: [DATABASE, ...tables([...reads, ...writes])], changes: tables(writes) }
}

const isRead = ({ code }: StoryStep, event: TimelineEvent | undefined): boolean =>
  event?.kind === 'polled' || code === 'read' || code === 'final-read'

/** An input is a record, a request or an operation that the trial has generated. */
function isInput(step: StoryStep, story: readonly StoryStep[], { timeline, history }: Run): boolean {
  const { code, operation, event } = step
  if (code === 'invoked' || timeline.events[event ?? -1]?.code === 'service-requested') return true
  const { type, f } = history[operation ?? -1] ?? {}
  // The history of a pipeline records its inputs, and also its outputs, which the pipeline makes by itself.
  if (f === 'input') return true
  const isInvocation = type === 'invoke' && f !== 'output' && code !== 'returned'
  return isInvocation && story.find(other => other.operation === operation) === step
}

/** Returns whether the step reads a record that the trial has sent. */
function readsInput({ event: index }: StoryStep, { timeline, history }: Run): boolean {
  const event = timeline.events[index ?? -1]
  if (event?.code !== 'client-polled') return false
  return history.some(({ type, f, value }) => {
    // An acknowledged send is `[['send', partition, [offset, id]]]`.
    const [, name, record] = type === 'ok' && f === 'send' ? [Object(value)[0]].flat() : []
    const offset = Number(Object(record)[0])
    return event.fields.partitions.some(
      one => `${one.topic}-${one.partition}` === name && one.firstOffset <= offset && offset <= one.lastOffset,
    )
  })
}

/** A producer is given only a topic, and chooses the partition later. */
const partitionsNamedIn = (text: string, { partitions }: Timeline): string[] =>
  Object.keys(partitions).filter(name => hasName(text, name.slice(0, name.lastIndexOf('-'))))
