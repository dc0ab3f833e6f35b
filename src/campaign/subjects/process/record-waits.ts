/**
 * Waits for real processes to fetch, write and commit the records of a run. If the service does not get there in time,
 * the run's verdict becomes unknown.
 */
import { type Millis, msToUs } from '../../../base/time.ts'
import { timeSpan } from '../../../base/words.ts'
import type { ResolvedService } from '../../../service/definition/resolved-service.ts'
import { SERVICE_ACTIVITY } from '../../../service/service-activity.ts'
import { TRAFFIC } from '../../../service/traffic/service-traffic.ts'
import type { ExpectedWrites } from './expected-writes.ts'
import { isReady } from './instance-startup.ts'
import type { LiveCluster } from './live-cluster.ts'
import { awaitsRelay, type MissingRelay, type RelayWait } from './relay-wait.ts'
import type { ProcessBaseline } from './process-baseline.ts'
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
} from './wait-limits.ts'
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
  /** `writeDelayMs` of the baseline of an earlier run. */
  knownWriteDelayMs: Millis = 0
  relayWait: RelayWait = 'full'
  missingRelay: MissingRelay | undefined = undefined
  /** The records whose wait for a relay was left out, because an earlier wait has shown none. */
  readonly relayNotAwaited = new Set<number>()
  /** The records that have had their whole wait for a relay. */
  private readonly notRelayed = new Set<number>()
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

  get isInLoop(): boolean {
    return TRAFFIC.in(this.cluster.trial.outside)?.livelock !== undefined || this.cluster.keepsCrashing
  }

  get lateWriteWaitMs(): Millis {
    return LATE_WORK_MS + 2 * Math.max(this.expected.writeDelayMs, this.knownWriteDelayMs)
  }

  /** How much longer the conditions of the run may make a service work. */
  private get addedMs(): Millis {
    const { kafkaOutage = 0, backlog = 0, latency = 0 } = this.cluster.conditions
    const { length } = this.cluster.tracker.ids
    return kafkaOutage + backlog * (LATE_WORK_MS + this.knownWriteDelayMs) + length * MAX_CALLS_OF_RECORD * latency
  }

  readonly isFetched = (id: number): boolean =>
    this.cluster.tracker.messagesOf(id).length > 0 || this.cluster.tracker.hasFailed(id)

  /** Whether the service has finished these records. An uncommitted record counts once the service is quiet. */
  isDone(ids: readonly number[], baseline: ProcessBaseline): boolean {
    const { cluster, expected } = this
    const open = ids.filter(id => !cluster.tracker.isCommitted(id))
    // Between two programs, as in an outbox, a record has no offset that waits for a commit.
    const isUnderWay =
      cluster.hasSeveralPrograms &&
      ids.some(id => expected.hasMissingWrite(id)) &&
      !cluster.isQuietFor(this.lateWriteWaitMs)
    if (open.length === 0) return !isUnderWay
    if (!this.isReady) return false
    if (!open.some(id => expected.hasMissingWrite(id))) return cluster.isQuietFor(commitWaitMs(baseline))
    // The service may have skipped a record, which only the commit of a later record would show.
    const skippedMs = Math.max(FIRST_WRITE_MS, (baseline.commitMs ?? 0) + this.lateWriteWaitMs)
    return open.every(this.isFetched) && cluster.isQuietFor(skippedMs)
  }

  /** Waits until the service has fetched these records. @returns a message if it has left out a whole feed */
  async forFetches(ids: readonly number[]): Promise<string | undefined> {
    const { cluster, isFetched } = this
    const { tracker, topics } = cluster
    const isAskedFor = (id: number): boolean => topics.reads.has(tracker.feedOf(id))
    const limitMs = (): Millis =>
      ids.some(isFetched) ? FIRST_WRITE_MS : ids.some(isAskedFor) ? STALL_MS : SUBSCRIBE_MS / 4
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

  async forWrites(ids: readonly number[], isNeedless = (): boolean => false): Promise<void> {
    const { cluster, expected } = this
    const missing = (): readonly number[] => (isNeedless() ? [] : ids.filter(id => expected.hasMissingWrite(id)))
    // The relay of an outbox may wait for its next turn, or for the lease of a dead process.
    const awaited = (): readonly number[] => missing().filter(id => !this.notRelayed.has(id) && awaitsRelay(this, id))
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
    const inVain = this.canContinue ? awaited() : []
    for (const id of inVain) this.notRelayed.add(id)
    const isLeftOut = (id: number): boolean => !this.notRelayed.has(id) && awaitsRelay(this, id, 'full')
    if (this.relayWait === 'if-suspected') for (const id of missing().filter(isLeftOut)) this.relayNotAwaited.add(id)
    for (const id of this.relayNotAwaited)
      if (!expected.hasMissingWrite(id) || this.notRelayed.has(id)) this.relayNotAwaited.delete(id)
    if (cluster.attribution.pollsOwnWrites) this.missingRelay = undefined
    else if (inVain.length > 0) {
      this.missingRelay = inVain.every(id => expected.isSentBeforeAck(id)) ? 'ruled-out' : 'not-seen'
      this.relayWait = 'if-suspected'
    }
  }

  forInstances(isNeedless = (): boolean => false): Promise<void> {
    const isOver = (): boolean => isNeedless() || this.isReady || !this.canContinue
    return this.until('all instances to read', isOver, scaledTimeout(STALL_MS))
  }

  forQuiet(ms: Millis, isNeedless = (): boolean => false): Promise<void> {
    const isQuiet = (): boolean => this.unknownReason !== undefined || this.cluster.isQuietFor(ms) || isNeedless()
    return this.until('the service to come to rest', isQuiet)
  }

  /**
   * Waits until `isOver`, and tells the user `what` is awaited if that takes long.
   * @param limitMs if it is absent, a generous default applies, and exceeding that makes the verdict unknown
   */
  readonly until = async (what: string, hasCome: () => boolean, limitMs?: Millis): Promise<void> => {
    const { cluster } = this
    const isOver = (): boolean => {
      if (cluster.keepsCrashing)
        this.giveUp('start-failed', 'the service crashes each time that it has fetched its records')
      return hasCome()
    }
    // Both faults of a pair may last for `outageMs`.
    const allMs = limitMs ?? scaledTimeout(MAX_WAIT_MS) + 2 * (this.definition.outageMs ?? 0) + this.addedMs
    if (await cluster.until(isOver, Math.min(allMs, LONG_WAIT_MS))) return
    this.note?.(`waiting for ${what}${limitMs === undefined ? '' : `, for at most ${timeSpan(limitMs)}`}`)
    if (!(await cluster.until(isOver, allMs - LONG_WAIT_MS)) && limitMs === undefined)
      this.giveUp('still-writing', `the trial waited ${timeSpan(allMs)} for ${what}`)
  }

  giveUp(code: ReasonCode, reason: string): void {
    this.unknownReason ??= coded(code, `${reason} (${SERVICE_ACTIVITY.in(this.cluster.trial.outside).lastOutput})`)
  }
}
