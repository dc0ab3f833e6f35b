/**
 * Confirms a failure of real processes: shrinks the failed run to its failing experiment, and repeats that experiment.
 * Real processes are not deterministic and can only be given the same fault at the same injection point, so the report
 * says how many repetitions failed.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import { callEvidenceOf, serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import { KEPT_INSTANCES } from '../../../../checkers/finding-collector.ts'
import { hasStoredInput, type WorkloadInput } from '../../../config/input.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { allInputOf, RECORD_ADDING_CONDITIONS } from '../../../trial/process/input-batches.ts'
import { candidatesOf, halvesOf, hasFaults, suspectedFault } from './shrink-candidates.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import { INTERRUPTED } from '../../../base/interrupted.ts'
import {
  experimentIndexOfRecord,
  failureKindOf,
  isOfWholeRun,
  isSharedRow,
  listsEveryFinding,
  writersOf,
} from './run-findings.ts'
import { mayBeRelayed, needsAnotherRun, type Violation } from './inconclusive-violations.ts'
import { commitsRarely } from '../../../trial/process/experiments/record-waits.ts'
import type { ProcessRun, ProcessRunOptions } from '../../../trial/process/run-processes.ts'
import { shrinkBatches } from './shrink-batches.ts'
import { hasStalled } from './stalled-run.ts'
import { failuresOf, verdictOf } from './sweep-results.ts'
import type { Conditions } from '../../../config/conditions.ts'
import { conditionNamed } from '../../../plan/conditions/catalogue.ts'
import { neededParts, partsOf, smallestValues } from '../../../plan/conditions/needed-conditions.ts'

/** A failing experiment is repeated this often. */
const REPETITIONS = 5
/** After this time, no further run looks for smaller values of conditions. */
const MAX_LOWERING_MS = 60_000

/** The part of a run that its report needs. It is plain data if the run comes from another thread. */
export type ReportedRun = Pick<ProcessRun, 'result' | 'baseline' | 'references'> & Violation['run']

/** A violation with all that its report needs. It is still unconfirmed if `failed` is 0. */
export interface ReportableViolation<Run extends ReportedRun = ProcessRun> extends Violation {
  /** The smallest run that has failed. */
  readonly run: Run
  /** Whether shrinking has shown that the failure needs the conditions that remain. */
  readonly needsConditions?: boolean
  /** What has ended the confirmation early. */
  readonly cutShort?: 'interrupt' | 'time'
  /** The path of the report that was written when the failure was first seen. */
  readonly firstReport?: string | undefined
  /** For a risk, the line of the definition with which the violation would fail the campaign. */
  readonly require?: string
}

/** The options that shorten one run of a confirmation: a known comparison, no wait for a relay, and a deadline. */
type Shortcuts = Pick<ProcessRunOptions, 'comparison' | 'relayWait' | 'speedsUpUntil'> & { readonly deadline: number }

export interface ConfirmOptions {
  /** Whether the built-in check is used. Its findings name their records, so one run can hold several repetitions. */
  readonly isDefaultCheck: boolean
  readonly shrinks: boolean
  /** The most runs for shrinking generated input. */
  readonly shrinkBudget?: number | undefined
  /** Knows how to simplify the values of generated input. */
  readonly input?: WorkloadInput | undefined
  /** The confirmation ends at this wall-clock time, also in the middle of a run. */
  readonly deadline?: number
  /** An earlier deadline, for all runs that cannot change the verdict. */
  readonly confirmsUntil?: number
  /** After this wall-clock time, the values of conditions are not lowered. */
  readonly loweringDeadline?: number
  /** Whether the violation is only a risk, which does not change the verdict and needs to recur just once. */
  readonly isRisk?: boolean
  /** @throws INTERRUPTED at the deadline */
  run(candidate: ProcessCandidate, shortcuts: Shortcuts): Promise<ProcessRun>
  /** Receives the failure of each smaller run, at once. */
  onRecurred?(failure: ReportableViolation): Promise<void>
  /** Receives the smallest failure once it has recurred, if further runs follow. Those runs change only its counts. */
  onConfirmed?(failure: ReportableViolation): Promise<void>
}

/** Returns a violation as it stands before any repetition, with the experiments that have led up to it. */
export function unconfirmedViolation(run: ProcessRun, finding: Finding, shrinks = true): ReportableViolation {
  const candidate = candidatesOf(run, finding, shrinks).at(-1)!
  const isOfStalledRun = hasStalled(run)
  const isPartlyCompared = run.comparison?.state?.isPartial === true
  return { ...candidate, run, finding, failed: 0, runs: 0, mayNeedOnlyInput: true, isOfStalledRun, isPartlyCompared }
}

