/**
 * Adds runs under conditions (such as a backlog or a Kafka outage) to a sweep of real processes. A definition states
 * bounds for them, such as the largest backlog that the service must handle. Runs within the bounds count for the
 * verdict. Runs beyond the bounds (probes) only look for risks, which are violations that do not change the verdict.
 * They come last and are kept apart, so that they cannot disturb another experiment.
 */
import type { Millis } from '../../../../base/time.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import { INTERRUPTED } from '../../core/subject.ts'
import { conditionEntries, hasConditions } from '../../../../config/conditions.ts'
import { describeConditions } from '../../../../plan/conditions/describe-conditions.ts'
import { type ConditionCase, type ConditionPlan, planConditions } from '../../../../plan/conditions/plan-conditions.ts'
import { BASIC_FAULTS } from '../../../../plan/sweep/fault-catalogue.ts'
import { REJECTED_LARGE } from '../../../../service/verdict/exceptions/large-records.ts'
import { type ListedRun, RunList, type RunResult } from '../../../../plan/conditions/run-list.ts'
import {
  plannedResponse,
  type ProbeRun,
  type ProbeVerdict,
  RiskSearch,
} from '../../../../plan/conditions/risk-search.ts'
import type { Candidate } from '../shrink-candidates.ts'
import { confirm, type ReportableViolation } from '../confirm.ts'
import type { ProcessRun } from '../run-processes.ts'
import { inputScaleOf } from '../throughput.ts'
import { hasStalled } from '../stalled-run.ts'
import { requestFor, type RunRequest } from '../sweep-failures.ts'
import type { SweepOptions } from '../sweep-options.ts'
import { verdictOf } from '../sweep-results.ts'
import { coded } from '../../../../../checkers/verdict.ts'
import { withFailureResponses } from '../../../../service/definition/failure-responses.ts'
import { requiringLine, responseProbes } from '../../../../plan/sweep/response-probes.ts'
import { isSameExperiment } from '../../../../plan/sweep/experiment.ts'
import { STATED_TOMBSTONES } from '../../../../plan/conditions/broken-kinds.ts'
import { valueOfKind } from '../../../../config/feeding.ts'
import {
  certainFailureOf,
  type ConditionHost,
  mayBeDelegated,
  type PlannedRun,
  type SweptService,
  whyInapplicable,
} from './condition-runs.ts'

/** No probe begins once all runs under conditions have taken this fraction of the time of the other experiments. */
const RISK_TIME_FRACTION = 0.5
/** The search for risks gets at least this time, even after a short sweep. */
const MIN_RISK_MS = 30_000
/** A run does not begin if it is expected to end this long after `--time`. */
const MAX_OVERRUN_MS = 60_000
/** The size of a padded record that no service can reject as too large. */
const SMALL_RECORD_BYTES = 200

export class SweepConditions {
  readonly risks: ReportableViolation[] = []
  /** Whether the runs within the bounds were put off until the first tier (the likeliest experiments) has ended. */
  awaitsFirstTier = false
  private readonly service: SweptService
  readonly plan: ConditionPlan
  readonly options: SweepOptions
  private readonly host: ConditionHost
  /** How long the runs within the bounds have taken, or undefined until they are made. */
  private withinBoundsMs: Millis | undefined = undefined

  constructor(service: SweptService, options: SweepOptions, host: ConditionHost) {
    const { facts, baseline, faults } = service
    const abilities = { runtime: 'command', faults, inputShare: inputScaleOf(host.costs.recordMs) } as const
    this.plan = planConditions(facts, baseline, { ...abilities, whyNot: name => whyInapplicable(name, service) })
    this.service = service
    this.options = options
    this.host = host
  }

  /** Makes the runs for the input that the definition asks for, such as `brokenRecords` or `lateTopics`. */
  async runDeclaredInput(): Promise<void> {
    const { service, options, host } = this
    const { scheduler } = host
    for (const [name] of conditionEntries(options.conditions)) {
      const why = this.plan.notTried[name]
      if (why !== undefined) scheduler.unknown(coded('condition-not-met', `\`${name}\` was not tried: ${why}`))
    }
    if (options.scenario === undefined && scheduler.shard.index === 0)
      await this.runRequired(this.plan.ofInput.map(one => ({ ...one, instances: service.instances })))
  }

  /** Conditions that the user has named apply to the experiments, so a sweep without experiments needs an extra run. */
  async runNamedConditions(): Promise<void> {
    const { conditions = {} } = this.options
    if (hasConditions(conditions))
      await this.runRequired([{ conditions, experiments: [[]], instances: this.service.instances }])
  }

