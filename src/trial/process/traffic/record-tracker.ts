/**
 * Follows the input records of a run through the real processes: which requests and responses (messages) have concerned
 * each record, and whether its offsets are committed. This only decides when to inject a fault and how long to wait,
 * and gives no verdict. HTTP requests of the input are tracked like records.
 */
import { type ReadRecord, sendIdOf } from '../../../../workloads/clients/records.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Micros } from '../../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../../simulator/api/observation.ts'
import type { PortProtocol } from '../../../service/definition/definition.ts'
import type { ServiceMessage } from '../../../service/hosting/injection/service-message.ts'
import type { RequestOutcome } from '../../../service/hosting/workload/experiment-state.ts'
import type { StepLabel } from '../../../service/hosting/injection/step-labels.ts'

/** A request or response that concerned a record, and has passed between a process and a server. */
export interface TrackedMessage extends Pick<
  ServiceMessage,
  'program' | 'isInternal' | 'inTransaction' | 'endsTransaction' | 'isUnchanged' | 'scope'
> {
  /** The name of the injection point, such as `before OffsetCommit`. */
  readonly point: string
  readonly kind: ServiceMessage['kind']
  readonly protocol: PortProtocol
  readonly acks: number | undefined
  readonly sink?: string | undefined
  readonly host: string
  readonly time: Micros
  /** Set if the message has no id, and was attributed to the record because it came during the record's processing. */
  readonly isAttributedByTime?: true
}

/** Describes input that is not a plain record: an HTTP request, or a step in the life of an entity. */
export interface InputDescription extends Partial<StepLabel> {
  readonly isRequest?: boolean
  /** Whether the request is a call of the definition's `api`, which need not cause a write. */
  readonly isApiCall?: boolean
  /** The id of the earlier step of the same entity that must succeed first. */
  readonly follows?: number | undefined
}

interface TrackedRecord extends InputDescription {
  /** The topic or route to which the input was sent. */
  readonly feed: string
  messages: TrackedMessage[]
  /** The last offset that contains the record's id, for each `topic-partition`. */
  readonly offsets: Map<string, number>
  committedAt?: Micros
  respondedAt?: Micros
}

const OBSERVED_KINDS: readonly ObservationKind[] = [
  'offset-committed',
  'transaction-state',
  'group-state',
  'service-responded',
]
const SETTLED_GROUP = /^(?:stable|empty|dead)$/i
const COMMIT_RESPONSE = /^after (?:OffsetCommit|EndTxn)/
const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

export class RecordTracker implements Observer {
  /** When something last happened to a record for the first time. */
  lastProgressAt: Micros = 0
  /** Whether the run has an input variant, whose records and messages may name only their entity. */
  hasVariant = false
  /** When a Kafka Streams application first joined its group. */
  streamsJoinedAt: Micros | undefined = undefined
  /** By topic, the groups that have subscribed to it or have committed offsets of it. */
  readonly groupsByTopic = new Map<string, Set<string>>()
  private readonly records = new Map<number, TrackedRecord>()
  /** The ids of the steps of each entity that is made from samples, by its number. */
  private readonly entities = new Map<number, readonly number[]>()
  /** The committed offsets, keyed by group and `topic-partition`. */
  private readonly committed = new Map<string, number>()
  /** The offsets in each producer's open transaction, keyed by the producer id. */
  private readonly uncommittedByProducer = new Map<number, Map<string, number>>()
  /** The groups that are rebalancing. */
  private readonly rebalancing = new Set<string>()
  private readonly now: () => Micros
  /** Returns the outcome of an HTTP request, or undefined until the request has ended. */
  readonly outcomeOf: (id: number) => RequestOutcome | undefined

  constructor(now: () => Micros, outcomeOf: RecordTracker['outcomeOf'] = () => undefined) {
    this.now = now
    this.outcomeOf = outcomeOf
  }

  wants(kind: ObservationKind): boolean {
    return OBSERVED_KINDS.includes(kind)
  }

  observe(event: Observation): void {
    if (event.kind === 'service-responded') {
      this.lastProgressAt = this.now()
      // The final reads of an API are not tracked, so their ids are unknown here.
      if (this.has(event.id)) this.records.get(event.id)!.respondedAt ??= this.now()
    } else if (event.kind === 'group-state') {
      if (SETTLED_GROUP.test(event.to)) this.rebalancing.delete(event.groupId)
      else this.rebalancing.add(event.groupId)
    } else if (event.kind === 'offset-committed') {
      const { groupId, producerId } = event
      const offsets = this.uncommittedByProducer.get(producerId) ?? new Map<string, number>()
      for (const { topic, partition, offset } of event.offsets) {
        this.noteSubscription(groupId, topic)
        offsets.set(`${groupId} ${partitionName(topic, partition)}`, offset)
      }
      if (producerId >= 0) this.uncommittedByProducer.set(producerId, offsets)
      else this.commit(offsets)
    } else if (event.kind === 'transaction-state' && event.state.startsWith('Complete')) {
      if (event.state === 'CompleteCommit') this.commit(this.uncommittedByProducer.get(event.producerId) ?? [])
      this.uncommittedByProducer.delete(event.producerId)
    }
  }

