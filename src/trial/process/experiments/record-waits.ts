/**
 * Waits for real processes to fetch, write and commit the records of a run. If the service does not get there in time,
 * the run's verdict becomes unknown.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import { timeSpan } from '../../../base/text/words.ts'
import type { ResolvedService } from '../../../service/definition/resolved-service.ts'
import type { ExpectedWrites } from '../traffic/expected-writes.ts'
import { isReady } from '../instance-startup.ts'
import type { LiveCluster } from '../live-cluster.ts'
import { awaitsRelay, type MissingRelay, type RelayWait } from './relay-wait.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import {
  FIRST_WRITE_MS,
  LATE_WORK_MS,
  LONG_WAIT_MS,
  MAX_CALLS_OF_RECORD,
  MAX_WAIT_MS,
  POLLING_JOB_MS,
  RARE_COMMITS_MS,
  scaledTimeout,
  STALL_MS,
  SUBSCRIBE_MS,
} from '../wait-limits.ts'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import type { ReasonCode } from '../../../../checkers/catalogue/reason-codes.ts'

/** Whether the service commits at long intervals, as Kafka Streams does by default. Each of its runs takes minutes. */
export const commitsRarely = (baseline: ProcessBaseline | undefined): boolean =>
  (baseline?.commitMs ?? 0) > RARE_COMMITS_MS

/** Returns how long to wait for a commit, or 0 if the service commits too rarely or never. */
export const commitWaitMs = ({ commitMs }: ProcessBaseline): Millis =>
  commitMs === undefined || commitMs > RARE_COMMITS_MS ? 0 : commitMs + LATE_WORK_MS

export class RecordWaits {
  /** Why the run has given up waiting for the service. */
  unknownReason: UnknownReason | undefined = undefined
  /** The longest delay of a write in the baseline of an earlier run. */
  knownWriteDelayMs: Millis = 0
  relayWait: RelayWait = 'full'
  /** What a full wait for an outbox relay has shown, if no relay came (see `relay-wait.ts`). */
  missingRelay: MissingRelay | undefined = undefined
  /** The records for whose relay the run has not waited, because an earlier wait has shown no relay. */
  readonly relayNotAwaited = new Set<number>()
  /** The records for whose relay the run has waited the full time, without result. */
  private readonly relayTimedOut = new Set<number>()
  readonly cluster: LiveCluster
  readonly definition: ResolvedService
  readonly expected: ExpectedWrites
  private readonly note: ((sentence: string) => void) | undefined

  constructor(cluster: LiveCluster, definition: ResolvedService, expected: ExpectedWrites, note?: RecordWaits['note']) {
    this.cluster = cluster
    this.definition = definition
    this.expected = expected
    this.note = note
  }

  get canContinue(): boolean {
    return this.unknownReason === undefined && !this.isInLoop
  }

  get isReady(): boolean {
    return isReady(this.cluster, this.definition)
  }

  /** Whether the service is in a livelock or, in a survey, keeps crashing. */
  get isInLoop(): boolean {
    return this.cluster.trial.runState.traffic?.livelock !== undefined || this.cluster.keepsCrashing
  }

  /** How long the service must be quiet before a missing write is no longer expected. */
  get lateWriteWaitMs(): Millis {
    return LATE_WORK_MS + 2 * Math.max(this.expected.writeDelayMs, this.knownWriteDelayMs)
  }

  /** How much longer the conditions of the run may make a service work. */
  private get conditionsMs(): Millis {
    const { kafkaOutage = 0, backlog = 0, latency = 0 } = this.cluster.conditions
    const { length } = this.cluster.tracker.ids
    return kafkaOutage + backlog * (LATE_WORK_MS + this.knownWriteDelayMs) + length * MAX_CALLS_OF_RECORD * latency
  }

  readonly isFetched = (id: number): boolean =>
    this.cluster.tracker.messagesOf(id).length > 0 || this.cluster.tracker.hasFailed(id)

  /** Whether the service has finished these records. An uncommitted record counts once the service is quiet. */
  isDone(ids: readonly number[], baseline: ProcessBaseline): boolean {
    const { cluster, expected } = this
    const uncommitted = ids.filter(id => !cluster.tracker.isCommitted(id))
    // While a record is handed from one program to the next, as in an outbox, none of its offsets awaits a commit.
    const isInTransit =
      cluster.hasSeveralPrograms &&
      ids.some(id => expected.hasMissingWrite(id)) &&
      !cluster.isQuietFor(this.lateWriteWaitMs)
    if (uncommitted.length === 0) return !isInTransit
    if (!this.isReady) return false
    if (!uncommitted.some(id => expected.hasMissingWrite(id))) return cluster.isQuietFor(commitWaitMs(baseline))
    // The service may have skipped a record, which only the commit of a later record would show.
    const skippedMs = Math.max(FIRST_WRITE_MS, (baseline.commitMs ?? 0) + this.lateWriteWaitMs)
    return uncommitted.every(this.isFetched) && cluster.isQuietFor(skippedMs)
  }

