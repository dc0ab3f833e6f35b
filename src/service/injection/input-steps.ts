/** What a run of real processes needs to know about a record or request of its input. */
import { storedParts } from '../../../workloads/user/input/store-input.ts'
import { groupBy } from '../../base/group-by.ts'
import { type InputOperation, isEntityStep } from '../../config/input.ts'
import type { PlanOperation } from '../../config/workload.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { StoredStep } from '../input/definition.ts'
import { findRequest } from '../requests/http-messages.ts'
import { OWN_PORT } from '../runtime/process/served-requests.ts'

/** Its topic or route. */
export const sourceOf = (step: InputOperation): string => (step.f === 'send' ? step.topic : step.route)

function settingsOf(
  definition: ServiceDefinition,
  step: InputOperation,
): Omit<StoredStep, 'value' | 'path' | 'headers'> {
  const isSingleRequest = step.f === 'request' && !isEntityStep(step)
  return isSingleRequest ? (findRequest(definition, step.route) ?? {}) : storedParts<StoredStep>(step)
}

export const isChecked = (definition: ServiceDefinition, step: InputOperation): boolean =>
  (step.f !== 'send' || definition.feeds[step.size]?.checked !== false) &&
  settingsOf(definition, step).checked !== false

/** By the name of each program that takes requests, the ports at which it must listen. */
export function servedPorts(
  definition: ServiceDefinition,
  operations: readonly PlanOperation[],
): ReadonlyMap<string, readonly number[]> {
  const requests = operations.flatMap(step => (step.f === 'request' ? settingsOf(definition, step) : []))
  return new Map(
    [...groupBy(requests, ({ service = definition.name }) => service)].map(([program, own]) => {
      const named = [...new Set(own.flatMap(({ port }) => port ?? []))]
      return [program, named.length > 0 ? named : [OWN_PORT]]
    }),
  )
}
