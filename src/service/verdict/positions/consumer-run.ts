/**
 * Joins what the consumers of a trial have fetched and committed with the records in the log, and with the writes that
 * they made for each record. A `Reading` is what one process reads of one partition until its position jumps, as after
 * a seek or a rebalance.
 */
import { type AccountRecord, endOf, type Reading, readingsOf } from '../../record/account.ts'
import type { AccountEvidence } from '../../../../checkers/evidence/of-services.ts'
import type { FinishedTrial, LoggedRecord } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { Micros } from '../../../base/time.ts'
import type { History } from '../../../history/operation.ts'
import { FIRST_ID, idsIn } from '../../side-effects.ts'
import type { SinkWrite } from '../../record/writes.ts'
import { topicOf } from '../../record/offsets.ts'

export interface ConsumerRun {
  /** The fetches and commits of all processes. */
  readonly account: AccountRecord
  readonly log: FinishedTrial['log']
  /** The writes to all sinks in the order of their times, including those that changed nothing. */
  readonly writes: readonly Pick<SinkWrite, 'sink' | 'ids' | 'time'>[]
  /** Replaces `writes` as the evidence of repeated work, if the records have no ids. */
  readonly writesByContent?: (topic: string, record: LoggedRecord) => readonly Pick<SinkWrite, 'sink' | 'time'>[]
  readonly history: History
  readonly feeds: readonly string[]
  /** By how much the conditions of the trial may delay a response. */
  readonly latencyUs: Micros
  /** A run without faults has committed offsets. */
  readonly usuallyCommits: boolean
}

/** Records of one reading that were skipped, read again or left uncommitted without a reason. */
export interface UnexplainedRecords extends AccountEvidence {
  readonly partition: string
  readonly records: readonly LoggedRecord[]
}

export const recordsIn = ({ log }: ConsumerRun, partition: string, from: number, until: number) =>
  (log[partition] ?? []).filter(({ offset }) => offset >= from && offset < until)

/** Returns the id of the input from which the record stems. The records of generated operations have none. */
export const idOf = ({ id, key, value, headers = {} }: LoggedRecord): number | undefined =>
  typeof id === 'number' ? FIRST_ID + id : [...idsIn([key, value, ...Object.values(headers)].join(' '))][0]

/** Returns false if the process has had the partition in two groups, because their fetches cannot be told apart. */
export const hasSingleGroup = ({ reader, partition }: Reading): boolean => (reader.owners.get(partition)?.size ?? 0) < 2

/** Returns when the reading got the record at this offset, or undefined if it never did. */
export const deliveredAt = ({ from, deliveries }: Reading, offset: number): Micros | undefined =>
  offset < from ? undefined : deliveries.find(({ next }) => next > offset)?.time

/** Returns the next reading of the same partition by the same group. */
export function successorOf({ account }: ConsumerRun, reading: Reading): Reading | undefined {
  const all = readingsOf(account, reading.partition)
  return all.slice(all.indexOf(reading) + 1).find(({ group }) => group === reading.group)
}

/** Returns until when the process could have committed what it has read. */
export const ownedUntil = (run: ConsumerRun, reading: Reading): Micros =>
  Math.min(reading.reader.activeAt, successorOf(run, reading)?.beganAt ?? Infinity)

/** Returns the earlier readings of the partition by the same program that have got records. */
export function readingsBefore({ account }: ConsumerRun, reading: Reading): readonly Reading[] {
  const all = readingsOf(account, reading.partition)
  return all
    .slice(0, all.indexOf(reading))
    .filter(one => one.reader.program === reading.reader.program && endOf(one) > one.from)
}

/** Caches the writes for the records of each topic, because every reading asks for them. */
const WRITES_BY_TOPIC = new WeakMap<ConsumerRun, Map<string, Map<number, ConsumerRun['writes'][number][]>>>()

/**
 * Returns the writes for this record. A write that also has the id of other input is left out: it belongs to that
 * input, and only quotes what the process remembers of this record.
 */
export function writesForRecord(run: ConsumerRun, partition: string, record: LoggedRecord): ConsumerRun['writes'] {
  const topic = topicOf(partition)
  const byTopic = WRITES_BY_TOPIC.get(run) ?? new Map()
  if (!byTopic.has(topic)) WRITES_BY_TOPIC.set(run, byTopic.set(topic, writesByRecordId(run, topic)))
  return byTopic.get(topic)!.get(idOf(record)) ?? []
}

function writesByRecordId({ log, writes }: ConsumerRun, topic: string) {
  const records = Object.entries(log).flatMap(([partition, all]) => (topicOf(partition) === topic ? all : []))
  const byId = new Map(records.map(record => [idOf(record), [] as ConsumerRun['writes'][number][]]))
  for (const write of writes)
    if (write.sink !== `topic ${topic}` && [...write.ids].every(id => byId.has(id)))
      for (const id of write.ids) byId.get(id)!.push(write)
  return byId
}
