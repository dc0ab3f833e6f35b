/**
 * Drives one run of a service's real processes through its phases: the start, the baseline (input without faults), the
 * experiments and an orderly stop. It feeds the records of each phase, and waits until the service has handled them.
 */
import type { Millis } from '../../../base/time.ts'
import { count } from '../../../base/text/words.ts'
import { inputGroups } from '../../../config/input.ts'
import type { ResolvedService } from '../../../service/definition/resolved-service.ts'
import { hasPglite } from '../../../service/definition/own-databases.ts'
import type { Stall } from '../../../../checkers/stall.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import type { InputBatch } from '../../../plan/sweep/candidate.ts'
import { isTarget } from '../../../service/hosting/injection/input-steps.ts'
import { ExpectedWrites } from '../traffic/expected-writes.ts'
import { awaitStart, type InstanceProblem, workSharingProblem } from '../instance-startup.ts'
import type { LiveCluster } from '../live-cluster.ts'
import { commitMsOf, type ProcessBaseline, processBaselineOf, producesResults } from '../traffic/process-baseline.ts'
import { awaitPrograms } from '../await-programs.ts'
import { RecordWaits } from './record-waits.ts'
import { type ExperimentInput, type FinishedExperiment, RunningExperiment, stallText } from './running-experiment.ts'
import {
  FIRST_WRITE_MS,
  IDLE_OBSERVATION_MS,
  LATE_WORK_MS,
  MAX_GRACE_MS,
  MAX_WAIT_MS,
  RARE_COMMITS_MS,
  scaledTimeout,
  SETTLE_MS,
} from '../wait-limits.ts'
import { isCall } from '../../../service/hosting/api/service-api.ts'
import { API_ROUTE } from '../../../service/hosting/requests/load-balancer.ts'
import { finalReads } from './final-reads.ts'
import { withViews } from '../../../config/injection-point.ts'
import { watchSlowBatch } from './slow-batch.ts'
import { EnvironmentChanges } from './environment-changes.ts'
import type { UnknownReason } from '../../../../checkers/verdict.ts'
import { labelOf } from '../../../service/hosting/injection/step-labels.ts'
import { sendHeldSteps } from '../traffic/entity-steps.ts'
import type { LeftFiles } from '../../../service/hosting/process/left-files.ts'
import { awaitBaselineWork } from './baseline-waits.ts'

export class ExperimentRunner {
  /** Why the service must run as a single instance. */
  singleInstanceReason: string | undefined = undefined
  private readonly cluster: LiveCluster
  private readonly definition: ResolvedService
  /** The records that need no side effect, such as those of an aborted transaction. */
  private readonly uncheckedIds = new Set<number>()
  private readonly baselineIds: number[] = []
  private readonly expected: ExpectedWrites
  readonly waits: RecordWaits
  private readonly environment: EnvironmentChanges
  private readonly isRiskSearch: boolean
  /** Whether a condition has changed the environment, so that the service may never get its next records. */
  private watchesArrival = false
  private hasRewound = false
  private stall: Stall | undefined = undefined
  private isReference = false
  /** Whether a reference run leaves the last flush and commit to SIGTERM. */
  private stopsEarly = false
  private backlogIds: readonly number[] = []
  /** The checked records of the run, without its final reads. */
  private finalIds: readonly number[] = []

  constructor(
    cluster: LiveCluster,
    definition: ResolvedService,
    note?: (sentence: string) => void,
    isRiskSearch = false,
  ) {
    this.cluster = cluster
    this.definition = definition
    this.expected = new ExpectedWrites(cluster.tracker, this.baselineIds)
    this.waits = new RecordWaits(cluster, definition, this.expected, note)
    this.environment = new EnvironmentChanges(this.waits, isRiskSearch)
    this.isRiskSearch = isRiskSearch
  }

  /** The records that were fed and must have side effects. */
  get checkedIds(): readonly number[] {
    return this.cluster.tracker.ids.filter(id => !this.uncheckedIds.has(id))
  }

  get canContinue(): boolean {
    return this.waits.canContinue
  }

  /** Why the work of the service could not be waited for. */
  get unknownReason(): UnknownReason | undefined {
    return this.waits.unknownReason
  }

