/**
 * Changes the environment of a service's real processes once in a run: the databases are down at the start, topics or
 * partitions are created late, or the offsets of consumer groups are reset. These changes are conditions, which are
 * ordinary events in production, so the service must still process its records afterwards.
 */
import type { Stall } from '../../../../checkers/stall.ts'
import { type Millis, msToUs } from '../../../base/time.ts'
import { killOf } from '../../../plan/sweep/experiment-faults.ts'
import type { OperatorTask } from '../../../service/hosting/workload/experiment-state.ts'
import { isIdle } from '../../cluster-health.ts'
import { injectActions } from './fault-procedures.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import type { RecordWaits } from './record-waits.ts'
import { FIRST_COMMIT_MS, FIRST_WRITE_MS, LATE_WORK_MS, scaledTimeout } from '../wait-limits.ts'
import { isInCrashLoop, watchStall } from './watch-stall.ts'
import { asService } from '../../../../workloads/kinds.ts'

export class EnvironmentChanges {
  private readonly waits: RecordWaits
  /** Whether a violation in this run is only a risk, which is reported but does not change the verdict. */
  private readonly isRiskSearch: boolean

  constructor(waits: RecordWaits, isRiskSearch: boolean) {
    this.waits = waits
    this.isRiskSearch = isRiskSearch
  }

  /**
   * Lets the service start without its databases or without its feeds (input topics), and then provides them. The
   * startup time of the baseline says how long they must be missing.
   */
  async startWithout(hasLateFeeds: boolean, { startupMs = 0, readingPrograms = [] }: ProcessBaseline): Promise<void> {
    const { cluster } = this.waits
    const { startWithoutDatabase } = cluster.conditions
    for (const program of readingPrograms) cluster.readingPrograms.add(program)
    cluster.activity.beginExperiment()
    // The outage includes the startup time, since a slow program would otherwise start too late to notice it.
    if (startWithoutDatabase !== undefined) await this.stopDatabases(startupMs + startWithoutDatabase)
    if (hasLateFeeds) {
      await cluster.sleep(scaledTimeout(startupMs + LATE_WORK_MS))
      await this.createLateTopics()
    } else await this.waits.forInstances()
  }

  /** Tells the workload to create the topics that were missing at the start, and waits until the cluster is idle. */
  async createLateTopics(): Promise<void> {
    const { cluster } = this.waits
    cluster.recordEvent({ createsLateTopics: true })
    await cluster.until(() => isIdle(cluster.trial), scaledTimeout(FIRST_WRITE_MS))
  }

  /** Asks the operator, a client that acts as the cluster's administrator, to do a task, and waits until it is done. */
  async operate(task: OperatorTask): Promise<void> {
    const { cluster, until } = this.waits
    cluster.recordEvent({ operator: task })
    const { finishedTasks } = cluster.trial.runState.experiments
    await until('the operator', () => finishedTasks.has(task))
  }

  /**
   * Waits until the service has fetched or skipped the first records after a change.
   * @returns a stall if it does not
   */
  watchArrival(ids: readonly number[]): Promise<Stall | undefined> {
    const { cluster, isFetched } = this.waits
    const { tracker } = cluster
    return this.watchForStall(() => {
      this.noteSkipped()
      if (!this.waits.isReady && ids.every(id => tracker.messagesOf(id).length === 0)) return ids[0]
      return ids.find(id => !isFetched(id) && !tracker.isCommitted(id))
    })
  }

  /**
   * Resets the offsets of the consumer groups, and waits until the service has read these records again.
   * @returns a stall if it does not
   */
  async rewind(ids: readonly number[], { commitMs = 0 }: ProcessBaseline): Promise<Stall | undefined> {
    const { waits } = this
    const { tracker, trial } = waits.cluster
    const traffic = trial.runState.traffic!
    const { stored } = trial.runState.experiments
    await waits.until('a commit of offsets', () => tracker.hasCommits, scaledTimeout(FIRST_COMMIT_MS))
    if (!tracker.hasCommits)
      return void waits.giveUp('condition-not-met', 'no group has committed an offset that could be reset')
    await this.operate('rewind')
    const feeds = new Set(waits.definition.feeds.map(({ name }) => name))
    let fewestUncommitted = Infinity
    const stall = await this.watchForStall(() => {
      const committed = traffic.committedOffsets
      const uncommitted = ids.filter(id => {
        const record = stored.get(id)
        return record !== undefined && (committed.get(record.partition) ?? 0) <= record.offset
      })
      // The tracker counts only the first read of a record as progress, so repeated work is counted here.
      if (uncommitted.length < fewestUncommitted) {
        fewestUncommitted = uncommitted.length
        tracker.lastProgressAt = waits.cluster.now
      }
      // A service that stores its positions elsewhere never commits the records again, so catching up is enough.
      return waits.isReady && traffic.hasCaughtUp(feeds) ? undefined : uncommitted[0]
    }, FIRST_COMMIT_MS + commitMs)
    await waits.forQuiet(waits.lateWriteWaitMs)
    return stall
  }

  private async stopDatabases(ms: Millis): Promise<void> {
    const { cluster } = this.waits
    for (const host of asService(cluster.trial.workload)?.facts.databases ?? [])
      if (!injectActions(cluster, [killOf({ host }, msToUs(ms))]))
        this.waits.giveUp('condition-not-met', `${host} could not be stopped`)
    // A service may refuse requests until it reconnects. Its backoff can be as long as the outage, so the wait doubles.
    await cluster.sleep(cluster.takesRequests ? 2 * ms : ms)
  }

  /**
   * A group without a committed offset may start after the first records of a new partition. This method marks those
   * records as skipped, so that the run does not wait for them. The verdict still reports them.
   */
  private noteSkipped(): void {
    const { tracker, trial } = this.waits.cluster
    const resets = trial.runState.traffic?.account.resets
    for (const [id, { partition, offset }] of trial.runState.experiments.stored)
      if (offset < (resets?.get(partition) ?? 0)) tracker.markSkipped(id, partition, offset)
  }

  /**
   * Waits until `stuckRecord` finds no record, or the service has stalled.
   * @param minRecoveryMs the least time for the recovery, even if the definition's `recoveryMs` is shorter
   */
  private watchForStall(stuckRecord: () => number | undefined, minRecoveryMs: Millis = 0): Promise<Stall | undefined> {
    const { waits, isRiskSearch } = this
    const { recoveryMs } = waits.definition
    return watchStall(waits, {
      stuckRecord: () => (waits.canContinue ? stuckRecord() : undefined),
      isCertain: () => isRiskSearch && isInCrashLoop(waits),
      recoveryMs: recoveryMs && Math.max(recoveryMs, minRecoveryMs),
    })
  }
}
