/**
 * Says what each step of a story uses and changes. Nearly everything in a cluster has happened before everything later,
 * if only by a heartbeat, so a step is a cause of another only if these names also connect the two.
 */
import type { Finding } from '../../checkers/contract.ts'
import { databaseOn } from '../../src/config/databases.ts'
import { OFFSETS_TOPIC } from '../../src/config/described-cluster.ts'
import { partitionForId } from '../../src/base/java-hash.ts'
import { hostOf } from '../../src/base/names/sink-name.ts'
import { accessOf } from '../../src/base/sql/classify.ts'
import { stepExchange } from '../page/step-exchange.ts'
import type { FindingRun } from '../story/checker-steps.ts'
import { eventsAt } from '../story/events-at.ts'
import type { StoryStep } from '../story/story.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { isOn } from '../trace/timeline/earlier-events.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { faultOfStep, hostOfStep, requestEventOf } from './step-places.ts'
import type { StepCauses } from './why-chain.ts'

export interface FootprintRun extends FindingRun {
  readonly finding?: Finding | undefined
}

interface Names {
  readonly uses: readonly string[]
  readonly changes: readonly string[]
}

export interface Footprint extends Names {
  readonly actor: string | undefined
  readonly origin: StepCauses['origin']
}

/** Stands for all data of a database, for a fault on its host and for commands that name no table. */
export const DATABASE = 'the database'

/** A partition has three parts, which change independently: what is sent to it, its records, and its leader and ISR. */
const sentTo = (partition: string): string => `sent to ${partition}`
const logOf = (partition: string): string => `log of ${partition}`
const leaderOf = (partition: string): string => `leader of ${partition}`
/** An append depends on what was written to the log, but not on what other replicas have lost. */
const writtenTo = (partition: string): string => `written to ${partition}`
/** What a broker's own log and session decide, such as whether it is elected without a record. */
const replicaOn = (host: string): string => `replica on ${host}`
/** What the code of a process remembers. */
const memoryOf = (host: string): string => `memory of ${host}`

export function footprintsOf(story: readonly StoryStep[], run: FootprintRun): Footprint[] {
  const footprints: Footprint[] = []
  for (const step of story) {
    const hit = hostsHitIn(step, run.timeline)
    footprints.push(hit ? faultFootprint(hit, footprints, run.timeline) : footprintOf(step, story, run))
  }
  return footprints
}

/** Returns undefined unless the step is a fault, or the end of a process that a fault has killed. */
function hostsHitIn(step: StoryStep, timeline: Timeline): string[] | undefined {
  const event = timeline.events[step.event ?? -1]
  const id = faultOfStep(step, timeline)
  if (id === undefined && event?.kind !== 'fault' && step.code !== 'fault') return undefined
  const fault = timeline.faults.findLast(one => one.id === id)
  const isHit = (name: string): boolean => event?.involved.includes(name) || (fault !== undefined && isOn(fault, name))
  return timeline.hosts.map(({ name }) => name).filter(isHit)
}

/** A fault also affects the data that its hosts store, their groups, and the work that they have begun. */
function faultFootprint(hit: readonly string[], earlier: readonly Footprint[], timeline: Timeline): Footprint {
  const stored = Object.entries(timeline.partitions).flatMap(([name, { replicas }]) =>
    hit.length === 0 || hit.some(host => host in replicas) ? [logOf(name), leaderOf(name)] : [],
  )
  const databases = hit.some(host => databaseOn(host) !== undefined) ? [DATABASE] : []
  const begun = earlier.flatMap(({ actor = '', changes }) => (hit.includes(actor) ? changes : []))
  const groups = hit.flatMap(host => groupsOf(host, timeline))
  const changes = [...hit, ...stored, ...groups, ...databases, ...begun.filter(name => name !== DATABASE)]
  return { actor: undefined, origin: 'fault', uses: [], changes }
}

const groupsOf = (host: string, { groups }: Timeline): string[] =>
  Object.keys(groups).filter(id => Object.values(groups[id]!.members).some(member => member.host === host))

