/** Names an operation of a plan as the story does. Only records and requests have ids that a user sees. */
import { nameOfOperation } from '../../reports/chain/operations.ts'
import { argumentOf, isOfRegister } from '../../workloads/clients/register-client.ts'
import { invocationOf } from '../../workloads/user/operations/generate.ts'
import { count } from '../base/text/words.ts'
import { isModuleOperation, storedInputOf } from '../config/input.ts'
import type { PlanOperation } from '../config/workload.ts'
import type { Json } from '../history/operation.ts'

/** Returns a text such as `client-1: write 1`. `firstId` is added to the id of an operation for a user's code. */
export function operationText(operation: PlanOperation, firstId = 0): string {
  const entity = storedInputOf(operation)?.entity
  if (entity !== undefined) return `the steps of ${entity.key}`
  return `${isModuleOperation(operation) ? operation.route : operation.client}: ${operationName(operation, firstId)}`
}

export function operationName(operation: PlanOperation, firstId = 0): string {
  if (isOfRegister(operation)) return nameOfOperation({ invoked: { f: operation.f, value: argumentOf(operation) } })
  if (isModuleOperation(operation)) {
    const { f, value = null } = invocationOf(operation)
    return nameOfOperation({ invoked: { f, value: value as Json } })
  }
  switch (operation.f) {
    case 'send':
      return `send record ${firstId + operation.id} to ${operation.topic}`
    case 'request':
      return `request ${firstId + operation.id}, ${operation.route}`
    case 'run':
      return `run ${operation.script}`
    case 'transact':
      return `${operation.end} a transaction of ${count(operation.sends.length, 'record')}`
    case 'transfer':
      return `transfer ${operation.amount} from ${operation.from} to ${operation.to}`
    default:
      return 'topic' in operation ? `${operation.f} ${operation.topic}` : operation.f
  }
}
