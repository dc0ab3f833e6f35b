/**
 * Changes the surroundings of real processes once in a run: their databases are down at the start, topics or partitions
 * are created, or their groups are rewound. The service must then get to its records.
 */
import type { Stall } from '../../../../checkers/stall.ts'
import { type Millis, msToUs } from '../../../base/time.ts'
import { killOf } from '../../../plan/sweep/experiment-faults.ts'
import { TRAFFIC } from '../../../service/traffic/service-traffic.ts'
import { EXPERIMENT_STATE, type OperatorTask } from '../../../service/workload/experiment-state.ts'
import { isIdle } from '../../../trial/cluster-health.ts'
import { injectActions } from '../fault-procedures.ts'
import type { ProcessBaseline } from '../process-baseline.ts'
import type { RecordWaits } from '../record-waits.ts'
import { FIRST_COMMIT_MS, FIRST_WRITE_MS, LATE_MS, scaledTimeout } from '../wait-limits.ts'
import { isInCrashLoop, watchStall } from '../watch-stall.ts'

export class Surroundings {
  private readonly waits: RecordWaits
  private readonly seeksRisks: boolean

  constructor(waits: RecordWaits, seeksRisks: boolean) {
    this.waits = waits
    this.seeksRisks = seeksRisks
  }

  /** Lets the service start without its databases or without its late feeds, and then provides them. */
  async startWithout(hasLateFeeds: boolean, { startMs = 0, readers = [] }: ProcessBaseline): Promise<void> {
    const { cluster } = this.waits
    const { startWithoutDatabase } = cluster.conditions
    for (const program of readers) cluster.readers.add(program)
    cluster.activity.beginExperiment()
    // A slow program would not notice an outage that ends before it has started.
    if (startWithoutDatabase !== undefined) await this.stopDatabases(startMs + startWithoutDatabase)
    if (hasLateFeeds) {
      await cluster.sleep(scaledTimeout(startMs + LATE_MS))
      await this.createLateTopics()
    } else await this.waits.forInstances()
  }

  async createLateTopics(): Promise<void> {
    const { cluster } = this.waits
    cluster.tell({ createsLateTopics: true })
    await cluster.until(() => isIdle(cluster.trial), scaledTimeout(FIRST_WRITE_MS))
  }

  async operate(task: OperatorTask): Promise<void> {
    const { cluster, until } = this.waits
    cluster.tell({ operator: task })
    const { finishedTasks } = EXPERIMENT_STATE.in(cluster.trial.outside)
    await until('the operator', () => finishedTasks.has(task))
  }

  /** Waits until the service has fetched or skipped the first records after a change. */
  watchArrival(ids: readonly number[]): Promise<Stall | undefined> {
    const { cluster, isFetched } = this.waits
    const { tracker } = cluster
    return this.watch(() => {
      this.noteSkipped()
      if (!this.waits.isReady && ids.every(id => tracker.passed(id).length === 0)) return ids[0]
      return ids.find(id => !isFetched(id) && !tracker.isCommitted(id))
    })
  }

  /** Resets the groups, and waits until the service has read these records again. */
  async rewind(ids: readonly number[], { commitMs = 0 }: ProcessBaseline): Promise<Stall | undefined> {
    const { waits } = this
    const { tracker, trial } = waits.cluster
    const [traffic, { stored }] = [TRAFFIC.in(trial.outside)!, EXPERIMENT_STATE.in(trial.outside)]
    await waits.until('a commit of offsets', () => tracker.hasCommits, scaledTimeout(FIRST_COMMIT_MS))
    if (!tracker.hasCommits) return void waits.giveUp('no group has committed an offset that could be reset')
    await this.operate('rewind')
    const feeds = new Set(waits.definition.feeds.map(({ name }) => name))
    let fewest = Infinity
    const stall = await this.watch(() => {
      const committed = traffic.committedOffsets
      const open = ids.filter(id => {
        const record = stored.get(id)
        return record !== undefined && (committed.get(record.partition) ?? 0) <= record.offset
      })
      // The tracker takes only the first reading of a record for progress.
      if (open.length < fewest) [fewest, tracker.progressAt] = [open.length, waits.cluster.now]
      // A service that has stored its positions elsewhere neither reads nor commits the records again.
      return waits.isReady && traffic.hasCaughtUp(feeds) ? undefined : open[0]
    }, FIRST_COMMIT_MS + commitMs)
    await waits.forQuiet(waits.lateMs)
    return stall
  }

  private async stopDatabases(ms: Millis): Promise<void> {
    const { cluster } = this.waits
    for (const host of cluster.trial.workload.facts!.databases)
      if (!injectActions(cluster, [killOf({ host }, msToUs(ms))])) this.waits.giveUp(`${host} could not be stopped`)
    // A server may refuse requests until it has reconnected, and its backoff may have grown as long as the outage.
    await cluster.sleep(cluster.takesRequests ? 2 * ms : ms)
  }

  /** A group without an offset may begin after the first records of a new partition. The verdict reports that. */
  private noteSkipped(): void {
    const { tracker, trial } = this.waits.cluster
    const resets = TRAFFIC.in(trial.outside)?.groups?.resets
    for (const [id, { partition, offset }] of EXPERIMENT_STATE.in(trial.outside).stored)
      if (offset < (resets?.get(partition) ?? 0)) tracker.skips(id, partition, offset)
  }

  private watch(stuckRecord: () => number | undefined, leastMs: Millis = 0): Promise<Stall | undefined> {
    const { waits, seeksRisks } = this
    const { recoveryMs } = waits.definition
    return watchStall(waits, {
      stuckRecord: () => (waits.canGoOn ? stuckRecord() : undefined),
      isCertain: () => seeksRisks && isInCrashLoop(waits),
      recoveryMs: recoveryMs && Math.max(recoveryMs, leastMs),
    })
  }
}
