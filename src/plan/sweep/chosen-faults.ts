/** The faults that `--faults` selects for real processes. */
import { oneOf } from '../../base/setting-values.ts'
import { TrialError } from '../../base/trial-error.ts'
import { FAMILIES } from '../../nemesis/faults/define-fault.ts'
import {
  EXPERIMENT_FAULTS,
  type ExperimentFault,
  FAULT_CATALOGUE,
  FAULT_NAMES,
  faultNamed,
  simulatedFamilyOf,
} from './fault-catalogue.ts'

export interface ChosenFaults {
  readonly faults: readonly ExperimentFault[]
  /** Set if the names might suggest other faults than they select. */
  readonly faultWarning?: string
}

const NAMES = [...new Set([...FAULT_NAMES, ...FAMILIES])]

export const faultList = (faults: readonly ExperimentFault[]): string =>
  faults === EXPERIMENT_FAULTS
    ? 'all'
    : FAULT_NAMES.filter(name => faults.includes(faultNamed(name))).join(', ') || 'none'

/**
 * The name of a family selects each of its faults that can be injected into a real process.
 * @param isShared the list is also for simulated workloads, so `crash` means the family and not only `broker-crash`
 * @throws TrialError('usage')
 */
export function chosenFaults(text = 'all', isShared = false): ChosenFaults {
  if (text === 'all' || text === 'none') return { faults: text === 'all' ? EXPERIMENT_FAULTS : [] }
  const words = text.split(',').flatMap(word => word.trim() || [])
  const names = words.map(word => oneOf('fault for a command', word, NAMES))
  const familyOf = isShared ? simulatedFamilyOf : (fault: ExperimentFault) => FAULT_CATALOGUE[fault].family
  const named = FAULT_NAMES.filter(name => names.includes(name)).map(faultNamed)
  const faults = EXPERIMENT_FAULTS.filter(
    fault => named.includes(fault) || names.some(name => name === familyOf(fault)),
  )
  if (faults.length === 0) {
    const problem = `real processes get no faults of ${names.join(' or ') || 'an empty list'}`
    if (isShared) return { faults: EXPERIMENT_FAULTS, faultWarning: `${problem}, so they get their whole sweep` }
    throw new TrialError('usage', problem, `choose among ${FAULT_NAMES.join(', ')}`)
  }
  if (isShared ? faults.length === named.length : !names.includes('crash')) return { faults }
  const hint = isShared ? '' : '; write broker-crash to crash a broker, and kill to crash your process'
  return { faults, faultWarning: `for real processes, --faults ${text} selects ${faultList(faults)}${hint}` }
}