  get isRebalancing(): boolean {
    return this.rebalancing.size > 0
  }

  get hasStreams(): boolean {
    return this.streamsJoinedAt !== undefined
  }

  noteStreamsJoin(): void {
    this.streamsJoinedAt ??= this.now()
  }

  get hasCommits(): boolean {
    return this.committed.size > 0
  }

  readonly has = (id: number): boolean => this.records.has(id)

  readonly hasEntity = (number: number): boolean => this.entities.has(number)

  get hasEntityNumbers(): boolean {
    return this.hasVariant || this.entities.size > 0
  }

  entityOf(id: number): number | undefined {
    return this.records.get(id)?.entity
  }

  /** The index of a step in its entity. It is 0 for all input but entities that are made from sample records. */
  stepIndexOf(id: number): number {
    return this.entities.get(this.entityOf(id) ?? NaN)?.indexOf(id) ?? 0
  }

  fetchedStepsOf(entity: number | undefined): readonly number[] {
    return this.entities.get(entity ?? NaN)?.filter(id => this.messagesOf(id).length > 0) ?? []
  }

  labelOf(id: number): StepLabel {
    const { content, sample, entity } = this.records.get(id)!
    return { id, kind: this.kindOf(id), content, sample, entity, mayBeFiltered: this.mayBeFiltered(id) }
  }

  kindOf(id: number): string {
    return this.records.get(id)!.kind ?? this.feedOf(id)
  }

  mayBeFiltered(id: number): boolean {
    return this.records.get(id)!.mayBeFiltered === true
  }

  /** Reads the id from the headers of an input record, whose value may name only its entity. */
  idsInHeaders(record: Pick<ReadRecord, 'headers'>): readonly number[] {
    const id = this.hasEntityNumbers ? sendIdOf(record) : undefined
    return id !== undefined && this.has(FIRST_ID + id) ? [FIRST_ID + id] : []
  }

  get ids(): readonly number[] {
    return [...this.records.keys()]
  }

  /** Registers a record or request that is about to be sent. */
  add(id: number, feed: string, description: InputDescription = {}): void {
    this.records.set(id, { ...description, feed, messages: [], offsets: new Map() })
    const { entity } = description
    if (entity !== undefined) this.entities.set(entity, [...(this.entities.get(entity) ?? []), id])
    this.lastProgressAt = this.now()
  }

  noteSubscription(group: string, topic: string): void {
    this.groupsByTopic.set(topic, (this.groupsByTopic.get(topic) ?? new Set<string>()).add(group))
  }

  /**
   * Notes that a partition holds a record with this id at this offset.
   * @param id may be the number of an entity, whose latest step then waits for the commit of this offset
   */
  noteOffset(id: number, partition: string, offset: number): void {
    const offsets = this.records.get(this.fetchedStepsOf(id).at(-1) ?? id)?.offsets
    offsets?.set(partition, Math.max(offset, offsets.get(partition) ?? 0))
  }

  /** Notes that the groups have begun to read after this record. All waits treat that like a commit. */
  markSkipped(id: number, partition: string, offset: number): void {
    this.noteOffset(id, partition, offset)
    const keys = [...(this.groupsByTopic.get(topicOf(partition)) ?? [])].map(group => `${group} ${partition}`)
    this.commit(keys.map(key => [key, Math.max(offset + 1, this.committed.get(key) ?? 0)] as const))
  }

  /** The first `topic-partition` in which the id was seen. */
  partitionOf(id: number): string | undefined {
    return this.records.get(id)?.offsets.keys().next().value
  }

  addMessage(id: number, message: Omit<TrackedMessage, 'time'>): void {
    const record = this.records.get(id)!
    if (!record.messages.some(({ point }) => point === message.point)) this.lastProgressAt = this.now()
    record.messages.push({ ...message, time: this.now() })
  }

  /** Replaces or drops messages that have passed. */
  reviseMessages(replace: (message: TrackedMessage, id: number) => readonly TrackedMessage[]): void {
    for (const [id, record] of this.records) record.messages = record.messages.flatMap(message => replace(message, id))
  }

  messagesOf(id: number): readonly TrackedMessage[] {
    return this.records.get(id)?.messages ?? []
  }