  /** Whether any baseline record has led to a write. */
  private get hasWrites(): boolean {
    return this.baselineIds.some(id => this.expected.hasWrites(id))
  }

  /** Whether the baseline records have led to writes that are no dead letters. */
  private get producesResults(): boolean {
    return producesResults(this.cluster.tracker, this.definition, this.baselineIds)
  }

  /** A run has conditions only after the service has worked without them, so a bad start is reported as a stall. */
  private get hasConditions(): boolean {
    return Object.keys(this.cluster.conditions).length > 0
  }

  feedBacklog(records: InputBatch['records']): void {
    this.backlogIds = this.feed(records, false)
  }

  async start(feeds: readonly string[], onSilence: () => void): Promise<void> {
    if (this.hasConditions) this.cluster.activity.beginExperiment()
    const problem = await awaitStart(this.cluster, this.definition, feeds, { onSilence, wait: this.waits.until })
    if (!this.hasConditions || this.cluster.topics.reads.size === 0) this.giveUpFor(problem)
  }

  /** Starts the service while its databases or its feeds are missing. */
  startWithout(hasLateFeeds: boolean, known: ProcessBaseline): Promise<void> {
    this.watchesArrival = true
    return this.environment.startWithout(hasLateFeeds, known)
  }

  async startPrograms(known: ProcessBaseline | undefined): Promise<void> {
    const problem = this.canContinue ? await awaitPrograms(this.cluster, known?.readingPrograms) : undefined
    if (problem !== undefined) this.waits.giveUp('start-failed', problem)
  }

  /**
   * Feeds the batches without faults, and learns the injection points from them.
   * @param known the baseline of an earlier run, if any
   * @returns undefined if the service does no work at which a fault could be aimed
   */
  async runBaseline(
    batches: readonly InputBatch[],
    known: ProcessBaseline | undefined,
  ): Promise<ProcessBaseline | undefined> {
    const { cluster, expected } = this
    const { tracker, attribution, elapsedMs: startupMs } = cluster
    let batch = batches[0]!
    this.waits.knownWriteDelayMs = known?.writeDelayMs ?? 0
    expected.combinesWrites = known?.combinesWrites === true
    // Messages that come before any record are periodic work, such as polling.
    if (known === undefined) await this.observeIdle(IDLE_OBSERVATION_MS)
    // The batch is empty if all feeds of the service are late topics.
    if (batch.records.length === 0) return known
    await this.feedBaseline(batch, known)
    if (cluster.conditions.addedPartitions && this.canContinue && this.stall === undefined) {
      this.watchesArrival = true
      await this.environment.operate('add-partitions')
      await this.feedBaseline(batches[1]!, known)
    }
    const sharedDatabase = hasPglite(this.definition) ? cluster.databaseNames.problem : undefined
    if (sharedDatabase !== undefined) this.waits.giveUp('unsupported', sharedDatabase)
    if (this.hasConditions) return known
    if (!this.canContinue || !this.producesResults) return undefined
    if (known !== undefined) return known
    attribution.learnEndpoints()
    // With rare commits, a second batch would only wait for the next one.
    if (commitMsOf(tracker, batch.targets) < RARE_COMMITS_MS) await this.feedBaseline((batch = batches[1]!), undefined)
    await this.detectPeriodicWork()
    return this.deriveBaseline(batch.targets, startupMs)
  }

  /** Leaves the service idle for long enough to see which messages without an id recur by themselves. */
  private async detectPeriodicWork(): Promise<void> {
    const { cluster } = this
    const periodMs = cluster.attribution.longestPeriodMs
    if (periodMs === undefined) return
    await this.waits.forQuiet(LATE_WORK_MS / 3)
    await this.observeIdle(Math.min(periodMs, FIRST_WRITE_MS))
    // Periodic work may have been mistaken for the writes of these records, so wait for the real writes.
    await cluster.until(() => this.producesResults || cluster.isQuietFor(FIRST_WRITE_MS), MAX_WAIT_MS)
  }

  private observeIdle(ms: Millis): Promise<void> {
    return this.cluster.attribution.observeIdle(() => this.cluster.sleep(ms))
  }

