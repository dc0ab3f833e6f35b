/** The ports at which real processes get the requests of the input. */
import { groupBy } from '../../base/group-by.ts'
import type { PlanOperation } from '../../config/workload.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'
import { OWN_PORT } from '../../service/runtime/process/served-requests.ts'
import { settingsOf } from '../../service/injection/input-steps.ts'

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
