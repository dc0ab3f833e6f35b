/**
 * Finds records that a process had finished, and then left out of its commits. A later crash or rebalance does not
 * excuse their redelivery, because an earlier commit should have covered them.
 *
 * For example, a process handles a record of orders-0 and one of orders-1, and then commits only orders-1.
 * 1. It goes on fetching for 20 seconds, and never commits orders-0. The record was omitted.
 * 2. It is killed two seconds after the write, and no fault has delayed its handler. The record was omitted.
 * 3. It is killed right after the write. Its handler may not have returned yet, so that is no omission.
 */
import { type Commit, endOf, isReassigned, membersOf, type Reading, readingsOf } from '../../record/account.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import {
  type ConsumerRun,
  deliveredAt,
  ownedUntil,
  idOf,
  hasSingleGroup,
  recordsIn,
  successorOf,
  type UnexplainedRecords,
  writesForRecord,
} from './consumer-run.ts'
import { topicOf } from '../../record/offsets.ts'

/** A handler returns within this time after its last write, if no fault or condition delays the response. */
const HANDLER_RETURN_US = msToUs(1_000)
/** A process that has fetched for this long after a record is idle. That is longer than the usual commit intervals. */
const IDLE_US = msToUs(20_000)

/** Returns the records that one process has read of one partition, and should have committed. */
export function omittedRecords(run: ConsumerRun, reading: Reading): UnexplainedRecords | undefined {
  const { reader, partition, group } = reading
  if (!hasSingleGroup(reading)) return undefined
  const commits = commitsDuring(run, reading)
  const committedUpTo = commits.reduce((most, { offsets }) => Math.max(most, offsets.get(partition) ?? 0), reading.from)
  // A service need not commit a record that it ignores.
  const records = recordsIn(run, partition, committedUpTo, endOf(reading)).filter(record =>
    idOf(record) === undefined
      ? !run.feeds.includes(topicOf(partition))
      : writesForRecord(run, partition, record).length > 0,
  )
  // No commit can pass the first of them before that one is finished.
  const [first] = records
  if (first === undefined) return undefined
  const since = deliveredAt(reading, first.offset)!
  const until = ownedUntil(run, reading)
  const allWrites = writesForRecord(run, partition, first)
  const ownWrites = allWrites.filter(({ time }) => time >= since && time <= until)
  const doneAt = idOf(first) === undefined ? since : ownWrites.at(-1)?.time
  if (doneAt === undefined) return undefined
  const laterCommits = commits.filter(({ time }) => time >= doneAt)
  if (laterCommits.some(({ offsets }) => offsets.has(partition))) return undefined
  // Another topic of the group may be a table, which is read from its start on purpose.
  const commit = laterCommits.find(
    ({ offsets, isStored, time }) =>
      isStored &&
      [...offsets.keys()].some(name => topicOf(name) === topicOf(partition)) &&
      hasToCommit(run, reading, first.offset, time),
  )
  if (commit === undefined || reading.positions.at(-1)!.offset <= first.offset) return undefined
  const staysUncommitted = successorOf(run, reading) === undefined && reading.fetchedAt - doneAt >= IDLE_US
  const wasFinished =
    ownWrites.length > 0 &&
    allWrites.every(({ sink }) => ownWrites.some(write => write.sink === sink)) &&
    until - doneAt >= HANDLER_RETURN_US + run.latencyUs &&
    !hasFaultDuring(run, since, commit.time)
  if (!staysUncommitted && !wasFinished) return undefined
  const text =
    `Group ${group} had handled offset ${first.offset} of ${partition}, and ` +
    `its later commits omitted this partition, although they succeeded for ${[...commit.offsets.keys()].join(', ')}`
  const { source, time } = commit
  return { cause: 'commit-omits-partition', text, source, host: reader.host, time, partition, records }
}

/** A process need not commit a partition that it has lost, or a record that another owner has committed since. */
function hasToCommit({ account }: ConsumerRun, reading: Reading, offset: number, at: Micros): boolean {
  const { partition, beganAt } = reading
  const covers = ({ group, offsets, time, isStored }: Commit): boolean =>
    isStored && group === reading.group && time >= beganAt && time <= at && (offsets.get(partition) ?? 0) > offset
  return !isReassigned(account, reading, at) && !membersOf(account, reading.group).some(one => one.commits.some(covers))
}

/** Returns the process's commits until its next reading of the partition, including those that Kafka has refused. */
function commitsDuring({ account }: ConsumerRun, reading: Reading): readonly Commit[] {
  const { reader, partition, group, beganAt } = reading
  const ofProcess = readingsOf(account, partition).filter(one => one.reader === reader)
  const until = ofProcess[ofProcess.indexOf(reading) + 1]?.beganAt ?? Infinity
  return reader.commits.filter(one => one.group === group && one.time >= beganAt && one.time <= until)
}

/** A fault may have kept the response to a write from the handler, while other partitions went on. */
function hasFaultDuring({ history }: ConsumerRun, from: Micros, to: Micros): boolean {
  const idsOf = (f: string, until: Micros) =>
    history.flatMap(one => (one.f === f && one.time <= until ? (one.value as { id: number }).id : []))
  const ended = idsOf('fault-stop', from)
  return idsOf('fault-start', to).some(id => !ended.includes(id))
}
