/**
 * Adds runs under conditions (such as a backlog or a Kafka outage) to a sweep of real processes. A definition states
 * bounds for them, such as the largest backlog that the service must handle. This file makes the runs within the
 * bounds, which count for the verdict, and gives the remaining time to the runs beyond them (`risk-probes.ts`).
 */
import type { Millis } from '../../../../base/time.ts'
import { conditionEntries, hasConditions } from '../../../../config/conditions.ts'
import { type ConditionPlan, planConditions } from '../../../../plan/conditions/plan-conditions.ts'
import type { ReportableViolation } from '../confirm.ts'
import type { ProcessRun } from '../../../../trial/process/run-processes.ts'
import { inputScaleOf } from '../../../../trial/process/throughput.ts'
import { hasStalled } from '../stalled-run.ts'
import type { SweepOptions } from '../sweep-options.ts'
import { verdictOf } from '../sweep-results.ts'
import { coded } from '../../../../../checkers/verdict.ts'
import { ConditionRunner } from './condition-runner.ts'
import {
  type PlannedRun,
  type SweepContext,
  type SweptService,
  whyInapplicable,
  WITHOUT_FAULTS,
} from './condition-runs.ts'
import { RiskProbes } from './risk-probes.ts'

/** No probe begins once all runs under conditions have taken this fraction of the time of the other experiments. */
const RISK_TIME_FRACTION = 0.5
/** The search for risks gets at least this time, even after a short sweep. */
const MIN_RISK_MS = 30_000
/** The size of a padded record that no service can reject as too large. */
const SMALL_RECORD_BYTES = 200

export class SweepConditions {
  /** Whether the runs within the bounds were put off until the first tier (the likeliest experiments) has ended. */
  awaitsFirstTier = false
  /** Whether the time limit has kept a run from counting for the verdict. */
  isCutShort = false
  private readonly service: SweptService
  readonly plan: ConditionPlan
  readonly options: SweepOptions
  private readonly sweep: SweepContext
  private readonly runner: ConditionRunner
  private readonly probes: RiskProbes
  /** How long the runs within the bounds have taken, or undefined until they are made. */
  private withinBoundsMs: Millis | undefined = undefined

  constructor(service: SweptService, options: SweepOptions, sweep: SweepContext) {
    const { facts, baseline, faults } = service
    const abilities = { runtime: 'command', faults, inputShare: inputScaleOf(sweep.costs.recordMs) } as const
    this.plan = planConditions(facts, baseline, { ...abilities, whyNot: name => whyInapplicable(name, service) })
    this.service = service
    this.options = options
    this.sweep = sweep
    this.runner = new ConditionRunner(service, options, sweep)
    this.probes = new RiskProbes(this.plan.probes, this.runner)
  }

  /** Makes the runs for the input that the definition asks for, such as `brokenRecords` or `lateTopics`. */
  async runDeclaredInput(): Promise<void> {
    const { service, options, sweep } = this
    const { scheduler } = sweep
    for (const [name] of conditionEntries(options.conditions)) {
      const why = this.plan.notTried[name]
      if (why !== undefined) scheduler.unknown(coded('condition-not-met', `\`${name}\` was not tried: ${why}`))
    }
    if (options.scenario === undefined && scheduler.shard.index === 0)
      await this.runRequired(this.plan.ofInput.map(planned => ({ ...planned, instances: service.instances })))
  }

  /** Conditions that the user has named apply to the experiments, so a sweep without experiments needs an extra run. */
  async runNamedConditions(): Promise<void> {
    const { conditions = {} } = this.options
    if (hasConditions(conditions))
      await this.runRequired([{ conditions, experiments: WITHOUT_FAULTS, instances: this.service.instances }])
  }

