/** Ends a run in its record, which is all that a workload's verdict knows of it. */
import type { CheckedCluster } from './check-trial.ts'
import type { RunTypes } from '../../workloads/contract.ts'
import type { RunningTrial } from './running-trial.ts'
import type { RunRecord } from '../../workloads/run-record.ts'
import { rejectDatabaseCrash } from '../base/database-failure.ts'
import { asService } from '../../workloads/kinds.ts'
import { hadFaults, recoveryObstacle } from './users/await-operations.ts'
import { hasUserCode } from '../config/workload-kind.ts'

/** A run that has ended. Its state is only valid until the next run of this thread resets the databases. */
export interface FinishedRun<T extends RunTypes = RunTypes> {
  readonly record: T['record']
  readonly runState: T['state']
}

/** @param cluster undefined if the cluster did not start */
export function recordRun(trial: RunningTrial, cluster: CheckedCluster | undefined): RunRecord {
  const { plan, workload, recorder, facts, runState, simulation, guarantees } = trial
  rejectDatabaseCrash(simulation.crashes, asService(workload)?.database)
  const mustRecover =
    plan.checksRecovery && (hadFaults(trial) || plan.conditions !== undefined || runState.given.testsRecovery)
  const { operations, topics, rootKey } = plan
  const ended: RunRecord = {
    // The history of a built-in workload is long, and is only decoded if somebody reads it.
    get history() {
      return recorder.history.operations
    },
    facts,
    isDrained: cluster?.context.drained === true,
    cluster: cluster?.context ?? { guarantees, drained: false, logStart: {} },
    clocks: simulation.clockRanges,
    exceededLimit: runState.exceededLimit,
    ...(runState.given.seeksEntries && { seeksEntries: true }),
    recoverablePlan: mustRecover ? { operations, topics, rootKey, obstacle: recoveryObstacle(trial) } : undefined,
  }
  return workload.kind === 'built-in' ? ended : workload.record(ended, runState)
}

/** Runs the user's checks while the databases live, and adds what they have found to the record. */
export async function withUserCheck(
  { workload, checkers, runState }: RunningTrial,
  record: RunRecord,
  { testsCheck }: { readonly testsCheck?: boolean | undefined },
): Promise<RunRecord> {
  const isWanted = checkers.names.size > 0 || runState.given.runsUserCheck === true
  const isCheckable = record.isDrained && isWanted && record.exceededLimit === undefined
  return isCheckable && hasUserCode(workload)
    ? { ...record, userCheck: await workload.runUserCheck(record, runState, testsCheck) }
    : record
}