function footprintOf(step: StoryStep, story: readonly StoryStep[], run: FootprintRun): Footprint {
  const { timeline, history } = run
  const event = requestEventOf(step, timeline.events)
  const actor = hostOfStep(step, run)
  const origin = isInput(step, story, run) ? 'input' : undefined
  const isOfClient = actor?.startsWith('client') === true
  // The step of a client quotes the user's data, in which the name of a host means nothing.
  const hosts = timeline.hosts
    .map(({ name }) => name)
    .filter(name => name === actor || (!isOfClient && hasName(step.text, name)))
  const own = (event && requestFootprint(event)) ?? kafkaFootprint(step, event, { actor, origin, hosts }, run)
  // The steps of one request or operation belong together.
  const work = [
    ...stepExchange(step, run).messages.map(message => `message ${message}`),
    ...(step.told ?? []).map(index => `event ${index}`),
    ...(step.operation === null ? [] : [`operation ${invocationOf(step.operation, history)}`]),
  ]
  const isOfCode = actor !== undefined && (isOfClient ? !isOfLibrary(step, timeline) : own.uses.length === 0)
  const memory = actor === undefined ? [] : [memoryOf(actor)]
  return {
    actor,
    origin,
    uses: [...own.uses, ...hosts, ...work, ...(isOfCode ? memory : [])],
    changes: [
      ...own.changes,
      ...work,
      ...(event?.code === 'client-rebalance' || step.code === 'acknowledged' ? [] : memory),
    ],
  }
}

function invocationOf(operation: number, history: FootprintRun['history']): number {
  const { type, process } = history[operation] ?? {}
  if (type === 'invoke') return operation
  return history.findLast(one => one.index < operation && one.process === process)?.index ?? operation
}

/** A client library retries, gets acknowledgements and takes part in its group whatever the code does meanwhile. */
function isOfLibrary({ code, event: index }: StoryStep, { events }: Timeline): boolean {
  const event = events[index ?? -1]
  if (code === 'acknowledged' || event?.code === 'client-rebalance' || event?.code === 'client-retry') return true
  const isRetry = (at: number): boolean =>
    events[at]!.code === 'service-retries-send' && events[at]!.host === event!.host
  return event?.code === 'service-sent' && eventsAt(events, event.time).some(isRetry)
}

const OF_LEADERS: ReadonlySet<string> = new Set(['elected', 'isr', 'fenced'])

function kafkaFootprint(
  step: StoryStep,
  event: TimelineEvent | undefined,
  { actor = '', origin, hosts }: Pick<Footprint, 'actor' | 'origin'> & { readonly hosts: readonly string[] },
  { timeline, finding }: FootprintRun,
): Names {
  const about = [...(event?.about ?? []), ...(step.about ?? [])]
  const others = about.filter(name => !(name in timeline.partitions))
  const named = Object.keys(timeline.partitions).filter(name => about.includes(name) || hasName(step.text, name))
  // A producer is given only a topic, and a checker may leave it to the title of its finding to name the partition.
  const implied =
    origin === 'input' ? partitionsOfTopicIn(step.text, timeline) : step.isAdded ? [] : [finding?.key ?? []].flat()
  const partitions = named.length > 0 ? named : implied
  const sent = partitions.map(sentTo)
  const logs = partitions.map(logOf)
  const written = partitions.map(writtenTo)
  const leaders = partitions.map(leaderOf)
  const { code } = step
  if (code === 'elected' || OF_LEADERS.has(event?.kind ?? '')) {
    const replicas = [...hosts, ...(event?.involved ?? [])].map(replicaOn)
    // Each broker's session expires by itself.
    const uses =
      event?.code === 'broker-fenced'
        ? replicas.filter(name => name !== replicaOn(actor))
        : [...leaders, ...replicas, ...others]
    return { uses, changes: [...leaders, ...(named.length > 0 ? [] : replicas)] }
  }
  if (code === 'acknowledged' || code === 'output-written') return { uses: leaders, changes: [] }
  if (isRead(step, event))
    return { uses: [...sent, ...logs, ...leaders, ...others, ...groupsOf(actor, timeline)], changes: [] }
  if (event?.kind === 'group' || event?.kind === 'committed-offset' || code === 'committed') {
    // The commits of a group for different partitions are independent of each other.
    const offsets = partitions.map(name => `offset of ${name}`)
    const isCommit = event?.kind !== 'group'
    const groups = [...others, ...groupsOf(actor, timeline)]
    const delivered = event?.code === 'share-records' ? [...sent, ...logs, ...leaders] : isCommit ? logs : []
    const moved = event === undefined ? [] : movedStateOf(others, event, timeline).map(leaderOf)
    return { uses: [...groups, ...offsets, ...delivered, ...moved], changes: isCommit ? offsets : groups }
  }
  if (!actor.startsWith('client')) {
    const isLoss = code === 'record-lost' || event?.kind === 'truncated'
    const removed = code === 'record-removed' ? sent : []
    return {
      uses: [...(code === 'appended' ? [...written, replicaOn(actor)] : logs), ...leaders, ...others, ...removed],
      changes: [...logs, ...others, ...(isLoss ? [replicaOn(actor)] : written)],
    }
  }
  const isAppended = step.told?.some(index => timeline.events[index]?.kind === 'appended') === true
  // A send is one of its producer's attempts to write to this partition.
  const attempts = partitions.map(name => `${actor} sends to ${name}`)
  const isRetry = isOfLibrary(step, timeline)
  return {
    uses: [
      ...leaders,
      ...others,
      ...(isRetry ? attempts : step.isAdded ? [] : [...logs, ...groupsOf(actor, timeline)]),
      ...(isAppended ? logs : []),
    ],
    changes: [...sent, ...attempts, ...others, ...(isAppended ? [...logs, ...written] : [])],
  }
}

