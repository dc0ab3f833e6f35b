/**
 * Records the results of a campaign while its trials end: prints what needs attention, writes the report of each
 * failure, and passes each finished trial to the reporters and to the file with which `--resume` continues.
 */
import { unsteadyHint } from '../replay/compare-run.ts'
import { reportFailure, type ReportedFailure, withoutReport } from '../replay/run-store/report-failure.ts'
import { type Home, homeOf } from '../replay/reproduce-lines.ts'
import { trialSeedHint } from '../replay/run-store/find-seed.ts'
import type { Workload } from '../../workloads/contract.ts'
import { findWorkload } from '../../workloads/index.ts'
import type { Sweep } from '../plan/sweep/sweep.ts'
import { TrialError } from '../base/trial-error.ts'
import type { CampaignJob, TrialSummary } from './subjects/trial-summary.ts'
import { missedThresholds } from '../trial/coverage/coverage.ts'
import { reasonOf } from '../trial/same-failure.ts'
import type { ShrunkFailure } from '../trial/shrink-failure.ts'
import { type ExitCode, exitCodeOf } from '../base/exit-code.ts'
import type { CampaignOutcome } from './campaign-outcome.ts'
import { campaignNameOf, type CampaignRequest, isShardWithoutBlock, plannedTrials } from './campaign-request.ts'
import { CampaignState } from './campaign-state.ts'
import { CampaignTally } from './campaign-tally.ts'
import { RequiredRuns } from './required-runs.ts'
import { seedLogger, withOrigin } from './printed-seeds.ts'
import { CampaignProgress } from './campaign-progress.ts'
import type { CampaignName, Ending, FoundFailure, TrialRecord } from './trial-record.ts'
import { without } from '../base/without.ts'
import { count } from '../base/text/words.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import { unknownPrinter } from './print-unknown.ts'
import { hasSweep } from './subjects/simulation/sweep-trials.ts'
import { supports } from '../config/service-runtimes.ts'
import type { SubjectResult } from './subjects/core/subject.ts'
import { checkedProperties, hasRunOwnCheck } from './checked-properties.ts'
import { finalReports } from './reports/final-reports.ts'
import { completeSeedOf } from '../stored/seeds/portable-seed.ts'
import { CampaignLength } from './subjects/simulation/campaign-length.ts'
import { turnsFor } from '../plan/sweep/sweep-turns.ts'
import { hasCommand, isService } from '../config/workload-kind.ts'

export interface TrialListener {
  /** True if it also prints the seeds of trials without findings. */
  readonly printsEverySeed?: boolean
  /** A trial has finished. The report of its failure, if it gets one, is already written. */
  onResult?(trial: TrialRecord, campaign: CampaignName): void
  /** Called before the report of a failure is written, but not for a failure that equals an earlier one. */
  onFailure?(failure: ReportedFailure): void
  /** Called first in a resumed campaign that no longer has the records of all earlier trials. */
  onFolded?(): void
}

/** Keeps the finished trials for `--resume`. */
export type TrialKeeper = Pick<CampaignState, 'add' | 'close'>

/** What has limited the sweep of a simulated service, by the end of its campaign. */
const CUT_SHORT: Readonly<Record<Ending, NonNullable<Sweep['cutShort']>>> = {
  complete: 'seeds',
  interrupted: 'interrupt',
  time: 'time',
  failures: 'failures',
  mistake: 'unknown',
  unknown: 'unknown',
}

export class CampaignRecord {
  /** Only for a campaign that ends with its schedules. */
  readonly length: CampaignLength | undefined
  private readonly request: CampaignRequest
  private readonly reporters: readonly TrialListener[]
  private readonly output: CampaignOutput
  private readonly printUnknown: ReturnType<typeof unknownPrinter>
  private readonly isVerbose: boolean
  private readonly startedAt = Date.now()
  private readonly tally: CampaignTally
  private readonly campaign: CampaignName
  private readonly properties: ReadonlyMap<string, string>
  private readonly state: TrialKeeper | undefined
  private readonly pendingReports: Promise<void>[] = []
  private readonly progress: CampaignProgress
  private readonly required = new RequiredRuns()
  private readonly withOwnCheck = new Set<string>()
  /** Those that have not worked even without faults. */
  readonly hopelessWorkloads = new Set<string>()
  /** Why the campaign has given up after its first trials. */
  private hopeless: string | undefined
  private readonly toldEarly: ReportedFailure[] = []
  /** The reasons of the reported failures, by their mistakes. */
  private readonly mistakes = new Map<string, string>()
  private readonly replayed: string[] = []

