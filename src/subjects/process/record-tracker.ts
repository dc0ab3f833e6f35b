/**
 * Follows the records of a run through the service: the messages that have concerned each, and
 * whether its offsets are committed. It only decides when to inject a fault and how long to wait, and judges nothing.
 */
import { partitionName } from '../../base/partition-name.ts'
import type { Micros } from '../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../sim-api/observation.ts'
import type { PortProtocol } from '../../service/definition/definition.ts'
import type { Step } from '../../service/injection/step.ts'
import type { RequestOutcome } from '../../service/workload/experiment-state.ts'

export interface Passed extends Pick<Step, 'program' | 'isInternal'> {
  /** Such as `before OffsetCommit`. */
  readonly point: string
  readonly kind: Step['kind']
  readonly protocol: PortProtocol
  readonly acks: number | undefined
  readonly sink?: string | undefined
  readonly host: string
  readonly time: Micros
  /** The message has no id, and came while the record was being processed. */
  readonly isByTime?: true
}

/** How a step of the input is sent, if it is no single record. */
export interface StepOrigin {
  readonly isRequest?: boolean
  /** It is a call of the API, which needs no write. */
  readonly isCall?: boolean
  /** The id of the step of its entity that must succeed first. */
  readonly follows?: number | undefined
}

interface TrackedRecord extends StepOrigin {
  readonly feed: string
  passed: Passed[]
  /** By `topic-partition` the last offset that has its id. */
  readonly offsets: Map<string, number>
  committedAt?: Micros
  respondedAt?: Micros
}

const KINDS: readonly ObservationKind[] = ['offset-committed', 'transaction-state', 'group-state', 'service-responded']
const SETTLED_GROUP = /^(?:stable|empty|dead)$/i
const COMMITTED = /^after (?:OffsetCommit|EndTxn)/
const topicOf = (partition: string): string => partition.slice(0, partition.lastIndexOf('-'))

export class RecordTracker implements Observer {
  /** When something last happened to a record for the first time. */
  progressAt: Micros = 0
  /** By topic, the groups that have subscribed to it or have committed offsets of it. */
  readonly readers = new Map<string, Set<string>>()
  private readonly records = new Map<number, TrackedRecord>()
  /** By group and `topic-partition`. */
  private readonly committed = new Map<string, number>()
  /** By the id of a producer, the offsets of its open transaction. */
  private readonly pending = new Map<number, Map<string, number>>()
  private readonly rebalancing = new Set<string>()
  private readonly now: () => Micros
  /** Undefined until the request has ended. */
  readonly outcomeOf: (id: number) => RequestOutcome | undefined

  constructor(now: () => Micros, outcomeOf: RecordTracker['outcomeOf'] = () => undefined) {
    this.now = now
    this.outcomeOf = outcomeOf
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.includes(kind)
  }

  observe(event: Observation): void {
    if (event.kind === 'service-responded') {
      this.progressAt = this.now()
      // Final reads are not followed.
      if (this.has(event.id)) this.records.get(event.id)!.respondedAt ??= this.now()
    } else if (event.kind === 'group-state') {
      if (SETTLED_GROUP.test(event.to)) this.rebalancing.delete(event.groupId)
      else this.rebalancing.add(event.groupId)
    } else if (event.kind === 'offset-committed') {
      const { groupId, producerId } = event
      const offsets = this.pending.get(producerId) ?? new Map<string, number>()
      for (const { topic, partition, offset } of event.offsets) {
        this.reads(groupId, topic)
        offsets.set(`${groupId} ${partitionName(topic, partition)}`, offset)
      }
      if (producerId >= 0) this.pending.set(producerId, offsets)
      else this.commit(offsets)
    } else if (event.kind === 'transaction-state' && event.state.startsWith('Complete')) {
      if (event.state === 'CompleteCommit') this.commit(this.pending.get(event.producerId) ?? [])
      this.pending.delete(event.producerId)
    }
  }

  get isRebalancing(): boolean {
    return this.rebalancing.size > 0
  }

  get hasCommits(): boolean {
    return this.committed.size > 0
  }

  readonly has = (id: number): boolean => this.records.has(id)

  get ids(): readonly number[] {
    return [...this.records.keys()]
  }

  add(id: number, feed: string, origin: StepOrigin = {}): void {
    this.records.set(id, { ...origin, feed, passed: [], offsets: new Map() })
    this.progressAt = this.now()
  }

  reads(group: string, topic: string): void {
    this.readers.set(topic, (this.readers.get(topic) ?? new Set<string>()).add(group))
  }

  liesAt(id: number, partition: string, offset: number): void {
    const offsets = this.records.get(id)?.offsets
    offsets?.set(partition, Math.max(offset, offsets.get(partition) ?? 0))
  }

  /** The first `topic-partition` in which the id was seen. */
  partitionOf(id: number): string | undefined {
    return this.records.get(id)?.offsets.keys().next().value
  }

