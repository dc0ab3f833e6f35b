/**
 * Drives one run of a service's real processes through its phases: the start, the baseline, the experiments and an
 * orderly stop. It feeds the records of each phase, and waits until the service has handled them.
 */
import { LATE_TOPICS_DUE } from '../../../../workloads/outside.ts'
import { type Millis, msToUs } from '../../../base/time.ts'
import { count } from '../../../base/words.ts'
import { inputGroups } from '../../../config/input.ts'
import type { ResolvedService } from '../../../service/definition/resolved-service.ts'
import { hasPglite } from '../../../service/definition/own-databases.ts'
import { resultTopicsOf } from '../../../service/definition/sinks.ts'
import type { Stall } from '../../../../checkers/stall.ts'
import { FIRST_ID } from '../../../service/side-effects.ts'
import { EXPERIMENT_STATE } from '../../../service/workload/experiment-state.ts'
import type { Batch } from './batches.ts'
import { isTarget } from '../../../service/injection/input-steps.ts'
import { Expectations } from './expectations.ts'
import { awaitStart, type InstanceProblem, sharingProblem } from './instances.ts'
import type { LiveCluster } from './live-cluster.ts'
import { commitMsOf, isAtWork, type ProcessBaseline, processBaselineOf } from './process-baseline.ts'
import { awaitPrograms } from './programs.ts'
import { commitWaitMs, RecordWaits } from './record-waits.ts'
import { type ExperimentInput, type FinishedExperiment, RunningExperiment, stallText } from './running-experiment.ts'
import {
  FIRST_COMMIT_MS,
  FIRST_WRITE_MS,
  IDLE_MS,
  LATE_MS,
  MAX_FAILED_STARTS,
  MAX_GRACE_MS,
  MAX_WAIT_MS,
  POLLED_MS,
  RARE_COMMITS_MS,
  RELAY_MS,
  scaledTimeout,
  SETTLE_MS,
} from './wait-limits.ts'
import { isCall } from '../../../service/api/service-api.ts'
import { API_ROUTE } from '../../../service/requests/load-balancer.ts'
import { finalReads } from './final-reads.ts'
import { withViews } from '../../../config/injection-point.ts'
import { CLIENT_SETTINGS } from '../../../../workloads/user/scripts/client-settings.ts'
import { watchSlowBatch } from './conditions/slow-batch.ts'
import { Surroundings } from './conditions/surroundings.ts'
import type { UnknownReason } from '../../../../checkers/verdict.ts'
import { labelOf } from '../../../service/injection/step-labels.ts'
import { releaseSteps } from './entity-steps.ts'

export class ExperimentRunner {
  /** Why the service must run as a single instance. */
  whyAlone: string | undefined = undefined
  private readonly cluster: LiveCluster
  private readonly definition: ResolvedService
  private readonly unchecked = new Set<number>()
  private readonly baselineIds: number[] = []
  private readonly expected: Expectations
  readonly waits: RecordWaits
  private readonly surroundings: Surroundings
  private readonly seeksRisks: boolean
  /** Whether a condition has changed the surroundings, so that the service may never get its next records. */
  private watchesArrival = false
  private hasRewound = false
  private stall: Stall | undefined = undefined
  private isReference = false
  private stopsEarly = false
  private backlogIds: readonly number[] = []

  constructor(
    cluster: LiveCluster,
    definition: ResolvedService,
    note?: (sentence: string) => void,
    seeksRisks = false,
  ) {
    this.cluster = cluster
    this.definition = definition
    this.expected = new Expectations(cluster.tracker, this.baselineIds)
    this.waits = new RecordWaits(cluster, definition, this.expected, note)
    this.surroundings = new Surroundings(this.waits, seeksRisks)
    this.seeksRisks = seeksRisks
  }

  get checkedIds(): readonly number[] {
    return this.cluster.tracker.ids.filter(id => !this.unchecked.has(id))
  }

  get canGoOn(): boolean {
    return this.waits.canGoOn
  }

  /** Why the work of the service could not be waited for. */
  get unknownReason(): UnknownReason | undefined {
    return this.waits.unknownReason
  }

