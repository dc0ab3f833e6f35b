/**
 * Detects why a later record of a key overtook an earlier one. Either one process handled both concurrently, or its
 * commit let another process go on while the earlier record had no result yet.
 */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { evidenceFor } from '../../../checkers/evidence/evidence.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { attemptLog, carriesId, mayHaveWritten, soleInputOf } from '../../story/service/attempt-log.ts'
import type { Attempt } from '../../story/service/attempts.ts'
import { touchesSink } from '../../story/service/row-match.ts'
import { commitOf } from '../../story/service/service-commits.ts'
import { reportsReordering, reportedIds, userText } from '../../story/finding-fields.ts'
import { idsIn, isSameProcess } from '../../story/observed-events.ts'
import { type Detector, idAt, type DetectorContext, recordFields } from '../detector.ts'
import { claim, isAutomatic } from '../proofs.ts'

const TOGETHER_US = 50_000
/** The first process is still alive, so with a later commit both processes handle the record. */
const THEN_IDEMPOTENT = 'The work must then be idempotent.'

export const keyInParallel: Detector = context => {
  const { finding, attempts, nameOf } = context
  if (!reportsReordering(finding)) return []
  const [ofEarlier = [], [later] = []] = [...reportedIds(finding), ...idsIn(userText(finding))]
    .map(id => deliveriesOf(id, context))
    .filter(deliveries => deliveries.length > 0)
    .sort(([a], [b]) => a!.offset - b!.offset)
  // Another process may have had the earlier record before.
  const earlier = later && ofEarlier.find(({ read }) => isSameProcess(read, later.read))
  if (earlier === undefined || later?.partition !== earlier.partition) return []
  const writesOf = (id: string) => attempts.filter(({ isWrite, ids }) => isWrite && ids.includes(id))
  const first = writesOf(earlier.id)
  const second = writesOf(later.id)
  // An error, a restart or a retry topic can also reorder records. In those cases, we blame concurrency only if the two
  // writes began at almost the same time.
  const isPlain = first.every(one => one.error === undefined && isSameProcess(one, earlier.read))
  const overtakenBy = (write: Attempt) => first.find(one => one.sink === write.sink && isSameProcess(one, write))
  const overtaking = second.find(write => {
    const own = overtakenBy(write)
    if (!isPlain && !(own && Math.abs(write.event.time - own.event.time) < TOGETHER_US)) return false
    if (own === undefined || own.index === write.index) return false
    // An HTTP call and its response are one event, so two calls are concurrent if they have the same time.
    return write.index < (own.end?.index ?? Infinity) || (own.kind === 'call' && write.event.time === own.event.time)
  })
  if (overtaking === undefined || !isSameProcess(overtaking, earlier.read)) return []
  const text =
    `${nameOf(overtaking.event.host)} began its ${overtaking.kind} for record ${later.id} before that for record ` +
    `${earlier.id} had ended, which comes earlier in ${earlier.partition}.`
  const evidence = { id: Number(earlier.id), laterId: Number(later.id), partition: earlier.partition }
  return [claim(causeOf('key-in-parallel', text, evidence, overtaking.event), overtaking, overtakenBy(overtaking))]
}

export const passedAfterCommit: Detector = context => {
  const { finding, nameOf } = context
  const order = evidenceFor('out-of-order', finding)
  // With a commit after the work, the late write would still overwrite the newer one.
  if (order === undefined || order.isOverwrite) return []
  const [earlier, later] = [order.id, order.later.id].map(id => firstWrite(String(id), order.place, context))
  if (earlier === undefined || later === undefined || isSameProcess(earlier.write, later.write)) return []
  const { input, record, topicAndProgram } = earlier.delivery
  const commit = commitOf(earlier.delivery, context)
  // A write before the commit may have handed the work on, as to an outbox or a retry topic.
  if (record === undefined || commit === undefined || commit.index > earlier.begun) return []
  if (commit.data.transactionalId !== null || !(commit.isConfirmed || commit.isStored)) return []
  const { start } = later.delivery
  const hasOtherGotIt = attemptLog(context).deliveries.some(
    one =>
      one.input === input &&
      one.topicAndProgram === topicAndProgram &&
      one.start.index < later.write.index &&
      !isSameProcess(one.start, earlier.write),
  )
  const hasTakenOver =
    later.delivery.topicAndProgram === topicAndProgram && later.delivery.record?.partition === record.partition
  if (hasOtherGotIt || !hasTakenOver || start.index < commit.index) return []
  const isOfLibrary = isAutomatic(commit, context)
  const text =
    `${nameOf(commit.event.host)} committed offset ${commit.offset} of ${record.partition}` +
    `${isOfLibrary ? ' automatically' : ''} before it had written anything for ${input.name}. ` +
    `So ${nameOf(start.event.host)} did not get that record when it took over, and wrote the later ` +
    `${later.delivery.input.name} to ${order.place} first.`
  const fields = { committed: commit.offset, isAutomatic: isOfLibrary, laterId: order.later.id }
  const cause = causeOf(
    'commit-before-work',
    text,
    { ...recordFields({ id: input.id, record }), ...fields },
    commit.data,
  )
  return [claim({ ...cause, fix: `${cause.fix} ${THEN_IDEMPOTENT}` }, commit, start, later.write, earlier.write)]
}

/** Returns a record's first write to the sink with its delivery. `begun` is the index of its first try in any sink. */
function firstWrite(id: string, sink: string, context: DetectorContext) {
  const { attempts, deliveries } = attemptLog(context)
  const writes = attempts.filter(one => one.isWrite && (carriesId(one, id) || soleInputOf(one)?.id === id))
  const write = writes.find(one => mayHaveWritten(one) && touchesSink(one, sink))
  const delivery =
    write &&
    deliveries.findLast(
      ({ input, start }) => input.id === id && start.index < write.index && isSameProcess(start, write),
    )
  return write && delivery && { write, delivery, begun: writes[0]!.index }
}

function deliveriesOf(id: string, { reads, timeline }: DetectorContext) {
  return reads.flatMap(read =>
    read.data.partitions.flatMap(({ topic, partition: index, firstOffset, lastOffset }) => {
      const partition = partitionName(topic, index)
      return Array.from({ length: lastOffset - firstOffset + 1 }, (_, nth) => firstOffset + nth)
        .filter(offset => idAt(partition, offset, timeline) === id)
        .map(offset => ({ id, read, partition, offset }))
    }),
  )
}