  pass(id: number, passed: Omit<Passed, 'time'>): void {
    const record = this.records.get(id)!
    if (!record.passed.some(({ point }) => point === passed.point)) this.progressAt = this.now()
    record.passed.push({ ...passed, time: this.now() })
  }

  /** Replaces or drops messages that have passed. */
  revise(replace: (passed: Passed, id: number) => readonly Passed[]): void {
    for (const [id, record] of this.records) record.passed = record.passed.flatMap(passed => replace(passed, id))
  }

  passed(id: number): readonly Passed[] {
    return this.records.get(id)?.passed ?? []
  }

  feedOf(id: number): string {
    return this.records.get(id)!.feed
  }

  /** When the first offset after it was committed. */
  committedAt(id: number): Micros | undefined {
    return this.records.get(id)?.committedAt
  }

  respondedAt(id: number): Micros | undefined {
    return this.records.get(id)?.respondedAt
  }

  /**
   * When the service acknowledged what it is working on: a request, or a record that has come of it.
   * @param program one of several: the commits of the programs before it say nothing of its work
   */
  acknowledgedAt(id: number, program?: string): Micros | undefined {
    if (program === undefined)
      return this.consumersOf(id).size > 0 ? this.committedAt(id) : (this.respondedAt(id) ?? this.committedAt(id))
    const own = this.passed(id).filter(one => one.program === program)
    const fetch = own.findLastIndex(({ kind }) => kind === 'fetch')
    if (own[fetch]?.protocol === 'http') return this.respondedAt(id)
    return own.slice(fetch + 1).find(({ point }) => COMMITTED.test(point))?.time
  }

  /** The hosts that have fetched it from Kafka. */
  consumersOf(id: number): ReadonlySet<string> {
    const fetches = this.passed(id).filter(({ kind, protocol }) => kind === 'fetch' && protocol === 'kafka')
    return new Set(fetches.map(({ host }) => host))
  }

  /** It is a request that has arrived at an instance, and whose caller still waits. */
  awaitsResponse(id: number): boolean {
    return this.isRequest(id) && this.passed(id).length > 0 && this.outcomeOf(id) === undefined
  }

  /** The service does not try again. After it has accepted a request, it may still do so in the background. */
  isFinal(id: number): boolean {
    return this.isCommitted(id) && (!this.isRequest(id) || this.hasFailed(id) || this.committedAt(id) !== undefined)
  }

  /** The records that a commit of this offset would pass for the first time. */
  passedBy(group: string, partition: string, offset: number): readonly number[] {
    const from = this.committed.get(`${group} ${partition}`) ?? 0
    return this.ids.filter(id => {
      const own = this.records.get(id)!.offsets.get(partition)
      return own !== undefined && own >= from && own < offset
    })
  }

  isRequest(id: number): boolean {
    return this.records.get(id)!.isRequest === true
  }

  isCall(id: number): boolean {
    return this.records.get(id)!.isCall === true
  }

  /** It is a request that was not accepted, or a later step of that entity, which is then not sent. */
  hasFailed(id: number): boolean {
    const { follows, passed } = this.records.get(id)!
    const isRefused = (this.outcomeOf(id) ?? 'accepted') !== 'accepted'
    return isRefused || (follows !== undefined && passed.length === 0 && this.hasFailed(follows))
  }

  /** Also in the topics that the service writes for itself: Kafka Streams commits its input before it has a result. */
  isCommitted(id: number): boolean {
    const read = [...this.records.get(id)!.offsets].flatMap(([partition, offset]) =>
      [...(this.readers.get(topicOf(partition)) ?? [])].map(group => [`${group} ${partition}`, offset] as const),
    )
    const hasEnded = this.isRequest(id) ? this.outcomeOf(id) !== undefined : read.length > 0
    return (hasEnded || this.hasFailed(id)) && read.every(([key, offset]) => (this.committed.get(key) ?? 0) > offset)
  }

  /** The groups that have yet to commit the record, in its feed or in a topic that the service writes for itself. */
  groupsAwaitedBy(id: number): readonly string[] {
    const { feed, offsets } = this.records.get(id)!
    if (offsets.size === 0) return [...(this.readers.get(feed) ?? [])]
    return [...offsets].flatMap(([partition, offset]) =>
      [...(this.readers.get(topicOf(partition)) ?? [])].filter(
        group => (this.committed.get(`${group} ${partition}`) ?? 0) <= offset,
      ),
    )
  }

  private commit(offsets: Iterable<readonly [string, number]>): void {
    for (const [key, offset] of offsets) {
      if (offset > (this.committed.get(key) ?? 0)) this.progressAt = this.now()
      const blank = key.lastIndexOf(' ')
      for (const id of this.passedBy(key.slice(0, blank), key.slice(blank + 1), offset))
        this.records.get(id)!.committedAt ??= this.now()
      this.committed.set(key, offset)
    }
  }
}