  /** `fleet`: keeps the trials of a campaign on a fleet, in place of a file. */
  constructor(
    request: CampaignRequest,
    reporters: readonly TrialListener[],
    output: CampaignOutput,
    isVerbose: boolean,
    fleet?: TrialKeeper,
  ) {
    const { stored, toResume, writesReports, out } = request
    this.request = request
    const hint = trialSeedHint(request.baseSeed, out)
    if (hint !== undefined) output.warn(hint)
    this.reporters = writesReports
      ? [seedLogger(request, reporters, text => output.warn(text)), ...reporters]
      : reporters
    this.output = output
    this.printUnknown = unknownPrinter(output)
    this.isVerbose = isVerbose
    this.tally = new CampaignTally(
      request.unknown === 'fail',
      isShardWithoutBlock(request),
      request.shard !== undefined,
    )
    this.campaign = campaignNameOf(request)
    this.properties = checkedProperties(request.workloads, request.checkers)
    const timeMs = Math.max(0, request.timeMs - (stored?.elapsedMs ?? 0))
    const { schedules } = this.campaign
    this.length = schedules === undefined ? undefined : new CampaignLength(schedules)
    for (const trial of stored?.trials ?? []) this.length?.learn(trial)
    this.progress = new CampaignProgress({ ...request, planned: plannedTrials(request, this.length), timeMs })
    this.progress.awaitsProbes = this.length !== undefined && request.skipsRisks !== true
    if (stored?.folded !== undefined && stored.folded.count > 0) {
      this.tally.addFolded(stored.folded)
      for (const reporter of reporters) reporter.onFolded?.()
    }
    for (const trial of stored?.trials ?? []) this.pass(trial)
    this.state =
      fleet ??
      (writesReports &&
      toResume !== undefined &&
      !request.kafka?.running &&
      request.workloads.every(one => supports(one, 'deterministic'))
        ? new CampaignState(out, toResume, stored, text => output.warn(text))
        : undefined)
  }

  /** @param skipsWhatIf a report of this trial gets no what-if runs */
  add(summary: TrialSummary, skipsWhatIf = false): void {
    const { workload, nondeterminism, failure, clusterBug, isRepeated = false, reported, isHopeless } = summary
    if (isHopeless === true) this.hopelessWorkloads.add(workload)
    if (isHopeless === true)
      this.hopeless ??= `stopped: ${workload} does not work even without faults, so further trials would show nothing`
    const record = without(summary, [
      'failure',
      'clusterBug',
      'isRepeated',
      'reported',
      'isHopeless',
      'endsCampaign',
      'unexplained',
    ])
    if (summary.verdict === 'unknown') this.tellUnknown(withOrigin(record, this.request))
    if (nondeterminism !== undefined)
      this.output.line(describeDifference(workload, completeSeedOf(withOrigin(record, this.request)), nondeterminism))
    const how = { isRepeated, skipsWhatIf }
    if (failure !== undefined) this.pendingReports.push(this.keepFailing(record, 'failure', failure, how, reported))
    else if (clusterBug === undefined) this.keep(record)
    else this.pendingReports.push(this.keepFailing(record, 'clusterBug', clusterBug, how))
  }

  /** Adds an earlier failure that has recurred. It takes the place of no new trial. */
  addReplayed(summary: TrialSummary): void {
    this.replayed.push(summary.workload)
    this.progress.replayed++
    this.add(summary)
  }

  /** Prints a failure of a trial or sweep that is still running. `add` gets it later, and only counts it. */
  tellEarly(failure: ReportedFailure, index?: number): void {
    if (index !== undefined) this.progress.onPrinted(index)
    this.toldEarly.push(failure)
    for (const reporter of this.reporters) reporter.onFailure?.(failure)
  }

  shrinks({ index }: CampaignJob, executions: number): void {
    if (this.progress.onShrinking(index, executions)) this.printProgress()
  }

  showWorkers(text: string): void {
    this.progress.workers = text
    this.printProgress()
  }

  givesUp(sentence: string): void {
    this.hopeless = sentence
  }

