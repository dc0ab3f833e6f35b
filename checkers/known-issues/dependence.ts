/**
 * The tests by which a run shows that one occurrence of a mechanism did harm, and that a finding depends on that harm.
 * Each known issue names one for every anomaly that it can cause (consequences.ts). They are asked only about a
 * mechanism that has touched a subject of the finding before the anomaly was complete.
 *
 * A finding without an offset depends on every record of its partitions. After damage such as a coordinator's loss of
 * state, any later matching finding counts.
 */
import type { Finding } from '../contract.ts'
import { evidenceOf } from '../evidence/evidence.ts'
import type { Mechanism, Mechanisms } from './mechanisms.ts'
import { includes, type OffsetRange, overlap } from './offset-range.ts'
import type { LoggedTransaction, ReceivedBatch } from './run-facts.ts'
import { offsetsIn, startOf, timeOf, withoutTopicId } from './subjects.ts'

export type Dependence = (finding: Finding, mechanism: Mechanism, seen: Mechanisms) => boolean

/** Monitors report these when a replica lacks committed records, which is before any record is lost. */
const OF_REPLICAS = new Set(['quorum-superset', 'candidate-completeness', 'log-divergence', 'no-convergence'])
/** What compaction does to a record depends on all records after it. */
const OF_COMPACTION = new Set(['lost-latest', 'tombstone-missed', 'wrong-compaction'])

/** Such a finding names a partition too, but the loss of its records does not change the offset of a group. */
const isOfGroupOffset = (finding: Finding): boolean =>
  finding.anomaly === 'nonlinearizable' && evidenceOf(finding).group !== undefined

/**
 * The detector reports the harm itself, such as a lost write to a znode, and nothing repairs it. Not for a mechanism
 * that can be harmless.
 */
export const onDamage: Dependence = () => true

/** The wrong state had not ended (`Detection.until`) when the anomaly was found. */
export const onLastingState: Dependence = (finding, { endedAt }) => endedAt >= timeOf(finding)

/** The node acted wrongly between the first and the last step of the finding. */
export const onWrongResponse: Dependence = (finding, { endedAt }) => endedAt >= startOf(finding)

/** The finding is about the state of the replica that showed the mechanism. */
export const onReplicaState: Dependence = (finding, mechanism) => {
  const { node, broker = node } = evidenceOf(finding)
  return broker === mechanism.node
}

/** The finding is about a response of the node that showed the mechanism, and was sent at that time. */
export const onOwnResponse: Dependence = (finding, mechanism, seen) =>
  onReplicaState(finding, mechanism, seen) && onWrongResponse(finding, mechanism, seen)

/** The monitor has traced the finding to a loss in the offsets topic that did not precede the mechanism. */
export const onLossAfterCompaction: Dependence = (finding, { coordinatorTopic, since }) =>
  coordinatorTopic === '__consumer_offsets' && Number(evidenceOf(finding).lostAt ?? -1) >= since

/** The client of the finding gave up a batch between its two uses of a sequence number. */
export const onAbandonedBatch: Dependence = (finding, { node, time }) =>
  evidenceOf(finding).node === node && time >= startOf(finding)

/** The finding is about records that the mechanism has harmed (`Detection.offsets`). */
export const onRecords: Dependence = (finding, { key, offsets }, seen) =>
  offsets !== undefined && isAbout(finding, key, offsets, seen)

/** Committed records were lost while the mechanism put them at risk (record-losses.ts), and the finding needs one. */
export const onLostRecords: Dependence = (finding, mechanism, seen) => {
  const risk = seen.risks.get(mechanism)
  if (risk === undefined || isOfGroupOffset(finding)) return false
  const time = timeOf(finding)
  if (OF_REPLICAS.has(finding.anomaly) && time <= risk.endedAt && includes(risk.offsets, finding.offset ?? -1))
    return true
  // A consumer that has lost its position may be reset to any offset, so only the records of the log itself count.
  const needs = (offsets: OffsetRange): boolean =>
    finding.key === undefined || isAbout(finding, mechanism.key, offsets, seen)
  return risk.losses.some(loss => loss.time <= time && needs(loss.offsets))
}