/** The partitions with the state of these groups that the event's coordinator has taken over after an election. */
function movedStateOf(names: readonly string[], { host, row }: TimelineEvent, timeline: Timeline): string[] {
  const count = Object.keys(timeline.partitions).filter(name => name.startsWith(`${OFFSETS_TOPIC}-`)).length
  const numbers = names.filter(name => name in timeline.groups).map(id => partitionForId(id, count))
  return timeline.events.flatMap(one => {
    if (one.code !== 'coordinator-loaded' || one.host !== host || one.row > row) return []
    const { topic, partition, coordinatorEpoch } = one.fields
    return topic === OFFSETS_TOPIC && coordinatorEpoch > 0 && numbers.includes(partition) ? `${topic}-${partition}` : []
  })
}

/** The footprint of a statement or an HTTP call, whose event is about no partition. */
function requestFootprint({ code, fields, kind }: TimelineEvent): Names | undefined {
  if (code === 'service-called') {
    const endpoint = hostOf(`${fields.method} ${fields.url}`)
    return { uses: [endpoint], changes: [endpoint] }
  }
  if (code !== 'service-queried')
    return kind === 'database' ? { uses: [DATABASE], changes: code === 'database-read' ? [] : [DATABASE] } : undefined
  if (fields.place !== undefined) return { uses: [DATABASE], changes: fields.place === null ? [] : [DATABASE] }
  const { reads, writes, locks } = fields.access ?? accessOf(fields.sql)
  const tables = (names: readonly string[]): string[] => names.map(name => `table ${name}`)
  // A read that locks rows makes others wait for them, or pass them.
  const locked = (locks ? [...reads, ...writes] : writes).map(name => `locks on ${name}`)
  return { uses: [DATABASE, ...tables([...reads, ...writes]), ...locked], changes: [...tables(writes), ...locked] }
}

/** A pipeline begins an output when it has read the input. */
const isRead = ({ code }: StoryStep, event: TimelineEvent | undefined): boolean =>
  event?.kind === 'polled' || code === 'read' || ['final-read', 'output-begun', 'record-missed'].includes(code)

/** An input is a record, a request or an operation that the trial has generated. */
function isInput(step: StoryStep, story: readonly StoryStep[], { timeline, history }: FootprintRun): boolean {
  const { code, operation, event } = step
  if (code === 'invoked' || timeline.events[event ?? -1]?.code === 'service-requested') return true
  const { type, f } = history[operation ?? -1] ?? {}
  // The history of a pipeline records its inputs, and also its outputs, which the pipeline makes by itself.
  if (f === 'input') return true
  // A checker's step about a read tells its result.
  const isResult = f === 'read' && !step.isAdded
  const isInvocation = type === 'invoke' && f !== 'output' && code !== 'returned' && !isResult
  return isInvocation && story.find(other => other.operation === operation) === step
}

const partitionsOfTopicIn = (text: string, { partitions }: Timeline): string[] =>
  Object.keys(partitions).filter(name => hasName(text, name.slice(0, name.lastIndexOf('-'))))