  /** Waits for the reports that are still being made. */
  async finish(isInterrupted: boolean, subjects: readonly SubjectResult[]): Promise<CampaignOutcome> {
    await Promise.all(this.pendingReports)
    this.state?.close(!isInterrupted)
    const { tally, request, campaign, replayed } = this
    tally.sortFailures()
    // The trials of a single subject already tell that nothing ran.
    if (subjects.length > 1)
      tally.addNotRun(
        subjects.flatMap(({ name, hasRun, reason }) => (hasRun ? [] : `${name} was not tested: ${reason}`)),
      )
    const { trials, marks } = tally.totals
    const requested = plannedTrials(request, this.length)
    const planned = requested === null ? null : requested + replayed.length
    const finished = trials - replayed.length
    const ran = requested === null ? count(finished, 'trial') : `${finished} of ${count(requested, 'trial')}`
    const { result } = tally
    const ended = isInterrupted ? 'interrupted' : this.ending(planned, subjects)
    const passes = result.passes?.map(one => {
      if (one.cutShort !== 'seeds') return one
      const seedsNeeded = turnsFor(one.planned, request.generate) * request.workloads.length
      const isShort = ended === 'complete' && !this.length && seedsNeeded > request.trials
      return { ...one, cutShort: CUT_SHORT[ended], ...(isShort && { seedsNeeded }) }
    })
    // Any other end has a message of its own, and another shard may have the trials of a workload.
    const seemsWhole = ['complete', 'time'].includes(ended) && !request.shard && subjects.every(({ hasRun }) => hasRun)
    const own = request.workloads.map(({ name }) => name).filter(name => findWorkload(name) === undefined)
    const untried = seemsWhole ? own.filter(name => !Object.hasOwn(result.workloads, name)) : []
    // A user who gives fewer seeds than workloads has chosen that, so only a lack of time fails the campaign.
    if (ended === 'time') tally.addNotRun(untried.map(name => `${name} was not tested: --time was used up`))
    const commands = request.workloads.filter(hasCommand).map(({ name }) => name)
    tally.addNotRun(this.required.missing(subjects.some(one => one.ended === 'time' && !commands.includes(one.name))))
    return {
      ...result,
      ...(!isInterrupted && (await finalReports(result, request, this.output))),
      properties: Object.fromEntries(this.properties),
      withOwnCheck: [...this.withOwnCheck],
      withoutTrial: ended === 'time' ? [] : untried,
      withoutExperiment: request.workloads
        .filter(one => !request.kafka && hasSweep(request, one) && !result.withEmptySweep?.includes(one.name))
        .map(({ name }) => name)
        .filter(name => result.workloads[name]?.invalid === 0 && !passes?.some(({ workload }) => workload === name)),
      ...(passes && { passes }),
      campaign,
      planned,
      ...(replayed.length > 0 && { replayed }),
      ended,
      wallSeconds: (Date.now() - this.startedAt + (request.stored?.elapsedMs ?? 0)) / 1000,
      unknownReasons: tally.unknownReasons,
      problems: [
        ...(isInterrupted ? [`interrupted: ${ran} ran`] : []),
        ...(this.hopeless === undefined ? [] : [this.hopeless]),
        ...missedThresholds(marks, request.thresholds),
        ...tally.problems,
      ],
    }
  }

  /** Prints the first error in the user's own workload. */
  printMistake(): void {
    const { mistake } = this.tally
    if (mistake === undefined) return
    // A command must end its line, so that it can be copied.
    const namesSeed = mistake.code === undefined && mistake.hint?.startsWith('run: ') !== true
    const hint = [mistake.hint, namesSeed && `the trial has the seed ${mistake.seed}`].filter(Boolean)
    this.output.error(new TrialError('config', mistake.message, hint.join('; ') || undefined), this.isVerbose)
  }

  exitCode(): ExitCode {
    return this.tally.exitCode(missedThresholds(this.tally.totals.marks, this.request.thresholds).length > 0)
  }

  private ending(planned: number | null, subjects: readonly SubjectResult[]): Ending {
    const { totals, mistake } = this.tally.result
    if (mistake !== null) return 'mistake'
    if (this.hopeless !== undefined) return 'unknown'
    if (subjects.some(({ ended }) => ended === 'time')) return 'time'
    const hasAllTrials = planned !== null && totals.trials >= planned && subjects.every(({ hasRun }) => hasRun)
    if (hasAllTrials || subjects.every(({ ended }) => ended === 'complete')) return 'complete'
    return subjects.at(-1)?.ended === 'failures' ? 'failures' : 'unknown'
  }

  /** Stores a newly finished trial for `--resume`, then counts it. */
  private keep(trial: TrialRecord): void {
    this.state?.add(trial, this.campaign)
    this.pass(trial)
    // A sweep or a replay shows its own progress.
    if (trial.kind !== undefined) return
    if (this.length !== undefined) this.progress.planned = plannedTrials(this.request, this.length)
    this.progress.onTrialEnd(trial.index)
    if (trial.failure === undefined) this.printProgress()
  }

  /** Counts a trial and passes it to the reporters; also used for the stored trials of a resumed campaign. */
  private pass(record: TrialRecord): void {
    const property = this.properties.get(record.workload)
    const trial = {
      ...withOrigin(without(record, ['reached']), this.request),
      ...(property !== undefined && { property }),
    }
    this.tally.add(trial)
    this.required.add(trial)
    if (hasRunOwnCheck(record, this.request)) this.withOwnCheck.add(record.workload)
    if (trial.hasProbes === true) this.progress.awaitsProbes = false
    for (const reporter of this.reporters) reporter.onResult?.(trial, this.campaign)
  }

