/**
 * Compares acknowledged topics and configurations with the final description of the cluster. Only descriptions with
 * `drain: true` count as final. They are requested in the drain, the last phase of a trial, after all faults have
 * healed; earlier responses may come from an older metadata image of a broker.
 *
 * describe-topics    ok: {topic: partitions, ...}            all existing topics
 * describe-configs   invoke: topic; ok: [topic, {name: value}]
 *
 * Partitions are only ever added: a topic has at least as many as any acknowledged change gave it.
 *
 * A client or broker that gets no response sends a change again, and the first request may arrive late, after other
 * changes were acknowledged. So a configuration may end at any requested value that did not fail, and a topic that may
 * have been deleted at any time is not checked. But once a change is acknowledged, the value from before all changes
 * must not come back.
 */
import type { EvidenceByAnomaly } from '../../evidence/evidence.ts'
import type { Json, Process } from '../../../src/history/operation.ts'
import type { FindingBody, FindingCollector } from '../../finding-collector.ts'
import type { Story } from '../story.ts'
import type { PlacedOperation } from '../timeline.ts'

const CHANGES: readonly string[] = ['create-topic', 'delete-topic', 'alter-config', 'create-partitions']
/** A broker forwards a deletion again after a failover of the controller, and then gets these for its own deletion. */
const GONE: readonly string[] = ['UNKNOWN_TOPIC_ID', 'UNKNOWN_TOPIC_OR_PARTITION']

interface Change {
  readonly f: string
  readonly value: Fields
  readonly invoked: number
  completed: number
  outcome: 'open' | 'ok' | 'fail'
}

interface Fields {
  readonly [name: string]: Json
}

/** The latest final description, and its place in the history. */
interface Description {
  readonly at: number
  readonly entries: Fields
}

export function findLostMetadata(operations: readonly PlacedOperation[], story: Story, found: FindingCollector): void {
  const metadata = new MetadataHistory(operations)
  for (const all of metadata.changes.values()) {
    const changes = all.filter(({ outcome }) => outcome !== 'fail')
    const acknowledged = changes.filter(({ f, outcome }) => outcome === 'ok' && f !== 'delete-topic')
    // Partitions are never removed, so the largest acknowledged number must remain, whichever change was the last.
    const last = acknowledged[0]?.f === 'create-partitions' ? mostPartitions(acknowledged) : acknowledged.at(-1)
    if (last === undefined || metadata.mayBeDeleted(topicOf(last))) continue
    const loss = last.f === 'alter-config' ? lostConfig(last, changes, metadata) : lostPartitions(last, metadata)
    if (loss !== undefined) found.add('lost-metadata', () => describeLoss(loss, story))
  }
}

/** The changes that clients requested, and the final descriptions of the cluster. */
class MetadataHistory {
  /** By changed object: a topic, its partitions or one of its configurations. */
  readonly changes = new Map<string, Change[]>()
  topics: Description | undefined
  /** By topic. */
  readonly configs = new Map<string, Description>()
  private readonly open = new Map<Process, Change>()

  constructor(operations: readonly PlacedOperation[]) {
    for (const placed of operations) {
      if (CHANGES.includes(placed.operation.f)) this.takeChange(placed)
      else if (placed.operation['drain'] === true && placed.operation.type === 'ok') this.takeDescription(placed)
    }
  }

  mayBeDeleted(topic: string): boolean {
    const changes = this.changes.get(`topic ${topic}`)
    return changes?.some(({ f, outcome }) => f === 'delete-topic' && outcome !== 'fail') === true
  }

  private takeChange({ at, operation: { f, type, value, process, error } }: PlacedOperation): void {
    if (type === 'invoke' && isObject(value)) {
      const change: Change = { f, value, invoked: at, completed: -1, outcome: 'open' }
      this.open.set(process, change)
      const subject = subjectOf(change)
      const changes = this.changes.get(subject)
      if (changes === undefined) this.changes.set(subject, [change])
      else changes.push(change)
      return
    }
    const change = this.open.get(process)
    if (change === undefined) return
    this.open.delete(process)
    change.completed = at
    const mayHaveDeleted = f === 'delete-topic' && GONE.includes(String(error))
    if (type === 'ok' || (type === 'fail' && !mayHaveDeleted)) change.outcome = type
  }

