/**
 * Provides `fetch` to a simulated service. It is Node's real `fetch`, with a dispatcher that sends the requests through
 * the simulated `node:http`.
 */
import type { Agent as ClientAgent, ClientRequest, IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import type { Incarnation } from '../../incarnation.ts'
import { type ControlledHandler, type Handler, withCallbacks } from './fetch-handler.ts'
import type { HttpModule } from './http.ts'
import type { Timers } from '../../../../../simulator/api/node/timers.ts'

/** The defaults of undici, the client behind `fetch`. */
const CONNECT_MS = 10_000
const SILENT_MS = 300_000
const IDLE_MS = 4_000

/** What `fetch` passes to its dispatcher. */
interface Dispatch {
  readonly path: string
  readonly origin: string
  readonly method: string
  readonly body: AsyncIterable<Uint8Array> | Iterable<Uint8Array> | Uint8Array | string | null
  readonly headers: Readonly<Record<string, string>> | readonly string[]
}

export function fetchOf(
  incarnation: Incarnation,
  timers: Timers,
  { http, https }: Readonly<Record<'http' | 'https', HttpModule>>,
): typeof fetch {
  const agents = { 'http:': [http, undefined], 'https:': [https, undefined] } as {
    [protocol: string]: [HttpModule, ClientAgent | undefined]
  }
  const dispatch = (given: Dispatch, handler: Handler | ControlledHandler): boolean => {
    const url = new URL(given.path, given.origin)
    const known = agents[url.protocol]!
    const [module] = known
    const agent = (known[1] ??= new module.Agent({ keepAlive: true, timeout: IDLE_MS }))
    const { headers, body } = withOwnBoundary(incarnation, headersOf(given.headers), given.body)
    const request = module.request(url, { agent, method: given.method, headers })
    follow(request, withCallbacks(handler), timers)
    send(request, body)
    return true
  }
  const dispatcher = { dispatch, close: async () => {}, destroy: async () => {} }
  return ((input: never, options?: RequestInit) => {
    incarnation.requireAlive()
    const given = options as { readonly dispatcher?: unknown } | undefined
    // Some libraries pass `dispatcher: undefined`, which must not select the real network.
    return fetch(input, { ...given, dispatcher: given?.dispatcher ?? dispatcher } as unknown as RequestInit)
  }) as typeof fetch
}

/** Copies the request headers and turns compression off, because Node would decompress in real time. */
function headersOf(given: Dispatch['headers']): Record<string, string> {
  const pairs: Record<string, string> = {}
  if (Array.isArray(given)) for (let i = 0; i < given.length; i += 2) pairs[given[i]!] = given[i + 1]!
  else Object.assign(pairs, given)
  for (const name of Object.keys(pairs)) if (name.toLowerCase() === 'accept-encoding') pairs[name] = 'identity'
  return pairs
}

/** Matches the boundary of a multipart form. Node picks its digits at random, so seeded digits replace them. */
const BOUNDARY = /(boundary=----formdata-undici-0)(\d+)/

function withOwnBoundary(incarnation: Incarnation, headers: Record<string, string>, body: Dispatch['body']) {
  const name = Object.keys(headers).find(key => key.toLowerCase() === 'content-type') ?? ''
  const [, , digits] = BOUNDARY.exec(headers[name] ?? '') ?? []
  if (digits === undefined || body === null || typeof body === 'string') return { headers, body }
  const drawn = String(incarnation.draw()).padStart(digits.length, '0').slice(-digits.length)
  const pieces = body instanceof Uint8Array ? [body] : body
  const replaced = async function* (): AsyncGenerator<Uint8Array> {
    for await (const piece of pieces)
      yield Buffer.from(Buffer.from(piece).toString('latin1').replaceAll(digits, drawn), 'latin1')
  }
  return { headers: { ...headers, [name]: headers[name]!.replace(digits, drawn) }, body: replaced() }
}

function send(request: ClientRequest, body: Dispatch['body']): void {
  if (body === null || body === undefined) request.end()
  else if (typeof body === 'string' || body instanceof Uint8Array) request.end(body)
  else
    Readable.from(body, { objectMode: false })
      .on('error', error => request.destroy(error))
      .pipe(request)
}

/**
 * Converts an early close by the peer to undici's error. `node:http` reports it as ECONNRESET without a system call,
 * whereas a real reset names one.
 */
const asOfUndici = (error: NodeJS.ErrnoException): Error =>
  error.code === 'ECONNRESET' && error.syscall === undefined
    ? Object.assign(new Error('other side closed'), { name: 'SocketError', code: 'UND_ERR_SOCKET' })
    : error

function follow(request: ClientRequest, handler: Handler, timers: Timers): void {
  let isOver = false
  const fail = (error: Error): void => {
    if (isOver) return
    isOver = true
    limit.close()
    handler.onError(error)
  }
  const expire = (code: string, message: string) => () => {
    const error = Object.assign(new Error(message), { name: message.replaceAll(' ', ''), code })
    request.destroy(error)
    fail(error)
  }
  let limit = timers.setTimeout(expire('UND_ERR_CONNECT_TIMEOUT', 'Connect Timeout Error'), CONNECT_MS)
  const connected = (): void => {
    limit.close()
    limit = timers.setTimeout(expire('UND_ERR_HEADERS_TIMEOUT', 'Headers Timeout Error'), SILENT_MS)
  }
  handler.onConnect(reason => {
    request.destroy(reason)
    fail(reason ?? new Error('aborted'))
  })
  request.on('socket', socket => {
    if (socket.connecting) socket.once('connect', connected)
    else connected()
  })
  request.on('error', error => fail(asOfUndici(error)))
  request.on('response', (response: IncomingMessage) => {
    limit.close()
    limit = timers.setTimeout(expire('UND_ERR_BODY_TIMEOUT', 'Body Timeout Error'), SILENT_MS)
    handler.onResponseStarted?.()
    const headers = response.rawHeaders.map(text => Buffer.from(text, 'latin1'))
    handler.onHeaders(response.statusCode!, headers, () => response.resume(), response.statusMessage!)
    response.on('data', (chunk: Buffer) => {
      limit.refresh()
      if (!handler.onData(chunk)) response.pause()
    })
    response.on('error', error => fail(asOfUndici(error)))
    response.on('end', () => {
      if (isOver) return
      isOver = true
      limit.close()
      handler.onComplete(response.rawTrailers)
    })
  })
}