  private deriveBaseline(targets: readonly number[], startupMs: Millis) {
    const { cluster, expected } = this
    const { tracker, readingPrograms, writingPrograms } = cluster
    const rules = cluster.attribution.endBaseline()
    const routes = new Set(this.baselineIds.filter(id => tracker.isRequest(id)).map(id => tracker.feedOf(id)))
    const sources = this.definition.feeds.filter(feed => feed.checked !== false).length + routes.size
    if (!this.producesResults) return undefined
    const ofRecords = processBaselineOf(tracker, targets, expected.writeDelayMs, sources > 1, rules)
    expected.combinesWrites = ofRecords.combinesWrites === true
    // Only group members count as reading: a program that just waits for an occasional reply joins no group.
    for (const { program, isReading, isJoining } of cluster.instances.values())
      if (program !== undefined && isReading && isJoining === true) readingPrograms.add(program)
    const recordPoints = this.definition.api ? withViews(ofRecords.points) : ofRecords.points
    const baseline: ProcessBaseline = {
      ...ofRecords,
      points: [...recordPoints, ...cluster.startPoints.values()],
      startupMs,
      groupTimeoutsMs: [...cluster.trial.runState.clientSettings.groupTimeoutsMs],
      isStartReadOnly: cluster.isStartReadOnly,
    }
    if (!cluster.hasSeveralPrograms) return baseline
    const programs = { readingPrograms: [...readingPrograms], writingPrograms: [...writingPrograms] }
    return { ...baseline, ...programs }
  }

  private async feedBaseline(batch: InputBatch, known: ProcessBaseline | undefined): Promise<void> {
    const { cluster, expected } = this
    const { tracker } = cluster
    const isFirst = this.baselineIds.length === 0
    // The first records are delayed for a consumer without a group, which may still be looking for the end of some
    // partitions. The records of a late topic are not, since its producers do not wait for any consumer.
    const isLate = this.watchesArrival && cluster.conditions.lateTopics !== undefined
    if (isFirst && !isLate && tracker.groupsByTopic.size === 0) await cluster.sleep(scaledTimeout(LATE_WORK_MS))
    const baselineWrites = known?.baselineWrites ?? expected.baselineWrites
    cluster.attribution.beginBatch()
    const ids = this.feed(batch.records, true, known === undefined)
    this.baselineIds.push(...ids)
    if (known === undefined) await sendHeldSteps(this.waits, ids)
    if (this.watchesArrival) this.stall = await this.environment.watchArrival(ids)
    if (known !== undefined && this.backlogIds.length > 0)
      this.stall ??= await watchSlowBatch(this.waits, this.backlogIds, known, this.isRiskSearch)
    if (this.stall !== undefined) return
    const unread = this.watchesArrival ? undefined : await this.waits.forFetches(ids)
    if (unread !== undefined && !this.hasConditions) this.waits.giveUp('no-input', unread)
    await awaitBaselineWork(this.waits, { ids, isFirst, known, baselineWrites, hasWrites: () => this.hasWrites })
    if (isFirst && !this.hasConditions && cluster.instances.size > 1 && this.definition.services === undefined)
      this.giveUpFor(workSharingProblem(cluster, this.definition, ids))
  }

  async runExperiment(input: Omit<ExperimentInput, 'feed'>): Promise<FinishedExperiment> {
    // If a condition has stalled the service during the baseline, the first experiment only reports that stall.
    if (this.stall !== undefined) {
      const { stall, checkedIds: ids } = this
      this.waits.giveUp('not-recovered', stallText(stall))
      return { experiment: [], ids, uncommitted: [], isInjected: true, suspicion: 'missing', stall, seconds: 0 }
    }
    this.cluster.activity.beginExperiment()
    const { arrival, backlog, records: batchRecords } = input.batch
    if (arrival === 'late-topics') await this.environment.createLateTopics()
    const feed = (records: InputBatch['records']): readonly number[] => [
      ...(backlog !== undefined && records === batchRecords ? this.backlogIds : []),
      ...this.feed(records, false),
    ]
    const finished = await new RunningExperiment(this.waits, { ...input, feed }).run()
    this.stall = finished.stall ?? (await this.rewind(input.baseline))
    const final = await finalReads(this.waits)
    return {
      ...finished,
      stall: this.stall,
      ids: [...finished.ids, ...final.ids],
      suspicion: final.isSuspect ? 'missing' : finished.suspicion,
    }
  }

