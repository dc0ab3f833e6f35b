/**
 * Runs one experiment on real processes that have already started. It feeds the experiment's records and injects its
 * faults. It may then feed a few more records (trailers), to check that the service has recovered.
 */
import { timeSpan } from '../../../base/text/words.ts'
import type { Stall } from '../../../../checkers/stall.ts'
import { RESPONSE_TIMEOUT_MS } from '../../../service/hosting/requests/exchange.ts'
import type { InputBatch } from '../../../plan/sweep/candidate.ts'
import { type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import { FaultInjector } from './fault-injector.ts'
import type { InjectionPoint } from '../../../config/injection-point.ts'
import type { LiveCluster } from '../live-cluster.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import { commitsRarely, commitWaitMs, type RecordWaits } from './record-waits.ts'
import {
  FIRST_COMMIT_MS,
  HEARTBEAT_MS,
  OUTAGE_MS,
  PROBED_OUTAGE_MS,
  scaledTimeout,
  SETTLE_MS,
  STALL_MS,
} from '../wait-limits.ts'
import { recordMsOf } from '../throughput.ts'
import { isInCrashLoop, watchStall } from './watch-stall.ts'
import { KafkaOutage, stopBrokers } from './outage.ts'
import { awaitCommits, probeRecovery } from './probe-recovery.ts'

export interface ExperimentInput {
  readonly experiment: Experiment
  readonly batch: InputBatch
  readonly baseline: ProcessBaseline
  /** Whether to wait for missing writes after the experiment. Otherwise only the end of the run waits for them. */
  readonly waitsForLateWrites: boolean
  /** Whether a violation in this run is only a risk, which does not change the verdict. */
  readonly isRiskSearch?: boolean | undefined
  /** Sends records. @returns the ids of those that must have side effects */
  feed(records: InputBatch['records']): readonly number[]
}

export interface FinishedExperiment {
  readonly experiment: Experiment
  /** The records of the experiment that must have side effects. */
  readonly ids: readonly number[]
  /** The trailing records whose commit was not waited for. The fault of the next experiment may hit them too. */
  readonly uncommitted: readonly number[]
  /** Whether all faults have reached their injection points and had an effect. */
  readonly isInjected: boolean
  /** Whether the fault has hit a record for which a loss might not show. */
  readonly isWeak?: boolean
  /** Whether the traffic suggests missing or repeated writes. Only the check at the end of the run decides. */
  readonly suspicion: 'missing' | 'repeated' | undefined
  readonly stall?: Stall | undefined
  readonly seconds: number
  /** The time that an instance needed for each record while others were waiting. It is 0 if none had to wait. */
  readonly recordMs?: number
}

export class RunningExperiment {
  private readonly waits: RecordWaits
  private readonly cluster: LiveCluster
  private readonly input: ExperimentInput
  private readonly injector: FaultInjector
  private readonly outage: KafkaOutage | undefined
  private readonly ids: number[] = []
  /** The ids of the records that are fed after the faults to test the recovery, or undefined until they are fed. */
  private trailers: readonly number[] | undefined = undefined
  private faultsBeforeTrailers = 0

  constructor(waits: RecordWaits, input: ExperimentInput) {
    this.waits = waits
    this.cluster = waits.cluster
    this.input = input
    const isProbe = input.isRiskSearch === true && input.experiment.some(({ response }) => response !== undefined)
    const outageMs = Math.min(waits.definition.outageMs ?? OUTAGE_MS, isProbe ? PROBED_OUTAGE_MS : Infinity)
    this.injector = new FaultInjector(waits.cluster, { ...input, outageMs })
    const { kafkaOutage } = waits.cluster.conditions
    this.outage = kafkaOutage ? new KafkaOutage(waits.cluster, kafkaOutage, this.ids, input.baseline) : undefined
  }

  async run(): Promise<FinishedExperiment> {
    const { waits, cluster, ids, injector } = this
    const { experiment, waitsForLateWrites } = this.input
    const startedAt = performance.now()
    await waits.forInstances()
    const { startWithoutKafka } = cluster.conditions
    if (startWithoutKafka !== undefined) {
      await stopBrokers(cluster, startWithoutKafka, () => cluster.restartInstances())
      await waits.forInstances()
    }
    await this.injectFaults()
    const stall = await this.checkRecovery()
    if (stall === undefined && this.mustCommitTrailers) await awaitCommits(waits, ids, this.trailers ?? [])
    // The process that was paused may still write.
    await waits.forQuiet(experiment.some(({ fault }) => fault === 'pause') ? 5 * SETTLE_MS : SETTLE_MS)
    if (waitsForLateWrites) await waits.forWrites(ids)
    const { expected, definition } = waits
    const isRepeated = !definition.allowed?.includes('handled-twice') && ids.some(id => expected.hasRepeatedWrite(id))
    let suspicion: FinishedExperiment['suspicion']
    if (ids.some(id => expected.hasMissingWrite(id))) suspicion = 'missing'
    else if (isRepeated) suspicion = 'repeated'
    return {
      experiment,
      ids,
      uncommitted: (this.trailers ?? []).filter(id => !cluster.tracker.isCommitted(id)),
      isInjected: injector.injectedCount === experiment.length && injector.hasHadEffect,
      ...(injector.isWeak && { isWeak: true }),
      suspicion,
      stall,
      recordMs: recordMsOf(ids.map(id => cluster.tracker.messagesOf(id))),
      seconds: Math.round(performance.now() - startedAt) / 1_000,
    }
  }

  private get firstPoint(): InjectionPoint | undefined {
    const { experiment, baseline } = this.input
    return baseline.points.find(({ name }) => name === experiment[0]?.point)
  }

  private get isDone(): boolean {
    return this.waits.isDone(this.ids, this.input.baseline)
  }

  private get isInCrashLoop(): boolean {
    return this.input.isRiskSearch === true && isInCrashLoop(this.waits)
  }

  /** A Kafka outage begins only after the faults, because the faults need running brokers. */
  private get areFaultsOver(): boolean {
    const { length } = this.input.experiment
    return length === 0 || (this.injector.injectedCount === length && !this.injector.isBusy && this.waits.isReady)
  }

  private async injectFaults(): Promise<void> {
    const { cluster, injector, outage, ids } = this
    const { batch, baseline, feed } = this.input
    if (this.firstPoint?.kind === 'start') cluster.restartInstances(cluster.hostsOf(this.firstPoint.program))
    cluster.intercept = message =>
      outage && this.areFaultsOver ? outage.intercept(message) : injector.intercept(message)
    cluster.attribution.beginBatch()
    ids.push(...feed(batch.records))
    injector.chooseTargets(ids)
    await this.settle()
    if (outage?.begin() !== undefined) await this.settle()
    const isCommitted = ids.every(id => cluster.tracker.isCommitted(id))
    // Clients do not retry a failed commit, so more records are fed, whose commit covers the earlier records.
    if (!isCommitted && commitWaitMs(baseline) > 0 && !cluster.isQuietFor(STALL_MS) && !this.isInCrashLoop) {
      this.feedTrailers()
      await this.settle()
    }
    if (injector.injectedCount === 0 && this.isDone) {
      await this.awaitLatePoint()
      await this.settle()
    }
    cluster.intercept = () => undefined
  }

  /** Waits until no fault is in progress, and the service has finished the records or is stuck. */
  private settle(canStopEarly = (): boolean => false): Promise<void> {
    const { waits, cluster, injector } = this
    const limitMs = Math.min(STALL_MS, waits.definition.recoveryMs ?? Infinity)
    const isStuck = (): boolean => waits.isInLoop || this.isInCrashLoop || cluster.isQuietFor(limitMs)
    return waits.until(
      'the records of the experiment to be written and committed',
      () => !injector.isBusy && this.outage?.isInProgress !== true && (canStopEarly() || this.isDone || isStuck()),
    )
  }

  private feedTrailers(): readonly number[] {
    this.trailers = this.input.feed(this.input.batch.trailers)
    this.faultsBeforeTrailers = this.injector.injectedCount
    this.ids.push(...this.trailers)
    return this.trailers
  }

  /**
   * Waits for an injection point that comes after the records are done: a rare commit, a heartbeat or a relay's turn.
   */
  private async awaitLatePoint(): Promise<void> {
    const { waits, cluster, injector, ids } = this
    const kind = this.firstPoint?.kind
    const hasFired = (): boolean => injector.isBusy || injector.injectedCount > 0
    if (kind === 'start') await cluster.until(hasFired, scaledTimeout(HEARTBEAT_MS))
    if (kind === 'write' || kind === 'read') await waits.forWrites(ids, hasFired)
    if (kind !== 'commit' || !commitsRarely(this.input.baseline)) return
    const isOver = (): boolean =>
      ids.every(id => cluster.tracker.isCommitted(id)) || cluster.isQuietFor(FIRST_COMMIT_MS)
    await waits.until('a commit of offsets', () => hasFired() || waits.isInLoop || isOver())
  }

  /**
   * Checks that the service still works. A consumer may have stopped, and a later experiment's kill would hide that.
   */
  private async checkRecovery(): Promise<Stall | undefined> {
    const { waits } = this
    const { experiment } = this.input
    // A new process has shown its recovery by starting, but a process that has survived its fault must prove it.
    const isReplaced = ['kill', 'deploy'].includes(experiment.at(-1)?.fault ?? '')
    const needsTrailers =
      (this.injector.injectedCount > 0 && !isReplaced) || this.outage !== undefined || this.unprocessed.length > 0
    const mayRecover = waits.canContinue && !this.isInCrashLoop
    if (this.trailers === undefined && mayRecover && (!waits.isReady || (needsTrailers && this.isDone))) {
      this.feedTrailers()
      await this.settle(() => this.unprocessed.length === 0)
    }
    const { recoveryMs } = waits.definition
    // A record that went to a dead-letter sink, or needs no write, waits until the next commit.
    const commitMs = (this.input.baseline.commitMs ?? 0) + waits.lateWriteWaitMs
    const watch = {
      stuckRecord: () => this.stuckRecord,
      isCertain: () => this.isInCrashLoop,
      recoveryMs: recoveryMs && Math.max(recoveryMs, commitMs),
    }
    let stall = await watchStall(waits, watch)
    const startupMs = scaledTimeout(Math.max(STALL_MS, recoveryMs ?? 0))
    if (stall === undefined)
      await waits.until('all instances to read', () => waits.isReady || this.isDone || !waits.canContinue, startupMs)
    if (stall === undefined && waits.isReady) await this.settle(() => this.unprocessed.length === 0)
    const after = `after '${experimentText(experiment)}'`
    const timedOut = stall === undefined ? this.timedOutTrailer : undefined
    if (timedOut !== undefined) {
      // The request is not sent again, so the trial cannot see whether the service recovers later.
      waits.giveUp(
        'not-recovered',
        `${after} the service did not respond to request ${timedOut} before its caller gave up`,
      )
      return { id: timedOut, waitedMs: RESPONSE_TIMEOUT_MS, isRequest: true }
    }
    if (stall === undefined && waits.canContinue) stall = await this.sendRecoveryProbes()
    if (stall !== undefined) waits.giveUp('not-recovered', `${after} ${stallText(stall)}`)
    else if (!this.isDone && !waits.isReady && !waits.isInLoop)
      waits.giveUp('not-recovered', `${after} an instance did not read again within ${timeSpan(startupMs)}`)
    return stall
  }

  /**
   * Sends more input to a service that refuses its input, perhaps because a circuit breaker is open. Refused input
   * requires no side effects, so without this test a service that refuses everything would pass.
   */
  private async sendRecoveryProbes(): Promise<Stall | undefined> {
    const { waits, ids } = this
    const { batch, feed } = this.input
    if (this.trailers === undefined) return undefined
    const stall = await probeRecovery(waits, ids, batch.probes ?? [], async steps => {
      const sent = feed(steps)
      ids.push(...sent)
      await this.settle()
      return sent
    })
    if (stall !== undefined && waits.definition.allowed.includes('no-progress'))
      return void this.cluster.restartInstances()
    return stall
  }

  /** Whether the trailers came after all faults, to a service that commits promptly in the baseline. */
  private get mustCommitTrailers(): boolean {
    const { baseline } = this.input
    const count = this.injector.injectedCount
    const hadFaults = count > 0 || this.outage !== undefined
    return hadFaults && count === this.faultsBeforeTrailers && commitWaitMs(baseline) > 0 && !baseline.holdsRecords
  }

  /** A request that was sent after all faults had ended, and never got a response. */
  private get timedOutTrailer(): number | undefined {
    if (this.injector.injectedCount > this.faultsBeforeTrailers) return undefined
    return this.trailers?.find(id => this.cluster.tracker.outcomeOf(id) === 'timed-out')
  }

  /** The records that have neither all their writes nor a committed offset. */
  private get unprocessed(): readonly number[] {
    return this.ids.filter(id => !this.cluster.tracker.isCommitted(id) && this.waits.expected.hasMissingWrite(id))
  }

  /**
   * Returns a record or request that shows a stall. A fetched record may just have been skipped, or wait for a full
   * batch. So fetched records count only if several wait, and the service otherwise commits all its records.
   */
  private get stuckRecord(): number | undefined {
    const { waits, unprocessed } = this
    const { commitMs, holdsRecords } = this.input.baseline
    const isConclusive = commitMs !== undefined && !holdsRecords && unprocessed.length > 1
    const isStuck = isConclusive || this.isInCrashLoop || !unprocessed.every(waits.isFetched) || !waits.isReady
    if (!waits.canContinue) return undefined
    return (isStuck ? unprocessed[0] : undefined) ?? this.ids.find(id => this.cluster.tracker.awaitsResponse(id))
  }
}

/** Describes a stall, for the reason of an unknown verdict. */
export function stallText({ id, waitedMs, evidence, isRequest, refusal }: Stall): string {
  const outcome = refusal === undefined ? 'still waits' : `ended with ${refusal}`
  const what = isRequest === true ? `did not accept request ${id}` : `record ${id} ${outcome}`
  const text = `the service made no progress for ${timeSpan(waitedMs)}, and ${what}`
  return evidence === undefined ? `${text}. Set \`recoveryMs\` to say how long it may take` : text
}
