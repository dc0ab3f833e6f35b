/**
 * Adds runs under conditions (such as a backlog or a Kafka outage) to a sweep of real processes. Runs within the bounds
 * that the definition states count for the verdict. Runs beyond the bounds only look for risks. They come last and are
 * kept apart, so that they change neither the verdict nor another experiment.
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

/** No search for a risk begins once conditions have taken this share of the time of the other experiments. */
const SHARE_OF_TIME = 0.5
/** The search for risks gets at least this time, even after a short sweep. */
const MIN_RISK_MS = 30_000
/** A run does not begin if it is expected to end this long after `--time`. */
const MAX_OVERRUN_MS = 60_000
const SMALL_RECORD_BYTES = 200

export class SweepConditions {
  readonly risks: ReportableViolation[] = []
  /** Whether the runs within the bounds were put off until the end of the first tier. */
  awaitsFirstTier = false
  private readonly service: SweptService
  readonly plan: ConditionPlan
  readonly options: SweepOptions
  private readonly host: ConditionHost
  private withinBoundsMs: Millis | undefined = undefined

  constructor(service: SweptService, options: SweepOptions, host: ConditionHost) {
    const { facts, baseline, faults } = service
    const able = { runtime: 'command', faults, inputShare: inputScaleOf(host.costs.recordMs) } as const
    this.plan = planConditions(facts, baseline, { ...able, whyNot: name => whyInapplicable(name, service) })
    this.service = service
    this.options = options
    this.host = host
  }

  /** Makes the runs for the input that the fields of the definition ask for. */
  async runDeclaredInput(): Promise<void> {
    const { service, options, host } = this
    const { scheduler } = host
    for (const [name] of conditionEntries(options.conditions)) {
      const why = this.plan.notTried[name]
      if (why !== undefined) scheduler.unknown(coded('condition-not-met', `\`${name}\` was not tried: ${why}`))
    }
    if (options.scenario === undefined && scheduler.shard.index === 0)
      await this.require(this.plan.ofInput.map(one => ({ ...one, instances: service.instances })))
  }

  /** Conditions that the user has named apply to the experiments, so a sweep without experiments needs an extra run. */
  async runNamedConditions(): Promise<void> {
    const { conditions = {} } = this.options
    if (hasConditions(conditions))
      await this.require([{ conditions, experiments: [[]], instances: this.service.instances }])
  }

  /** Makes the runs within the stated bounds. Later calls do nothing. */
  async runWithinBounds(isInFirstTier = false): Promise<void> {
    if (this.withinBoundsMs !== undefined) return
    const { deadline, limit } = this.host.scheduler
    // With a slow service, these runs could take the time in which the first tier would find a loss.
    const isSlow = inputScaleOf(this.host.costs.recordMs) < 1
    this.awaitsFirstTier = isInFirstTier && isSlow && deadline < Infinity && limit === undefined
    if (this.awaitsFirstTier) return
    const began = Date.now()
    await this.share(this.ownOf(this.plan.withinBounds), false, one => this.require([one]))
    this.withinBoundsMs = Date.now() - began
  }

  /** Estimates the runs that are still to come. The parameters are what `searchForRisks` is expected to get. */
  remainingMs(sweptMs: Millis, isWhole: boolean): Millis {
    const open = this.withinBoundsMs === undefined ? this.ownOf(this.plan.withinBounds) : []
    const boundsMs = open.reduce((ms, one) => ms + this.msOf(one), 0)
    if (this.whyNoRisks(isWhole) !== undefined) return boundsMs
    const { length } = this.ownResponseProbes
    const [allowedMs, probes] = [this.riskMs(sweptMs), this.ownOf(this.plan.probes)]
    const ownTimeMs = probes[0]?.conditions.latency === undefined ? 0 : this.msOf(probes[0])
    const probesMs = probes.reduce((ms, one) => (ms < allowedMs + ownTimeMs ? ms + this.msOf(one) : ms), 0)
    return boundsMs + probesMs + (length > 0 ? this.host.costs.runMs(length) : 0)
  }

  private msOf({ experiments, conditions }: ConditionCase): Millis {
    return this.host.costs.runMs(experiments.length, conditions)
  }

  private overruns(one: ConditionCase): boolean {
    return Date.now() + this.msOf(one) > this.host.scheduler.deadline + MAX_OVERRUN_MS
  }

  private riskMs(sweptMs: Millis): Millis {
    const { withinBoundsMs = 0 } = this
    return Math.max(MIN_RISK_MS, SHARE_OF_TIME * (sweptMs - withinBoundsMs) - withinBoundsMs)
  }