  /** Only the first experiment ends with a rewind, because each further one would read all earlier records again. */
  private async rewind(baseline: ProcessBaseline): Promise<Stall | undefined> {
    if (this.cluster.conditions.rewind === undefined || this.hasRewound || !this.canContinue) return undefined
    this.hasRewound = true
    const stall = await this.environment.rewind(this.checkedIds, baseline)
    if (stall !== undefined) this.waits.giveUp('not-recovered', `after the rewind ${stallText(stall)}`)
    return stall
  }

  /**
   * Feeds the records of a reference run, and waits until they are sent and the service has finished its work.
   * @param stopsEarly whether to leave the last flush and commit to SIGTERM. `hasFlushed` tells if that has worked.
   */
  async runSerial(
    records: InputBatch['records'],
    isSent: () => boolean,
    baseline: ProcessBaseline | undefined,
    stopsEarly: boolean,
  ): Promise<void> {
    const { cluster, expected } = this
    const { writeDelayMs = 0, commitMs = 0, baselineWrites = new Map() } = baseline ?? {}
    this.waits.knownWriteDelayMs = writeDelayMs
    this.isReference = true
    this.stopsEarly = stopsEarly
    expected.combinesWrites = baseline?.combinesWrites === true
    if (cluster.tracker.groupsByTopic.size === 0) await cluster.sleep(scaledTimeout(LATE_WORK_MS))
    const ids = this.feed(records, true)
    this.baselineIds.push(...ids)
    // This wait needs no limit, because each wait of the sender has a limit.
    await cluster.until(() => isSent() || !this.canContinue)
    const isDone = (id: number): boolean => cluster.tracker.isCommitted(id) && expected.hasAllWrites(id, baselineWrites)
    const isOver = (): boolean =>
      !this.canContinue || cluster.isQuietFor(stopsEarly ? LATE_WORK_MS : commitMs + this.waits.lateWriteWaitMs)
    await this.waits.until('the records of a reference run', () => ids.every(isDone) || isOver())
    await this.waits.forQuiet(SETTLE_MS)
  }

  /** Whether each record has all of its usual writes, and a commit after them. */
  hasFlushed({ baselineWrites }: ProcessBaseline): boolean {
    return this.checkedIds.every(id => this.expected.isFlushed(id) && this.expected.hasAllWrites(id, baselineWrites))
  }

  private async awaitLateWrites(ids: readonly number[]): Promise<void> {
    const { expected, waits } = this
    if (this.canContinue && (this.hasWrites || this.baselineIds.length === 0)) await waits.forWrites(ids)
    // The traffic shows neither what a user's check looks at, nor how many writes without an id are still to come.
    const hasCheck = this.definition.check !== undefined
    const mayStillWrite = ids.filter(id => expected.mayWriteWithoutId(id))
    // A cache that is flushed at each commit makes writes seem very late, but none of them follows that commit.
    const isFlushed = (): boolean =>
      !hasCheck &&
      this.cluster.isQuietFor(LATE_WORK_MS) &&
      [...this.baselineIds, ...mayStillWrite].every(id => expected.isFlushed(id))
    if (this.canContinue && (hasCheck || mayStillWrite.length > 0))
      await waits.forQuiet(waits.lateWriteWaitMs, isFlushed)
  }

  /** Waits for late writes, and makes the final reads. */
  async finishWork(): Promise<void> {
    const { cluster } = this
    const { trial } = cluster
    this.finalIds = this.checkedIds
    if (!this.stopsEarly) await this.awaitLateWrites(this.finalIds)
    cluster.applyInput(['heal'])
    if (trial.runState.experiments.finalReads.length === 0 && !this.isReference) await finalReads(this.waits)
    // The drain reads all topics, also if the run has ended before it needed the late ones.
    if (trial.topics.some(({ createdAt }) => createdAt !== undefined) && !trial.runState.lateTopicsDue.isSettled)
      await this.environment.createLateTopics()
  }

