/**
 * Describes what happened to users' clients, as the steps of a finding of the user's own check. Kafka's clients do much
 * by themselves, such as leaving a group or continuing at another offset. Code that does not expect this is the most
 * frequent cause of such findings.
 */
import type { Finding, ObservedEvent, StepFact } from '../../../checkers/contract.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import type { Micros } from '../../base/time.ts'
import type { Observation, ObservationKind, ObservationOf, Observer } from '../../simulator/api/observation.ts'

const KINDS: readonly ObservationKind[] = [
  'client-call-failed',
  'client-position-reset',
  'client-rebalance',
  'mark',
  'topic-created',
  'topic-deleted',
]
const MAX_STEPS = 7

interface Step {
  readonly text: string
  readonly time: Micros
  /** The first of its events. */
  readonly event: ObservedEvent
  readonly fact?: StepFact
  readonly about: readonly string[]
  count: number
}

/** The code and the fields of an event that has become a step. */
function factOf(event: Observation, client: string): StepFact | undefined {
  switch (event.kind) {
    case 'client-call-failed':
      return event.call === 'commit' ? { code: 'commit-failed', client, error: event.error } : undefined
    case 'client-rebalance':
      return { code: 'partitions-lost', client, group: event.groupId }
    case 'mark':
      return { code: 'left-group', client }
    case 'client-position-reset': {
      if (event.reason === 'truncation' || (event.reason === 'initial' && event.hasNoGroup)) return undefined
      const code = event.reason === 'initial' ? 'no-committed-offset' : 'offset-out-of-range'
      return { code, partition: partitionName(event.topic, event.partition) }
    }
    default:
      return undefined
  }
}

/** The partitions, the topic or the group that an event concerns. */
function namesIn(event: Observation): readonly string[] {
  if (event.kind === 'client-position-reset') return [partitionName(event.topic, event.partition)]
  if (event.kind === 'client-rebalance')
    return [event.groupId, ...event.partitions.map(({ topic, partition }) => partitionName(topic, partition))]
  return 'topic' in event && typeof event.topic === 'string' ? [event.topic] : []
}

export class ClientEvents implements Observer {
  private readonly describe: (host: string) => string
  /** The steps so far, by text; a repeated text is only counted. */
  private readonly seen = new Map<string, Step>()
  /** Partitions of which a client has begun to read, as `host topic-partition`. */
  private readonly begun = new Set<string>()
  /** Id -> name of deleted topics. Every controller reports a deletion, but it is one step. */
  private readonly deleted = new Map<string, string>()
  /** Ids of created topics, for the same reason. */
  private readonly created = new Set<string>()

  constructor(describe: (host: string) => string) {
    this.describe = describe
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.includes(kind)
  }

  observe(event: Observation, node: string, _incarnation: number, time: number): void {
    const text = this.textOf(event, node)
    if (text === undefined) return
    const fact = factOf(event, node)
    const known = this.seen.get(text)
    if (known === undefined)
      this.seen.set(text, {
        text,
        time,
        event: { kind: event.kind, host: node },
        ...(fact && { fact }),
        about: namesIn(event),
        count: 1,
      })
    else known.count++
  }

  /** The first `MAX_STEPS` different texts, in the order of their first events. */
  get steps(): Finding['steps'] {
    return [...this.seen.values()]
      .slice(0, MAX_STEPS)
      .map(({ count, text, ...step }) => ({ text: count === 1 ? text : `${text} (${count} times)`, ...step }))
  }

  private textOf(event: Observation, node: string): string | undefined {
    switch (event.kind) {
      case 'client-call-failed': {
        const outcome = event.definite ? '' : '; it may have happened all the same'
        const to = event.topic === undefined ? '' : ` to topic ${event.topic}`
        return `A ${event.call} of ${this.describe(node)}${to} failed: ${event.error}${outcome}.`
      }
      case 'client-position-reset':
        return this.resetText(event, node)
      case 'client-rebalance': {
        if (event.change !== 'lost' || event.partitions.length === 0) return undefined
        const partitions = event.partitions.map(({ topic, partition }) => partitionName(topic, partition))
        return (
          `${this.describe(node)} lost ${partitions.join(', ')} to its group ${event.groupId}, and may not commit ` +
          `for ${partitions.length === 1 ? 'it' : 'them'} any more.`
        )
      }
      case 'topic-deleted':
        if (this.deleted.has(event.topicId)) return undefined
        this.deleted.set(event.topicId, event.topic)
        return `Topic ${event.topic} is deleted.`
      case 'topic-created':
        if (this.created.has(event.topicId)) return undefined
        this.created.add(event.topicId)
        return [...this.deleted.values()].includes(event.topic)
          ? `Topic ${event.topic} is created again: its offsets begin at 0.`
          : undefined
      case 'mark':
        return event.name === 'consumer-left-for-slow-poll'
          ? `${this.describe(node)} left its group: more than max.poll.interval.ms passed between two polls.`
          : undefined
      default:
        return undefined
    }
  }

  private resetText(
    { topic, partition, from, to, reason, strategy, hasNoGroup }: ObservationOf<'client-position-reset'>,
    node: string,
  ): string | undefined {
    const name = partitionName(topic, partition)
    const client = this.describe(node)
    const setting = strategy === undefined ? 'auto.offset.reset' : `auto.offset.reset=${strategy}`
    if (reason === 'truncation')
      return `${client} went back in ${name} from offset ${from} to ${to}: the log was truncated.`
    if (reason === 'out-of-range')
      return `${client} went from offset ${from} of ${name} to ${to} (${setting}), since ${from} is not in the log.`
    if (hasNoGroup) return to === 0 ? undefined : `${client} began ${name} at offset ${to} (${setting}).`
    const isFirst = !this.begun.has(`${node} ${name}`)
    this.begun.add(`${node} ${name}`)
    // A new reader is expected to begin with the first record, so this explains nothing.
    return isFirst && to === 0
      ? undefined
      : `${client} began ${name} at offset ${to} (${setting}), since its group has no committed offset there.`
  }
}