  /** Makes the runs within the stated bounds. Later calls do nothing. */
  async runWithinBounds(isInFirstTier = false): Promise<void> {
    if (this.withinBoundsMs !== undefined) return
    const { deadline, limit } = this.host.scheduler
    // With a slow service, these runs could take the time in which the first tier would find a loss.
    const isSlow = inputScaleOf(this.host.costs.recordMs) < 1
    this.awaitsFirstTier = isInFirstTier && isSlow && deadline < Infinity && limit === undefined
    if (this.awaitsFirstTier) return
    const startedAt = Date.now()
    await this.runOrDelegate(this.casesOfShard(this.plan.withinBounds), false, one => this.runRequired([one]))
    this.withinBoundsMs = Date.now() - startedAt
  }

  /** Estimates the duration of the remaining runs. The parameters are as for `searchForRisks`. */
  remainingMs(elapsedMs: Millis, isCompleteSweep: boolean): Millis {
    const pending = this.withinBoundsMs === undefined ? this.casesOfShard(this.plan.withinBounds) : []
    const boundsMs = pending.reduce((ms, one) => ms + this.estimateMs(one), 0)
    if (this.whyNoRisks(isCompleteSweep) !== undefined) return boundsMs
    const { length } = this.responseProbesOfShard
    const allowedMs = this.riskBudgetMs(elapsedMs)
    const probes = this.casesOfShard(this.plan.probes)
    // A first probe with `latency` does not count against the time for risks.
    const latencyProbeMs = probes[0]?.conditions.latency === undefined ? 0 : this.estimateMs(probes[0])
    const probesMs = probes.reduce((ms, one) => (ms < allowedMs + latencyProbeMs ? ms + this.estimateMs(one) : ms), 0)
    return boundsMs + probesMs + (length > 0 ? this.host.costs.runMs(length) : 0)
  }

  private estimateMs({ experiments, conditions }: ConditionCase): Millis {
    return this.host.costs.runMs(experiments.length, conditions)
  }

  private overruns(one: ConditionCase): boolean {
    return Date.now() + this.estimateMs(one) > this.host.scheduler.deadline + MAX_OVERRUN_MS
  }

  private riskBudgetMs(elapsedMs: Millis): Millis {
    const { withinBoundsMs = 0 } = this
    return Math.max(MIN_RISK_MS, RISK_TIME_FRACTION * (elapsedMs - withinBoundsMs) - withinBoundsMs)
  }

  /** Makes runs that count for the verdict, unless the sweep has reached a limit. */
  private async runRequired(cases: readonly PlannedRun[]): Promise<void> {
    const { options, host } = this
    const { scheduler } = host
    for (const one of cases) {
      const names = Object.keys(one.conditions).join(', ')
      const isLate = scheduler.limit === 'time' || (!scheduler.limit && !options.conditions && this.overruns(one))
      if (isLate) options.warn?.(`--time ended the sweep before \`${names}\` was tried`)
      if (isLate || scheduler.limit === 'failures') {
        this.addToList(one, 'not-run', 'the sweep ended early')
        continue
      }
      const run = await this.start(one, false)
      if (options.conditions === undefined && (await this.refusesPadding(run, one))) {
        // A correct service may reject the padding of a large record, so that bound is only reported as not reached.
        await this.runRequired(this.withoutLargeRecords(one))
        continue
      }
      await host.check(run)
      if (run.finished.length < one.experiments.length && scheduler.isTimeUp && verdictOf(run).verdict === 'valid') {
        options.warn?.(`--time ended the sweep before \`${names}\` was tried with all its faults`)
        this.addToList(one, 'not-run', 'the sweep ended early')
      }
      if (run.finished.length === 0)
        scheduler.unknown(coded('condition-not-met', `\`${names}\` was not tried: the service did no work`))
    }
  }

  /**
   * Whether the service rejects the padding of large records rather than their size. A service that stalls at a large
   * record, but accepts the same record with little padding, does fail because of the size.
   */
  private async refusesPadding(run: ProcessRun, one: PlannedRun): Promise<boolean> {
    if (verdictOf(run).reasonCode !== 'large-record-rejected') return false
    if (!hasStalled(run)) return true
    const padded = { ...one, experiments: [[]], conditions: { recordSize: SMALL_RECORD_BYTES } }
    // This run is a part of the check, which may finish after the deadline.
    const small = await this.start(padded, true, { deadline: Infinity })
    return verdictOf(small).reasonCode === 'large-record-rejected'
  }

