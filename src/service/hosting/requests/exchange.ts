/**
 * Sends one HTTP request of a trial to an instance of the service through the simulated network, and awaits the
 * response.
 */
import { Future } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { type Chunk, chunkFrame } from '../../../simulator/api/network.ts'
import { decodeResponse, encodeRequest, type RequestMessage, type ResponseMessage } from './http-messages.ts'
import type { Listener } from './load-balancer.ts'

/** The default timeout, which is that of many proxies. */
export const RESPONSE_TIMEOUT_MS = 30_000
const HEALTH_CHECK_MS = 1_000

const timedOut = (ms: number): string => `timeout after ${ms / 1_000} s`

/** The outcomes of a request whose caller has waited in vain. */
export const TIMED_OUT = timedOut(RESPONSE_TIMEOUT_MS)
export const NO_LISTENER = 'no instance listens'

/** A response, or why there was none. */
export type Outcome = ResponseMessage | string

export interface Exchange {
  readonly connection: number
  readonly outcome: Future<Outcome>
}

export function exchange(env: Env, to: Listener, request: RequestMessage, timeoutMs = RESPONSE_TIMEOUT_MS): Exchange {
  const outcome = new Future<Outcome>()
  const connection = env.network.connect(to.env.node, to.port)
  const pieces: Uint8Array[] = []
  // The status counts even if the rest of the response is missing.
  const end = (reason: string): void => {
    if (outcome.complete(decodeResponse(pieces) ?? reason)) connection.close()
  }
  connection.onOpen = () => connection.send(chunkFrame(encodeRequest(request, `localhost:${to.port}`)))
  connection.onFrame = ({ body }) => {
    const { bytes } = body as Chunk
    pieces.push(bytes)
    if (bytes.length === 0 || decodeResponse(pieces)?.isComplete === true) end('the connection was closed')
  }
  connection.onClose = reason => end(`the connection was ${reason === 'closed-by-peer' ? 'closed' : reason}`)
  // A machine that has lost power closes nothing. A load balancer notices that by its health checks.
  const check = (waitedMs: number, wasDown: boolean): void => {
    if (outcome.isSettled) return
    if (wasDown) return end('the instance went down')
    if (waitedMs >= timeoutMs) return end(timedOut(waitedMs))
    const isDown = !to.env.isAlive
    env.timer(msToUs(HEALTH_CHECK_MS), () => check(waitedMs + HEALTH_CHECK_MS, isDown))
  }
  check(0, false)
  return { connection: connection.id, outcome }
}
