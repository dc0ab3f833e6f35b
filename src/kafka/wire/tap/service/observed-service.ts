/**
 * Observes what passes between brokers and a service that runs unmodified: the records that it reads and writes, the
 * offsets that it commits, its transactions and its membership. These are the observations that our own clients make
 * themselves. Findings, triggers of faults and the story of a failure are built from them.
 */
import type { TopicPartition } from '../../../../base/names/partition-name.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { Decoded } from '../../../protocol/records/record-text.ts'
import { ZERO_UUID } from '../../../protocol/uuid.ts'
import type { NamedPartition } from '../log-names.ts'
import type { ConnectionTap, Subscriber } from '../tap.ts'
import { ObservedCommits } from './observed-commits.ts'
import { ObservedMembers } from './observed-members.ts'
import { ObservedReads } from './observed-reads.ts'
import { ObservedSends } from './observed-sends.ts'
import { ObservedTransactions } from './observed-transactions.ts'
import { NO_LINE, type OfLine } from '../../../../simulator/api/observations/service.ts'

export interface ServiceSurroundings {
  readonly env: Env
  /** Undefined for a topic that never existed. */
  topicOf(topicId: string): string | undefined
  /**
   * Line of the user's code that led to what the service does now, if one is known. `call`: what the line must
   * contain, for requests that libraries also send by themselves. Called only for a trace.
   */
  line(call?: RegExp): OfLine
  /** The line that has subscribed to this topic, if its consumer begins at the end. */
  subscriptionOf?(topic: string): string | undefined
  /** Called only for a trace. */
  decoderOf?(topic: string): Decoded
}

/** What the observers of single requests share. */
export class ServiceContext {
  readonly env: Env
  private readonly surroundings: ServiceSurroundings

  constructor(surroundings: ServiceSurroundings) {
    this.surroundings = surroundings
    this.env = surroundings.env
  }

  /** Requests name topics by name or by id, as the version of the API demands. */
  partition({ name, topicId, partition }: NamedPartition): TopicPartition {
    return { topic: topicId === ZERO_UUID ? name : (this.surroundings.topicOf(topicId) ?? topicId), partition }
  }

  subscriptionOf(topic: string): string | undefined {
    return this.surroundings.subscriptionOf?.(topic)
  }

  decoderOf(topic: string): Decoded | undefined {
    return this.surroundings.decoderOf?.(topic)
  }

  line(call?: RegExp): OfLine {
    return this.env.isTraced ? this.surroundings.line(call) : NO_LINE
  }
}

/** One process of a service. The context of its subscribers is the broker. */
export class ObservedService {
  private readonly subscribers: readonly Subscriber<string>[]

  constructor(surroundings: ServiceSurroundings) {
    const { env } = surroundings
    const context = new ServiceContext(surroundings)
    const members = new ObservedMembers(context)
    let cause = -1
    this.subscribers = [
      // An observer may make its observation the cause of the request, and so of all that follows from it.
      { any: () => void (cause = env.cause), sent: () => void (env.cause = cause) },
      new ObservedReads(context),
      new ObservedSends(context),
      members,
      new ObservedCommits(context, members),
      new ObservedTransactions(context),
    ]
  }

  /** Subscribes to the tap of a connection to this broker. */
  follow(broker: string, tap: ConnectionTap): ConnectionTap {
    return tap.subscribe(broker, ...this.subscribers)
  }
}
