/**
 * Collects the failures of a sweep of real processes. It decides which findings of a run are new, and confirms them by
 * running their experiments again.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { groupBy } from '../../base/group-by.ts'
import type { Scheduler } from '../core/scheduler.ts'
import { count } from '../../base/words.ts'
import { hasStoredInput } from '../../config/input.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { isDuplicate } from '../../trial/duplicates.ts'
import { commandOf } from '../../service/workload/command-workload.ts'
import { sendsOf } from './batches.ts'
import { confirm, type Confirmed } from './confirm.ts'
import { experimentOf, kindOf, withConfirmation } from './run-findings.ts'
import type { ProcessRun, ProcessRunOptions } from './run-processes.ts'
import type { SweepOptions } from './sweep-options.ts'
import { type ExperimentResult, failuresOf } from './sweep-results.ts'
import type { Candidate } from './candidates.ts'

/** A finding that is not confirmed yet. */
export interface Suspect {
  readonly run: ProcessRun
  readonly finding: Finding
  /** The index of the run's first experiment among all experiments that the sweep has tried. */
  readonly firstTried: number
}

/** The options that differ between the runs of one sweep. */
export type RunRequest = Pick<ProcessRunOptions, 'maxExperiments' | 'next'> & Partial<ProcessRunOptions>

/** Builds the request for a run with exactly these experiments. */
export const requestFor = ({ experiments, instances, conditions, input }: Candidate): RunRequest => ({
  instances,
  conditions,
  input,
  maxExperiments: experiments.length,
  isBlind: true,
  onPhase: undefined,
  next: (_, { length }) => experiments[length],
})

export class SweepFailures {
  /** Holds one failure for each anomaly and cause. A duplicate comes last. */
  readonly confirmed: Confirmed[] = []
  private readonly workload: Workload
  private readonly options: SweepOptions

  constructor(workload: Workload, options: SweepOptions) {
    this.workload = workload
    this.options = options
  }

  /** Returns the new findings of a run. An anomaly that is already confirmed is new only if it has another cause. */
  async newIn(run: ProcessRun, scheduler: Scheduler<unknown>): Promise<readonly Finding[]> {
    const found: Finding[] = []
    for (const [kind, [finding]] of groupBy(failuresOf(run), kindOf)) {
      const isKnown = !scheduler.isNew(kind)
      const cause = isKnown && !isDuplicate(finding!) ? await this.options.causeOf?.(run, finding!) : undefined
      if (!isKnown || (cause !== undefined && scheduler.isNew(`${kind} by ${cause}`))) found.push(finding!)
    }
    return found
  }

  /** @param tried the results of the sweep's experiments, which are updated with the outcome of the confirmation */
  async confirm(
    { run, finding, firstTried }: Suspect,
    tried: ExperimentResult[],
    start: (request: RunRequest) => Promise<ProcessRun>,
    scheduler: Scheduler<unknown>,
  ): Promise<void> {
    const { shrinks = true, shrinkBudget, note, onExperiment, onConfirmed, causeOf } = this.options
    let phase = `confirming ${finding.anomaly}`
    let cause: Promise<string | undefined> | undefined
    const causeIn = (one: Confirmed) =>
      (cause ??= scheduler.maxFailures > 1 ? causeOf?.(one.run, one.finding) : undefined)
    const confirmed = await confirm(run, finding, {
      isDefaultCheck: commandOf(this.workload)!.definition.check === undefined,
      shrinks,
      input: this.workload.input,
      shrinkBudget,
      deadline: scheduler.deadline,
      onConfirmed: async smallest => {
        phase = `repeating ${finding.anomaly}`
        if (!takesOtherPath(smallest) && scheduler.isNew(reasonFor(smallest, await causeIn(smallest))))
          await onConfirmed?.(smallest)
      },
      run: (candidate, comparison) => {
        const { experiments } = candidate
        const others = experiments.length > 1 ? `, and ${count(experiments.length - 1, 'more experiment')}` : ''
        onExperiment?.(`${phase}: ${experimentText(experiments[0] ?? [])}${others}`)
        return start({ ...requestFor(candidate), comparison, note: sentence => note?.(`${phase}: ${sentence}`) })
      },
    })
    const { failed, runs, isInterrupted = false } = confirmed
    const { length } = run.finished
    const failing = failed > 0 || isInterrupted ? confirmed.experiments : []
    const own = tried.slice(firstTried, firstTried + length)
    const suspect = experimentOf(run, finding) ?? length - 1
    const earlier = this.confirmed.map(one => one.finding.anomaly)
    tried.splice(firstTried, length, ...withConfirmation(own, suspect, finding.anomaly, failing, earlier))
    if (takesOtherPath(confirmed))
      return scheduler.unknown(
        `without any fault, a generated record reaches fewer sinks than all records of the baseline, ` +
          `which needs a \`check\` of your own if it is intended: ${confirmed.finding.title}`,
      )
    if (failed === 0 && !isInterrupted)
      return scheduler.unknown(`${finding.anomaly} was seen once, but in none of ${runs} more runs: ${finding.title}`)
    this.add(confirmed, scheduler, await causeIn(confirmed))
  }

  add(confirmed: Confirmed, scheduler: Scheduler<unknown>, cause?: string): void {
    const reason = reasonFor(confirmed, cause)
    // The smaller run may show a cause that is known already.
    if (!scheduler.isNew(reason)) return
    this.confirmed.push(confirmed)
    scheduler.fail({ reason })
  }
}

const reasonFor = ({ finding }: Confirmed, cause = 'an unknown cause'): string => `${kindOf(finding)} by ${cause}`

/**
 * Whether the failure may only mean that a generated record takes a path that the few baseline records did not take.
 */
const takesOtherPath = ({ input, experiments, run, finding }: Confirmed): boolean =>
  run.plan.conditions === undefined &&
  hasStoredInput(sendsOf(input ?? [])) &&
  experiments.flat().length === 0 &&
  finding.anomaly === 'never-handled' &&
  'missed' in serviceEvidence(finding)
