/**
 * Collects the failures of a sweep of real processes. It decides which findings of a run are new, has them reported at
 * once, and confirms them by running their experiments again.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Finding } from '../../../../checkers/contract.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Scheduler } from '../core/scheduler.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { count } from '../../../base/text/words.ts'
import { type Experiment, experimentText, isSameExperiment } from '../../../plan/sweep/experiment.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { commandOf } from '../../../service/hosting/workload/command-workload.ts'
import { confirm, type ReportableViolation, type ReportedRun, unconfirmedViolation } from './confirm.ts'
import { experimentIndexOf, failureKindOf, withConfirmation } from './run-findings.ts'
import type { ProcessRun, ProcessRunOptions } from '../../../trial/process/run-processes.ts'
import type { ShareResult } from './run-share.ts'
import { hasStalled } from './stalled-run.ts'
import type { SweepOptions } from './sweep-options.ts'
import { type ExperimentResult, failuresOf } from './sweep-results.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import { mayBeRelayed, needsAnotherRun, whyInconclusive } from './inconclusive-violations.ts'
import type { CommandWorkload } from '../../../../workloads/kinds.ts'

/** A finding that is not confirmed yet. */
export interface Suspect {
  readonly run: ProcessRun
  readonly finding: Finding
  /** The index of the run's first experiment among all experiments that the sweep has tried. */
  readonly firstTriedIndex: number
}

/** The options that differ between the runs of one sweep. */
export type RunRequest = Pick<ProcessRunOptions, 'maxExperiments' | 'next'> &
  Partial<ProcessRunOptions> & {
    /** At this wall-clock time the run is interrupted, and has no result. */
    readonly deadline?: number
  }

/** A violation that fails the campaign. Its run may come from a worker thread. */
export type Failure = ReportableViolation<ReportedRun>

type Start = (request: RunRequest) => Promise<ProcessRun>

/**
 * Builds the request for a run with exactly these experiments.
 * @param until after this wall-clock time, no experiment but the first begins
 */
export const requestFor = (
  { experiments, instances, conditions, input }: ProcessCandidate,
  until = Infinity,
): RunRequest => ({
  instances,
  conditions,
  input,
  maxExperiments: experiments.length,
  ignoresSuspicions: true,
  onPhase: undefined,
  next: (_, { length }) => (length > 0 && Date.now() >= until ? undefined : experiments[length]),
})

export class SweepFailures {
  /** Holds one failure for each anomaly and cause. A duplicate comes last. */
  readonly confirmed: Failure[] = []
  /** The runs whose failures were reported before their confirmation. */
  readonly reportedEarly: ReportedRun[] = []
  private readonly workload: CommandWorkload
  private readonly options: SweepOptions
  /** The paths of the early reports whose failures await their confirmation, by the kind of failure. */
  private readonly earlyReports = new Map<string, string | undefined>()
  /** The time that all confirmations have taken so far. */
  private spentMs = 0

  constructor(workload: CommandWorkload, options: SweepOptions) {
    this.workload = workload
    this.options = options
  }

  /** Returns the new findings of a run. An anomaly that is already confirmed is new only if it has another cause. */
  async newFindingsIn(run: ProcessRun, scheduler: Scheduler<unknown>): Promise<readonly Finding[]> {
    const found: Finding[] = []
    for (const [kind, [finding]] of groupBy(failuresOf(run), failureKindOf)) {
      const isKnown = !scheduler.isNew(kind)
      const cause = isKnown && !isDuplicate(finding!) ? await this.options.causeOf?.(run, finding!) : undefined
      if (!isKnown || (cause !== undefined && scheduler.isNew(`${kind} by ${cause}`))) found.push(finding!)
    }
    return found
  }

  /** Reports a failure before its confirmation, unless one of its kind is pending or an outbox relay may repair it. */
  async reportEarly(failure: Failure): Promise<void> {
    const kind = failureKindOf(failure.finding)
    if (this.options.onUnconfirmed === undefined || this.earlyReports.has(kind) || mayBeRelayed(failure)) return
    this.reportedEarly.push(failure.run)
    this.earlyReports.set(kind, await this.options.onUnconfirmed(failure))
  }