  /**
   * Makes the runs beyond the stated bounds, as far as time allows.
   * @param elapsedMs how long the sweep has taken so far
   * @param isCompleteSweep whether the sweep has tried all experiments of its shard, and `--rounds` has left out none
   */
  async searchForRisks(elapsedMs: Millis, isCompleteSweep: boolean): Promise<void> {
    const cases = this.casesOfShard(this.plan.probes)
    const why = this.whyNoRisks(isCompleteSweep)
    if (why !== undefined) return cases.forEach(one => this.addToList(one, 'not-run', why))
    const nextDeadline = (): number => Math.min(this.host.scheduler.deadline, Date.now() + this.riskBudgetMs(elapsedMs))
    await this.probeResponses(nextDeadline()).catch((error: unknown) => {
      if (error !== INTERRUPTED && !(error instanceof TrialError)) throw error
    })
    let deadline = nextDeadline()
    await this.runOrDelegate(cases, true, async (one, isSuspect) => {
      try {
        await this.runProbe(one, deadline, isSuspect)
        // A batch that outlasts a timeout comes first, and would use up the time of all cheaper probes.
        if (one === cases[0] && one.conditions.latency !== undefined) deadline = nextDeadline()
      } catch (error) {
        // The user's functions in the definition may throw under conditions beyond its bounds.
        if (error !== INTERRUPTED && !(error instanceof TrialError)) throw error
        this.addToList(one, 'not-run', error instanceof TrialError ? error.message : 'the sweep ended early')
      }
    })
  }

