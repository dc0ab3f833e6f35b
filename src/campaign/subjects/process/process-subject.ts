/**
 * Runs the sweep of a service that has a `command`, and so runs as real processes. It learns the baseline, plans the
 * experiments, runs them and confirms their failures. The campaign calls `run` until no experiment is left, and then
 * `finish`. One run of the processes serves many experiments and is checked only at its end, so it ends early when the
 * traffic suggests a failure (a suspicion).
 * `docs/reference/glossary.md` has the terms of this folder.
 */
import type { Sweep } from '../../../plan/sweep/sweep.ts'
import { count } from '../../../base/text/words.ts'
import type { Scheduler } from '../core/scheduler.ts'
import type { CaseProgress, Subject, SubjectEnding } from '../core/subject.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { hasConditions } from '../../../config/conditions.ts'
import { chooseNetwork } from '../../../service/hosting/process/network/choose-network.ts'
import { coverageAndWarnings } from './sweep-warnings.ts'
import { commandOf, type CommandService } from '../../../service/hosting/workload/command-workload.ts'
import { SweepConditions } from './conditions/sweep-conditions.ts'
import { unconfirmedViolation } from './confirm.ts'
import { experimentsOf, requestWithoutFaults } from './fault-free-run.ts'
import { whyIncomplete, whyNoFeed } from './incomplete-sweep.ts'
import { whyProgramUnchecked } from './multiple-programs.ts'
import type { PinnedExperiments } from './pinned-experiments.ts'
import { maxExperimentsOfRun, type PlannedSweep } from './planned-sweep.ts'
import { remainingMs, searchForRisks } from './additional-runs.ts'
import { RunCosts } from './run-costs.ts'
import type { ProcessBaseline } from '../../../trial/process/traffic/process-baseline.ts'
import { experimentResultsOf, failureKindOf } from './run-findings.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'
import type { FinishedExperiment } from '../../../trial/process/experiments/running-experiment.ts'
import { type RunRequest, type Suspect, SweepFailures } from './sweep-failures.ts'
import { ParallelRuns } from './parallel-runs.ts'
import type { SweepOptions } from './sweep-options.ts'
import { SweepRunner } from './sweep-runner.ts'
import { isUsedUpByReplays, TimeReserve } from './time-reserve.ts'
import { cutShortBy, verdictOf, whyBasicFaultsUntried } from './sweep-results.ts'
import { SweepVariants } from './variants/sweep-variants.ts'
import { coded } from '../../../../checkers/verdict.ts'
import { planExperiments } from './plan-experiments.ts'
import { whyOutdated } from '../../../trial/pins/outdated-input.ts'
import { allInputOf } from '../../../trial/process/input-batches.ts'
import type { CommandWorkload } from '../../../../workloads/kinds.ts'

/** A share for a thread that joins later must last this long to outweigh the thread's start and reference runs. */
const MIN_LATER_SHARE_MS = 20_000
/** After this many false alarms of a kind, that suspicion no longer ends a run early. */
const MAX_FALSE_ALARMS = { missing: 3, repeated: 1 }
/** A duplicate that does not recur gets a second try, from another run that has shown a duplicate. */
const MAX_DUPLICATES = 2

export class ProcessSubject implements Subject<Experiment> {
  readonly name: string
  readonly capabilities = []
  /** The sweep stops at the first failure by default, because each confirmation takes several runs. */
  readonly defaultMaxFailures = 1
  /** The runs of this thread, except those that confirm a failure. */
  readonly runs: ProcessRun[] = []
  readonly failures: SweepFailures
  readonly parallelRuns: ParallelRuns
  /** Warnings for the user, for example about refused connections and unused databases. */
  readonly warnings: string[] = []
  sweep: Sweep = { moments: [], planned: 0, tried: [], isComplete: false, untried: [] }
  /** This is undefined when a token is replayed, and when there is no baseline. */
  conditions: SweepConditions | undefined = undefined
  readonly variants: SweepVariants
  runner: SweepRunner
  startedAt = performance.now()
  readonly workload: CommandWorkload
  private readonly service: CommandService
  private readonly options: SweepOptions
  private scheduler!: Scheduler<Experiment>
  private readonly reserve = new TimeReserve()
  private readonly falseAlarms = { missing: 0, repeated: 0 }
  /** Duplicates are shrunk and repeated last, so that they cannot keep the sweep from finding a loss. */
  private readonly duplicates: Suspect[] = []
  private withdrawDuplicate: (() => void) | undefined = undefined
  private singleInstanceReason: string | undefined = undefined
  private planned: PlannedSweep | undefined = undefined
  pinned: PinnedExperiments | undefined = undefined

