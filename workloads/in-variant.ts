/** Selects the workload of a plan's input variant. */
import { TrialError } from '../src/base/trial-error.ts'
import type { Workload } from './contract.ts'
import { asService } from './kinds.ts'

/**
 * @param workload as it is defined, or any of its variants
 * @param name undefined: the input as the definition gives it
 * @throws TrialError('config')
 */
export function inVariant<W extends Workload>(workload: W, name: string | undefined): W {
  const service = asService(workload)
  const varied = service?.variant === name ? workload : service?.variants?.workload(name)
  // A variant has the kind of its service.
  if (varied !== undefined) return varied as W
  throw new TrialError(
    'config',
    `'${workload.name}' has no input variant '${name}'`,
    'the plan was made with another version of the definition or of its samples',
  )
}
