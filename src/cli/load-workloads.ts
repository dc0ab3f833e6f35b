/** Loads the config file of a command, and the workloads that it may name. */
import type { Workload } from '../../workloads/contract.ts'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'
import { findConfigFile, loadConfig, type TrialConfig } from '../trial/input/load-config.ts'
import type { CommonFlags } from './command-context.ts'

export interface LoadedConfig {
  readonly file: string | undefined
  readonly config: TrialConfig
  /** Workloads of this package, then those of the config file. */
  readonly workloads: readonly Workload[]
}

/** @throws TrialError('config') */
export async function loadWorkloads(flags: CommonFlags): Promise<LoadedConfig> {
  if (flags.ownService !== undefined) {
    const { workload } = flags.ownService
    return { file: undefined, config: { workloads: [workload] }, workloads: [...BUILT_IN_WORKLOADS, workload] }
  }
  const file = flags.config ?? findConfigFile(process.cwd())
  const config = file === undefined ? {} : await loadConfig(file)
  return { file, config, workloads: [...BUILT_IN_WORKLOADS, ...(config.workloads ?? [])] }
}