  /** Whether any baseline record has led to a write. */
  private get hasWrites(): boolean {
    return this.baselineIds.some(id => this.expected.hasWrites(id))
  }

  private get isAtWork(): boolean {
    return isAtWork(this.cluster.tracker, this.definition, this.baselineIds)
  }

  /** A run has conditions only after the service has worked without them, so a bad start is reported as a stall. */
  private get hasConditions(): boolean {
    return Object.keys(this.cluster.conditions).length > 0
  }

  feedBacklog(records: Batch['records']): void {
    this.backlogIds = this.feed(records, false)
  }

  async start(feeds: readonly string[], onSilence: () => void): Promise<void> {
    if (this.hasConditions) this.cluster.activity.beginExperiment()
    const problem = await awaitStart(this.cluster, this.definition, feeds, { onSilence, wait: this.waits.until })
    if (!this.hasConditions || this.cluster.topics.reads.size === 0) this.report(problem)
  }

  startWithout(hasLateFeeds: boolean, known: ProcessBaseline): Promise<void> {
    this.watchesArrival = true
    return this.surroundings.startWithout(hasLateFeeds, known)
  }

  async startPrograms(known: ProcessBaseline | undefined): Promise<void> {
    const problem = this.canGoOn ? await awaitPrograms(this.cluster, known?.readers) : undefined
    if (problem !== undefined) this.waits.giveUp('start-failed', problem)
  }

  /**
   * Feeds the batches without faults, and learns the injection points from them.
   * @param known the baseline of an earlier run, if any
   * @returns undefined if the service does no work at which a fault could be aimed
   */
  async runBaseline(
    batches: readonly Batch[],
    known: ProcessBaseline | undefined,
  ): Promise<ProcessBaseline | undefined> {
    const { cluster, expected } = this
    const { tracker, attribution, elapsedMs: startMs } = cluster
    const observeIdle = (ms: Millis) => attribution.observeIdle(() => cluster.sleep(ms))
    let batch = batches[0]!
    this.waits.knownLateMs = known?.lateMs ?? 0
    expected.combinesWrites = known?.combinesWrites === true
    if (known === undefined) await observeIdle(IDLE_MS)
    // The batch is empty if all feeds of the service are late topics.
    if (batch.records.length === 0) return known
    await this.feedBaseline(batch, known)
    if (cluster.conditions.addedPartitions && this.canGoOn && this.stall === undefined) {
      this.watchesArrival = true
      await this.surroundings.operate('add-partitions')
      await this.feedBaseline(batches[1]!, known)
    }
    const sharing = hasPglite(this.definition) ? cluster.databaseNames.problem : undefined
    if (sharing !== undefined && this.definition.severities.suspectBaseline === 'unknown')
      this.waits.giveUp('unsupported', sharing)
    if (this.hasConditions) return known
    if (!this.canGoOn || !this.isAtWork) return undefined
    if (known !== undefined) return known
    attribution.learnEndpoints()
    // With rare commits, a second batch would only wait for the next one.
    if (commitMsOf(tracker, batch.targets) < RARE_COMMITS_MS) await this.feedBaseline((batch = batches[1]!), undefined)
    const periodMs = attribution.longestPeriodMs
    if (periodMs !== undefined) {
      await this.waits.forQuiet(LATE_MS / 3)
      await observeIdle(Math.min(periodMs, FIRST_WRITE_MS))
      // Periodic work may have been mistaken for the writes of these records, so wait for the real writes.
      await cluster.until(() => this.isAtWork || cluster.isQuietFor(FIRST_WRITE_MS), MAX_WAIT_MS)
    }
    const rules = attribution.endBaseline()
    const routes = new Set(this.baselineIds.filter(id => tracker.isRequest(id)).map(id => tracker.feedOf(id)))
    const sources = this.definition.feeds.filter(feed => feed.checked !== false).length + routes.size
    if (!this.isAtWork) return undefined
    const baseline = processBaselineOf(tracker, batch.targets, expected.lateMs, sources > 1, rules)
    expected.combinesWrites = baseline.combinesWrites === true
    // Only group members count as readers: a program that just waits for an occasional reply joins no group.
    for (const { program, isReading, isJoining } of cluster.instances.values())
      if (program !== undefined && isReading && isJoining === true) cluster.readers.add(program)
    const points = [
      ...(this.definition.api ? withViews(baseline.points) : baseline.points),
      ...cluster.startPoints.values(),
    ]
    const { readers, workers } = cluster
    const groupTimeoutsMs = [...CLIENT_SETTINGS.in(cluster.trial.outside).groupTimeoutsMs]
    return {
      ...baseline,
      points,
      startMs,
      groupTimeoutsMs,
      isStartReadOnly: cluster.isStartReadOnly,
      ...(cluster.isSystem && { readers: [...readers], workers: [...workers], sharing }),
    }
  }