/** Shrinks and repeats a failure. After an interrupt or the deadline, the result is the smallest failure so far. */
export async function confirm(
  firstRun: ProcessRun,
  finding: Finding,
  options: ConfirmOptions,
): Promise<ReportableViolation> {
  const confirmation = new Confirmation(firstRun, finding, options)
  try {
    await confirmation.shrink()
    if (options.isRisk !== true) await confirmation.repeat()
    return confirmation.result
  } catch (error) {
    // A user who has read the failure may already be rebuilding the program.
    if (error instanceof TrialError && error.code === 'config' && options.isRisk !== true) return confirmation.result
    if (error !== INTERRUPTED) throw error
    return { ...confirmation.result, cutShort: Date.now() >= confirmation.deadline ? 'time' : 'interrupt' }
  }
}

class Confirmation {
  /** Whether `onConfirmed` has been called. */
  private hasNotified = false
  /** The smallest run that has failed so far, with the counts of its repetitions. */
  private smallest: ReportableViolation
  /** This is true until a run has shown that the input alone does not cause the failure. */
  private mayNeedOnlyInput = true
  /** Whether a run has ruled out an outbox relay, so that later runs need not wait for one. */
  private hasNoRelay = false
  private readonly firstRun: ProcessRun
  private readonly candidates: readonly ProcessCandidate[]
  private readonly options: ConfirmOptions
  /** Whether the finding is about a row that has no single writer, such as a total. */
  private readonly isAboutSharedRow: boolean
  /** Each repetition of a stall takes more than a minute, so a stall is repeated only once. */
  private readonly isStall: boolean

  constructor(run: ProcessRun, finding: Finding, options: ConfirmOptions) {
    this.options = options
    this.firstRun = run
    this.candidates = candidatesOf(run, finding, options.shrinks)
    this.smallest = unconfirmedViolation(run, finding, options.shrinks)
    this.isAboutSharedRow = isSharedRow(finding)
    this.isStall = finding.anomaly === 'not-converged' || (finding.anomaly === 'no-progress' && hasStalled(run))
  }

  get result(): ReportableViolation {
    return { ...this.smallest, mayNeedOnlyInput: this.mayNeedOnlyInput }
  }

  /** A run that may still change the verdict is not bound by `confirmsUntil`. */
  get deadline(): number {
    const { deadline = Infinity, confirmsUntil = Infinity } = this.options
    return needsAnotherRun(this.result) ? deadline : Math.min(deadline, confirmsUntil)
  }

  /** Looks for a smaller run that fails again, beginning with the suspected fault. */
  private async findRecurrence(): Promise<void> {
    const { firstRun, candidates } = this
    const suspected = suspectedFault(firstRun, this.smallest.finding, candidates)
    if (suspected !== undefined && (await this.failsWithOneOf([suspected]))) {
      // Only generated values, or a race between instances, could cause the failure without the fault.
      if (suspected.input !== undefined || suspected.instances > 1)
        await this.failsWithOneOf(candidates.slice(0, candidates.indexOf(suspected)))
    } else if (!(await this.failsWithOneOf(candidates.filter(one => one !== suspected))))
      this.smallest = { ...this.smallest, runs: 1 }
  }

  private async run(candidate: ProcessCandidate, comparison?: Shortcuts['comparison']): Promise<ProcessRun> {
    const { deadline } = this
    if (Date.now() >= deadline) throw INTERRUPTED
    this.hasNoRelay ||= this.smallest.run.missingRelay === 'ruled-out' && !mayBeRelayed(this.smallest)
    const relayWait = this.hasNoRelay ? 'none' : 'full'
    // The failure is repeated with the unchanged command, as its token will be.
    return this.options.run(candidate, { deadline, comparison, relayWait, speedsUpUntil: 0 })
  }

  /** Reduces the experiments first, then the conditions, and then the generated input. */
  async shrink(): Promise<void> {
    const { shrinks, input, shrinkBudget = Infinity } = this.options
    await this.findRecurrence()
    if (this.smallest.failed === 0) return
    this.mayNeedOnlyInput = !hasFaults(this.smallest)
    if (shrinks) await this.reduceConditions()
    this.mayNeedOnlyInput = false
    if (!shrinks || this.canStop) return
    // A wrong total does not point to one experiment, so the experiments are bisected.
    if (this.isAboutSharedRow) while (!this.canStop && (await this.failsWithOneOf(halvesOf(this.smallest))));
    if (input !== undefined && this.smallest.input !== undefined && hasStoredInput(allInputOf(this.smallest.input)))
      await shrinkBatches(this.smallest.input, input, shrinkBudget, smaller => this.failsWithInput(smaller))
  }

