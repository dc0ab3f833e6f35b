/**
 * Tracks what the scripts of a user's workload have read and written. Scripts get the stop signal only when they have
 * nothing left to read, and a trial in which they read nothing proves nothing.
 *
 * A record counts as read at the next poll of its consumer, when the script has finished with it. Consumers of one
 * group share their input, and so do consumers without a group on one machine. Positions of a crashed process are
 * dropped, because the next owner of its partitions begins at the committed offsets. For the same reason, a group
 * member that has closed counts only as far as its group has committed.
 */
import { closest } from '../../../src/base/text/closest.ts'
import { partitionName, type TopicPartition } from '../../../src/base/names/partition-name.ts'
import type { ConsumerConfig } from '../../../src/config/client.ts'
import type { Micros } from '../../../src/base/time.ts'
import type { OffsetToCommit } from '../../../src/kafka/client/group/group-metadata.ts'
import type { LogEnd } from '../../contract.ts'
import { isRegExp } from '../../../src/base/runtime/built-ins.ts'

/** The part of a consumer that reports its positions. */
export interface Positions {
  readonly assignment: readonly TopicPartition[]
  currentPosition(topic: string, partition: number): number | undefined
  /** By partition, the offset after the last record that a poll has returned. */
  readonly returned?: ReadonlyMap<string, number>
  /** The script has asked the consumer for offsets, which may be its only purpose. */
  readonly hasFetchedOffsets?: boolean
}

interface Position {
  /** The offset after the records that the script has finished with; -1: unknown. */
  readonly next: number
  readonly topic: string
  readonly by: ReaderActivity
  /** `next` counts only when the group has committed this offset. Transaction markers may lie between the two. */
  readonly requiredCommit: number | undefined
}

const NO_POSITIONS: Positions = { assignment: [], currentPosition: () => undefined }

/** Consumers that share their input: a group, or the consumers without a group on one machine. */
interface Readers {
  /** Group or machine. */
  readonly name: string
  readonly hosts: Set<string>
  readonly topics: Set<string>
  readonly patterns: RegExp[]
  readonly isGroup: boolean
  /** By partition. */
  readonly positions: Map<string, Position>
  /** By partition, the last commit that was acknowledged. */
  readonly committed: Map<string, number>
  /** A member has ended before the group's first poll, for instance because `initTransactions` failed. */
  hasFailedToStart: boolean
  /** Consumers that are not closed. */
  readonly open: Set<ReaderActivity>
  hasPolled: boolean
  /** The first poll may come after the last record without being an error: auto.offset.reset=latest. */
  mayFindNothing: boolean
  records: number
  /**
   * Only for share groups, where members have no positions: when a poll last returned a record, or returned first.
   * Infinity: none has returned.
   */
  sharedAt?: Micros
}

/** The activity of one consumer. */
export class ReaderActivity {
  readonly host: string
  readonly consumer: Positions
  private readonly readers: Readers

  constructor(host: string, readers: Readers, consumer: Positions) {
    this.host = host
    this.readers = readers
    this.consumer = consumer
    readers.open.add(this)
  }

  get isOpen(): boolean {
    return this.readers.open.has(this)
  }

  shares(): void {
    this.readers.sharedAt ??= Infinity
  }

  subscribes(topics: readonly string[] | RegExp): void {
    const { readers } = this
    if (isRegExp(topics)) readers.patterns.push(new RegExp(`^(?:${topics.source})$`, topics.flags.replace('g', '')))
    else for (const topic of topics) readers.topics.add(topic)
  }

  polls(): void {
    this.readers.hasPolled = true
    this.readers.hasFailedToStart = false
    this.passes()
  }

  /** @param isStopping the script has got the stop signal, so it does not close in order to try again */
  closes(isStopping: boolean): void {
    const { hasPolled, isGroup } = this.readers
    this.ends()
    if (hasPolled) this.passes(isGroup && !isStopping ? this.consumer.returned : undefined)
  }

  /** The consumer is closed, or its process has ended. */
  ends(): void {
    const { readers, consumer } = this
    readers.open.delete(this)
    readers.hasFailedToStart ||= readers.isGroup && !readers.hasPolled && consumer.hasFetchedOffsets !== true
  }

