/**
 * Searches for risks in a sweep of real processes. A probe is a run beyond the bounds that the definition states, such
 * as a larger backlog, or an error response that it does not list. A violation there is a risk, which does not change
 * the verdict. Probes come last and have runs of their own, so that they cannot disturb another experiment.
 */
import type { Millis } from '../../../../base/time.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { INTERRUPTED } from '../../../../base/interrupted.ts'
import { conditionEntries } from '../../../../config/conditions.ts'
import type { ConditionCase } from '../../../../plan/conditions/plan-conditions.ts'
import { BASIC_FAULTS } from '../../../../plan/sweep/fault-catalogue.ts'
import { REJECTED_LARGE } from '../../../../service/verdict/exemptions/large-records.ts'
import { type ListedRun, RunList, type RunResult } from '../../../../plan/conditions/run-list.ts'
import {
  plannedResponse,
  type ProbeRun,
  type ProbeVerdict,
  RiskSearch,
} from '../../../../plan/conditions/risk-search.ts'
import { confirm, type ReportableViolation } from '../confirm.ts'
import { hasStalled } from '../stalled-run.ts'
import { verdictOf } from '../sweep-results.ts'
import { withFailureResponses } from '../../../../service/definition/failure-responses.ts'
import { requiringLine, responseProbes } from '../../../../plan/sweep/response-probes.ts'
import { isSameExperiment } from '../../../../plan/sweep/experiment.ts'
import { STATED_TOMBSTONES } from '../../../../plan/conditions/broken-kinds.ts'
import { valueOfKind } from '../../../../config/feeding.ts'
import type { ConditionRunner } from './condition-runner.ts'
import { certainFailureOf, type PlannedRun, type RunAttempt, WITHOUT_FAULTS } from './condition-runs.ts'

/** A violation that no run has tried to repeat yet. */
const UNCONFIRMED = { failed: 0, runs: 0 }

export class RiskProbes {
  readonly risks: ReportableViolation[] = []
  private readonly probes: readonly ConditionCase[]
  private readonly runner: ConditionRunner

  constructor(probes: readonly ConditionCase[], runner: ConditionRunner) {
    this.probes = probes
    this.runner = runner
  }

  /** Estimates the duration of `search`. */
  estimateMs(budgetMs: Millis, isCompleteSweep: boolean): Millis {
    if (this.whyNoSearch(isCompleteSweep) !== undefined) return 0
    const { runner } = this
    const { length } = this.responseProbesOfShard
    const runs = runner.runsOfShard(this.probes)
    // A first probe with `latency` does not count against the budget.
    const latencyProbeMs = runs[0]?.conditions.latency === undefined ? 0 : runner.estimateMs(runs[0])
    const runsMs = runs.reduce((ms, run) => (ms < budgetMs + latencyProbeMs ? ms + runner.estimateMs(run) : ms), 0)
    return runsMs + (length > 0 ? runner.sweep.costs.runMs(length) : 0)
  }

  /** Runs the probes. Those with error responses and those with conditions each get `budgetMs`. */
  async search(budgetMs: Millis, isCompleteSweep: boolean): Promise<void> {
    const runs = this.runner.runsOfShard(this.probes)
    const why = this.whyNoSearch(isCompleteSweep)
    if (why !== undefined) return runs.forEach(planned => this.runner.addToList(planned, 'not-run', why))
    const nextDeadline = (): number => Math.min(this.runner.sweep.scheduler.deadline, Date.now() + budgetMs)
    await this.probeResponses(nextDeadline()).catch((error: unknown) => {
      if (error !== INTERRUPTED && !(error instanceof TrialError)) throw error
    })
    let deadline = nextDeadline()
    await this.runner.runOrDelegate(runs, 'risk', async (planned, attempt) => {
      try {
        await this.runProbe(planned, deadline, attempt)
        // The first probe may make each call so slow that a batch outlasts a timeout of its group. That probe takes
        // long enough to use up the budget, so the cheaper probes get a new one.
        if (planned === runs[0] && planned.conditions.latency !== undefined) deadline = nextDeadline()
      } catch (error) {
        // The user's functions in the definition may throw under conditions beyond its bounds.
        if (error !== INTERRUPTED && !(error instanceof TrialError)) throw error
        this.runner.addToList(planned, 'not-run', error instanceof TrialError ? error.message : 'the sweep ended early')
      }
    })
  }

  private get responseProbesOfShard() {
    const { service, options, sweep } = this.runner
    if ((options.conditions ?? options.scenario) || !service.faults.includes('refuse')) return []
    const { index, of } = sweep.scheduler.shard
    const all = responseProbes(withFailureResponses(service.baseline.points, service.definition))
    return all.filter((_, at) => at % of === index)
  }

