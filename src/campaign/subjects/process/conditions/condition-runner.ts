/**
 * Starts and lists the runs under conditions (such as a backlog or a Kafka outage) in a sweep of real processes. The
 * runs within the bounds (`sweep-conditions.ts`) and those beyond them (`risk-probes.ts`) both use it.
 */
import type { Millis } from '../../../../base/time.ts'
import { hasConditions } from '../../../../config/conditions.ts'
import { describeConditions } from '../../../../plan/conditions/describe-conditions.ts'
import type { ConditionCase } from '../../../../plan/conditions/plan-conditions.ts'
import type { RunResult } from '../../../../plan/conditions/run-list.ts'
import { REJECTED_LARGE } from '../../../../service/verdict/exemptions/large-records.ts'
import type { ProcessRun } from '../../../../trial/process/run-processes.ts'
import type { ProcessCandidate } from '../../../../plan/sweep/candidate.ts'
import { requestFor, type RunRequest } from '../sweep-failures.ts'
import type { SweepOptions } from '../sweep-options.ts'
import {
  mayBeDelegated,
  type PlannedRun,
  type RunAttempt,
  type RunPurpose,
  type SweepContext,
  type SweptService,
} from './condition-runs.ts'

/** A run does not begin if it is expected to end this long after `--time`. */
const MAX_OVERRUN_MS = 60_000

export class ConditionRunner {
  readonly service: SweptService
  readonly options: SweepOptions
  readonly sweep: SweepContext

  constructor(service: SweptService, options: SweepOptions, sweep: SweepContext) {
    this.service = service
    this.options = options
    this.sweep = sweep
  }

  estimateMs({ experiments, conditions }: ConditionCase): Millis {
    return this.sweep.costs.runMs(experiments.length, conditions)
  }

  /** Whether the run is expected to end long after `--time`. */
  overruns(planned: ConditionCase): boolean {
    return Date.now() + this.estimateMs(planned) > this.sweep.scheduler.deadline + MAX_OVERRUN_MS
  }

  /** Gives all runs but the first to free threads. A run that does not pass there is repeated in this thread. */
  async runOrDelegate(
    runs: readonly PlannedRun[],
    purpose: RunPurpose,
    runHere: (planned: PlannedRun, attempt: RunAttempt) => Promise<void>,
  ): Promise<void> {
    const isRiskSearch = purpose === 'risk'
    const delegated = new Map<PlannedRun, Promise<boolean>>()
    for (const planned of runs) {
      if (delegated.has(planned)) continue
      for (const later of runs
        .slice(runs.indexOf(planned) + 1)
        .filter(other => !delegated.has(other) && mayBeDelegated(other))) {
        // Probes are delegated only at the start, because their time may be over after the first run.
        const passes = isRiskSearch && planned !== runs[0] ? undefined : this.sweep.delegate(later, isRiskSearch)
        if (passes !== undefined) delegated.set(later, passes)
      }
      await runHere(planned, 'first')
    }
    for (const [planned, passes] of delegated)
      if (await passes) this.addToList(planned, 'valid')
      else await runHere(planned, 'repeat')
  }

  /** Returns this shard's part of the planned runs. There are none if the user has named conditions or a scenario. */
  runsOfShard(cases: readonly ConditionCase[]): readonly PlannedRun[] {
    const { index, of } = this.sweep.scheduler.shard
    const inShard = (this.options.conditions ?? this.options.scenario) ? [] : cases.filter((_, at) => at % of === index)
    // A single instance gets the whole load, starts sooner, and has no second one to hide that it does not recover.
    // So only a run that begins with a fault has all instances.
    return inShard.map(planned => ({
      ...planned,
      instances: planned.experiments[0]!.length > 0 ? this.service.instances : 1,
    }))
  }

  start(candidate: ProcessCandidate, purpose: RunPurpose, more?: Partial<RunRequest>): Promise<ProcessRun> {
    const isRiskSearch = purpose === 'risk'
    let when = 'without conditions'
    if (hasConditions(candidate.conditions)) when = `when ${describeConditions(candidate.conditions)}`
    else if (candidate.experiments.flat().some(({ response }) => response)) when = 'when hosts refuse calls'
    this.options.onExperiment?.(`${isRiskSearch ? 'looking for risks' : 'trying the service'} ${when}`)
    // A probe must not pass with only some of its experiments, so it is interrupted instead.
    const { deadline } = this.sweep.scheduler
    const request = isRiskSearch ? { ...requestFor(candidate), deadline } : requestFor(candidate, deadline)
    return this.sweep.start({ ...request, isRiskSearch, ...more })
  }

  /** The other conditions of a run still need a verdict if the service has rejected its large records. */
  withoutLargeRecords(planned: PlannedRun): readonly PlannedRun[] {
    const { recordSize = 1, ...conditions } = planned.conditions
    this.addToList({ conditions: { recordSize } }, 'missed', REJECTED_LARGE)
    return hasConditions(conditions) ? [{ ...planned, conditions }] : []
  }

  addToList({ conditions = {} }: Pick<ProcessCandidate, 'conditions'>, result: RunResult, reason?: string): void {
    this.sweep.list.add({ kind: 'conditions', choice: { conditions }, result, reason })
  }
}
