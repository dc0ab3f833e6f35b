/** Finds the ports at which a service's real processes must listen to get the HTTP requests of the trial's input. */
import { groupBy } from '../../base/group-by.ts'
import type { PlanOperation } from '../../config/workload.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'
import { OWN_PORT } from '../../service/hosting/process/served-requests.ts'
import { settingsOf } from '../../service/hosting/injection/input-steps.ts'

/** Maps the name of each program that takes requests to the ports that they name, or else to the default port. */
export function servedPorts(
  definition: ServiceDefinition,
  operations: readonly PlanOperation[],
): ReadonlyMap<string, readonly number[]> {
  const requests = operations.flatMap(step => (step.f === 'request' ? settingsOf(definition, step) : []))
  return new Map(
    [...groupBy(requests, ({ service = definition.name }) => service)].map(([program, programRequests]) => {
      const namedPorts = [...new Set(programRequests.flatMap(({ port }) => port ?? []))]
      return [program, namedPorts.length > 0 ? namedPorts : [OWN_PORT]]
    }),
  )
}
