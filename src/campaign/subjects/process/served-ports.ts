/** Finds the ports at which a service's real processes must listen to get the HTTP requests of the trial's input. */
import { groupBy } from '../../../base/group-by.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { ServiceDefinition } from '../../../service/definition/definition.ts'
import { OWN_PORT } from '../../../service/runtime/process/served-requests.ts'
import { settingsOf } from '../../../service/injection/input-steps.ts'

/** Maps the name of each program that takes requests to its ports. */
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