  private async require(cases: readonly PlannedRun[]): Promise<void> {
    const { options, host } = this
    const { scheduler } = host
    for (const one of cases) {
      const names = Object.keys(one.conditions).join(', ')
      const isLate = scheduler.limit === 'time' || (!scheduler.limit && !options.conditions && this.overruns(one))
      if (isLate) options.warn?.(`--time ended the sweep before \`${names}\` was tried`)
      if (isLate || scheduler.limit === 'failures') {
        this.list(one, 'not-run', 'the sweep ended early')
        continue
      }
      const run = await this.start(one, false)
      if (options.conditions === undefined && (await this.refusesPadding(run, one))) {
        // The service may be right to refuse the added text, so its bound is only reported as not reached.
        await this.require(this.withoutLarge(one))
        continue
      }
      await host.check(run)
      if (run.finished.length < one.experiments.length && scheduler.isTimeUp && verdictOf(run).verdict === 'valid') {
        options.warn?.(`--time ended the sweep before \`${names}\` was tried with all its faults`)
        this.list(one, 'not-run', 'the sweep ended early')
      }
      if (run.finished.length === 0)
        scheduler.unknown(coded('condition-not-met', `\`${names}\` was not tried: the service did no work`))
    }
  }

  /** A service that stalls at a large record, but takes the same record with little padding, fails at its size. */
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
   * @param isWhole whether the sweep has tried all experiments of its shard, and `--rounds` has left out none
   */
  async searchForRisks(sweptMs: Millis, isWhole: boolean): Promise<void> {
    const cases = this.ownOf(this.plan.probes)
    const why = this.whyNoRisks(isWhole)
    if (why !== undefined) return cases.forEach(one => this.list(one, 'not-run', why))
    const fromNow = (): number => Math.min(this.host.scheduler.deadline, Date.now() + this.riskMs(sweptMs))
    await this.probeResponses(fromNow()).catch((error: unknown) => {
      if (error !== INTERRUPTED && !(error instanceof TrialError)) throw error
    })
    let deadline = fromNow()
    await this.share(cases, true, async (one, isSuspect) => {
      try {
        await this.seekIn(one, deadline, isSuspect)
        // A batch that outlasts a timeout comes first, and would use up the time of all cheaper probes.
        if (one === cases[0] && one.conditions.latency !== undefined) deadline = fromNow()
      } catch (error) {
        // The user's functions in the definition may throw under conditions beyond its bounds.
        if (error !== INTERRUPTED && !(error instanceof TrialError)) throw error
        this.list(one, 'not-run', error instanceof TrialError ? error.message : 'the sweep ended early')
      }
    })
  }

  private get ownResponseProbes() {
    const { service, options, host } = this
    if ((options.conditions ?? options.scenario) || !service.faults.includes('refuse')) return []
    const { index, of } = host.scheduler.shard
    const all = responseProbes(withFailureResponses(service.baseline.points, service.definition))
    return all.filter((_, at) => at % of === index)
  }

  /** The probes share one run. After a risk the others run again, so that it hides none of them. */
  private async probeResponses(deadline: number): Promise<void> {
    let probes = this.ownResponseProbes
    const list = (some: typeof probes, result: RunResult, reason?: string): void => {
      for (const one of some) this.host.list.add({ ...plannedResponse(one), result, reason })
    }
    while (probes.length > 0 && Date.now() < deadline) {
      const candidate = { experiments: probes.map(({ refusal }) => [refusal]), instances: 1 }
      const run = await this.start(candidate, true).catch((error: unknown) => {
        list(probes, 'not-run', 'the sweep ended early')
        throw error
      })
      const [{ verdict, reason }, finding] = [verdictOf(run), certainFailureOf(run)]
      if (verdict === 'valid') {
        const fired = probes.filter((_, at) => run.finished[at]?.isInjected)
        list(fired, 'valid')
        return list(
          probes.filter(one => !fired.includes(one)),
          'missed',
          'the fault did not fire',
        )
      }
      const found = finding && (await this.reduce({ ...candidate, run, finding, failed: 0, runs: 0 }, deadline))
      if (found === undefined) return list(probes, 'unknown', reason || 'a violation could not be confirmed')
      const needed = probes.filter(({ refusal }) => found.experiments.some(one => isSameExperiment(one, [refusal])))
      if (needed.length === 0) return this.host.confirm(found)
      list(needed, 'invalid')
      this.risks.push({ ...found, require: requiringLine(needed) })
      probes = probes.filter(one => !needed.some(other => requiringLine([other]) === requiringLine([one])))
    }
    list(probes, 'not-run', 'the time for risks was used up')
  }