  private get responseProbesOfShard() {
    const { service, options, host } = this
    if ((options.conditions ?? options.scenario) || !service.faults.includes('refuse')) return []
    const { index, of } = host.scheduler.shard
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
      for (const one of some) this.host.list.add({ ...plannedResponse(one), result, reason })
    }
    while (probes.length > 0 && Date.now() < deadline) {
      const candidate = { experiments: probes.map(({ refusal }) => [refusal]), instances: 1 }
      const run = await this.start(candidate, true).catch((error: unknown) => {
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
      const found = finding && (await this.confirmRisk({ ...candidate, run, finding, failed: 0, runs: 0 }, deadline))
      if (found === undefined) return listProbes(probes, 'unknown', reason || 'a violation could not be confirmed')
      const needed = probes.filter(({ refusal }) => found.experiments.some(one => isSameExperiment(one, [refusal])))
      if (needed.length === 0) return this.host.confirm(found)
      listProbes(needed, 'invalid')
      this.risks.push({ ...found, require: requiringLine(needed) })
      probes = probes.filter(one => !needed.some(other => requiringLine([other]) === requiringLine([one])))
    }
    listProbes(probes, 'not-run', 'the time for risks was used up')
  }

  /** Gives all runs but the first to free threads. A run that does not pass there is repeated in this thread. */
  private async runOrDelegate(
    cases: readonly PlannedRun[],
    isRiskSearch: boolean,
    runHere: (one: PlannedRun, isSuspect: boolean) => Promise<void>,
  ): Promise<void> {
    const delegated = new Map<PlannedRun, Promise<boolean>>()
    for (const one of cases) {
      if (delegated.has(one)) continue
      for (const later of cases
        .slice(cases.indexOf(one) + 1)
        .filter(other => !delegated.has(other) && mayBeDelegated(other))) {
        // Probes are delegated only at the start, because their time may be over after the first run.
        const passes = isRiskSearch && one !== cases[0] ? undefined : this.host.delegate(later, isRiskSearch)
        if (passes !== undefined) delegated.set(later, passes)
      }
      await runHere(one, false)
    }
    for (const [one, passes] of delegated)
      if (await passes) this.addToList(one, 'valid')
      else await runHere(one, true)
  }

  /** Returns this shard's part of the cases. There are none if the user has named conditions or a scenario. */
  private casesOfShard(cases: readonly ConditionCase[]): readonly PlannedRun[] {
    const { index, of } = this.host.scheduler.shard
    const inShard = (this.options.conditions ?? this.options.scenario) ? [] : cases.filter((_, at) => at % of === index)
    // A single instance gets the whole load, starts sooner, and has no second one to hide that it does not recover.
    // So only a run that begins with a fault has all instances.
    return inShard.map(one => ({ ...one, instances: one.experiments[0]!.length > 0 ? this.service.instances : 1 }))
  }

  private whyNoRisks(isCompleteSweep: boolean): string | undefined {
    if (this.options.skipsRisks === true) return 'the search for risks is switched off'
    const { failures, unknownReason, isTimeUp } = this.host.scheduler
    const hasAllFaults = BASIC_FAULTS.every(fault => this.options.faults.includes(fault))
    if (!isCompleteSweep || !hasAllFaults || failures > 0 || unknownReason !== undefined)
      return 'only a whole sweep that has passed looks for risks'
    return isTimeUp || this.options.sharesTime === true ? '--time leaves no time to look for risks' : undefined
  }

  /**
   * Makes one probe, and shrinks its conditions if it shows a violation.
   * @param isSuspect whether the run has not passed in a worker thread, which justifies running it after the deadline
   */
  private async runProbe(one: PlannedRun, deadline: number, isSuspect: boolean): Promise<void> {
    const { scheduler } = this.host
    const confirmed = new Map<ProbeRun['choice'], ReportableViolation>()
    let lastViolation: ReportableViolation | undefined
    const execute = async ({ choice: { conditions } }: ProbeRun): Promise<ProbeVerdict> => {
      const run = await this.start({ ...one, conditions }, true)
      const { verdict, reason } = verdictOf(run)
      if (verdict === 'valid') return { anomalies: [] }
      const finding = certainFailureOf(run)
      lastViolation = finding && { ...one, conditions, input: run.input, run, finding, failed: 0, runs: 0 }
      return finding ? { anomalies: [finding.anomaly] } : { anomalies: [], reason }
    }
    const probeRuns = new RunList(this.host.list.stated)
    const isRejected = ({ reason }: ListedRun) => reason?.includes(REJECTED_LARGE)
    const search = new RiskSearch(probeRuns, execute, {
      mayRun: conditions => {
        const isTimeUp = scheduler.isTimeUp || this.overruns({ ...one, conditions: conditions ?? {} })
        const isLate = isTimeUp || (Date.now() >= deadline && !(isSuspect && lastViolation === undefined))
        if (scheduler.failures > 0) this.addToList({ conditions }, 'not-run', 'the sweep ended early')
        else if (isLate) this.addToList({ conditions }, 'not-run', 'the time for risks was used up')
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
    // A single run holds all experiments. An interrupt must not lose the risks that are already confirmed.
    await search.probe({ ...one, experiments: [[]] }).finally(() => {
      this.risks.push(...search.risks.map(({ choice }) => confirmed.get(choice)!))
      this.host.list.entries.push(...probeRuns.entries.filter(entry => !isRejected(entry)))
    })
    const failure = probeRuns.first('failure')
    if (failure) await this.host.confirm(confirmed.get(failure.choice)!)
    if (probeRuns.entries.some(isRejected))
      for (const rest of this.withoutLargeRecords(one)) await this.runProbe(rest, deadline, false)
  }

  /** Confirms and shrinks a violation. @returns undefined if the violation does not recur */
  private async confirmRisk(found: ReportableViolation, deadline: number): Promise<ReportableViolation | undefined> {
    const { run, finding, conditions, experiments } = found
    // A stall has its own evidence and takes long to repeat, and a single condition leaves nothing to remove.
    const isAlone = conditionEntries(conditions).length === 1 && experiments.flat().length === 0
    if (isAlone && finding.anomaly === 'no-progress' && hasStalled(run)) return found
    const confirmed = await confirm(run, finding, {
      isDefaultCheck: false,
      shrinks: this.options.shrinks ?? true,
      deadline: this.host.scheduler.deadline,
      lowersUntil: deadline,
      isRisk: true,
      run: (candidate, shortcuts) => this.start(candidate, true, shortcuts),
    })
    return confirmed.failed > 0 ? confirmed : undefined
  }

  private start(candidate: Candidate, isRiskSearch: boolean, more?: Partial<RunRequest>): Promise<ProcessRun> {
    let when = 'without conditions'
    if (hasConditions(candidate.conditions)) when = `when ${describeConditions(candidate.conditions)}`
    else if (candidate.experiments.flat().some(({ response }) => response)) when = 'when hosts refuse calls'
    this.options.onExperiment?.(`${isRiskSearch ? 'looking for risks' : 'trying the service'} ${when}`)
    // A probe must not pass with only some of its experiments, so it is interrupted instead.
    const { deadline } = this.host.scheduler
    const request = isRiskSearch ? { ...requestFor(candidate), deadline } : requestFor(candidate, deadline)
    return this.host.start({ ...request, isRiskSearch, ...more })
  }

  /** The other conditions of a run still need a verdict if the service has rejected its large records. */
  private withoutLargeRecords(one: PlannedRun): readonly PlannedRun[] {
    const { recordSize = 1, ...conditions } = one.conditions
    this.addToList({ conditions: { recordSize } }, 'missed', REJECTED_LARGE)
    return hasConditions(conditions) ? [{ ...one, conditions }] : []
  }

  private addToList({ conditions = {} }: Pick<Candidate, 'conditions'>, result: RunResult, reason?: string): void {
    this.host.list.add({ kind: 'conditions', choice: { conditions }, result, reason })
  }
}
