/** The client that sends the single requests of a plan, and the steps of its entities. */
import { all, type Future, type Task } from '../../base/task.ts'
import { TrialError } from '../../base/trial-error.ts'
import { isEntityStep } from '../../config/input.ts'
import { waitUntil } from '../../../workloads/clients/client-script.ts'
import type { ClientContext } from '../../../workloads/contract.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import type { TrialFeeds } from '../feeds/trial-feeds.ts'
import type { Outcome } from '../requests/exchange.ts'
import { findRequest, requestOf } from '../requests/http-messages.ts'
import { FIRST_ID } from '../traces.ts'
import { Caller } from './caller.ts'
import { startEntities } from './run-entities.ts'

export function* runCaller(context: ClientContext, definition: ServiceDefinition, feeds: TrialFeeds): Task<void> {
  const { env, operations } = context
  const entities = operations.some(isEntityStep) ? startEntities(context, definition, feeds) : undefined
  const caller = new Caller(context, definition)
  const open: Future<Outcome>[] = []
  const begin = env.now()
  for (const operation of operations) {
    if (operation.f !== 'request' || isEntityStep(operation)) continue
    const request = findRequest(definition, operation.route)
    if (request === undefined)
      throw new TrialError(
        'config',
        `service '${definition.name}' has no request '${operation.route}'`,
        'the plan was made with another version of the definition',
      )
    yield* waitUntil(env, begin, operation.at)
    const body = feeds.input.get(operation.id)?.value
    const outcome = yield* caller.send(operation, request, () => requestOf(request, FIRST_ID + operation.id, body))
    if (outcome !== undefined) open.push(outcome)
  }
  yield* all(open)
  if (entities !== undefined) yield* entities.wait()
}