  private async feedBaseline(batch: Batch, known: ProcessBaseline | undefined): Promise<void> {
    const { cluster, expected } = this
    const { tracker } = cluster
    const isFirst = this.baselineIds.length === 0
    // Without a group, a consumer that fetches one partition may still look for the end of the others.
    // The records of a late topic come at once, since its producers do not wait for any consumer.
    const isLate = this.watchesArrival && cluster.conditions.lateTopics !== undefined
    if (isFirst && !isLate && tracker.readers.size === 0) await cluster.sleep(scaledTimeout(LATE_MS))
    const usual = known?.usualWrites ?? expected.usualWrites
    cluster.attribution.beginBatch()
    const ids = this.feed(batch.records, true, known === undefined)
    this.baselineIds.push(...ids)
    if (known === undefined) await releaseSteps(this.waits, ids)
    if (this.watchesArrival) this.stall = await this.surroundings.watchArrival(ids)
    if (known !== undefined && this.backlogIds.length > 0)
      this.stall ??= await watchSlowBatch(this.waits, this.backlogIds, known, this.seeksRisks)
    if (this.stall !== undefined) return
    const unread = this.watchesArrival ? undefined : await this.waits.forFetches(ids)
    if (unread !== undefined && !this.hasConditions) this.waits.giveUp('no-input', unread)
    const ends = (): number => Math.max(...[...cluster.instances.values()].map(one => one.ends))
    const endsBefore = ends()
    const isOver = (ms: Millis): boolean =>
      !this.canGoOn || cluster.isQuietFor(ms) || (!this.hasWrites && ends() >= endsBefore + MAX_FAILED_STARTS)
    const mayBeRelayed = (): boolean =>
      isFirst &&
      ids.some(id => expected.isOnlyStored(id)) &&
      (cluster.attribution.pollsResults || cluster.now - tracker.progressAt < msToUs(RELAY_MS))
    const haveWrites = (): boolean =>
      ids.every(id => !expected.isLacking(id) && expected.hasAll(id, usual)) &&
      (known !== undefined || (this.hasDeclaredWrites && !mayBeRelayed()))
    const writeMs = Math.max(FIRST_WRITE_MS, 2 * (known?.lateMs ?? expected.lateMs))
    await this.waits.until('the writes for the baseline records', () => haveWrites() || isOver(writeMs))
    // A topic that the service reads may be in `writes` only so that it exists, as a retry topic is.
    const hasOutput = resultTopicsOf(this.definition).some(name => !cluster.topics.reads.has(name))
    const lacksSends = hasOutput && !this.hasDeclaredWrites && ids.every(id => expected.isOnlyStored(id))
    if (lacksSends && this.hasWrites && isFirst && known === undefined && !cluster.isSurvey)
      await this.waits.until('a relay to send to the topics in `writes`', () => haveWrites() || isOver(POLLED_MS))
    // The cache of Kafka Streams may hold all writes back until the first commit.
    const firstCommitMs =
      !(this.hasWrites || tracker.hasStreams) || !(isFirst || tracker.hasCommits)
        ? 0
        : tracker.readers.size > 0
          ? FIRST_COMMIT_MS
          : RARE_COMMITS_MS
    const commitMs = known === undefined ? firstCommitMs : commitWaitMs(known)
    await this.waits.until('a commit of offsets', () => ids.every(id => tracker.isCommitted(id)) || isOver(commitMs))
    await this.waits.forQuiet(known === undefined && isFirst ? LATE_MS / 3 : SETTLE_MS)
    if (isFirst && !this.hasConditions && cluster.instances.size > 1 && this.definition.services === undefined)
      this.report(sharingProblem(cluster, this.definition, ids))
  }

