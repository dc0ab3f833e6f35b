/** Lets a worker thread call a function of the thread that has started it, and wait for the result without yielding. */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { isError } from '../../../../base/runtime/built-ins.ts'
import { TrialError } from '../../../../base/trial-error.ts'

/** The worker's end. Its port has to be transferred. */
export interface CallLine {
  readonly port: MessagePort
  /** Becomes 1 when the response is at the port. */
  readonly hasResponse: Int32Array
}

type Response =
  | { readonly value: unknown }
  | { readonly error: unknown }
  /** An error would lose its class and its fields on the way. */
  | { readonly refusal: Pick<TrialError, 'code' | 'message' | 'hint'> }

function responseOf(error: unknown): Response {
  if (error instanceof TrialError) return { refusal: { code: error.code, message: error.message, hint: error.hint } }
  if (!isError(error)) return { error: String(error) }
  return { error: Object.assign(new Error(error.message), { name: error.name, stack: error.stack }) }
}

/** Serves calls until the worker's port is closed, or its thread ends. */
export function serveCalls<Call>(respond: (call: Call) => unknown): CallLine {
  const { port1, port2 } = new MessageChannel()
  const hasResponse = new Int32Array(new SharedArrayBuffer(4))
  const serve = async (call: Call): Promise<void> => {
    try {
      port1.postMessage({ value: await respond(call) } satisfies Response)
    } catch (error) {
      port1.postMessage(responseOf(error))
    }
    Atomics.store(hasResponse, 0, 1)
    Atomics.notify(hasResponse, 0)
  }
  port1.on('message', (call: Call) => void serve(call)).unref()
  return { port: port2, hasResponse }
}

export function callBlocking({ port, hasResponse }: CallLine, call: unknown): unknown {
  Atomics.store(hasResponse, 0, 0)
  port.postMessage(call)
  // The notification of the previous response may come late.
  while (Atomics.load(hasResponse, 0) === 0) Atomics.wait(hasResponse, 0, 0)
  const response = receiveMessageOnPort(port)!.message as Response
  if ('value' in response) return response.value
  if ('error' in response) throw response.error
  throw new TrialError(response.refusal.code, response.refusal.message, response.refusal.hint)
}