  /** Gives all runs but the first to free threads. A run that does not pass there is repeated in this thread. */
  private async share(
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
        // Runs for risks are lent only at the start, because their time may be over after the first run.
        const passes = isRiskSearch && one !== cases[0] ? undefined : this.host.delegate(later, isRiskSearch)
        if (passes !== undefined) delegated.set(later, passes)
      }
      await runHere(one, false)
    }
    for (const [one, passes] of delegated)
      if (await passes) this.list(one, 'valid')
      else await runHere(one, true)
  }

  private ownOf(cases: readonly ConditionCase[]): readonly PlannedRun[] {
    const { index, of } = this.host.scheduler.shard
    const own = (this.options.conditions ?? this.options.scenario) ? [] : cases.filter((_, at) => at % of === index)
    // A single instance gets the whole load, starts sooner, and has no second one to hide that it does not recover.
    // So only a run that begins with a fault has all instances.
    return own.map(one => ({ ...one, instances: one.experiments[0]!.length > 0 ? this.service.instances : 1 }))
  }

  private whyNoRisks(isWhole: boolean): string | undefined {
    if (this.options.skipsRisks === true) return 'the search for risks is switched off'
    const { failures, unknownReason, isTimeUp } = this.host.scheduler
    const hasAllFaults = BASIC_FAULTS.every(fault => this.options.faults.includes(fault))
    if (!isWhole || !hasAllFaults || failures > 0 || unknownReason !== undefined)
      return 'only a whole sweep that has passed looks for risks'
    return isTimeUp || this.options.sharesTime === true ? '--time leaves no time to look for risks' : undefined
  }

  /** @param isSuspect whether the run has failed to pass in another thread, which makes it worth a late run */
  private async seekIn(one: PlannedRun, deadline: number, isSuspect: boolean): Promise<void> {
    const { scheduler } = this.host
    const confirmed = new Map<ProbeRun['choice'], ReportableViolation>()
    let last: ReportableViolation | undefined
    const execute = async ({ choice: { conditions } }: ProbeRun): Promise<ProbeVerdict> => {
      const run = await this.start({ ...one, conditions }, true)
      const { verdict, reason } = verdictOf(run)
      if (verdict === 'valid') return { anomalies: [] }
      const finding = certainFailureOf(run)
      last = finding && { ...one, conditions, input: run.input, run, finding, failed: 0, runs: 0 }
      return finding ? { anomalies: [finding.anomaly] } : { anomalies: [], reason }
    }
    const own = new RunList(this.host.list.stated)
    const isRejected = ({ reason }: ListedRun) => reason?.includes(REJECTED_LARGE)
    const search = new RiskSearch(own, execute, {
      mayRun: conditions => {
        const isTimeUp = scheduler.isTimeUp || this.overruns({ ...one, conditions: conditions ?? {} })
        const isLate = isTimeUp || (Date.now() >= deadline && !(isSuspect && last === undefined))
        const why = scheduler.failures > 0 ? 'the sweep ended early' : isLate && 'the time for risks was used up'
        if (why) this.list({ conditions }, 'not-run', why)
        return !why
      },
      confirm: async () => {
        const smallest = await this.reduce(last!, deadline)
        const choice = { conditions: smallest?.conditions ?? {} }
        const isTombstone = choice.conditions.brokenRecords === valueOfKind('tombstone')
        if (smallest) confirmed.set(choice, { ...smallest, ...(isTombstone && { require: STATED_TOMBSTONES }) })
        return smallest && choice
      },
    })
    // A single run holds all experiments. An interrupt must not lose the risks that are already confirmed.
    await search.probe({ ...one, experiments: [[]] }).finally(() => {
      this.risks.push(...search.risks.map(({ choice }) => confirmed.get(choice)!))
      this.host.list.entries.push(...own.entries.filter(entry => !isRejected(entry)))
    })
    const failure = own.first('failure')
    if (failure) await this.host.confirm(confirmed.get(failure.choice)!)
    if (own.entries.some(isRejected))
      for (const rest of this.withoutLarge(one)) await this.seekIn(rest, deadline, false)
  }

  /** Confirms and shrinks a violation. @returns undefined if the violation does not recur */
  private async reduce(found: ReportableViolation, deadline: number): Promise<ReportableViolation | undefined> {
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
    const when = hasConditions(candidate.conditions)
      ? `when ${describeConditions(candidate.conditions)}`
      : candidate.experiments.flat().some(({ response }) => response)
        ? 'when hosts refuse calls'
        : 'without conditions'
    this.options.onExperiment?.(`${isRiskSearch ? 'looking for risks' : 'trying the service'} ${when}`)
    // A probe must not pass with only some of its experiments, so it is interrupted instead.
    const { deadline } = this.host.scheduler
    const request = isRiskSearch ? { ...requestFor(candidate), deadline } : requestFor(candidate, deadline)
    return this.host.start({ ...request, isRiskSearch, ...more })
  }

  /** The other conditions of a run still need a verdict if the service has rejected its large records. */
  private withoutLarge(one: PlannedRun): readonly PlannedRun[] {
    const { recordSize = 1, ...conditions } = one.conditions
    this.list({ conditions: { recordSize } }, 'missed', REJECTED_LARGE)
    return hasConditions(conditions) ? [{ ...one, conditions }] : []
  }

  private list({ conditions = {} }: Pick<Candidate, 'conditions'>, result: RunResult, reason?: string): void {
    this.host.list.add({ kind: 'conditions', choice: { conditions }, result, reason })
  }
}