  /** Makes the runs within the stated bounds. Later calls do nothing. */
  async runWithinBounds(isInFirstTier = false): Promise<void> {
    if (this.withinBoundsMs !== undefined) return
    const { deadline, limit } = this.sweep.scheduler
    // With a slow service, these runs could take the time in which the first tier would find a loss.
    const isSlow = inputScaleOf(this.sweep.costs.recordMs) < 1
    this.awaitsFirstTier = isInFirstTier && isSlow && deadline < Infinity && limit === undefined
    if (this.awaitsFirstTier) return
    const startedAt = Date.now()
    await this.runner.runOrDelegate(this.runner.runsOfShard(this.plan.withinBounds), 'verdict', planned =>
      this.runRequired([planned]),
    )
    this.withinBoundsMs = Date.now() - startedAt
  }

  /** Estimates the duration of the remaining runs. The parameters are as for `searchForRisks`. */
  remainingMs(elapsedMs: Millis, isCompleteSweep: boolean): Millis {
    const pending = this.withinBoundsMs === undefined ? this.runner.runsOfShard(this.plan.withinBounds) : []
    const boundsMs = pending.reduce((ms, planned) => ms + this.runner.estimateMs(planned), 0)
    return boundsMs + this.probes.estimateMs(this.riskBudgetMs(elapsedMs), isCompleteSweep)
  }

  /**
   * Makes the runs beyond the stated bounds, as far as time allows.
   * @param elapsedMs how long the sweep has taken so far
   * @param isCompleteSweep whether the sweep has tried all experiments of its shard, and `--rounds` has left out none
   */
  searchForRisks(elapsedMs: Millis, isCompleteSweep: boolean): Promise<void> {
    return this.probes.search(this.riskBudgetMs(elapsedMs), isCompleteSweep)
  }

  get risks(): readonly ReportableViolation[] {
    return this.probes.risks
  }

  private riskBudgetMs(elapsedMs: Millis): Millis {
    const { withinBoundsMs = 0 } = this
    return Math.max(MIN_RISK_MS, RISK_TIME_FRACTION * (elapsedMs - withinBoundsMs) - withinBoundsMs)
  }

  /** Makes runs that count for the verdict, unless the sweep has reached a limit. */
  private async runRequired(runs: readonly PlannedRun[]): Promise<void> {
    const { options, sweep } = this
    const { scheduler } = sweep
    for (const planned of runs) {
      const names = Object.keys(planned.conditions).join(', ')
      const isLate =
        scheduler.limit === 'time' || (!scheduler.limit && !options.conditions && this.runner.overruns(planned))
      this.isCutShort ||= isLate
      if (isLate) options.warn?.(`--time ended the sweep before \`${names}\` was tried`)
      if (isLate || scheduler.limit === 'failures') {
        this.runner.addToList(planned, 'not-run', 'the sweep ended early')
        continue
      }
      const run = await this.runner.start(planned, 'verdict')
      if (options.conditions === undefined && (await this.refusesPadding(run, planned))) {
        // A correct service may reject the padding of a large record, so that bound is only reported as not reached.
        await this.runRequired(this.runner.withoutLargeRecords(planned))
        continue
      }
      await sweep.check(run)
      if (
        run.finished.length < planned.experiments.length &&
        scheduler.isTimeUp &&
        verdictOf(run).verdict === 'valid'
      ) {
        this.isCutShort = true
        options.warn?.(`--time ended the sweep before \`${names}\` was tried with all its faults`)
        this.runner.addToList(planned, 'not-run', 'the sweep ended early')
      }
      if (run.finished.length === 0)
        scheduler.unknown(coded('condition-not-met', `\`${names}\` was not tried: the service did no work`))
    }
  }

  /**
   * Whether the service rejects the padding of large records rather than their size. A service that stalls at a large
   * record, but accepts the same record with little padding, does fail because of the size.
   */
  private async refusesPadding(run: ProcessRun, planned: PlannedRun): Promise<boolean> {
    if (verdictOf(run).reasonCode !== 'large-record-rejected') return false
    if (!hasStalled(run)) return true
    const padded = { ...planned, experiments: WITHOUT_FAULTS, conditions: { recordSize: SMALL_RECORD_BYTES } }
    // This run is a part of the check, which may finish after the deadline.
    const small = await this.runner.start(padded, 'risk', { deadline: Infinity })
    return verdictOf(small).reasonCode === 'large-record-rejected'
  }
}
