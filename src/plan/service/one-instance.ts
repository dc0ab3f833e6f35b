/** Reduces a service to one instance of each of its programs. */
import type { PlanOperation } from '../../config/workload.ts'
import type { Plan } from '../plan.ts'
import { isModuleOperation } from '../../config/input.ts'

export const isInstance = (operation: PlanOperation): operation is Extract<PlanOperation, { readonly f: 'run' }> =>
  operation.f === 'run' && operation.deployment !== undefined

const functionsOf = (operations: readonly PlanOperation[]): ReadonlySet<unknown> =>
  new Set(operations.filter(isModuleOperation).map(({ input }) => input && JSON.parse(input.data).value.f))

/** @param plan has no faults yet */
export function withOneInstance(plan: Plan): Plan {
  const instances = plan.operations.filter(isInstance)
  const further = instances.filter(one => instances.find(({ script }) => script === one.script) !== one)
  const isKept = (host: string): boolean => !further.some(({ client }) => client === host)
  const operations = plan.operations.filter(({ client }) => isKept(client))
  // A generator may give instances different roles, and writes without any read would check nothing.
  if (functionsOf(operations).size < functionsOf(plan.operations).size) return plan
  return {
    ...plan,
    clients: plan.clients.filter(({ host }) => isKept(host)),
    operations,
  }
}