  /** Waits until the service has fetched these records. @returns a message if it has left out a whole feed */
  async forFetches(ids: readonly number[]): Promise<string | undefined> {
    const { cluster, isFetched } = this
    const { tracker, topics } = cluster
    const isSubscribed = (id: number): boolean => topics.reads.has(tracker.feedOf(id))
    const limitMs = (): Millis => {
      if (ids.some(isFetched)) return FIRST_WRITE_MS
      return ids.some(isSubscribed) ? STALL_MS : SUBSCRIBE_MS / 4
    }
    await this.until(
      'the service to fetch its records',
      () => ids.every(isFetched) || this.isInLoop || cluster.isQuietFor(limitMs()),
    )
    const read = new Set(ids.filter(isFetched).map(id => tracker.feedOf(id)))
    const unread = [...new Set(ids.map(id => tracker.feedOf(id)))].filter(feed => !read.has(feed))
    const others = [...topics.reads].join(', ') || 'no topic'
    if (unread.length === 0) return undefined
    return `the service fetched no record of ${unread.join(' or ')}; it asks for ${others}`
  }

  /**
   * Waits for the missing writes of these records, and longer if the relay of an outbox may still make them.
   * @param canSkip ends the wait early
   */
  async forWrites(ids: readonly number[], canSkip = (): boolean => false): Promise<void> {
    const { cluster, expected } = this
    const missing = (): readonly number[] => (canSkip() ? [] : ids.filter(id => expected.hasMissingWrite(id)))
    // The relay of an outbox may wait for its next turn, or for the lease of a dead process.
    const awaited = (): readonly number[] =>
      missing().filter(id => !this.relayTimedOut.has(id) && awaitsRelay(this, id))
    // A restarted process may find work that its predecessor has left.
    await this.forInstances(() => missing().length === 0)
    const readyAt = cluster.now
    const isOverdue = (quietMs: Millis, readyMs: Millis): boolean =>
      cluster.isQuietFor(quietMs) && cluster.now - readyAt >= msToUs(readyMs)
    // The timer of a relay begins anew with its process, so the time of a restart does not count.
    const isOver = (): boolean =>
      isOverdue(this.lateWriteWaitMs, LATE_WORK_MS / 3) &&
      (isOverdue(POLLING_JOB_MS, POLLING_JOB_MS) || awaited().length === 0)
    await this.until('writes that are missing', () => missing().length === 0 || !this.canContinue || isOver())
    this.noteRelayOutcome(this.canContinue ? awaited() : [], missing)
  }

  /** @param timedOut the records for which no relay has come in the full time */
  private noteRelayOutcome(timedOut: readonly number[], missing: () => readonly number[]): void {
    const { cluster, expected, relayNotAwaited, relayTimedOut } = this
    for (const id of timedOut) relayTimedOut.add(id)
    // A finding about a record whose wait was skipped needs another run, with the full wait.
    const wasSkipped = (id: number): boolean => !relayTimedOut.has(id) && awaitsRelay(this, id, 'full')
    if (this.relayWait === 'if-suspected') for (const id of missing().filter(wasSkipped)) relayNotAwaited.add(id)
    for (const id of relayNotAwaited)
      if (!expected.hasMissingWrite(id) || relayTimedOut.has(id)) relayNotAwaited.delete(id)
    if (cluster.attribution.pollsOwnWrites) this.missingRelay = undefined
    else if (timedOut.length > 0) {
      this.missingRelay = timedOut.every(id => expected.isSentBeforeAck(id)) ? 'ruled-out' : 'not-seen'
      this.relayWait = 'if-suspected'
    }
  }

  forInstances(canSkip = (): boolean => false): Promise<void> {
    const isOver = (): boolean => canSkip() || this.isReady || !this.canContinue
    return this.until('all instances to read', isOver, scaledTimeout(STALL_MS))
  }

  forQuiet(ms: Millis, canSkip = (): boolean => false): Promise<void> {
    const isQuiet = (): boolean => this.unknownReason !== undefined || this.cluster.isQuietFor(ms) || canSkip()
    return this.until('the service to come to rest', isQuiet)
  }

  /**
   * Waits for a condition, and tells the user `what` is awaited if that takes long.
   * @param limitMs if it is absent, a generous default applies, and exceeding that makes the verdict unknown
   */
  readonly until = async (what: string, condition: () => boolean, limitMs?: Millis): Promise<void> => {
    const { cluster } = this
    const isOver = (): boolean => {
      if (cluster.keepsCrashing)
        this.giveUp('start-failed', 'the service crashes each time that it has fetched its records')
      return condition()
    }
    // Both faults of a pair may last for `outageMs`.
    const totalMs = limitMs ?? scaledTimeout(MAX_WAIT_MS) + 2 * (this.definition.outageMs ?? 0) + this.conditionsMs
    if (await cluster.until(isOver, Math.min(totalMs, LONG_WAIT_MS))) return
    this.note?.(`waiting for ${what}${limitMs === undefined ? '' : `, for at most ${timeSpan(limitMs)}`}`)
    if (!(await cluster.until(isOver, totalMs - LONG_WAIT_MS)) && limitMs === undefined)
      this.giveUp('still-writing', `the trial waited ${timeSpan(totalMs)} for ${what}`)
  }

  /** Makes the verdict of the run unknown. The first reason is kept. */
  giveUp(code: ReasonCode, reason: string): void {
    this.unknownReason ??= coded(code, `${reason} (${this.cluster.trial.runState.activity.lastOutput})`)
  }
}