  /** A failing trial is finished when its report is written. */
  private async keepFailing(
    trial: TrialRecord,
    field: 'failure' | 'clusterBug',
    failed: ShrunkFailure,
    { isRepeated, skipsWhatIf }: { readonly isRepeated: boolean; readonly skipsWhatIf: boolean },
    reported?: ReportedFailure,
  ): Promise<void> {
    // Later trials in which only the same monitor fails are not followed, and belong to this failure.
    const reason = reasonOf(trial.workload, failed.followed ?? failed.finding, trial.cause)
    for (const one of reported === undefined ? [] : [reported, ...(trial.furtherFailures ?? [])]) this.tell(one)
    const found =
      reported ??
      (isRepeated ? this.brief(failed, trial.workload) : await this.report(failed, trial.workload, skipsWhatIf, reason))
    this.keep({ ...trial, [field]: { reason, isRepeated, ...found } })
  }

  /**
   * Returns the reason of an earlier failure with the same mistake, or else remembers this one. Trials are told apart
   * by the causes that they have before shrinking, which may change them.
   */
  private sameMistake({ workload, causes: [cause] = [] }: ReportedFailure, { finding }: ShrunkFailure, reason: string) {
    const key =
      cause?.source === undefined
        ? reasonOf(workload, finding, cause?.code)
        : `${workload} ${cause.code} ${cause.source}`
    const earlier = this.mistakes.get(key) ?? this.mistakes.set(key, reason).get(key)!
    return earlier === reason ? undefined : earlier
  }

  private tell(failure: ReportedFailure): void {
    if (this.toldEarly.some(({ digest, anomaly }) => digest === failure.digest && anomaly === failure.anomaly)) return
    for (const reporter of this.reporters) reporter.onFailure?.(failure)
  }

  private named(name: string): { readonly workload: Workload; readonly home: Home } {
    const workload = this.request.workloads.find(one => one.name === name)!
    return { workload, home: homeOf(workload, this.request.configFile, this.request.test) }
  }

  /**
   * Describes a failure without a report: an earlier failure for the same reason has one, or the report could not be
   * made.
   */
  private brief(failed: ShrunkFailure, workloadName: string): ReportedFailure {
    const { workload, home } = this.named(workloadName)
    return withoutReport(failed, workload, home)
  }

  /** Runs a failing plan once more for its report. The text goes to the reporters before the files are written. */
  private async report(
    failed: ShrunkFailure,
    workloadName: string,
    skipsWhatIf: boolean,
    reason: string,
  ): Promise<Omit<FoundFailure, 'reason' | 'isRepeated'> | FoundFailure> {
    const { out, checkers, writesReports, keepsTraces } = this.request
    const { workload, home } = this.named(workloadName)
    let error: ExitCode | undefined
    const printError = (thrown: unknown): undefined => {
      this.output.error(thrown, this.isVerbose)
      error = exitCodeOf(thrown)
    }
    const { failure, write, runFurther } = await reportFailure(failed, workload, {
      out,
      write: writesReports,
      trace: keepsTraces,
      campaignPage: this.request.campaignPage,
      home,
      checkers,
    }).catch((thrown: unknown) => {
      printError(thrown)
      return { failure: this.brief(failed, workloadName), write: () => undefined, runFurther: undefined }
    })
    const earlier = isService(workload) && error === undefined ? this.sameMistake(failure, failed, reason) : undefined
    if (earlier !== undefined) return { ...failure, report: null, reason: earlier, isRepeated: true }
    this.tell(failure)
    const isWritten = this.output.attempt(write)
    const renew = isWritten ? await runFurther?.({ skipsWhatIf }).catch(printError) : undefined
    if (renew !== undefined) this.output.attempt(renew)
    return { ...failure, ...(isWritten ? {} : { report: null }), ...(error === undefined ? {} : { error }) }
  }

  private tellUnknown({ reason = '', crash, mistake, ...trial }: TrialRecord): void {
    if (crash !== undefined)
      this.printUnknown({ ...trial, reason: this.isVerbose ? crash : crash.split('\n')[0]! }, 'the harness failed on')
    else if (this.request.unknown !== 'ignore' && mistake === undefined) this.printUnknown({ ...trial, reason })
  }

  printProgress(): void {
    this.output.progress(() => this.progress.line(this.tally.counts))
  }
}

function describeDifference(
  workload: string,
  seed: string,
  { first, second, checkpoint }: NonNullable<TrialSummary['nondeterminism']>,
): string {
  const digests =
    first === second
      ? 'two runs have the same events, but different histories'
      : `digests ${first} and ${second} differ, first at checkpoint ${checkpoint}`
  const where = `NONDETERMINISM seed ${seed} of ${workload}: ${digests}`
  return findWorkload(workload) === undefined ? `${where}; ${unsteadyHint()}` : where
}
