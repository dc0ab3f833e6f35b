/**
 * Describes the runs under conditions (ordinary events in production, such as a backlog) that `sweep-conditions.ts`
 * makes: what they need from the sweep, which conditions do not apply to a service, and which runs a worker thread may
 * make.
 */
import type { Scheduler } from '../../core/scheduler.ts'
import type { ConditionName, ServiceFacts } from '../../../../config/conditions.ts'
import type { ConditionCase } from '../../../../plan/conditions/plan-conditions.ts'
import type { ExperimentFault } from '../../../../plan/sweep/fault-catalogue.ts'
import type { ServiceDefinition } from '../../../../service/definition/definition.ts'
import { hasSingleRecords } from '../../../../service/definition/input/generate-entity.ts'
import type { RunList } from '../../../../plan/conditions/run-list.ts'
import { RECORD_ADDING_CONDITIONS } from '../../../../trial/process/input-batches.ts'
import type { ReportableViolation } from '../confirm.ts'
import type { ProcessBaseline } from '../../../../trial/process/traffic/process-baseline.ts'
import type { ProcessRun } from '../../../../trial/process/run-processes.ts'
import type { RunCosts } from '../run-costs.ts'
import { hasStalled } from '../stalled-run.ts'
import type { RunRequest } from '../sweep-failures.ts'
import { failuresOf } from '../sweep-results.ts'

/** One run: its conditions, its experiments, and the number of instances. */
export type PlannedRun = ConditionCase & { readonly instances: number }

/** The experiments of a run that gets its input once, and no fault. */
export const WITHOUT_FAULTS: PlannedRun['experiments'] = [[]]

/** A run counts for the verdict, or only looks for a risk. */
export type RunPurpose = 'verdict' | 'risk'

/** A run is repeated in the main thread if it has not passed in a worker thread. */
export type RunAttempt = 'first' | 'repeat'

export interface SweptService {
  /** The definition, including the feeds that the sweep has learned. */
  readonly definition: ServiceDefinition
  readonly facts: ServiceFacts
  readonly baseline: ProcessBaseline
  readonly faults: readonly ExperimentFault[]
  readonly instances: number
}

/** The parts of the sweep that runs under conditions use. */
export interface SweepContext {
  readonly scheduler: Scheduler<unknown>
  readonly costs: RunCosts
  /** Collects the result of each run for the campaign's summary. */
  readonly list: RunList
  start(request: RunRequest): Promise<ProcessRun>
  /** Counts a run for the verdict, and confirms its failure. */
  check(run: ProcessRun): Promise<void>
  /** Confirms a violation as a failure, after shrinking has shown that it needs no condition beyond the bounds. */
  confirmFailure(found: ReportableViolation): Promise<void>
  /** Gives the run to another thread. @returns whether it passes there, or undefined if no thread is free */
  delegate(planned: PlannedRun, isRiskSearch: boolean): Promise<boolean> | undefined
}

export function whyInapplicable(name: ConditionName, { definition, baseline }: SweptService): string | undefined {
  const { feeds } = definition
  if (name === 'rewind' && baseline.commitMs === undefined) return 'it commits no offsets'
  if (name === 'idlePartitions' && feeds.every(({ partitions }) => partitions === 1))
    return 'each feed has a single partition'
  const getsRecords = feeds.some(feed => hasSingleRecords(definition, feed))
  return !getsRecords && RECORD_ADDING_CONDITIONS.some(one => one === name) ? 'it gets no single records' : undefined
}

/**
 * Whether a worker thread may make this run. That thread learns its baseline from the run's own records, so it would
 * mistake the loss of large or old records for deliberate filtering.
 */
export const mayBeDelegated = ({ conditions }: PlannedRun): boolean =>
  (conditions.recordSize ?? conditions.recordAge) === undefined

/** A run that has stalled gets no reference runs, so its other findings are not certain. */
export const certainFailureOf = (run: ProcessRun) =>
  failuresOf(run).find(({ anomaly }) => anomaly === 'no-progress' || !hasStalled(run))