  /** Repeats the smallest failing run, to count how often it fails. */
  async repeat(): Promise<void> {
    const { finding, input, experiments, conditions } = this.smallest
    // Repetitions can share a run only if each finding names its record. The experiments of a run share the keys of an
    // API, and a key shows only its first violation.
    const namesRecords =
      this.options.isDefaultCheck && !isSharedRow(finding) && !callEvidenceOf(finding) && !this.isStall
    const isOnePlainExperiment = experiments.length === 1 && (input ?? conditions) === undefined
    if (namesRecords && !isOfWholeRun(finding.anomaly) && isOnePlainExperiment)
      await this.repeatInSharedRuns(experiments[0]!)
    while (this.smallest.runs < REPETITIONS && !this.canStop)
      this.addRepetitions(Number(this.sameFailureIn(await this.runAgain(experiments)) !== undefined), 1)
  }

  /** Removes the conditions that the failure does not need, and lowers the values of the others. */
  private async reduceConditions(): Promise<void> {
    const { loweringDeadline } = this.options
    const failsUntil =
      (end: number) =>
      async ({ conditions }: Pick<ProcessCandidate, 'conditions'>) =>
        Date.now() < end && this.failsUnder(conditions)
    const fails = failsUntil(Infinity)
    // Each condition is first tried alone, because most stalls need only one, and a stalling run takes very long.
    const parts = partsOf(this.smallest)
    if (this.isStall && parts.length > 2) for (const part of parts) if (await fails(part)) break
    const needed = await neededParts({ conditions: this.smallest.conditions }, fails)
    // Smaller batches or less jitter would only make the failure rarer.
    const isLowered = (name: keyof Conditions): boolean => !this.isStall && conditionNamed(name).kind === 'bounded'
    const end = loweringDeadline ?? Date.now() + MAX_LOWERING_MS
    await smallestValues(needed, failsUntil(end), name => (isLowered(name) ? 0 : Infinity))
    this.smallest = { ...this.smallest, needsConditions: this.smallest.run.plan.variant === undefined }
  }

  /** Whether the smallest run also fails under these conditions. If so, that becomes the smallest run. */
  private failsUnder(conditions: Conditions | undefined): Promise<boolean> {
    const { smallest } = this
    // Stored input contains the records that its conditions have added, so other conditions need new input.
    const hasSameRecords = [...RECORD_ADDING_CONDITIONS, 'lateTopics' as const].every(
      name => conditions?.[name] === smallest.conditions?.[name],
    )
    return this.failsWithOneOf([{ ...smallest, conditions, input: hasSameRecords ? smallest.input : undefined }])
  }

  /**
   * Puts several repetitions into one run, to save starts. A result lists only `KEPT_INSTANCES` findings of an anomaly,
   * so a run gets no more repetitions than that list can show.
   */
  private async repeatInSharedRuns(experiment: Experiment): Promise<void> {
    const { anomaly } = this.smallest.finding
    const findings = failuresOf(this.smallest.run).filter(one => one.anomaly === anomaly).length
    const repetitionsPerRun = Math.floor(KEPT_INSTANCES / findings)
    while (repetitionsPerRun > 1 && this.smallest.runs < REPETITIONS && !this.canStop) {
      const experiments = Array<Experiment>(Math.min(repetitionsPerRun, REPETITIONS - this.smallest.runs)).fill(
        experiment,
      )
      const run = await this.runAgain(experiments)
      const failed = countFailedExperiments(run, anomaly)
      if (failed === undefined) return
      this.addRepetitions(failed, run.finished.length)
      if (run.finished.length < experiments.length) return
    }
  }

  private async runAgain(experiments: readonly Experiment[]): Promise<ProcessRun> {
    const { smallest, options } = this
    if (smallest.failed > 0 && !this.hasNotified) {
      await options.onConfirmed?.(this.result)
      this.hasNotified = true
    }
    // A run that may still decide the verdict gets its own reference runs.
    const needsNoReferences =
      smallest.failed > 0 && [this.firstRun, smallest.run].every(run => failsByIdsAlone(run, smallest.finding))
    return this.run({ ...smallest, experiments }, needsNoReferences ? reusableComparisonOf(smallest.run) : undefined)
  }

  /** Whether to stop early: the failure has recurred, and further runs are slow or the time is over. */
  private get canStop(): boolean {
    const isSlow = this.isStall || commitsRarely(this.firstRun.baseline)
    return this.smallest.failed > 0 && (isSlow || Date.now() >= this.deadline)
  }

  private addRepetitions(failed: number, runs: number): void {
    const { smallest } = this
    // Earlier runs with this input have passed, so the input alone is not the cause.
    if (failed > 0) this.mayNeedOnlyInput = false
    this.smallest = { ...smallest, failed: smallest.failed + failed, runs: smallest.runs + runs }
  }

