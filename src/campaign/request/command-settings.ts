/** What a campaign's settings mean for services with a `command`, which run in real time and on this machine. */
import { TrialError } from '../../base/trial-error.ts'
import { supports } from '../../config/service-runtimes.ts'
import { FAMILIES } from '../../nemesis/faults/define-fault.ts'
import {
  BROKER_CRASH,
  EXPERIMENT_FAULTS,
  type ExperimentFault,
  FAULT_CATALOGUE,
} from '../../plan/sweep/fault-catalogue.ts'
import type { GenerateOptions } from '../../plan/generate-options.ts'
import type { Search } from '../search/blocks.ts'
import { oneOf } from '../../base/setting-values.ts'
import type { Workload } from '../../../workloads/contract.ts'

export const isSimulated = ({ command }: Workload): boolean => command === undefined

export const areAllCommands = (workloads: readonly Workload[]): boolean =>
  workloads.length > 0 && !workloads.some(isSimulated)

const NAMES = [...new Set([...EXPERIMENT_FAULTS, BROKER_CRASH, ...FAMILIES] as const)]

/**
 * The name of a family of faults selects each of its faults that can be injected into a real process.
 * @throws TrialError('usage')
 */
export function experimentFaultsOf(text = 'all'): readonly ExperimentFault[] {
  if (text === 'all' || text === 'none') return text === 'all' ? EXPERIMENT_FAULTS : []
  const names = text.split(',').map(name => oneOf('fault for a command', name.trim(), NAMES))
  const isNamed = (fault: ExperimentFault): boolean =>
    names.some(name => [fault, FAULT_CATALOGUE[fault].family].includes(name === BROKER_CRASH ? 'crash' : name))
  const faults = EXPERIMENT_FAULTS.filter(isNamed)
  if (faults.length > 0) return faults
  throw new TrialError(
    'usage',
    `real processes get no faults of ${names.join(' or ')}`,
    `choose among ${EXPERIMENT_FAULTS.join(', ')}`,
  )
}

/** @throws TrialError('usage') for a scenario that the campaign could not follow */
export function checkScenario({ scenario }: GenerateOptions, workloads: readonly Workload[], search: Search): void {
  if (scenario === undefined) return
  if (search === 'learning')
    throw new TrialError('usage', 'the search that learns would vary the faults of --scenario', 'leave one of them out')
  if (
    !workloads.every(one => supports(one, 'deterministic')) &&
    scenario.some(({ nth, leaderOf }) => (nth ?? leaderOf) !== undefined)
  )
    throw new TrialError(
      'usage',
      '`nth` and `leaderOf` of a scenario are for simulated services',
      'a real process gets each fault at the first record that reaches its injection point',
    )
}