  /** The script has finished with the records that this consumer has returned so far. */
  private passes(requiredCommits?: ReadonlyMap<string, number>): void {
    const { positions } = this.readers
    for (const [key, { by }] of positions) if (by === this) positions.delete(key)
    for (const { topic, partition } of this.consumer.assignment) {
      positions.set(partitionName(topic, partition), {
        next: this.consumer.currentPosition(topic, partition) ?? -1,
        topic,
        by: this,
        requiredCommit: requiredCommits?.get(partitionName(topic, partition)),
      })
    }
  }

  returns(records: number, now: Micros): void {
    const { readers } = this
    readers.records += records
    if (readers.sharedAt !== undefined && (records > 0 || readers.sharedAt === Infinity)) readers.sharedAt = now
  }
}

export class ScriptActivity {
  private readonly readers = new Map<string, Readers>()
  /** By machine: topics that its producers have sent to. */
  private readonly written = new Map<string, Set<string>>()
  /** Machines with a script that has created a client, begun a database transaction or recorded an operation. */
  private readonly active = new Set<string>()
  readonly transactionalIds = new Set<string>()
  /**
   * Scripts that were stopped because they ran on with nothing left to read, by their names in `clients` of the
   * workload. Value true: when it was stopped, the script awaited no promise of its ScriptContext.
   */
  readonly endless = new Map<string, boolean>()
  /** By machine: how many processes have started there. */
  private readonly processes = new Map<string, number>()

  /** Number of the newest process on this machine. */
  latestProcessOn(host: string): number {
    return this.processes.get(host) ?? 0
  }

  /** A new process starts on this machine. Returns its number. */
  starts(host: string): number {
    for (const { positions, hosts, open, isGroup } of this.readers.values()) {
      for (const [key, { by }] of positions) if (by.host === host) positions.delete(key)
      for (const reader of open) if (reader.host === host) reader.ends()
      // The new process may ask for the stop signal before it has joined its group again.
      if (!isGroup) hosts.delete(host)
    }
    const processNumber = this.latestProcessOn(host) + 1
    this.processes.set(host, processNumber)
    return processNumber
  }

  /** See ScriptSupervisor#acts. */
  acts(host: string): void {
    this.active.add(host)
  }

  writes(host: string, topic: string): void {
    const topics = this.written.get(host)
    if (topics === undefined) this.written.set(host, new Set([topic]))
    else topics.add(topic)
  }

  /** A commit of a consumer, or of a transaction with these offsets, was acknowledged. */
  commits(groupId: string, offsets: readonly OffsetToCommit[]): void {
    const committed = this.readers.get(`group ${groupId}`)?.committed
    for (const { topic, partition, offset } of offsets) committed?.set(partitionName(topic, partition), offset)
  }

  get writtenTopics(): ReadonlySet<string> {
    return new Set([...this.written.values()].flatMap(topics => [...topics]))
  }

  reader(
    host: string,
    { groupId, autoOffsetReset }: Pick<ConsumerConfig, 'groupId' | 'autoOffsetReset'>,
    consumer: Positions,
  ): ReaderActivity {
    const name = groupId === null ? `machine ${host}` : `group ${groupId}`
    let readers = this.readers.get(name)
    if (readers === undefined)
      this.readers.set(
        name,
        (readers = {
          name,
          hosts: new Set(),
          topics: new Set(),
          patterns: [],
          isGroup: groupId !== null,
          positions: new Map(),
          committed: new Map(),
          hasFailedToStart: false,
          open: new Set(),
          hasPolled: false,
          mayFindNothing: false,
          records: 0,
        }),
      )
    readers.hosts.add(host)
    readers.mayFindNothing ||= autoOffsetReset !== 'earliest'
    return new ReaderActivity(host, readers, consumer)
  }

  /** A member of a share group. Such groups have no positions, so they have read everything when no records come. */
  sharer(host: string, groupId: string): ReaderActivity {
    const reader = this.reader(host, { groupId: `${groupId} (shared)`, autoOffsetReset: 'earliest' }, NO_POSITIONS)
    reader.shares()
    return reader
  }

