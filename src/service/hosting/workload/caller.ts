/**
 * Sends a trial's HTTP requests to the instances of a service, and records them in the history. A request is only sent
 * again under the condition `repeatedRequests`.
 */
import { Future, type Task } from '../../../base/task.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { RequestDefinition } from '../requests/definition.ts'
import { exchange, NO_LISTENER, type Outcome } from '../requests/exchange.ts'
import { isAccepted, type RequestMessage } from '../requests/http-messages.ts'
import { apiRouteOf, type Listener } from '../requests/load-balancer.ts'
import { credentialsOfRun } from '../secrets/run-credentials.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { Json } from '../../../history/operation.ts'
import type { HostContext } from '../service-state.ts'

/** How long to wait for a listener. A service may first join its group, which may wait 30 s for a killed member. */
const MAX_WAIT_US = msToUs(75_000)
const LOOK_EVERY_US = msToUs(50)

/** The extra options for a call that tests the consistency of the service's `api`. */
interface CallOptions {
  readonly timeoutMs: number
  choose(listeners: readonly Listener[]): Listener | undefined
  /** Further fields in the history. */
  extra(host: string | null): { readonly [field: string]: Json }
  completionOf(outcome: Outcome): Completion
}

type Completion = { readonly type: 'ok'; readonly result?: Json } | { readonly type: 'fail' | 'info' }

const completionOf = (outcome: Outcome): Completion => ({
  type: typeof outcome === 'string' || outcome.status >= 500 ? 'info' : isAccepted(outcome.status) ? 'ok' : 'fail',
})

const byHost = (a: Listener, b: Listener): number => (a.env.node < b.env.node ? -1 : 1)

export class Caller {
  /** By the id of each operation that bypasses the load balancer, the index of its instance. */
  readonly instances = new Map<number, number>()
  private readonly context: HostContext
  private readonly definition: ResolvedService
  /** Routes for which the caller has waited in vain. It does not wait for them again. */
  private readonly absent = new Set<string>()

  constructor(context: HostContext, definition: ResolvedService) {
    this.context = context
    this.definition = definition
  }

  /** Waits until an instance listens, and sends the request. @returns undefined if none listens in time */
  *send(
    operation: Pick<Extract<PlanOperation, { f: 'request' }>, 'id' | 'route' | 'input' | 'repeatsAfterUs'>,
    { service = this.definition.name, port, checked }: Pick<RequestDefinition, 'service' | 'port' | 'checked'>,
    makeMessage: () => RequestMessage,
    call?: CallOptions,
  ): Task<Future<Outcome> | undefined> {
    const { env, runState, recorder } = this.context
    const balancer = runState.loadBalancer
    const sent = runState.sentRequests
    const { route } = operation
    const balanced = call === undefined ? route : apiRouteOf(service)
    const listeners = yield* this.listeners(service, balanced, port)
    const instance = this.instances.get(operation.id)
    const aimed = instance === undefined ? undefined : listeners.toSorted(byHost)[instance % listeners.length]
    const to = call === undefined ? (aimed ?? balancer.next(service, route, port)) : call.choose(listeners)
    const id = FIRST_ID + operation.id
    runState.runIds.addSent(id)
    const invoked = recorder.invoke('request', [route, id], call?.extra(to?.env.node ?? null))
    if (to === undefined) {
      invoked.fail(NO_LISTENER)
      return undefined
    }
    const listener = to
    if (port === undefined) balancer.guessed(id, balanced, listener)
    const message = makeMessage()
    const credentials = credentialsOfRun(this.context)
    // The body is input. Its credentials are those of samples, or values that the trial has made up.
    credentials.presents({ ...message, url: message.path, body: '' })
    runState.runIds.add(message.path, message.body, () => JSON.stringify(message.headers))
    const { connection, outcome: first } = exchange(env, to, message, call?.timeoutMs)
    const key = operation.input?.entity?.key
    const request = { id, route, ...(key && { key }), ...message, body: decodeUtf8(message.body), host: to.env.node }
    sent.set(connection, { ...request, response: undefined, error: 'the caller ended' })
    const outcome = this.withRepeat(first, operation.repeatsAfterUs, () => {
      const second = exchange(env, balancer.next(service, route, port) ?? listener, message)
      runState.repeatedRequests.set(second.connection, sent.get(connection)!)
      return second.outcome
    })
    const { traffic } = runState
    if (checked !== false) traffic?.lateWork?.fetched([id])
    outcome.onSettled(() => {
      const result = outcome.result()
      if (typeof result === 'string' || !isAccepted(result.status)) traffic?.lateWork?.mayNeverLeave(id)
      const completion = (call?.completionOf ?? completionOf)(result)
      if (typeof result === 'string') {
        sent.set(connection, { ...request, response: undefined, error: result })
        return completion.type === 'fail' ? invoked.fail(result) : invoked.info(result)
      }
      const { status, headers, body } = result
      credentials.responds(result)
      sent.set(connection, { ...request, response: { status, headers, body } })
      balancer.responded(listener, balanced, status)
      if (completion.type !== 'ok') return invoked[completion.type](`status ${status}`)
      // If the service also has feeds, an accepted request must not hide that no record was ever read.
      if (this.hasRecords(call)) traffic?.works()
      else traffic?.gotRecords()
      invoked.ok([route, id, status, ...(completion.result === undefined ? [] : [completion.result])])
    })
    return outcome
  }

  /** Waits until an instance listens. @returns none if that takes too long */
  *listeners(service: string, route: string, port: number | undefined): Task<readonly Listener[]> {
    const { env, runState, settleUs } = this.context
    const up = () => runState.loadBalancer.up(service, route, port)
    const deadline = env.now() + (this.absent.has(route) ? 0 : Math.min(MAX_WAIT_US, settleUs / 2))
    while (up().length === 0 && env.now() < deadline) yield* env.sleep(LOOK_EVERY_US).wait()
    if (up().length === 0) this.absent.add(route)
    return up()
  }

  /** Whether the trial also sends records. Shrinking may leave only calls of the API. */
  private hasRecords(call: CallOptions | undefined): boolean {
    return call === undefined
      ? this.definition.feeds.length > 0
      : this.context.allOperations.some(({ f }) => f === 'send')
  }

  /** A service may refuse either attempt as a duplicate, so the request counts as accepted if one of them is. */
  private withRepeat(first: Future<Outcome>, afterUs: Micros | undefined, repeat: () => Future<Outcome>) {
    const { env, facts } = this.context
    if (afterUs === undefined || facts.conditions.repeatedRequests === undefined) return first
    const outcome = new Future<Outcome>()
    function* sendAgain(pauseUs: Micros): Task<void> {
      if (pauseUs > 0) yield* first.wait()
      yield* env.sleep(pauseUs).wait()
      const second = yield* repeat().wait()
      const both = [yield* first.wait(), second] as const
      outcome.complete(both.find(one => typeof one !== 'string' && isAccepted(one.status)) ?? both[0])
    }
    env.spawn('repeat', sendAgain(afterUs))
    return outcome
  }
}
