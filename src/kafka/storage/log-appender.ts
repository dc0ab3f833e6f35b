/**
 * Appends batches to a log, as leader or follower, and rolls its segments (Kafka: UnifiedLog#append, #roll).
 */
import type { TopicConfig } from '../../config/topic.ts'
import { isForced } from '../../simulator/api/force.ts'
import { appended, appendedBefore, nothingAppended, UnexpectedAppendOffset, type AppendInfo } from './append-info.ts'
import { validateReplicatedRecords } from './append-validation.ts'
import { readBatchHeader, type BatchHeader } from './batch-header.ts'
import { FlushPolicy } from './flush-policy.ts'
import { IndexFailure, IndexWrites, unlessIndexFails } from './index-failure.ts'
import { stampForAppend } from './leader-append.ts'
import type { LocalLog } from './local-log.ts'
import type { LogObserver } from './log-observer.ts'
import type { Log } from './log.ts'
import { noteEpochs } from './note-epochs.ts'
import type { AppendOrigin } from './producers/producer-append.ts'
import type { ProducerChanges } from './producers/producer-check.ts'
import { RolledFlush } from './rolled-flush.ts'
import type { AppendProof } from './producers/verification.ts'

const NO_PROOF: AppendProof = {}

export interface AppenderParts {
  readonly local: LocalLog
  readonly config: () => TopicConfig
  readonly observer: LogObserver | undefined
}

export class LogAppender {
  readonly flushPolicy: FlushPolicy
  private readonly log: Log
  private readonly local: LocalLog
  private readonly config: () => TopicConfig
  private readonly observer: LogObserver | undefined
  private readonly rolledFlush: RolledFlush
  private readonly indexWrites: IndexWrites | undefined

  constructor(log: Log, { local, config, observer }: AppenderParts) {
    this.log = log
    this.local = local
    this.config = config
    this.observer = observer
    this.indexWrites = observer && new IndexWrites(log.env, observer)
    this.flushPolicy = new FlushPolicy(log.env, local, config)
    this.rolledFlush = new RolledFlush(log.env, log.topic, upTo => log.flush(upTo))
  }

  /** See Log#appendAsLeader. */
  appendAsLeader(
    records: Uint8Array,
    leaderEpoch: number,
    origin: AppendOrigin,
    proof: AppendProof = NO_PROOF,
  ): AppendInfo {
    const { endOffset } = this.local
    const stamped = stampForAppend(records, origin, {
      endOffset,
      leaderEpoch,
      config: this.config(),
      now: this.log.env.wallClock(),
    })
    if (stamped === undefined) return nothingAppended(endOffset)
    return this.append(stamped.bytes, stamped.headers, origin, stamped.logAppendTime, proof)
  }

  /** See Log#appendAsFollower. */
  appendAsFollower(records: Uint8Array, maxEpoch: number): AppendInfo {
    const { endOffset } = this.local
    const headers = validateReplicatedRecords(records, maxEpoch).map(at => readBatchHeader(records, at))
    const first = headers[0]
    const last = headers.at(-1)
    if (first === undefined || last === undefined) return nothingAppended(endOffset)
    if (first.baseOffset < endOffset) throw new UnexpectedAppendOffset(first.baseOffset, last.lastOffset, endOffset)
    const size = last.position + last.sizeInBytes
    if (size <= this.config().segmentBytes) {
      const bytes = size === records.length ? records : records.subarray(0, size)
      return this.append(bytes, headers, 'replication', -1, NO_PROOF)
    }
    // Unlike Kafka, where a follower fails if a fetch returns more than one segment can hold, append batch by batch.
    for (const header of headers) {
      const bytes = records.subarray(header.position, header.position + header.sizeInBytes)
      this.append(bytes, [readBatchHeader(bytes, 0)], 'replication', -1, NO_PROOF)
    }
    return appended(headers, size, -1)
  }

  /** `logAppendTime`: -1 when the records keep their own timestamps. */
  private append(
    bytes: Uint8Array,
    headers: readonly BatchHeader[],
    origin: AppendOrigin,
    logAppendTime: number,
    proof: AppendProof,
  ): AppendInfo {
    const { log, local, observer } = this
    const { producers } = log
    const first = headers[0]!
    // The same order as in Kafka: new epochs and a new segment remain even if the batch of a producer is then rejected.
    noteEpochs(log.env, log, headers)
    if (local.shouldRoll(bytes.length, headers) || isForced(log.env, 'early-roll', log.topic)) {
      if (origin === 'raft' && local.segments.active.isTooOld(first.maxTimestamp))
        log.env.observe({ kind: 'mark', name: 'metadata-log-rolled-by-age' })
      this.roll(first.baseOffset)
    }
    const changes = producers.check(bytes, headers, origin, proof)
    if (changes?.duplicate !== undefined) {
      observer?.duplicate(first, changes.duplicate)
      return appendedBefore(changes.duplicate, first.leaderEpoch)
    }
    if (origin === 'replication') observer?.copied(bytes, headers, log.logStartOffset, local.endOffset)
    // The log end advances before the transaction index is written, so that a failure there repeats no offsets.
    local.append(bytes, headers, this.indexWrites)
    if (origin !== 'raft') this.flushPolicy.afterAppend(first.baseOffset)
    // The metadata log tracks no producers, and neither does a copy that is still being made in another log directory.
    // For these logs there are no changes to apply.
    if (changes !== undefined) this.applyChanges(changes, headers, origin)
    return appended(headers, bytes.length, logAppendTime)
  }

  /** Reports the batches even if the transaction index fails: they are a part of the log by then. */
  private applyChanges(changes: ProducerChanges, headers: readonly BatchHeader[], origin: AppendOrigin): void {
    const { producers } = this.log
    const isIndexed = unlessIndexFails(() => producers.apply(changes, this.indexWrites))
    this.observer?.appended(headers, origin !== 'replication', changes)
    producers.observeSkipped()
    if (!isIndexed) throw new IndexFailure('an abort was not written to the transaction index')
  }

  /** Starts a new segment, and flushes the previous segments in the background. */
  roll(first?: number): void {
    if (!this.local.roll(first)) return
    const { baseOffset } = this.local.segments.active
    this.rolledFlush.rolled(baseOffset, this.log.producers.onRoll(baseOffset))
  }
}
