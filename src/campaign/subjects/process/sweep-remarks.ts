/** Collects what a finished sweep of real processes says about its network, its programs and its instances. */
import { networkReport, networkWarnings } from '../../../service/runtime/process/network/network-report.ts'
import { commandOf } from '../../../service/workload/command-workload.ts'
import { singleInstanceWarnings } from './instances.ts'
import type { PlannedSweep } from './planned-sweep.ts'
import { programCoverage, systemWarnings } from './programs.ts'
import type { SweepHelpers } from './sweep-helpers.ts'
import type { SweepRuns } from './sweep-runs.ts'

/** @param whyAlone why the sweep has fallen back to a single instance, if it has */
export function sweepRemarks(
  { runner, helpers }: { readonly runner: SweepRuns; readonly helpers: SweepHelpers },
  planned: PlannedSweep | undefined,
  whyAlone: string | undefined,
) {
  const { definition, programs } = commandOf(runner.workload)!
  const connections = [...runner.connections, ...helpers.results.flatMap(one => one.connections ?? [])]
  const network = networkReport(runner.network.kind, connections, definition)
  return {
    ...programCoverage(programs, runner.baseline?.points ?? [], planned?.allTried),
    network,
    warnings: [
      ...networkWarnings(network, definition),
      ...singleInstanceWarnings(whyAlone),
      ...systemWarnings(programs, runner.baseline),
    ],
  }
}