  /**
   * Lets external hosts refuse calls with error responses that the definition does not list. These probes share one
   * run. After a risk the others run again, so that the risk hides none of them.
   */
  private async probeResponses(deadline: number): Promise<void> {
    let probes = this.responseProbesOfShard
    const listProbes = (some: typeof probes, result: RunResult, reason?: string): void => {
      for (const probe of some) this.runner.sweep.list.add({ ...plannedResponse(probe), result, reason })
    }
    while (probes.length > 0 && Date.now() < deadline) {
      const candidate = { experiments: probes.map(({ refusal }) => [refusal]), instances: 1 }
      const run = await this.runner.start(candidate, 'risk').catch((error: unknown) => {
        listProbes(probes, 'not-run', 'the sweep ended early')
        throw error
      })
      const { verdict, reason } = verdictOf(run)
      const finding = certainFailureOf(run)
      if (verdict === 'valid') {
        const fired = probes.filter((_, at) => run.finished[at]?.isInjected)
        listProbes(fired, 'valid')
        return listProbes(
          probes.filter(one => !fired.includes(one)),
          'missed',
          'the fault did not fire',
        )
      }
      const found = finding && (await this.confirmRisk({ ...candidate, run, finding, ...UNCONFIRMED }, deadline))
      if (found === undefined) return listProbes(probes, 'unknown', reason || 'a violation could not be confirmed')
      const needed = probes.filter(({ refusal }) => found.experiments.some(one => isSameExperiment(one, [refusal])))
      // The violation needs none of these responses, so it is a failure and not a risk.
      if (needed.length === 0) return this.runner.sweep.confirmFailure(found)
      listProbes(needed, 'invalid')
      this.risks.push({ ...found, require: requiringLine(needed) })
      probes = probes.filter(one => !needed.some(other => requiringLine([other]) === requiringLine([one])))
    }
    listProbes(probes, 'not-run', 'the time for risks was used up')
  }

  private whyNoSearch(isCompleteSweep: boolean): string | undefined {
    if (this.runner.options.skipsRisks === true) return 'the search for risks is switched off'
    const { failures, unknownReason, isTimeUp } = this.runner.sweep.scheduler
    const hasAllFaults = BASIC_FAULTS.every(fault => this.runner.options.faults.includes(fault))
    if (!isCompleteSweep || !hasAllFaults || failures > 0 || unknownReason !== undefined)
      return 'only a whole sweep that has passed looks for risks'
    return isTimeUp || this.runner.options.sharesTime === true ? '--time leaves no time to look for risks' : undefined
  }

  /**
   * Makes one probe, and shrinks its conditions if it shows a violation.
   * A run that has not passed in a worker thread is repeated even after the deadline, since it has probably found a
   * risk.
   */
  private async runProbe(planned: PlannedRun, deadline: number, attempt: RunAttempt): Promise<void> {
    const { scheduler } = this.runner.sweep
    const confirmed = new Map<ProbeRun['choice'], ReportableViolation>()
    let lastViolation: ReportableViolation | undefined
    const execute = async ({ choice: { conditions } }: ProbeRun): Promise<ProbeVerdict> => {
      const run = await this.runner.start({ ...planned, conditions }, 'risk')
      const { verdict, reason } = verdictOf(run)
      if (verdict === 'valid') return { anomalies: [] }
      const finding = certainFailureOf(run)
      lastViolation = finding && { ...planned, conditions, input: run.input, run, finding, ...UNCONFIRMED }
      return finding ? { anomalies: [finding.anomaly] } : { anomalies: [], reason }
    }
    const probeRuns = new RunList(this.runner.sweep.list.stated)
    const isRejected = ({ reason }: ListedRun) => reason?.includes(REJECTED_LARGE)
    const search = new RiskSearch(probeRuns, execute, {
      mayRun: conditions => {
        const isTimeUp = scheduler.isTimeUp || this.runner.overruns({ ...planned, conditions: conditions ?? {} })
        const isLate = isTimeUp || (Date.now() >= deadline && !(attempt === 'repeat' && lastViolation === undefined))
        if (scheduler.failures > 0) this.runner.addToList({ conditions }, 'not-run', 'the sweep ended early')
        else if (isLate) this.runner.addToList({ conditions }, 'not-run', 'the time for risks was used up')
        return scheduler.failures === 0 && !isLate
      },
      confirm: async () => {
        const smallest = await this.confirmRisk(lastViolation!, deadline)
        const choice = { conditions: smallest?.conditions ?? {} }
        const isTombstone = choice.conditions.brokenRecords === valueOfKind('tombstone')
        if (smallest) confirmed.set(choice, { ...smallest, ...(isTombstone && { require: STATED_TOMBSTONES }) })
        return smallest && choice
      },
    })
    // `execute` makes all experiments in a single run, so the search is told of none.
    // An interrupt must not lose the risks that are already confirmed.
    await search.probe({ ...planned, experiments: WITHOUT_FAULTS }).finally(() => {
      this.risks.push(...search.risks.map(({ choice }) => confirmed.get(choice)!))
      this.runner.sweep.list.entries.push(...probeRuns.entries.filter(entry => !isRejected(entry)))
    })
    const failure = probeRuns.first('failure')
    if (failure) await this.runner.sweep.confirmFailure(confirmed.get(failure.choice)!)
    if (probeRuns.entries.some(isRejected))
      for (const rest of this.runner.withoutLargeRecords(planned)) await this.runProbe(rest, deadline, 'first')
  }

  /** Confirms and shrinks a violation. @returns undefined if the violation does not recur */
  private async confirmRisk(found: ReportableViolation, deadline: number): Promise<ReportableViolation | undefined> {
    const { run, finding, conditions, experiments } = found
    // A stall has its own evidence and takes long to repeat, and a single condition leaves nothing to remove.
    const isAlone = conditionEntries(conditions).length === 1 && experiments.flat().length === 0
    if (isAlone && finding.anomaly === 'no-progress' && hasStalled(run)) return found
    const confirmed = await confirm(run, finding, {
      isDefaultCheck: false,
      shrinks: this.runner.options.shrinks ?? true,
      deadline: this.runner.sweep.scheduler.deadline,
      loweringDeadline: deadline,
      isRisk: true,
      run: (candidate, shortcuts) => this.runner.start(candidate, 'risk', shortcuts),
    })
    return confirmed.failed > 0 ? confirmed : undefined
  }
}
