/**
 * Finds records that a program reads again for another reason than a missing commit: it seeks back, has a new group id
 * at each start, or never commits. That is harmless if it only rebuilds the memory of a process, so it counts only if
 * writes are repeated. A `Reading` is what one process reads of one partition until its position jumps.
 */
import { endOf, membersOf, type Reading, readingsOf } from '../../record/account.ts'
import type { AccountEvidence } from '../../../../checkers/evidence/of-services.ts'
import type { LoggedRecord } from '../../../../workloads/user/scripts/finished-trial.ts'
import { groupBy } from '../../../base/group-by.ts'
import { msToUs } from '../../../base/time.ts'
import {
  type ConsumerRun,
  deliveredAt,
  ownedUntil,
  hasSingleGroup,
  readingsBefore,
  recordsIn,
  type UnexplainedRecords,
  writesForRecord,
} from './consumer-run.ts'
import { topicOf } from '../../record/offsets.ts'

/** A process that stores its offsets outside Kafka has done so within this time after its work. */
export const OFFSET_STORE_GRACE_US = msToUs(10_000)
/** A write that follows a delivery by more than this may come from a timer. */
const MAX_HANDLING_US = msToUs(10_000)

const writesFor = (run: ConsumerRun, partition: string, record: LoggedRecord) =>
  run.writesByContent?.(topicOf(partition), record) ?? writesForRecord(run, partition, record)

const isOnlyMember = ({ account }: ConsumerRun, { group }: Reading): boolean => membersOf(account, group).length === 1

/** Whether another process of the program has read the partition before, and each of the two has a group to itself. */
export const hasNewGroup = (run: ConsumerRun, reading: Reading): boolean =>
  isOnlyMember(run, reading) &&
  readingsOf(run.account, reading.partition).some(
    other =>
      other.beganAt <= reading.beganAt &&
      other.reader !== reading.reader &&
      other.reader.program === reading.reader.program &&
      isOnlyMember(run, other),
  )

/**
 * Returns why the reading starts at an earlier offset than it should, or undefined if the group's offset explains it.
 */
export function whyRewound(run: ConsumerRun, reading: Reading): AccountEvidence | undefined {
  const { reader, partition, group, from, committed = -1, beganAt: time } = reading
  if (!hasSingleGroup(reading)) return undefined
  const common = { host: reader.host, time, source: null }
  if (from < committed) {
    const text = `Group ${group} went back to offset ${from} of ${partition}, behind its commit of ${committed}`
    return { ...common, cause: 'seeks-back', text }
  }
  if (!reading.isAtLogStart) return undefined
  if (hasNewGroup(run, reading)) {
    const text = `Each process has a new group id, so each start reads the whole of ${partition} again`
    return { ...common, cause: 'new-group-id', text, source: reader.sourceLocations.get(`create ${group}`) ?? null }
  }
  // A fault can stop a correct service before its first commit, so the trial alone is no proof.
  if (run.usuallyCommits || run.account.asksToCommit) return undefined
  const text = `No process ever asked to commit an offset, so each start reads the whole of ${partition} again`
  return { ...common, cause: 'never-commits', text }
}

/**
 * Returns the records that an earlier process had long finished, if this reading has repeated the writes of them all.
 */
export function repeatedRecords(run: ConsumerRun, reading: Reading): UnexplainedRecords | undefined {
  const why = whyRewound(run, reading)
  if (why === undefined) return undefined
  const { partition, from } = reading
  const earlier = readingsBefore(run, reading).map(other => ({ other, until: ownedUntil(run, other) }))
  const done = recordsIn(run, partition, from, endOf(reading)).filter(record => {
    const since = deliveredAt(reading, record.offset)!
    const doneAt = writesFor(run, partition, record).findLast(({ time }) => time < since)?.time ?? Infinity
    return earlier.some(
      ({ other, until }) =>
        (deliveredAt(other, record.offset) ?? Infinity) <= doneAt && until - doneAt >= OFFSET_STORE_GRACE_US,
    )
  })
  const records = done.filter(record => isRepeatedBy(run, reading, record))
  // A relay that repeats its last sends after a crash would explain a few of them.
  return records.length >= 2 && records.length === done.length ? { ...why, partition, records } : undefined
}

/** Whether this reading has written the record to a sink again. Each write must follow a delivery closely. */
function isRepeatedBy(run: ConsumerRun, reading: Reading, record: LoggedRecord): boolean {
  const deliveringReadings = readingsOf(run.account, reading.partition).filter(
    one => deliveredAt(one, record.offset) !== undefined,
  )
  const others = deliveringReadings.filter(
    one => !hasSingleGroup(one) || (one.group !== reading.group && !isOnlyMember(run, one)),
  )
  // The writes may come from another group, which has got the record again after a crash.
  if ([...groupBy(others, ({ reader }) => reader.program).values()].some(({ length }) => length > 1)) return false
  const since = deliveredAt(reading, record.offset)!
  const times = deliveringReadings.map(one => deliveredAt(one, record.offset)!)
  return [...groupBy(writesFor(run, reading.partition, record), ({ sink }) => sink).values()].some(
    writes =>
      writes[0]!.time < since &&
      writes.some(({ time }) => time >= since && time - since <= MAX_HANDLING_US) &&
      writes.every(({ time }) => times.some(delivery => time >= delivery && time - delivery <= MAX_HANDLING_US)),
  )
}