  /**
   * True when the consumers of this machine have read everything and no running client writes their input.
   * @param quietSince share groups must have got no record since then: records come again when their locks expire
   */
  hasReadAll(
    host: string,
    ends: Iterable<LogEnd>,
    isBusy: (host: string) => boolean,
    quietSince: Micros = Infinity,
  ): boolean {
    const own = [...this.readers.values()].filter(
      ({ hosts, hasPolled, hasFailedToStart, open }) =>
        (hasPolled || hasFailedToStart || open.size > 0) && hosts.has(host),
    )
    if (own.length === 0) return true
    if (own.some(({ sharedAt = -1, hasFailedToStart }) => hasFailedToStart || sharedAt > quietSince)) return false
    for (const { topic, partition, offset } of ends) {
      const key = partitionName(topic, partition)
      if (
        offset > 0 &&
        own.some(
          readers =>
            readers.sharedAt === undefined && reads(readers, topic, key) && finishedUpTo(readers, key) < offset,
        )
      )
        return false
    }
    // Scripts that feed each other do not count as writers, because each would wait for the other to end.
    return ![...this.written.keys()].some(
      other => other !== host && isBusy(other) && this.feeds(other, host) && !this.feeds(host, other),
    )
  }

  /** True when records from one machine can reach the other, directly or through other machines. */
  private feeds(from: string, to: string, seen: Set<string> = new Set()): boolean {
    seen.add(from)
    const topics = this.written.get(from) ?? []
    for (const topic of topics) {
      for (const readers of this.readers.values()) {
        if (!reads(readers, topic)) continue
        if (readers.hosts.has(to) || [...readers.hosts].some(host => !seen.has(host) && this.feeds(host, to, seen)))
          return true
      }
    }
    return false
  }

  get hasActed(): boolean {
    return this.active.size > 0
  }

  /**
   * Returns why a trial without failures proves nothing, or undefined.
   * @param known the topics that exist
   * @param hasRecords the topics had records to read
   */
  whyNothingRead(known: readonly string[], hasRecords: boolean): string | undefined {
    const idle = [...this.readers.values()].filter(({ hasPolled, records }) => hasPolled && records === 0)
    for (const readers of idle) {
      const named = new Set([...readers.topics, ...[...readers.positions.values()].map(({ topic }) => topic)])
      const absent = [...named].find(topic => !known.includes(topic))
      if (absent !== undefined) {
        const near = closest(absent, known)
        const hint = near === undefined ? `, there is ${known.join(', ')}` : `; did you mean '${near}'?`
        return `${readers.name} never read a record: topic '${absent}' does not exist${hint}`
      }
      const unmatched = readers.patterns.find(pattern => !known.some(topic => pattern.test(topic)))
      if (unmatched !== undefined) return `${readers.name} never read a record: no topic matches ${String(unmatched)}`
    }
    const hasUsed = this.written.size > 0 || [...this.readers.values()].some(({ records }) => records > 0)
    if (hasRecords && !hasUsed && idle.some(({ mayFindNothing }) => !mayFindNothing)) return 'no record was ever read'
    return undefined
  }
}

function finishedUpTo({ positions, committed }: Readers, key: string): number {
  const { next = -1, requiredCommit = -1 } = positions.get(key) ?? {}
  const offset = committed.get(key) ?? -1
  return offset >= requiredCommit ? next : offset
}

/** `key`: one partition of the topic; absent: any partition. */
function reads({ topics, patterns, positions, open }: Readers, topic: string, key?: string): boolean {
  if (topics.has(topic) || patterns.some(pattern => pattern.test(topic))) return true
  const isMeant = (one: TopicPartition): boolean =>
    one.topic === topic && (key === undefined || partitionName(one.topic, one.partition) === key)
  return (
    [...open].some(({ consumer }) => consumer.assignment.some(isMeant)) ||
    [...positions].some(([name, position]) => position.topic === topic && (key === undefined || name === key))
  )
}
