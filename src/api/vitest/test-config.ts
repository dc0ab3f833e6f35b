/** The config file whose settings apply to real processes that a test starts. */
import type { Workload } from '../../../workloads/contract.ts'
import { findConfigFile, loadConfig, type TrialConfig } from '../../trial/input/load-config.ts'

/** The project's own file may ask for isolation, so it counts even if the test does not name it. */
export async function configForProcesses(named: string | undefined): Promise<TrialConfig> {
  const file = named || findConfigFile(process.cwd())
  return file === undefined ? {} : loadConfig(file)
}

/** The project's own file, if it has a workload of this name. */
export async function configDefining(workload: Workload): Promise<string | undefined> {
  const { workloads = [] } = await configForProcesses(undefined)
  return workloads.some(({ name }) => name === workload.name) ? findConfigFile(process.cwd()) : undefined
}