  constructor(workload: CommandWorkload, options: SweepOptions) {
    this.name = workload.name
    this.workload = workload
    this.service = commandOf(workload)
    this.options = options
    this.runner = new SweepRunner(workload, options).forVariant(options.only?.variant)
    this.variants = new SweepVariants(this.runner, options)
    this.failures = new SweepFailures(workload, options)
    this.parallelRuns = new ParallelRuns(options)
  }

  /** @throws TrialError('config'), for example if the processes could reach real servers and are not allowed to */
  async run(scheduler: Scheduler<Experiment>): Promise<void> {
    this.scheduler = scheduler
    await this.runStep(scheduler).catch(error => this.failures.tolerateRebuild(error, scheduler))
  }

  private async runStep(scheduler: Scheduler<Experiment>): Promise<void> {
    const canContinue = await (this.runs.length === 0 ? this.begin() : this.runNextExperiments())
    await this.failures.reportWorkerFailures(this.parallelRuns.results, scheduler)
    if (this.runs.length === 0 && scheduler.isTimeUp) return
    // Runs under conditions wait until each basic fault was tried, because a verdict needs those faults.
    const areConditionsDue = scheduler.isTimeUp || this.hasTriedBasicFaults
    if (areConditionsDue && scheduler.limit !== 'unknown')
      await this.conditions?.runWithinBounds(this.planned?.isInFirstTier)
    // Without a baseline there are no experiments, and `whyIncomplete` decides whether any were needed.
    if (this.planned === undefined) scheduler.plan([])
    else if (!canContinue && scheduler.limit === undefined) scheduler.giveUp()
    // Other threads may still return experiments. They are awaited after the time limit too, as they began in time.
    while (scheduler.ended !== undefined && this.parallelRuns.isBusy) {
      this.options.note?.(`waiting for ${count(this.planned!.delegated, 'run')} in other threads`)
      await (scheduler.isStopped ? this.parallelRuns.stop() : this.parallelRuns.nextResult())
      await this.failures.reportWorkerFailures(this.parallelRuns.results, scheduler)
    }
    if (this.planned) await this.variants.tryIfDue(this.planned.plan, scheduler, run => this.check(run, true))
  }

  async finish(scheduler: Scheduler<Experiment>, ended: SubjectEnding): Promise<void> {
    const { service, parallelRuns, options, planned, pinned } = this
    const { baseline } = this.runner
    if (parallelRuns.isBusy) await parallelRuns.stop()
    const { isComplete, untried = [] } = planned?.coverage() ?? this.sweep
    const limitedBy = untried.length === 0 ? undefined : scheduler.shard.of > 1 ? 'shard' : 'rounds'
    const lacksRuns = this.conditions?.isCutShort === true || this.variants.isCutShort
    const cutShort = isComplete ? (lacksRuns ? 'time' : limitedBy) : cutShortBy(ended, scheduler)
    this.withdrawDuplicate?.()
    for (const duplicate of this.duplicates.slice(0, MAX_DUPLICATES))
      if (scheduler.isNew(failureKindOf(duplicate.finding))) await this.confirm(duplicate)
    this.failures.addWorkerFailures(parallelRuns.results, planned?.tried ?? [], scheduler)
    const points = baseline?.points ?? []
    // A sweep without experiments is complete at once, even if the deadline has prevented its only checked run.
    const isTimeOver = ended === 'time' || (this.runs.length === 0 && scheduler.isTimeUp)
    const [reason] = [
      ...parallelRuns.results.flatMap(({ unknownReason }) => unknownReason ?? []),
      ...whyIncomplete(options, { name: this.name, scheduler, planned, pinned, points, isTimeOver }),
      ...(!service.definition.defaultCheck || options.isSurvey
        ? []
        : whyProgramUnchecked(baseline).map(text => coded('no-side-effects', text))),
      whyOutdated(allInputOf(options.only?.input ?? []), this.runner.workload.input),
    ]
    if (reason !== undefined) scheduler.unknown(reason)
    if (planned !== undefined) await searchForRisks(this, planned, scheduler, options)
    const { warnings, ...coverage } = coverageAndWarnings(this, planned, this.singleInstanceReason)
    this.sweep = { ...this.sweep, ...planned?.coverage(), ...coverage, ...(cutShort && { cutShort }) }
    this.warnings.push(...warnings)
  }

