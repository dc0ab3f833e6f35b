/**
 * Waits until real processes have handled one batch of the baseline, which is the input without faults. In the first
 * run nothing is known yet about the service's writes and commits, so each wait ends when the service has been quiet
 * for long enough.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import { resultTopicsOf } from '../../../service/definition/sinks.ts'
import type { BaselineWrites } from '../traffic/expected-writes.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import { commitWaitMs, type RecordWaits } from './record-waits.ts'
import {
  FIRST_COMMIT_MS,
  FIRST_RELAY_MS,
  FIRST_WRITE_MS,
  LATE_WORK_MS,
  MAX_FAILED_STARTS,
  POLLING_JOB_MS,
  RARE_COMMITS_MS,
  SETTLE_MS,
} from '../wait-limits.ts'

interface FedBatch {
  /** The records of the batch that must have side effects. */
  readonly ids: readonly number[]
  readonly isFirst: boolean
  /** The baseline of an earlier run, if any. */
  readonly known: ProcessBaseline | undefined
  /** The writes that earlier baseline records had. */
  readonly baselineWrites: BaselineWrites
  /** Whether any baseline record of this run has led to a write so far. */
  hasWrites(): boolean
}

/** Waits for the writes of the batch, then for its commits, and then until the service is quiet. */
export async function awaitBaselineWork(waits: RecordWaits, batch: FedBatch): Promise<void> {
  const { cluster, expected, definition } = waits
  const { tracker } = cluster
  const { ids, isFirst, known, baselineWrites, hasWrites } = batch
  const mostExits = (): number => Math.max(...[...cluster.instances.values()].map(one => one.exitCount))
  const exitsBefore = mostExits()
  const keepsExiting = (): boolean => !hasWrites() && mostExits() >= exitsBefore + MAX_FAILED_STARTS
  const shouldStop = (quietMs: Millis): boolean => !waits.canContinue || cluster.isQuietFor(quietMs) || keepsExiting()

  // A record that is only in a database so far may be in an outbox, from which a relay is about to send it.
  const mayBeRelayed = (): boolean =>
    isFirst &&
    ids.some(id => expected.hasOnlyDatabaseWrites(id)) &&
    (cluster.attribution.pollsOwnWrites || cluster.now - tracker.lastProgressAt < msToUs(FIRST_RELAY_MS))
  const haveAllWrites = (): boolean =>
    ids.every(id => !expected.hasMissingWrite(id) && expected.hasAllWrites(id, baselineWrites)) &&
    (known !== undefined || (hasWrittenResultTopics(waits) && !mayBeRelayed()))
  const writeMs = Math.max(FIRST_WRITE_MS, 2 * (known?.writeDelayMs ?? expected.writeDelayMs))
  await waits.until('the writes for the baseline records', () => haveAllWrites() || shouldStop(writeMs))

  // A topic that the service reads may be in `writes` only so that it exists, as a retry topic is.
  const hasOutput = resultTopicsOf(definition).some(name => !cluster.topics.reads.has(name))
  const lacksSends = hasOutput && !hasWrittenResultTopics(waits) && ids.every(id => expected.hasOnlyDatabaseWrites(id))
  if (lacksSends && hasWrites() && isFirst && known === undefined && !cluster.isSurvey)
    await waits.until('a relay to send to the topics in `writes`', () => haveAllWrites() || shouldStop(POLLING_JOB_MS))

  const commitMs = known === undefined ? firstCommitWaitMs(waits, batch) : commitWaitMs(known)
  await waits.until('a commit of offsets', () => ids.every(id => tracker.isCommitted(id)) || shouldStop(commitMs))
  await waits.forQuiet(known === undefined && isFirst ? LATE_WORK_MS / 3 : SETTLE_MS)
}

/** Whether the service has written to each result topic that its definition lists, and that it does not read. */
function hasWrittenResultTopics({ cluster: { topics }, definition }: RecordWaits): boolean {
  const listed = resultTopicsOf(definition)
  const outputs = listed.filter(name => !topics.reads.has(name))
  return outputs.length > 0
    ? outputs.every(name => topics.writes.has(name))
    : listed.length === 0 || listed.some(name => topics.writes.has(name))
}

/** Returns how long to wait for a commit while the service's commit interval is unknown. */
function firstCommitWaitMs({ cluster: { tracker } }: RecordWaits, { isFirst, hasWrites }: FedBatch): Millis {
  // The cache of Kafka Streams may hold all writes back until the first commit.
  if (!hasWrites() && !tracker.hasStreams) return 0
  // If the first batch has led to no commit, the service is assumed not to commit offsets at all.
  if (!isFirst && !tracker.hasCommits) return 0
  return tracker.groupsByTopic.size > 0 ? FIRST_COMMIT_MS : RARE_COMMITS_MS
}