  async runExperiment(input: Omit<ExperimentInput, 'feed'>): Promise<FinishedExperiment> {
    // A condition has stalled the service before the first experiment, which reports that in place of running.
    if (this.stall !== undefined) {
      const { stall, checkedIds: ids } = this
      this.waits.giveUp('not-recovered', stallText(stall))
      return { experiment: [], ids, uncommitted: [], isInjected: true, suspicion: 'lacking', stall, seconds: 0 }
    }
    this.cluster.activity.beginExperiment()
    const { arrival, backlog, records: own } = input.batch
    if (arrival === 'late-topics') await this.surroundings.createLateTopics()
    const feed = (records: Batch['records']): readonly number[] => [
      ...(backlog !== undefined && records === own ? this.backlogIds : []),
      ...this.feed(records, false),
    ]
    const finished = await new RunningExperiment(this.waits, { ...input, feed }).run()
    this.stall = finished.stall ?? (await this.rewind(input.baseline))
    const final = await finalReads(this.waits)
    return {
      ...finished,
      stall: this.stall,
      ids: [...finished.ids, ...final.ids],
      suspicion: final.isSuspect ? 'lacking' : finished.suspicion,
    }
  }

  /** Only the first experiment ends with a rewind, because each further one would read all earlier records again. */
  private async rewind(baseline: ProcessBaseline): Promise<Stall | undefined> {
    if (this.cluster.conditions.rewind === undefined || this.hasRewound || !this.canGoOn) return undefined
    this.hasRewound = true
    const stall = await this.surroundings.rewind(this.checkedIds, baseline)
    if (stall !== undefined) this.waits.giveUp('not-recovered', `after the rewind ${stallText(stall)}`)
    return stall
  }

  /**
   * Feeds the records of a reference run, and waits until they are sent and the service has finished its work.
   * @param stopsEarly whether to leave the last flush and commit to SIGTERM. `hasFlushed` tells if that has worked.
   */
  async runSerial(
    records: Batch['records'],
    isSent: () => boolean,
    baseline: ProcessBaseline | undefined,
    stopsEarly: boolean,
  ): Promise<void> {
    const { cluster, expected } = this
    const { lateMs = 0, commitMs = 0, usualWrites = new Map() } = baseline ?? {}
    this.waits.knownLateMs = lateMs
    this.isReference = true
    this.stopsEarly = stopsEarly
    expected.combinesWrites = baseline?.combinesWrites === true
    if (cluster.tracker.readers.size === 0) await cluster.sleep(scaledTimeout(LATE_MS))
    const ids = this.feed(records, true)
    this.baselineIds.push(...ids)
    // This wait needs no limit, because each wait of the sender has a limit.
    await cluster.until(() => isSent() || !this.canGoOn)
    const isDone = (id: number): boolean => cluster.tracker.isCommitted(id) && expected.hasAll(id, usualWrites)
    const isOver = (): boolean =>
      !this.canGoOn || cluster.isQuietFor(stopsEarly ? LATE_MS : commitMs + this.waits.lateMs)
    await this.waits.until('the records of a reference run', () => ids.every(isDone) || isOver())
    await this.waits.forQuiet(SETTLE_MS)
  }

  /** Whether each record has all of its usual writes, and a commit after them. */
  hasFlushed({ usualWrites }: ProcessBaseline): boolean {
    return this.checkedIds.every(id => this.expected.isFlushed(id) && this.expected.hasAll(id, usualWrites))
  }