  /** The time to keep free for the next experiment and its check. It is 0 while a basic fault is still untried. */
  reservedMs(): number {
    return this.hasTriedBasicFaults ? this.reserve.reservedMs : 0
  }

  private get hasTriedBasicFaults(): boolean {
    return (
      whyBasicFaultsUntried([...(this.planned?.allTried ?? []), ...this.reserve.unchecked], this.scheduler.waiting)
        .length === 0
    )
  }

  describe(experiment: Experiment, progress: CaseProgress): string {
    const planned = this.planned!
    const ms = planned.remainingMs(experiment, this.runs.length, this.reserve.unchecked.length)
    return `${this.name}: ${planned.progress(experiment, progress, remainingMs(this, planned, this.scheduler, ms))}`
  }

  /** Makes the first run, and the runs without faults before and after it. @returns whether another run can follow */
  private async begin(): Promise<boolean> {
    const { service, options } = this
    this.startedAt = performance.now()
    this.parallelRuns.beginMeasuring()
    this.runner.network = await chooseNetwork(service, options.switches, sentence => options.warn?.(sentence))
    if (isUsedUpByReplays(options, this.name, this.scheduler.deadline)) return false
    const { requests = [], entities = [], api } = service.definition
    if (this.runner.feeds.length + requests.length + entities.length === 0 && api === undefined) {
      const run = await this.runner.learnFeeds()
      if (this.runner.feeds.length === 0) {
        this.runs.push(run)
        this.scheduler.unknown(whyNoFeed(run))
        return false
      }
    }
    if (this.variants.named !== undefined && !(await this.switchToVariant())) return false
    const canContinue = await this.runNextExperiments()
    this.conditions =
      options.only === undefined ? this.runner.baseline && this.conditionsFor(this.runner.baseline) : undefined
    if (this.planned?.plan.experiments.length === 0) await this.conditions?.runNamedConditions()
    await this.conditions?.runDeclaredInput()
    return canContinue
  }

  /**
   * Switches to the input variant that the user has named, if the service works without it.
   * @returns whether it does
   */
  private async switchToVariant(): Promise<boolean> {
    const run = await this.runner.start({ instances: 1, maxExperiments: 0, next: () => undefined })
    this.runner.baseline = run.baseline
    const works = run.baseline !== undefined && verdictOf(run).verdict === 'valid'
    if (works) this.runner = await this.variants.runnerOfNamed()
    else await this.check(run)
    return works
  }

  /** A fault at the start gets a single instance, since a second one would hide that the first does not recover. */
  private get nextInstances(): number {
    return this.options.only === undefined && this.planned?.isAtStartPoint === true ? 1 : this.runner.instances
  }

  /** The settings that all runs in other threads share, or undefined if no such run may begin. */
  private get shareSettings() {
    const { shareSettings } = this.runner
    const { failures, unknownReason, deadline, limit } = this.scheduler
    // After a failure or an unknown verdict, other threads would fail too, and their experiments would run again here.
    if (failures > 0 || (limit ?? unknownReason) !== undefined) return undefined
    return shareSettings && { ...shareSettings, deadline: deadline - this.reservedMs() }
  }

  private delegateExperiments(minShareMs = 0): void {
    const { planned, shareSettings: common } = this
    if (planned === undefined || common === undefined) return
    this.parallelRuns.delegate(planned, this.runner.network, minShareMs, (experiments, number) => {
      const instances = planned.aimsAtStart(experiments[0]!) ? 1 : this.runner.instances
      return { ...common, experiments, instances, inputSeed: -1 - number }
    })
  }

  /** Returns the callbacks of a run. They delegate experiments to worker threads, but never during a suspicion. */
  private runCallbacks(): Pick<RunRequest, 'onPhase' | 'onFinished'> {
    const isFirst = this.runs.length === 0
    // After a first run with learned feeds, the sweep may start over.
    const hasDeclaredFeeds = this.runner.feeds === this.service.definition.feeds
    let isUnsuspicious = false
    return {
      onFinished: finished => {
        this.planned?.addDuration(finished)
        this.reserve.addExperiment(finished)
        isUnsuspicious = finished.suspicion === undefined && finished.stall === undefined
        if (isUnsuspicious && !isFirst) this.delegateExperiments(MIN_LATER_SHARE_MS)
      },
      onPhase: phase => {
        this.options.note?.(phase)
        this.reserve.enter(phase)
        if (phase === 'baseline') this.planned?.costs.addStart(this.reserve.startupMs)
        if (phase === 'checking' && isUnsuspicious && isFirst && hasDeclaredFeeds) this.delegateExperiments()
      },
    }
  }