/** As `onLostRecords`, but only the records that the leader committed while the mechanism lasted were at risk. */
export const onUnsafeCommit: Dependence = (finding, mechanism, seen) => onLostRecords(finding, mechanism, seen)

/** Two leaders wrote different records at the offsets of the mechanism, and the finding is about these offsets. */
export const onDivergence: Dependence = (finding, mechanism, seen) => {
  if (isOfGroupOffset(finding)) return false
  const { key, offsets } = mechanism
  const diverged = seen.facts.rewritten.of(key).filter(range => offsets !== undefined && overlap(range, offsets))
  return diverged.some(range => isAbout(finding, key, range, seen)) || onLostRecords(finding, mechanism, seen)
}

/** The finding is about a transaction at the offsets of the mechanism that was not committed. */
export const onAbortedRecords: Dependence = (finding, { key, offsets }, seen) =>
  offsets !== undefined &&
  seen.facts.transactions
    .of(key)
    .some(one => !one.isCommitted && overlap(one.offsets, offsets) && isAbout(finding, key, one.offsets, seen))

/**
 * The finding is about a transaction that began before the offsets of the mechanism, and had its commit among them. Only
 * a later abort of its producer hides it.
 */
export const onSkippedCommit: Dependence = (finding, { key, offsets, time }, seen) =>
  seen.facts.transactions
    .of(key)
    .filter(one => one.isCommitted && one.endedAt <= time)
    .filter(one =>
      seen.facts.aborts
        .of(key)
        .some(({ producerId, offset }) => producerId === one.producerId && offset > one.offsets[1]),
    )
    .some(
      ({ offsets: range }) =>
        !includes(offsets, range[0]) && includes(offsets, range[1]) && isAbout(finding, key, range, seen),
    )

/** The finding is about a record that was in its log before the mechanism moved the position of its group. */
export const onEarlierRecord: Dependence = (finding, { time }, seen) =>
  [...seen.coordinators.dataPartitions].some(key =>
    offsetsIn(finding, key).some(offset => (seen.logTimes.appendedAt(key, offset) ?? Infinity) <= time),
  )

/** The finding is about a record that was committed until the mechanism moved the offset of its group back. */
export const onUndoneCommit: Dependence = (finding, { time }, seen) =>
  seen.facts.undoneCommits.some(
    ({ key, offsets, takenAt }) => takenAt === time && offsetsIn(finding, key).some(at => includes(offsets, at)),
  )

/** After the mechanism, a leader let a share group start after the record of the finding. */
export const onSkippedRecord: Dependence = ({ offset = Infinity }, { key, time }, seen) =>
  seen.facts.shareStarts.of(key).some(start => start.time >= time && start.offset > offset)

/** The replica that had forgotten a producer then accepted or rejected a batch of that producer as the leader. */
export const onUncheckedProducer: Dependence = (finding, { key, node, time, producerId }, seen) =>
  [...seen.batchesIn(key), ...seen.facts.rejections.of(key)].some(
    one => one.node === node && one.producerId === producerId && time <= one.time && one.time <= timeOf(finding),
  )

/** As `onUncheckedProducer`, and the finding is about a batch that was forgotten and one that was written later. */
export const onForgottenBatch: Dependence = (finding, mechanism, seen) => {
  const { key, time } = mechanism
  const batches = seen.batchesAt(key, offsetsIn(finding, key))
  return (
    batches.some(batch => batch.time <= time) &&
    batches.some(batch => batch.time >= time) &&
    onUncheckedProducer(finding, mechanism, seen)
  )
}

/**
 * The finding is about a batch that was written after the mechanism, and about one of the producer epoch whose
 * sequence numbers it has broken, or of an earlier epoch.
 */
