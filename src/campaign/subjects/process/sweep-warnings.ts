/**
 * Collects the warnings of a finished sweep of real processes, for example about refused connections or a fallback to a
 * single instance. It also returns the sweep's network report and the programs that no fault has hit.
 */
import { networkReport, networkWarnings } from '../../../service/hosting/process/network/network-report.ts'
import { commandOf } from '../../../service/hosting/workload/command-workload.ts'
import { singleInstanceWarnings } from '../../../trial/process/instance-startup.ts'
import type { PlannedSweep } from './planned-sweep.ts'
import { programCoverage, programWarnings } from './multiple-programs.ts'
import type { ParallelRuns } from './parallel-runs.ts'
import type { SweepRunner } from './sweep-runner.ts'

/** @param singleInstanceReason why the sweep has fallen back to a single instance, if it has */
export function coverageAndWarnings(
  { runner, parallelRuns }: { readonly runner: SweepRunner; readonly parallelRuns: ParallelRuns },
  planned: PlannedSweep | undefined,
  singleInstanceReason: string | undefined,
) {
  const { definition, programs } = commandOf(runner.workload)
  const connections = [...runner.connections, ...parallelRuns.results.flatMap(one => one.connections ?? [])]
  const network = networkReport(runner.network.kind, connections, definition)
  return {
    ...programCoverage(programs, runner.baseline?.points ?? [], planned?.allTried),
    network,
    warnings: [
      ...networkWarnings(network, definition),
      ...singleInstanceWarnings(singleInstanceReason),
      ...programWarnings(programs, runner.baseline),
    ],
  }
}
