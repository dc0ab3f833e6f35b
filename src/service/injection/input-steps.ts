/** What a sweep needs to know about a record or request of its input. */
import { storedParts } from '../../../workloads/user/input/store-input.ts'
import { type InputOperation, isEntityStep } from '../../config/input.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { StoredStep } from '../input/definition.ts'
import { findRequest } from '../requests/http-messages.ts'

/** Its topic or route. */
export const sourceOf = (step: InputOperation): string => (step.f === 'send' ? step.topic : step.route)

export function settingsOf(
  definition: ServiceDefinition,
  step: InputOperation,
): Omit<StoredStep, 'value' | 'path' | 'headers'> {
  const isSingleRequest = step.f === 'request' && !isEntityStep(step)
  return isSingleRequest ? (findRequest(definition, step.route) ?? {}) : storedParts<StoredStep>(step)
}

export const isChecked = (definition: ServiceDefinition, step: InputOperation): boolean =>
  (step.f !== 'send' || (definition.feeds[step.size]?.checked !== false && step.broken === undefined)) &&
  settingsOf(definition, step).checked !== false
