/** The client that sends the requests of a plan. It repeats none, so each id reaches a service at most once. */
import { all, type Future, type Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import { decodeUtf8 } from '../../base/utf8.ts'
import { waitUntil } from '../../../workloads/clients/client-script.ts'
import type { ClientContext } from '../../../workloads/contract.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { FIRST_ID } from '../traces.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { exchange, type Outcome } from '../requests/exchange.ts'
import { isAccepted, requestOf, routeNames } from '../requests/http-messages.ts'
import { type Listener, LOAD_BALANCER } from '../requests/load-balancer.ts'
import { SENT_REQUESTS } from '../requests/sent-requests.ts'

/** A service may join its group before it listens, and the group may wait 30 s for a member that was killed. */
const MAX_WAIT_US = msToUs(75_000)
const LOOK_EVERY_US = msToUs(50)

export function* runCaller(context: ClientContext, { name, requests = [], feeds }: ServiceDefinition): Task<void> {
  const { env, outside, recorder, settleUs } = context
  const [balancer, sent, names] = [LOAD_BALANCER.of(outside), SENT_REQUESTS.of(outside), routeNames(requests)]
  const open: Future<Outcome>[] = []
  const absent = new Set<string>()
  const begin = env.now()
  for (const operation of context.operations) {
    if (operation.f !== 'request') continue
    const { route } = operation
    const definition = requests[names.indexOf(route)]
    if (definition === undefined)
      throw new TrialError(
        'config',
        `service '${name}' has no request '${route}'`,
        'the plan was made with another version of the definition',
      )
    yield* waitUntil(env, begin, operation.at)
    const deadline = env.now() + (absent.has(route) ? 0 : Math.min(MAX_WAIT_US, settleUs / 2))
    let to: Listener | undefined
    while (!(to = balancer.next(definition.service ?? name, route, definition.port)) && env.now() < deadline)
      yield* env.sleep(LOOK_EVERY_US).wait()
    const id = FIRST_ID + operation.id
    const invoked = recorder.invoke('request', [route, id])
    if (to === undefined) {
      absent.add(route)
      invoked.fail('no instance listens')
      continue
    }
    const listener = to
    const message = requestOf(definition, id)
    const { connection, outcome } = exchange(env, to, message)
    const request = { id, route, ...message, body: decodeUtf8(message.body), host: to.env.node }
    sent.set(connection, { ...request, response: undefined, error: 'the caller ended' })
    const traffic = TRAFFIC.in(outside)
    if (definition.checked !== false) traffic?.lateWork?.fetched([id])
    open.push(outcome)
    outcome.onSettled(() => {
      const result = outcome.result()
      if (typeof result === 'string' || !isAccepted(result.status)) traffic?.lateWork?.mayNeverLeave(id)
      if (typeof result === 'string') {
        sent.set(connection, { ...request, response: undefined, error: result })
        return invoked.info(result)
      }
      const { status, headers, body } = result
      sent.set(connection, { ...request, response: { status, headers, body } })
      balancer.responded(listener, route, status)
      if (!isAccepted(status))
        return status >= 500 ? invoked.info(`status ${status}`) : invoked.fail(`status ${status}`)
      // Beside feeds, requests must not hide that no record was ever read.
      if (feeds.length === 0) traffic?.gotRecords()
      else traffic?.works()
      invoked.ok([route, id, status])
    })
  }
  yield* all(open)
}