  /**
   * Shrinks and repeats a finding, and then counts it as a failure or makes the verdict unknown.
   * @param tried the results of the sweep's experiments, which are updated with the outcome of the confirmation
   */
  async confirm(
    { run, finding, firstTriedIndex }: Suspect,
    tried: ExperimentResult[],
    start: Start,
    scheduler: Scheduler<unknown>,
  ): Promise<void> {
    const { onConfirmed, causeOf, shrinks = true, shrinkBudget, note, onExperiment } = this.options
    await this.reportEarly(unconfirmedViolation(run, finding, shrinks))
    const kind = failureKindOf(finding)
    const startedAt = Date.now()
    let phase = `confirming ${finding.anomaly}`
    let cause: Promise<string | undefined> | undefined
    // The cause is costly to find, and only serves to tell several failures apart.
    const causeIn = (violation: ReportableViolation) =>
      (cause ??= scheduler.maxFailures > 1 ? causeOf?.(violation.run, violation.finding) : undefined)
    const confirmed = await confirm(run, finding, {
      isDefaultCheck: commandOf(this.workload).definition.check === undefined,
      shrinks,
      input: this.workload.input,
      shrinkBudget,
      deadline: scheduler.deadline,
      confirmsUntil: startedAt + (this.options.confirmMs ?? Infinity) - this.spentMs,
      run: (candidate, shortcuts) => {
        const { experiments } = candidate
        onExperiment?.(`${phase}: ${experimentsText(experiments)}`)
        return start({ ...requestFor(candidate), ...shortcuts, note: sentence => note?.(`${phase}: ${sentence}`) })
      },
      onRecurred: async failure => (failureKindOf(failure.finding) === kind ? this.reportEarly(failure) : undefined),
      onConfirmed: async smallest => {
        phase = `repeating ${finding.anomaly}`
        if (!whyInconclusive(smallest) && scheduler.isNew(failureKeyOf(smallest, await causeIn(smallest))))
          await onConfirmed?.({ ...smallest, firstReport: this.earlyReports.get(kind) })
      },
    })
    this.spentMs += Date.now() - startedAt
    const firstReport = this.earlyReports.get(kind)
    this.earlyReports.delete(kind)
    const unknown = whyInconclusive(confirmed)
    const { length } = run.finished
    const failing = unknown === undefined ? confirmed.experiments : []
    const resultsOfRun = tried.slice(firstTriedIndex, firstTriedIndex + length)
    const suspect = experimentIndexOf(run, finding) ?? length - 1
    const earlier = this.confirmed.map(one => one.finding.anomaly)
    tried.splice(firstTriedIndex, length, ...withConfirmation(resultsOfRun, suspect, finding.anomaly, failing, earlier))
    const reportLine = firstReport === undefined ? '' : `\n  report  ${firstReport}`
    if (unknown === undefined) return this.add({ ...confirmed, firstReport }, scheduler, await causeIn(confirmed))
    scheduler.unknown({ ...unknown, reason: unknown.reason + reportLine })
    const other = otherCertainFailures(run, finding).find(one => scheduler.isNew(failureKindOf(one)))
    if (other !== undefined) await this.confirm({ run, finding: other, firstTriedIndex }, tried, start, scheduler)
  }

  /** Reports the failures of worker threads. A report replays its run, so this thread must be between two runs. */
  async reportWorkerFailures(results: readonly ShareResult[], scheduler: Scheduler<unknown>): Promise<void> {
    for (const { failure } of results)
      if (failure && scheduler.isNew(failureKindOf(failure.finding)) && !this.reportedEarly.includes(failure.run))
        await this.reportEarly(failure)
  }

  /** Counts the failures of other threads that have not recurred in this thread, or were not repeated. */
  addWorkerFailures(results: readonly ShareResult[], tried: ExperimentResult[], scheduler: Scheduler<unknown>): void {
    for (const workerFailure of results.flatMap(one => one.failure ?? [])) {
      const kind = failureKindOf(workerFailure.finding)
      const at = tried.findIndex(
        ({ experiment, conditions }) =>
          isSameExperiment(experiment, workerFailure.experiments.at(-1)!) &&
          isDeepStrictEqual(conditions, workerFailure.conditions),
      )
      const failure = { ...workerFailure, runs: Number(at >= 0), firstReport: this.earlyReports.get(kind) }
      if (scheduler.failures >= scheduler.maxFailures || !scheduler.isNew(kind) || whyInconclusive(failure)) continue
      if (at >= 0) tried[at] = { ...tried[at]!, verdict: 'invalid', anomaly: workerFailure.finding.anomaly }
      this.options.warn?.(`${kind} was seen only in a parallel cluster. If instances share files, run with --jobs 1`)
      this.add({ ...failure, ...(scheduler.isTimeUp && { cutShort: 'time' }) }, scheduler)
    }
  }

  /**
   * Ends the sweep, but keeps its failures, after an error such as a missing program. A user who has read a failure may
   * be rebuilding the program while the sweep goes on.
   * @throws any other error
   */
  tolerateRebuild(error: unknown, scheduler: Scheduler<unknown>): void {
    if (scheduler.failures === 0 || !(error instanceof TrialError) || error.code !== 'config') throw error
    this.options.warn?.(`the sweep ends early: ${error.message}`)
    scheduler.giveUp()
  }

  add(confirmed: Failure, scheduler: Scheduler<unknown>, cause?: string): void {
    const reason = failureKeyOf(confirmed, cause)
    // The smaller run may show a cause that is known already.
    if (!scheduler.isNew(reason)) return
    this.confirmed.push(confirmed)
    scheduler.fail({ reason })
  }
}

function experimentsText([first = [], ...others]: readonly Experiment[]): string {
  const text = experimentText(first)
  if (others.length === 0) return text
  return others.every(other => isSameExperiment(other, first))
    ? `${text}, ${others.length + 1} times, to see how often it fails`
    : `${text}, followed by ${count(others.length, 'other experiment')}`
}

const failureKeyOf = ({ finding }: Failure, cause = 'an unknown cause'): string =>
  `${failureKindOf(finding)} by ${cause}`

/**
 * If `finding` needs another run to decide, returns the failures of this run that do not. Duplicates are left out,
 * because they are confirmed after the sweep.
 */
function otherCertainFailures(run: ProcessRun, finding: Finding): readonly Finding[] {
  const isCertain = (candidate: Finding): boolean => !needsAnotherRun(unconfirmedViolation(run, candidate))
  if (isCertain(finding)) return []
  // Other anomalies may only follow from a write that was still to come.
  const mayLackWrites = hasStalled(run) || (run.relayNotAwaited ?? []).length > 0
  const isIndependent = ({ anomaly }: Finding) =>
    !mayLackWrites || anomaly === 'no-progress' || anomaly === 'never-handled'
  return failuresOf(run).filter(one => !isDuplicate(one) && isIndependent(one) && isCertain(one))
}
