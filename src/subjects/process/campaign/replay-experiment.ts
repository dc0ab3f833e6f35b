/** Runs the experiment of a token on the current code of a service with a `command`. */
import type { Workload } from '../../../../workloads/contract.ts'
import { prepareOut } from '../../../run-store/write-artifacts.ts'
import type { PinnedFailure } from '../experiment-token.ts'
import type { TrialConfig } from '../../../trial/input/load-config.ts'
import type { TrialSummary } from '../../trial-summary.ts'
import type { CampaignOutput } from '../../../campaign/core/output.ts'
import { isSwitchedOn } from '../../../campaign/request/switches.ts'
import { type CommandRun, runCommand } from './run-command.ts'

interface ExperimentReplay extends Partial<Omit<CommandRun, 'seed' | 'faults' | 'rounds' | 'only'>> {
  readonly out: string
  /** It may switch isolation on. */
  readonly config?: TrialConfig | undefined
}

/** The verdict is valid only if each fault was injected, at its own injection point or at the current ones. */
export function replayExperiment(
  workload: Workload,
  pinned: PinnedFailure,
  options: ExperimentReplay,
  output: CampaignOutput,
): Promise<Omit<TrialSummary, 'index'>> {
  const { config, configFile, writesReports = true, keepsTraces = true, failsOnClusterBug = false } = options
  if (writesReports) prepareOut(options.out)
  const run = {
    ...options,
    configFile,
    writesReports,
    keepsTraces,
    failsOnClusterBug,
    seed: 'again',
    faults: [],
    only: pinned,
    isolate: isSwitchedOn('isolate', options.isolate, config),
    allowRealServers: isSwitchedOn('allowRealServers', options.allowRealServers, config),
  }
  return runCommand(workload, run, output)
}
