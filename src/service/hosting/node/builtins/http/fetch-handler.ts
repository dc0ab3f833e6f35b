/**
 * Adapts the response handler that `fetch` passes to the simulation's dispatcher (see fetch.ts). undici, the client
 * behind `fetch`, has two handler interfaces: callbacks up to Node 24, and a controller in Node 26.
 */

export interface Handler {
  onConnect(abort: (reason?: Error) => void): void
  onResponseStarted?(): void
  onHeaders(status: number, headers: readonly Buffer[], resume: () => void, statusText: string): boolean
  /** @returns false to pause the response until `resume` is called */
  onData(chunk: Buffer): boolean
  onComplete(trailers: readonly string[]): void
  onError(error: Error): void
}

interface Controller {
  aborted: boolean
  paused: boolean
  reason: Error | undefined
  rawHeaders: readonly Buffer[] | undefined
  abort(reason?: Error): void
  pause(): void
  resume(): void
}

type Fields = Record<string, string | string[]>

export interface ControlledHandler {
  onRequestStart(controller: Controller, context: object): void
  onResponseStarted?(): void
  onResponseStart(controller: Controller, status: number, headers: Fields, statusText: string): void
  onResponseData(controller: Controller, chunk: Buffer): void
  onResponseEnd(controller: Controller, trailers: Fields): void
  onResponseError(controller: Controller, error: Error): void
}

/** Converts a handler of either interface to the callback interface. */
export function withCallbacks(handler: Handler | ControlledHandler): Handler {
  if ('onConnect' in handler) return handler
  let abortRequest: ((reason?: Error) => void) | undefined
  let resumeResponse: (() => void) | undefined
  const controller: Controller = {
    aborted: false,
    paused: false,
    reason: undefined,
    rawHeaders: undefined,
    abort(reason) {
      if (controller.aborted) return
      Object.assign(controller, { aborted: true, reason })
      abortRequest?.(reason)
    },
    pause: () => void (controller.paused = true),
    resume() {
      controller.paused = false
      resumeResponse?.()
    },
  }
  return {
    onConnect(abort) {
      abortRequest = abort
      handler.onRequestStart(controller, {})
    },
    onResponseStarted: () => handler.onResponseStarted?.(),
    onHeaders(status, headers, resume, statusText) {
      resumeResponse = resume
      controller.rawHeaders = headers
      handler.onResponseStart(controller, status, fieldsOf(headers.map(text => text.toString('latin1'))), statusText)
      return !controller.paused
    },
    onData(chunk) {
      handler.onResponseData(controller, chunk)
      return !controller.paused
    },
    onComplete: trailers => handler.onResponseEnd(controller, fieldsOf(trailers)),
    onError: error => handler.onResponseError(controller, error),
  }
}

/** Parses alternating header names and values. A repeated name gets a list of values. */
function fieldsOf(raw: readonly string[]): Fields {
  const fields = new Map<string, string | string[]>()
  for (let i = 0; i < raw.length; i += 2) {
    const name = raw[i]!.toLowerCase()
    const earlier = fields.get(name)
    fields.set(name, earlier === undefined ? raw[i + 1]! : [earlier, raw[i + 1]!].flat())
  }
  return Object.fromEntries(fields)
}
