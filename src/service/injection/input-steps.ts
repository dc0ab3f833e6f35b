/** What a sweep needs to know about a record or request of its input. */
import { storedParts } from '../../../workloads/user/input/store-input.ts'
import { type InputOperation, isEntityStep } from '../../config/input.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { StoredStep } from '../input/definition.ts'
import { findRequest } from '../requests/http-messages.ts'
import { apiOf, isCall } from '../api/service-api.ts'

/** Its topic or route. */
export const sourceOf = (step: InputOperation): string => (step.f === 'send' ? step.topic : step.route)

export function settingsOf(
  definition: ServiceDefinition,
  step: InputOperation,
): Omit<StoredStep, 'value' | 'path' | 'headers'> {
  if (isCall(definition, step)) return { ...apiOf(definition)!.targetOf(sourceOf(step)), checked: false }
  const isSingleRequest = step.f === 'request' && !isEntityStep(step)
  return isSingleRequest ? (findRequest(definition, step.route) ?? {}) : storedParts<StoredStep>(step)
}

const isChecked = (definition: ServiceDefinition, step: InputOperation): boolean =>
  (step.f !== 'send' || (definition.feeds[step.size]?.checked !== false && step.broken === undefined)) &&
  settingsOf(definition, step).checked !== false

/** Faults are aimed at these steps. A call of the API needs no side effect, but may have some. */
export const isTarget = (definition: ServiceDefinition, step: InputOperation): boolean =>
  isChecked(definition, step) || isCall(definition, step)
