/**
 * Describes an input record or request (a step) for the sweep, which aims faults at injection points: its topic or
 * route, its settings, and whether faults are aimed at it.
 */
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import { feedIndexOf, type InputOperation, isEntityStep } from '../../../config/input.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import type { StoredStep } from '../../definition/input/definition.ts'
import { findRequest } from '../requests/http-messages.ts'
import { apiOf, isCall } from '../api/service-api.ts'

/** Returns the topic or route of the step. */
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
  (step.f !== 'send' || (definition.feeds[feedIndexOf(step)]?.checked !== false && step.broken === undefined)) &&
  settingsOf(definition, step).checked !== false

/** Whether faults are aimed at this step. A call of the API needs no side effect, but may have some. */
export const isTarget = (definition: ServiceDefinition, step: InputOperation): boolean =>
  isChecked(definition, step) || isCall(definition, step)
