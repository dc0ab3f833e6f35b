/**
 * Finds records that a process had finished, and then left out of its commits. No crash or rebalance is a reason to
 * deliver them again, because they came after a commit that should have covered them.
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import { type Commit, endOf, type Reading } from '../../traffic/consumer-account.ts'
import {
  type ConsumerRun,
  deliveredAt,
  ownedUntil,
  idOf,
  hasSingleGroup,
  recordsIn,
  successorOf,
  topicOf,
  type UnexplainedRecords,
  writesForRecord,
} from './consumer-run.ts'

/** A handler returns within this time after its last write, if no fault or condition delays the response. */
const RETURNS_US = msToUs(1_000)
/** At the end of a trial nothing is in progress, and this is longer than the usual intervals between commits. */
const RESTS_US = msToUs(20_000)

export function omittedRecords(run: ConsumerRun, reading: Reading): UnexplainedRecords | undefined {
  const { reader, partition, group } = reading
  if (!hasSingleGroup(reading)) return undefined
  const commits = commitsDuring(run, reading)
  const asked = commits.reduce((most, { offsets }) => Math.max(most, offsets.get(partition) ?? 0), reading.from)
  // A service need not commit a record that it ignores.
  const records = recordsIn(run, partition, asked, endOf(reading)).filter(record =>
    idOf(record) === undefined
      ? !run.feeds.includes(topicOf(partition))
      : writesForRecord(run, partition, record).length > 0,
  )
  // No commit can pass the first of them before that one is finished.
  const [first] = records
  if (first === undefined) return undefined
  const [since, until] = [deliveredAt(reading, first.offset)!, ownedUntil(run, reading)]
  const work = writesForRecord(run, partition, first)
  const own = work.filter(({ time }) => time >= since && time <= until)
  const doneAt = idOf(first) === undefined ? since : own.at(-1)?.time
  if (doneAt === undefined) return undefined
  const later = commits.filter(({ time }) => time >= doneAt)
  if (later.some(({ offsets }) => offsets.has(partition))) return undefined
  // Another topic of the group may be a table, which is read from its start on purpose.
  const commit = later.find(
    ({ offsets, isStored, time }) =>
      isStored &&
      [...offsets.keys()].some(name => topicOf(name) === topicOf(partition)) &&
      hasToCommit(run, reading, first.offset, time),
  )
  if (commit === undefined || reading.positions.at(-1)!.offset <= first.offset) return undefined
  const isLeft = successorOf(run, reading) === undefined && reading.fetchedAt - doneAt >= RESTS_US
  const wasFinished =
    own.length > 0 &&
    work.every(({ sink }) => own.some(write => write.sink === sink)) &&
    until - doneAt >= RETURNS_US + run.latencyUs &&
    !hasFaultDuring(run, since, commit.time)
  if (!isLeft && !wasFinished) return undefined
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
  return !account.isReassigned(reading, at) && !account.membersOf(reading.group).some(one => one.commits.some(covers))
}

/** They include those after the loss of the partition, which the coordinator has refused. */
function commitsDuring({ account }: ConsumerRun, reading: Reading): readonly Commit[] {
  const { reader, partition, group, beganAt } = reading
  const own = account.readingsOf(partition).filter(one => one.reader === reader)
  const until = own[own.indexOf(reading) + 1]?.beganAt ?? Infinity
  return reader.commits.filter(one => one.group === group && one.time >= beganAt && one.time <= until)
}

/** A fault may have kept the response to a write from the handler, while other partitions went on. */
function hasFaultDuring({ history }: ConsumerRun, from: Micros, to: Micros): boolean {
  const idsOf = (f: string, until: Micros) =>
    history.flatMap(one => (one.f === f && one.time <= until ? (one.value as { id: number }).id : []))
  const ended = idsOf('fault-stop', from)
  return idsOf('fault-start', to).some(id => !ended.includes(id))
}