  private async awaitLateWrites(ids: readonly number[]): Promise<void> {
    const { expected, waits } = this
    if (this.canGoOn && (this.hasWrites || this.baselineIds.length === 0)) await waits.forWrites(ids)
    // The traffic shows neither what a user's check looks at, nor how many writes without an id are still to come.
    const hasCheck = this.definition.check !== undefined
    const open = ids.filter(id => expected.mayWriteWithoutId(id))
    // A cache that is flushed at each commit makes writes seem very late, but none of them follows that commit.
    const isFlushed = (): boolean =>
      !hasCheck &&
      this.cluster.isQuietFor(LATE_MS) &&
      [...this.baselineIds, ...open].every(id => expected.isFlushed(id))
    if (this.canGoOn && (hasCheck || open.length > 0)) await waits.forQuiet(waits.lateMs, isFlushed)
  }

  /** Waits for late writes and stops the processes with SIGTERM. Only a write that is still missing then is lost. */
  async stop(): Promise<void> {
    const { cluster } = this
    const { tracker, instances, trial } = cluster
    const ids = this.checkedIds
    if (!this.stopsEarly) await this.awaitLateWrites(ids)
    cluster.enter(['heal'])
    if (EXPERIMENT_STATE.in(trial.outside).finalReads.length === 0 && !this.isReference) await finalReads(this.waits)
    // The drain reads all topics, also if the run has ended before it needed the late ones.
    if (trial.topics.some(({ createdAt }) => createdAt !== undefined) && !LATE_TOPICS_DUE.in(trial.outside).isSettled)
      await this.surroundings.createLateTopics()
    cluster.tell({ stop: true })
    const haveEnded = (): boolean => [...instances.values()].every(one => !one.isRunning)
    await this.waits.until('the processes to end after SIGTERM', haveEnded, MAX_GRACE_MS)
    const { stored } = EXPERIMENT_STATE.in(trial.outside)
    for (const [id, { partition, offset }] of stored) tracker.liesAt(id, partition, offset)
    const uncommitted = ids.filter(id => !tracker.isCommitted(id))
    const waiting = uncommitted.filter(id => this.expected.isLacking(id))
    if (this.definition.check !== undefined && this.hasWrites && waiting.length > 0)
      this.waits.giveUp(
        'work-pending',
        `${count(waiting.length, 'record')} had neither all writes nor a committed offset at the end`,
      )
    const { unknownReason: why, stall } = this
    cluster.tell({
      uncommitted,
      ...(why && { doubt: why.reason, reasonCode: why.reasonCode }),
      ...(stall && { stall }),
    })
  }

  private get hasDeclaredWrites(): boolean {
    const writes = resultTopicsOf(this.definition)
    return writes.length === 0 || writes.some(name => this.cluster.topics.writes.has(name))
  }

  /** Registers the records with the tracker and sends them. @returns the ids of those that must have side effects */
  private feed(records: Batch['records'], isBaseline: boolean, holdsSteps = false): number[] {
    const { tracker, masks } = this.cluster
    for (const steps of inputGroups(records))
      for (const [at, step] of steps.entries()) {
        const isRequest = step.f === 'request'
        const follows = at === 0 ? undefined : FIRST_ID + steps[at - 1]!.id
        const isOfApi = isCall(this.definition, step)
        // The route is masked because it becomes a part of the names of injection points. All API calls share one
        // route, because concurrent calls need no id, so a message cannot be traced to one operation of the API.
        const source = isOfApi ? API_ROUTE : isRequest ? masks.hideInName(step.route) : step.topic
        const label = isRequest ? {} : labelOf(this.definition, step)
        tracker.add(FIRST_ID + step.id, source, { ...label, isRequest, isCall: isOfApi, follows })
        if (!isTarget(this.definition, step) || 'isAborted' in step) this.unchecked.add(FIRST_ID + step.id)
      }
    const ids = records.map(({ id }) => FIRST_ID + id)
    const held = ids.filter(id => holdsSteps && tracker.positionOf(id) > 0 && !this.unchecked.has(id))
    this.cluster.tell({ feed: ids, isCalm: isBaseline, ...(held.length > 0 && { held }) })
    return ids.filter(id => !this.unchecked.has(id))
  }

  private report(problem: InstanceProblem | undefined): void {
    if (problem?.isOfSecond === true) this.whyAlone ??= problem.reason
    if (problem !== undefined) this.waits.giveUp(problem.code, problem.reason)
  }
}