  private takeDescription({ at, operation: { f, value } }: PlacedOperation): void {
    if (f === 'describe-topics' && isObject(value)) this.topics = { at, entries: value }
    else if (f === 'describe-configs' && Array.isArray(value)) {
      const [topic, entries] = value as readonly Json[]
      if (entries !== undefined && isObject(entries)) this.configs.set(String(topic), { at, entries })
    }
  }
}

/** An acknowledged change that the final description contradicts. */
interface Loss {
  readonly change: Change
  /** Place of the description. */
  readonly seenAt: number
  readonly title: string
  readonly evidence: EvidenceByAnomaly['lost-metadata']
  readonly contradiction: string
}

/** The topic does not exist, or has too few partitions. */
function lostPartitions(change: Change, { topics }: MetadataHistory): Loss | undefined {
  if (topics === undefined) return undefined
  const topic = topicOf(change)
  const partitions = Object.hasOwn(topics.entries, topic) ? topics.entries[topic] : undefined
  const wanted = change.value['partitions']
  const isLacking = typeof wanted === 'number' && typeof partitions === 'number' && partitions < wanted
  if (partitions !== undefined && !isLacking) return undefined
  const requested = change.f === 'create-topic' ? 'created' : `given ${wanted as number} partitions`
  const state = isLacking ? `has ${partitions} of ${wanted} partitions` : 'does not exist'
  return {
    change,
    seenAt: topics.at,
    title: `Topic ${topic} was ${requested} and ${state}.`,
    evidence: { topic, wanted: wanted ?? null, found: partitions ?? null },
    contradiction: `Topic ${topic} exists, because its creation was acknowledged; however, in the end it ${state}.`,
  }
}

/** `changes`: all changes of the configuration that may have happened. */
function lostConfig(change: Change, changes: readonly Change[], { configs }: MetadataHistory): Loss | undefined {
  const topic = topicOf(change)
  const described = configs.get(topic)
  if (described === undefined) return undefined
  const name = String(change.value['name'])
  const actual = Object.hasOwn(described.entries, name) ? described.entries[name]! : null
  if (changes.some(({ value }) => value['value'] === actual)) return undefined
  const wanted = String(change.value['value'])
  return {
    change,
    seenAt: described.at,
    title: `${name} of ${topic} was set to ${wanted}, but is ${String(actual)}.`,
    evidence: { topic, name, wanted, found: actual },
    contradiction:
      `${name} of ${topic} is ${wanted}, because the change was acknowledged, or another requested value; however, ` +
      `in the end it is ${String(actual)}.`,
  }
}

function describeLoss(
  { change, seenAt, title, evidence, contradiction }: Loss,
  story: Story,
): FindingBody<'lost-metadata'> {
  return {
    title,
    evidence,
    steps: story.ordered(
      story.step(change.invoked, `${story.who(change.invoked)} requests ${change.f} ${topicOf(change)}.`),
      story.step(change.completed, 'The request is acknowledged.'),
      ...story.faultsBetween(change.invoked, seenAt, 3),
      story.step(seenAt, `${story.who(seenAt)} requests the description of the cluster: ${title}`),
    ),
    contradiction,
  }
}

function topicOf({ value }: Change): string {
  return String(value['topic'])
}

function subjectOf(change: Change): string {
  if (change.f === 'create-partitions') return `partitions ${topicOf(change)}`
  if (change.f === 'alter-config') return `config ${topicOf(change)} ${String(change.value['name'])}`
  return `topic ${topicOf(change)}`
}

function mostPartitions(changes: readonly Change[]): Change {
  return changes.reduce((most, change) =>
    Number(change.value['partitions']) > Number(most.value['partitions']) ? change : most,
  )
}

function isObject(value: Json): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