  private conditionsFor(baseline: ProcessBaseline): SweepConditions {
    const { scheduler, variants, runner } = this
    // A user who names a variant gets only the conditions that they name too.
    const options = { ...this.options, ...(variants.named && { conditions: this.options.conditions ?? {} }) }
    const definition = { ...this.service.definition, feeds: runner.feeds }
    const facts = this.service.factsOf(definition)
    const faults = options.rounds === 0 ? [] : options.faults
    return new SweepConditions({ definition, facts, baseline, faults, instances: runner.instances }, options, {
      scheduler,
      list: variants.list,
      start: this.runner.start,
      costs: this.planned?.costs ?? new RunCosts(baseline),
      check: async run => {
        await this.check(run, true)
        this.delegateExperiments(MIN_LATER_SHARE_MS)
      },
      confirmFailure: ({ run, finding }) => this.confirm({ run, finding, firstTriedIndex: this.planned!.tried.length }),
      delegate: (one, isRiskSearch) =>
        this.shareSettings &&
        this.parallelRuns.runExtraShare(
          this.planned!,
          { ...this.shareSettings, ...one, inputSeed: 0, isRiskSearch },
          this.runner.network,
        ),
    })
  }

  /** Makes one run with the next experiments, and checks it. @returns whether another run can follow */
  private async runNextExperiments(): Promise<boolean> {
    const { only, note, conditions = only?.conditions } = this.options
    if (this.runner.firstRunMs > 0 && Date.now() >= this.scheduler.deadline) return false
    if (this.runs.length > 0) this.delegateExperiments(this.parallelRuns.isBusy ? MIN_LATER_SHARE_MS : 0)
    const { runs, nextInstances: instances } = this
    const isFirstOfToken = only !== undefined && runs.length === 0
    // A separate run learns the baseline if this run has conditions, or its token has only records for late topics.
    const onlyLearnsBaseline =
      this.runner.baseline === undefined && (hasConditions(conditions) || only?.input?.[0]?.records.length === 0)
    const run = await this.runner.start({
      instances,
      conditions,
      maxExperiments: isFirstOfToken ? only.experiments.length : maxExperimentsOfRun(runs.length),
      input: only?.input,
      inputSeed: runs.length,
      next: (baseline, finished) => this.nextExperiment(baseline, finished, instances),
      parallel: () =>
        runs.length === 0 && instances > 1 && this.runner.workload === this.workload
          ? this.parallelRuns.referenceRunnerFor(this.service, this.runner.network)
          : undefined,
      ...this.runCallbacks(),
      ...(onlyLearnsBaseline && { maxExperiments: 0, conditions: undefined, input: undefined }),
    })
    this.reserve.endRun()
    if (run.singleInstanceReason !== undefined && this.runner.instances > 1) {
      note?.(`${run.singleInstanceReason}, so only one runs`)
      this.runner.instances = 1
      this.singleInstanceReason = run.singleInstanceReason
      return runs.length > 0 || this.startOver()
    }
    if (runs.length === 0 && this.runner.dropWrittenFeeds(run)) return this.startOver()
    if (run.baseline !== undefined) this.plan(run.baseline)
    // A violation of the learning run counts at once. A token asks only about its experiment, if that can still run.
    const fails = verdictOf(run).verdict === 'invalid' && (only === undefined || Date.now() >= this.scheduler.deadline)
    const hasLearned = onlyLearnsBaseline && run.baseline !== undefined
    if (hasLearned && !fails) return this.runNextExperiments()
    await this.check(run)
    // The rest of a sequence with stored input would get the wrong records in a new run.
    const needed = only?.input === undefined ? 1 : only.experiments.length
    // The baseline is shared, so a service that does not work there gets no verdict in any later run.
    return (hasLearned || run.finished.length >= needed) && !run.result.results.some(one => one.isHopeless === true)
  }

