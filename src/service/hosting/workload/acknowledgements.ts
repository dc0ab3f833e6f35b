/**
 * Wraps the history recorder of a client that sends a service's input. The wrappers note the partition and offset of
 * each acknowledged record, and the outcome of each HTTP request, for code that must wait for them during the run.
 */
import type { ClientRecorder } from '../../../../workloads/contract.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { NO_LISTENER, TIMED_OUT } from '../requests/exchange.ts'
import type { RequestOutcome } from './experiment-state.ts'
import type { HostContext } from '../service-state.ts'

type Acknowledged = readonly (readonly [string, partition: string, readonly [offset: number, id: number]])[]

/** @param stored gets the `topic-partition` and offset of each record, by the id that the service sees */
export function withAcknowledgements(
  context: HostContext,
  stored: Map<number, { readonly partition: string; readonly offset: number }>,
): HostContext {
  const recorder: ClientRecorder = {
    invoke(f, value, extra) {
      const open = context.recorder.invoke(f, value, extra)
      return {
        fail: error => open.fail(error),
        info: error => open.info(error),
        ok(result) {
          for (const [, partition, [offset, id]] of f === 'send' ? (result as Acknowledged) : [])
            stored.set(FIRST_ID + id, { partition, offset })
          open.ok(result)
        },
      }
    },
  }
  return { ...context, recorder }
}

const failureOf = (error: unknown): RequestOutcome =>
  error === TIMED_OUT || error === NO_LISTENER ? 'timed-out' : 'failed'

/** @param outcomes gets the outcome of each request that has ended, by its id */
export function withRequestOutcomes(context: HostContext, outcomes: Map<number, RequestOutcome>): HostContext {
  const recorder: ClientRecorder = {
    invoke(f, value, extra) {
      const open = context.recorder.invoke(f, value, extra)
      if (f !== 'request') return open
      const [, id] = value as readonly [route: string, id: number]
      return {
        fail: error => (outcomes.set(id, failureOf(error)), open.fail(error)),
        info: error => (outcomes.set(id, failureOf(error)), open.info(error)),
        ok: result => (outcomes.set(id, 'accepted'), open.ok(result)),
      }
    },
  }
  return { ...context, recorder }
}
