/**
 * The account of a trial's consumers: where each process began to read each partition, what it got, and what it
 * committed. It only records. verdict/positions asks of each skip and each redelivery in it whether it has a reason.
 * Partitions are named `topic-partition`.
 */
import type { Micros } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import {
  type AccountRecord,
  type Commit,
  type ConsumerCall,
  endOf,
  type LostOffset,
  type Reader,
  type Reading,
} from '../../record/account.ts'

/** These three are the parts of the account while the run still adds to them. */
export interface LiveReader extends Reader {
  activeAt: Micros
  readonly commits: LiveCommit[]
  readonly owners: Map<string, Set<string>>
  readonly known: Map<string, { readonly group: string; readonly offset: number }>
  readonly resetting: Set<string>
  readonly readings: Map<string, LiveReading>
  readonly sourceLocations: Map<`${ConsumerCall} ${string}`, string>
}

interface LiveCommit extends Commit {
  isStored: boolean
}

interface LiveReading extends Reading {
  readonly positions: Reading['positions'][number][]
  readonly deliveries: Reading['deliveries'][number][]
  fetchedAt: Micros
}

export class ConsumerAccount {
  private readonly now: () => Micros
  private readonly readers = new Map<Env, LiveReader>()
  private readonly byPartition = new Map<string, LiveReading[]>()
  private readonly members = new Map<string, Set<LiveReader>>()
  private readonly endsAtJoin = new Map<string, number>()
  private readonly assignments = new Map<string, { readonly reader: LiveReader; readonly time: Micros }[]>()
  /** By group and partition, the latest real offset that was stored or refused. kafkajs commits -1 to reset one. */
  private readonly lastOffsets = new Map<string, LostOffset>()

  constructor(now: () => Micros) {
    this.now = now
  }

  readerOf(env: Env, program: string): LiveReader {
    const reader = this.readers.get(env) ?? newReader(program, env.node)
    this.readers.set(env, reader)
    return reader
  }

  joins(reader: LiveReader, group: string): void {
    this.members.set(group, (this.members.get(group) ?? new Set<LiveReader>()).add(reader))
  }

  /** @param end the offset at which the log ends now */
  assigned(reader: LiveReader, group: string, partition: string, end: number): void {
    this.joins(reader, group)
    reader.owners.set(partition, (reader.owners.get(partition) ?? new Set<string>()).add(group))
    const key = `${group} ${partition}`
    const assignment = { reader, time: this.now() }
    if (!this.endsAtJoin.has(key)) this.endsAtJoin.set(key, end)
    if (this.assignments.get(key)?.push(assignment) === undefined) this.assignments.set(key, [assignment])
  }

  /** The coordinator has responded to a request for the committed offset. */
  told(reader: LiveReader, group: string, partition: string, offset: number): void {
    if (offset < 0) reader.resetting.add(partition)
    // A process may also look at the offsets of other groups, to measure their lag.
    if (reader.owners.get(partition)?.has(group) !== false) reader.known.set(partition, { group, offset })
  }

  fetches(reader: LiveReader, partition: string, offset: number, logStart: number): void {
    const time = this.now()
    const current = reader.readings.get(partition)
    const isReset = reader.resetting.delete(partition)
    const position = current?.positions.at(-1)!.offset ?? Infinity
    if (current !== undefined && !isReset && offset >= position && offset <= Math.max(position, endOf(current))) {
      if (offset > position) current.positions.push({ offset, time })
      current.fetchedAt = time
      return
    }
    const known = reader.known.get(partition)
    const group = [...(reader.owners.get(partition) ?? [])].at(-1) ?? known?.group
    const reading: LiveReading = {
      reader,
      partition,
      group,
      from: offset,
      beganAt: time,
      isAtLogStart: offset <= logStart,
      committed: known?.group === group ? known?.offset : undefined,
      reset: isReset ? { lost: this.lastOffsets.get(`${group} ${partition}`) } : undefined,
      positions: [{ offset, time }],
      deliveries: [],
      fetchedAt: time,
    }
    reader.readings.set(partition, reading)
    if (this.byPartition.get(partition)?.push(reading) === undefined) this.byPartition.set(partition, [reading])
  }

  /** @param next the offset after the last batch of the response to a fetch from `from` */
  got(reader: LiveReader, partition: string, from: number, next: number): void {
    const reading = reader.readings.get(partition)
    // The response to a fetch from before a jump is dropped by the client.
    if (reading?.positions.at(-1)!.offset === from && next > endOf(reading))
      reading.deliveries.push({ next, time: this.now() })
  }

  isOutOfRange(reader: LiveReader, partition: string, offset: number): void {
    this.lastOffsets.set(`${reader.readings.get(partition)?.group} ${partition}`, { offset, isOutOfRange: true })
  }

  /** @returns a function to call for each offset that the coordinator stores */
  commits(reader: LiveReader, group: string, offsets: ReadonlyMap<string, number>, isInTransaction: boolean) {
    const source = reader.sourceLocations.get(`commit ${group}`) ?? null
    const commit: LiveCommit = { group, offsets, time: this.now(), source, isStored: false }
    reader.commits.push(commit)
    this.joins(reader, group)
    return (partition: string, offset: number): void => {
      commit.isStored = true
      if (offset >= 0) this.lastOffsets.set(`${group} ${partition}`, { offset, isOutOfRange: false })
      // A transaction may still be aborted.
      if (!isInTransaction) reader.known.set(partition, { group, offset })
    }
  }

  get record(): AccountRecord {
    const { readings, byPartition, members, endsAtJoin, assignments, asksToCommit, resets } = this
    return { readings, byPartition, members, endsAtJoin, assignments, asksToCommit, resets }
  }

  get readings(): readonly LiveReading[] {
    return [...this.byPartition.values()].flat()
  }

  /** Whether any process has asked to commit an offset. */
  get asksToCommit(): boolean {
    return [...this.readers.values()].some(({ commits }) => commits.some(({ offsets }) => offsets.size > 0))
  }

  /** For each program that has read the partition, the smallest offset that it has asked for. */
  beginningsOf(partition: string): readonly number[] {
    const first = new Map<string, number>()
    for (const { reader, from } of this.byPartition.get(partition) ?? [])
      if (from >= 0 && from < (first.get(reader.program) ?? Infinity)) first.set(reader.program, from)
    return [...first.values()]
  }

  /** For each of these partitions that was read, the one among all programs' beginnings that `choose` picks. */
  beginnings(partitions: readonly { readonly name: string }[], choose: (...offsets: number[]) => number) {
    const all = partitions.map(({ name }) => [name, this.beginningsOf(name)] as const)
    return new Map(
      all.flatMap(([name, offsets]) => (offsets.length === 0 ? [] : [[name, choose(...offsets)] as const])),
    )
  }

  /** By partition, the largest offset at which a group without a committed offset has begun to read. */
  get resets(): ReadonlyMap<string, number> {
    const resets = new Map<string, number>()
    for (const { partition, from, reset } of this.readings)
      if (reset !== undefined) resets.set(partition, Math.max(from, resets.get(partition) ?? 0))
    return resets
  }
}

const newReader = (program: string, host: string): LiveReader => ({
  program,
  host,
  activeAt: 0,
  commits: [],
  owners: new Map(),
  known: new Map(),
  resetting: new Set(),
  readings: new Map(),
  sourceLocations: new Map(),
})