  feedOf(id: number): string {
    return this.records.get(id)!.feed
  }

  /** When a commit first covered the record. */
  committedAt(id: number): Micros | undefined {
    return this.records.get(id)?.committedAt
  }

  respondedAt(id: number): Micros | undefined {
    return this.records.get(id)?.respondedAt
  }

  /**
   * When the service acknowledged its work: by the response to a request, or by the commit of a record.
   * @param program limits this to one of several programs, since the commits of the others say nothing of its work
   */
  acknowledgedAt(id: number, program?: string): Micros | undefined {
    if (program === undefined)
      return this.consumersOf(id).size > 0 ? this.committedAt(id) : (this.respondedAt(id) ?? this.committedAt(id))
    const own = this.messagesOf(id).filter(one => one.program === program)
    const fetch = own.findLastIndex(({ kind }) => kind === 'fetch')
    if (own[fetch]?.protocol === 'http') return this.respondedAt(id)
    return own.slice(fetch + 1).find(({ point }) => COMMIT_RESPONSE.test(point))?.time
  }

  /** The hosts that have fetched the record from Kafka. */
  consumersOf(id: number): ReadonlySet<string> {
    const fetches = this.messagesOf(id).filter(({ kind, protocol }) => kind === 'fetch' && protocol === 'kafka')
    return new Set(fetches.map(({ host }) => host))
  }

  /** Whether this is a request that has arrived at an instance, and whose caller still waits. */
  awaitsResponse(id: number): boolean {
    return this.isRequest(id) && this.messagesOf(id).length > 0 && this.outcomeOf(id) === undefined
  }

  /** Whether the service is finished with this input. It may still work on an accepted request in the background. */
  isFinished(id: number): boolean {
    return this.isCommitted(id) && (!this.isRequest(id) || this.hasFailed(id) || this.committedAt(id) !== undefined)
  }

  /** Lists the records that a commit of this offset would cover for the first time. */
  coveredBy(group: string, partition: string, offset: number): readonly number[] {
    const from = this.committed.get(`${group} ${partition}`) ?? 0
    return this.ids.filter(id => {
      const own = this.records.get(id)!.offsets.get(partition)
      return own !== undefined && own >= from && own < offset
    })
  }

  isRequest(id: number): boolean {
    return this.records.get(id)!.isRequest === true
  }

  isApiCall(id: number): boolean {
    return this.records.get(id)!.isApiCall === true
  }

  /** Whether this is a request that was not accepted, or a later step of the same entity, which is then not sent. */
  hasFailed(id: number): boolean {
    const { follows, messages } = this.records.get(id)!
    const isRefused = (this.outcomeOf(id) ?? 'accepted') !== 'accepted'
    return isRefused || (follows !== undefined && messages.length === 0 && this.hasFailed(follows))
  }

  /**
   * Whether the record is committed in every topic in which its id was seen. Internal topics count too, because Kafka
   * Streams commits its input before it has a result.
   */
  isCommitted(id: number): boolean {
    const offsetsToCommit = [...this.records.get(id)!.offsets].flatMap(([partition, offset]) =>
      [...(this.groupsByTopic.get(topicOf(partition)) ?? [])].map(group => [`${group} ${partition}`, offset] as const),
    )
    // A request needs no offset, but must have ended. A record must be in a topic that some group reads.
    const hasEnded = this.isRequest(id) ? this.outcomeOf(id) !== undefined : offsetsToCommit.length > 0
    return (
      (hasEnded || this.hasFailed(id)) &&
      offsetsToCommit.every(([key, offset]) => (this.committed.get(key) ?? 0) > offset)
    )
  }

  /** The groups that have yet to commit the record, in its feed or in a topic that the service writes for itself. */
  groupsAwaitedBy(id: number): readonly string[] {
    const { feed, offsets } = this.records.get(id)!
    if (offsets.size === 0) return [...(this.groupsByTopic.get(feed) ?? [])]
    return [...offsets].flatMap(([partition, offset]) =>
      [...(this.groupsByTopic.get(topicOf(partition)) ?? [])].filter(
        group => (this.committed.get(`${group} ${partition}`) ?? 0) <= offset,
      ),
    )
  }

  private commit(offsets: Iterable<readonly [string, number]>): void {
    for (const [key, offset] of offsets) {
      if (offset > (this.committed.get(key) ?? 0)) this.lastProgressAt = this.now()
      const separator = key.lastIndexOf(' ')
      for (const id of this.coveredBy(key.slice(0, separator), key.slice(separator + 1), offset))
        this.records.get(id)!.committedAt ??= this.now()
      this.committed.set(key, offset)
    }
  }
}
