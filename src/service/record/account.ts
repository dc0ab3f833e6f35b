/**
 * Declares the account of a run's consumers: where each process began to read each partition, what it got, and what it
 * committed. Partitions are named `topic-partition`.
 */
import type { Micros } from '../../base/time.ts'

export interface AccountRecord {
  readonly readings: readonly Reading[]
  /** The readings of each partition, in the order of their beginnings. */
  readonly byPartition: ReadonlyMap<string, readonly Reading[]>
  /** The processes that have joined each group, or have asked to commit for it. */
  readonly members: ReadonlyMap<string, ReadonlySet<Reader>>
  /** By group and partition, the end of the log when the group first assigned the partition. */
  readonly endsAtJoin: ReadonlyMap<string, number>
  /** By group and partition, the processes to which the group has assigned it, in the order of the times. */
  readonly assignments: ReadonlyMap<string, readonly { readonly reader: Reader; readonly time: Micros }[]>
  /** Whether any process has asked to commit an offset. */
  readonly asksToCommit: boolean
  /** By partition, the largest offset at which a group without a committed offset has begun to read. */
  readonly resets: ReadonlyMap<string, number>
}

/** One process of a program. */
export interface Reader {
  readonly program: string
  readonly host: string
  /** When it last sent a request to a broker. */
  readonly activeAt: Micros
  readonly commits: readonly Commit[]
  /** By partition, the groups that have assigned it to the process. A fetch does not say for which group it is. */
  readonly owners: ReadonlyMap<string, ReadonlySet<string>>
  /** By partition, the committed offset as the process last learned it. It is negative if the group has none. */
  readonly known: ReadonlyMap<string, { readonly group: string; readonly offset: number }>
  /** The partitions for which it has got no committed offset, and which it has not fetched since. */
  readonly resetting: ReadonlySet<string>
  /** The latest reading of each partition. */
  readonly readings: ReadonlyMap<string, Reading>
  /** The latest line of the user's code for each `ConsumerCall` and name, if the runtime sees such calls. */
  readonly sourceLocations: ReadonlyMap<`${ConsumerCall} ${string}`, string>
}

/** `subscribe` has the name of a topic that begins at its end. The others have the name of a group. */
export type ConsumerCall = 'create' | 'subscribe' | 'commit'

export interface Commit {
  readonly group: string
  readonly offsets: ReadonlyMap<string, number>
  readonly time: Micros
  readonly source: string | null
  readonly isStored: boolean
}

/** What a process reads of one partition, until its position jumps. */
export interface Reading {
  readonly reader: Reader
  readonly partition: string
  readonly group: string | undefined
  readonly from: number
  readonly beganAt: Micros
  readonly isAtLogStart: boolean
  /** The committed offset that the process knew at the start. Undefined if it had not asked. */
  readonly committed: number | undefined
  /** Set if the group had no offset. `lost` is the one that it had before. */
  readonly reset: { readonly lost: LostOffset | undefined } | undefined
  /** The offsets from which it has fetched, each with the first time. */
  readonly positions: readonly { readonly offset: number; readonly time: Micros }[]
  /** Each entry has the offset after the records that a response has added. */
  readonly deliveries: readonly { readonly next: number; readonly time: Micros }[]
  readonly fetchedAt: Micros
}

export interface LostOffset {
  readonly offset: number
  readonly isOutOfRange: boolean
}

/** The offset after the records that the reading has got. */
export const endOf = ({ deliveries, from }: Reading): number => deliveries.at(-1)?.next ?? from

export const readingsOf = ({ byPartition }: AccountRecord, partition: string): readonly Reading[] =>
  byPartition.get(partition) ?? []

export const membersOf = ({ members }: AccountRecord, group: string | undefined): readonly Reader[] => [
  ...((group !== undefined && members.get(group)) || []),
]

/** Whether the group had given the partition of this reading to another process at that time. */
export function isReassigned(
  { assignments }: AccountRecord,
  { reader, group, partition }: Reading,
  at: Micros,
): boolean {
  const latest = assignments.get(`${group} ${partition}`)?.findLast(({ time }) => time <= at)
  return latest !== undefined && latest.reader !== reader
}

export const endAtJoinOf = ({ endsAtJoin }: AccountRecord, { group, partition }: Reading): number | undefined =>
  endsAtJoin.get(`${group} ${partition}`)