  /** @param isAdded whether the run tries conditions, in addition to the planned experiments */
  private async check(run: ProcessRun, isAdded = false): Promise<void> {
    const { scheduler } = this
    const { finished } = run
    const { verdict, reason, reasonCode } = verdictOf(run)
    const firstTriedIndex = this.planned?.tried.length ?? 0
    this.runs.push(run)
    if (isAdded) this.planned?.addTried(experimentResultsOf(run, verdict))
    else this.planned?.tried.push(...experimentResultsOf(run, verdict))
    const found = await this.failures.newFindingsIn(run, scheduler)
    // A token asks only whether its experiment fails.
    const toConfirmNow = this.options.only === undefined ? found.find(one => !isDuplicate(one)) : found[0]
    const duplicate = this.options.only === undefined ? found.find(isDuplicate) : undefined
    const isFirst = duplicate !== undefined && this.duplicates.push({ run, finding: duplicate, firstTriedIndex }) === 1
    if (isFirst) this.withdrawDuplicate = scheduler.fail({ isDuplicate: true })
    for (const finding of [toConfirmNow, isFirst ? duplicate : undefined])
      if (finding !== undefined)
        await this.failures.reportEarly(unconfirmedViolation(run, finding, this.options.shrinks))
    // The other threads would show the duplicate too, so none of their runs could pass.
    if (isFirst) await this.parallelRuns.stop()
    if (toConfirmNow !== undefined) return this.confirm({ run, finding: toConfirmNow, firstTriedIndex })
    if (isFirst && !scheduler.isStopped)
      this.options.note?.(`${duplicate.anomaly} was seen; the sweep goes on, since it may still find a loss`)
    const names = Object.keys(run.plan.conditions ?? {}).join(', ')
    if (verdict === 'unknown')
      return scheduler.unknown({ reason: names ? `with \`${names}\`, ${reason}` : reason, reasonCode })
    const control = requestWithoutFaults(run)
    if (control !== undefined) await this.check(await this.runner.forVariant(run.plan.variant).start(control), true)
    if (isAdded) return
    const suspicion = finished.at(-1)?.suspicion
    if (suspicion !== undefined) this.falseAlarms[suspicion]++
    this.planned?.add(this.pinned?.replacementsAfter(finished) ?? [])
    const { only, rounds, scenario } = this.options
    if (verdict === 'valid' && finished.length > 0 && !only) this.runner.speedsUpUntil = scheduler.deadline
    if (only === undefined && (rounds === undefined || scenario !== undefined)) this.planned?.retryMissed(finished)
  }

  private startOver(): Promise<boolean> {
    this.planned = this.pinned = undefined
    this.runner.forgetBaseline()
    return this.runNextExperiments()
  }

  private plan(baseline: ProcessBaseline): PlannedSweep {
    if (this.planned !== undefined) return this.planned
    this.runner.baseline = baseline
    this.reserve.recordMs = baseline.recordMs ?? 0
    const { planned, pinned } = planExperiments(this.service, this.runner, this.scheduler, this.options)
    this.pinned = pinned
    return (this.planned = planned)
  }

  /** Chooses the next experiment of the current run. @returns undefined to end the run and check it */
  private nextExperiment(baseline: ProcessBaseline, finished: readonly FinishedExperiment[], instances: number) {
    const planned = this.plan(baseline)
    const mayEndEarly = this.pinned?.isMoved !== false && this.options.only?.input === undefined
    const suspicion = mayEndEarly ? finished.at(-1)?.suspicion : undefined
    // Checking a suspected duplicate now could use up the time that the basic faults need.
    const canWait = suspicion === 'repeated' && this.scheduler.deadline < Infinity && !this.hasTriedBasicFaults
    const isSuspect = suspicion !== undefined && !canWait && this.falseAlarms[suspicion] < MAX_FALSE_ALARMS[suspicion]
    const areConditionsDue = this.conditions?.awaitsFirstTier === true && !planned.isInFirstTier
    if (isSuspect || (finished.length > 0 && (this.nextInstances !== instances || areConditionsDue))) return undefined
    // While this run was starting, another thread may have returned experiments that need another number of instances.
    return planned.take(this.options.only === undefined && this.runner.instances > 1 ? instances === 1 : undefined)
  }

  private async confirm(suspect: Suspect): Promise<void> {
    const { only } = this.options
    if (only !== undefined && this.pinned?.isMoved !== true) {
      const pinned = {
        ...only,
        experiments: experimentsOf(suspect.run, this.runner.withCurrentPointNames(only.experiments)),
      }
      return this.failures.add({ ...pinned, ...suspect, failed: 1, runs: 1 }, this.scheduler)
    }
    await this.parallelRuns.stop()
    const { start } = this.runner.forVariant(suspect.run.plan.variant)
    await this.failures.confirm(suspect, this.planned?.tried ?? [], start, this.scheduler)
  }
}