export const onBrokenSequence: Dependence = (finding, { key, time, producerId, producerEpoch = -1 }, seen) => {
  const batches = seen.batchesAt(key, offsetsIn(finding, key))
  return (
    batches.some(batch => batch.producerId === producerId && batch.producerEpoch <= producerEpoch) &&
    batches.some(batch => batch.time >= time)
  )
}

/**
 * As `onBrokenSequence`, and the batch that the leader accepted without a check was out of order: it or a later batch
 * had been written already, or an earlier batch arrived after it.
 */
export const onBatchOutOfOrder: Dependence = (finding, mechanism, seen) => {
  const { key, time, producerId, producerEpoch = 0, sequence = 0 } = mechanism
  const isOutOfOrder = (other: ReceivedBatch): boolean => {
    const order = other.producerEpoch - producerEpoch || other.sequence - sequence
    return other.producerId === producerId && (other.time < time ? order >= 0 : order < 0)
  }
  const rejectedLater = seen.facts.rejections.of(key).filter(one => one.time >= time)
  // Markers have no sequence number, but an earlier marker may have raised the epoch.
  const written = seen.batchesIn(key).filter(one => one.sequence >= 0 || one.time < time)
  return [...written, ...rejectedLater].some(isOutOfOrder) && onBrokenSequence(finding, mechanism, seen)
}

/** The producer had written a batch in an epoch after the mechanism's epoch when the anomaly was found. */
export const onRenumberedBatch: Dependence = (finding, { key, producerId, producerEpoch = Infinity }, seen) =>
  seen.batchesIn(key).some(one => {
    return one.producerId === producerId && one.producerEpoch > producerEpoch && one.time <= timeOf(finding)
  })

/** The producer was fenced by the mechanism: it did not begin and commit another transaction in between. */
export const onFencing: Dependence = (finding, mechanism, seen) =>
  !seen.facts.commits
    .of(String(evidenceOf(finding).transactionalId))
    .some(({ beganAt, endedAt }) => beganAt > mechanism.endedAt && endedAt < timeOf(finding))

/** The finding is about a transaction that was open while the mechanism lasted. */
export const onTransaction: Dependence = (finding, mechanism, seen) => {
  const key = withoutTopicId(finding.key ?? mechanism.key)
  const wasOpen = ({ openedAt, endedAt }: LoggedTransaction): boolean =>
    openedAt <= mechanism.endedAt && endedAt >= mechanism.since
  // A sum or an output is the result of all transactions before it.
  if (finding.key === undefined)
    return mechanism.affectsCoordinator === true || seen.facts.transactions.of(key).some(wasOpen)
  if (offsetsIn(finding, key).length === 0) return onWrongResponse(finding, mechanism, seen)
  return seen.facts.transactions.of(key).some(one => wasOpen(one) && isAbout(finding, key, one.offsets, seen))
}

/** A transaction from the time of the mechanism was still open when the anomaly was found. */
export const onOpenTransaction: Dependence = (finding, mechanism, seen) =>
  seen.facts.transactions
    .of(mechanism.key)
    .some(({ openedAt, endedAt }) => openedAt <= mechanism.endedAt && endedAt >= timeOf(finding))

/**
 * Whether a finding depends on records in this range. A record depends on its whole transaction. A finding that names
 * no record of the partition, such as a wrong sum, depends on all of them.
 */
function isAbout(finding: Finding, key: string, range: OffsetRange, seen: Mechanisms): boolean {
  const offsets = offsetsIn(finding, key)
  if (offsets.length === 0) return true
  const transactions = seen.facts.transactions.of(key).filter(one => overlap(one.offsets, range))
  return offsets.some(
    offset =>
      overlap(range, [offset, OF_COMPACTION.has(finding.anomaly) ? Infinity : offset]) ||
      transactions.some(one => includes(one.offsets, offset) && seen.producersAt(key, [offset]).has(one.producerId)),
  )
}