  private sameFailureIn(run: ProcessRun): Finding | undefined {
    const { finding } = this.smallest
    const failures = failuresOf(run)
    const same = failures.find(
      other => other.anomaly === finding.anomaly && failureKindOf(other) === failureKindOf(finding),
    )
    // The timing of the calls decides which guarantee an API breaks, so any violation in its calls counts as the same.
    return same ?? (callEvidenceOf(finding) && failures.find(callEvidenceOf))
  }

  /**
   * Whether the candidate counts as a repetition. One with fewer instances, or with a part of an experiment, may be
   * unable to show the failure.
   */
  private isRepetition({ instances, experiments }: ProcessCandidate): boolean {
    const { firstRun } = this
    return (
      instances === firstRun.instances && firstRun.finished.some(({ experiment }) => experiments.includes(experiment))
    )
  }

  /**
   * Whether the failure is a plain loss that the ids show. Smaller runs then need no reference runs, because their
   * records have the form that the first check has covered.
   */
  private get isPlainLoss(): boolean {
    const { firstRun, result } = this
    const isPlain = (firstRun.input ?? firstRun.plan.conditions ?? firstRun.plan.variant) === undefined
    const isLoss = result.finding.anomaly === 'never-handled'
    return isPlain && isLoss && !needsAnotherRun(result) && failsByIdsAlone(firstRun, result.finding)
  }

  /** Runs the candidates until one shows the same failure, and keeps that one as the smallest run. */
  private async failsWithOneOf(candidates: readonly ProcessCandidate[]): Promise<boolean> {
    for (const candidate of candidates) {
      const run = await this.run(candidate, this.isPlainLoss ? reusableComparisonOf(this.firstRun) : undefined)
      const finding = this.sameFailureIn(run)
      // All candidates together count as one repetition, also if the deadline leaves some of them out.
      if (this.smallest.runs === 0 && this.isRepetition(candidate)) this.addRepetitions(0, 1)
      // The last candidate has all records that have led up to the failure, so its pass clears the input.
      if (candidate === this.candidates.at(-1) && verdictOf(run).verdict === 'valid') this.mayNeedOnlyInput = false
      if (finding === undefined) continue
      this.smallest = { ...candidate, input: run.input, run, finding, failed: 1, runs: 1 }
      await this.options.onRecurred?.(this.result)
      return true
    }
    return false
  }

  private async failsWithInput(input: NonNullable<ProcessCandidate['input']>): Promise<boolean> {
    if (this.canStop) return false
    const { smallest } = this
    const { experiments } = smallest
    const run = await this.run({ ...smallest, input })
    const finding = this.sameFailureIn(run)
    const injected = run.finished.filter(({ isInjected }) => isInjected).length
    if (finding === undefined || injected < experiments.length) return false
    // A smaller value may fail without the fault, such as an amount of zero that needs no call. Such input is rejected,
    // because no fix of the service would make its token pass.
    const isNewValue = allInputOf(input).some(send => !allInputOf(smallest.input!).includes(send))
    const withoutFaults = { ...smallest, input, experiments: experiments.map(() => []) }
    if (isNewValue && experiments.flat().length > 0 && this.sameFailureIn(await this.run(withoutFaults))) return false
    this.smallest = { ...smallest, input, run, finding }
    return true
  }
}

/** Returns the part of a run's comparison that other runs can reuse instead of making reference runs. */
const reusableComparisonOf = ({ comparison }: ProcessRun) => ({ baseline: comparison!.baseline, exceptions: {} })

/** Whether the ids alone show the failure, and reference runs have excused no record (as they would for a filter). */
function failsByIdsAlone({ comparison }: ProcessRun, finding: Finding): boolean {
  if (comparison === undefined || comparison.shortfalls !== undefined) return false
  // The comparison of the state is partial if the id check has findings.
  const restsOnIds = comparison.state === undefined || comparison.state.isPartial === true
  const namesOneId = ['never-handled', 'handled-twice'].includes(finding.anomaly) && writersOf(finding) === undefined
  if (!restsOnIds || !namesOneId) return false
  const { notExpected = {}, uncertain = {}, ...others } = comparison.exceptions
  const excused = [...Object.values(notExpected), ...Object.values(uncertain), ...Object.values(others)]
  return excused.every(one => Object.keys(one).length === 0)
}

/**
 * Counts the experiments of a run that show the anomaly. Returns undefined if the findings do not tell, because they
 * name no record or because the result lists only the first of them.
 */
function countFailedExperiments(run: ProcessRun, anomaly: string): number | undefined {
  const ids = failuresOf(run)
    .filter(finding => finding.anomaly === anomaly)
    .map(finding => (isSharedRow(finding) ? undefined : serviceEvidence(finding).id))
  const failed = new Set(ids.map(id => experimentIndexOfRecord(run, id ?? -1)).filter(at => at >= 0)).size
  return failed === run.finished.length || (listsEveryFinding(run, anomaly) && !ids.includes(undefined))
    ? failed
    : undefined
}