  /** Stops the processes with SIGTERM. Only a write that is still missing then is lost. */
  async stop(readFiles: () => LeftFiles, refusedWrite: () => UnknownReason | undefined): Promise<void> {
    const { cluster, finalIds: ids } = this
    const { tracker, instances, trial } = cluster
    cluster.recordEvent({ stop: true })
    const haveEnded = (): boolean => [...instances.values()].every(one => !one.isRunning)
    await this.waits.until('the processes to end after SIGTERM', haveEnded, MAX_GRACE_MS)
    const { stored } = trial.runState.experiments
    for (const [id, { partition, offset }] of stored) tracker.noteOffset(id, partition, offset)
    const uncommitted = ids.filter(id => !tracker.isCommitted(id))
    const unprocessed = uncommitted.filter(id => this.expected.hasMissingWrite(id))
    if (this.definition.check !== undefined && this.hasWrites && unprocessed.length > 0)
      this.waits.giveUp(
        'work-pending',
        `${count(unprocessed.length, 'record')} had neither all writes nor a committed offset at the end`,
      )
    const files = this.takeFiles(readFiles())
    // Any other reason, such as a start that has failed, may follow from that write.
    this.waits.unknownReason = refusedWrite() ?? this.unknownReason
    const { unknownReason: why, stall } = this
    // `doubt` is the key under which recordings store the reason for an unknown verdict.
    const unknown = why === undefined ? {} : { doubt: why.reason, reasonCode: why.reasonCode }
    cluster.recordEvent({ uncommitted, ...unknown, ...(stall && { stall }), ...files })
  }

  /** @returns what a replay needs of them */
  private takeFiles({ results, others, digests, unread, problem }: LeftFiles) {
    const { files, traffic } = this.cluster.trial.runState
    if (problem !== undefined && this.definition.defaultCheck) this.waits.giveUp('unsupported', problem)
    for (const file of others) files.left(file, traffic?.now() ?? 0)
    files.leftDigests = digests
    return { ...(results.length > 0 && { files: results }), ...(unread.length > 0 && { unreadFiles: unread }) }
  }

  /**
   * Registers the records with the tracker and sends them.
   * @param holdsSteps whether to hold the later steps of entities back, until `sendHeldSteps` sends them
   * @returns the ids of the records that must have side effects
   */
  private feed(records: InputBatch['records'], isBaseline: boolean, holdsSteps = false): number[] {
    const { tracker, masks } = this.cluster
    for (const steps of inputGroups(records))
      for (const [at, step] of steps.entries()) {
        const isRequest = step.f === 'request'
        const follows = at === 0 ? undefined : FIRST_ID + steps[at - 1]!.id
        const isApiCall = isCall(this.definition, step)
        // The route is masked because it becomes a part of the names of injection points. All API calls share one
        // route, because concurrent calls need no id, so a message cannot be traced to one operation of the API.
        const source = isApiCall ? API_ROUTE : isRequest ? masks.hideInName(step.route) : step.topic
        const label = isRequest ? {} : labelOf(this.definition, step)
        tracker.add(FIRST_ID + step.id, source, { ...label, isRequest, isApiCall, follows })
        if (!isTarget(this.definition, step) || 'isAborted' in step) this.uncheckedIds.add(FIRST_ID + step.id)
      }
    const ids = records.map(({ id }) => FIRST_ID + id)
    const held = ids.filter(id => holdsSteps && tracker.stepIndexOf(id) > 0 && !this.uncheckedIds.has(id))
    // `isCalm` is the key with which recordings mark the records of the baseline.
    this.cluster.recordEvent({ feed: ids, isCalm: isBaseline, ...(held.length > 0 && { held }) })
    return ids.filter(id => !this.uncheckedIds.has(id))
  }

  private giveUpFor(problem: InstanceProblem | undefined): void {
    if (problem?.affectsOnlySecond === true) this.singleInstanceReason ??= problem.reason
    if (problem !== undefined) this.waits.giveUp(problem.code, problem.reason)
  }
}
