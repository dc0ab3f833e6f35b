/**
 * Observes the HTTP calls of one process of a service: those that it makes, which faults may hit, and those that it
 * gets from other programs of the trial. A call is a side effect if the called host has accepted it, whether or not the
 * caller learns of that.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Connection } from '../../../simulator/api/network.ts'
import { MAX_CALL_US } from '../dependencies/delayed-calls.ts'
import { type ReadRequest, RequestReader, statusIn } from '../dependencies/http-requests.ts'
import { refusalResponse } from '../dependencies/refusal-response.ts'
import { hostOf } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import { jsonIn } from '../../definition/feeds/responses.ts'
import type { ProcessPoints } from '../injection/process-points.ts'
import { decodeResponse } from '../requests/http-messages.ts'
import type { ByteTap, CallFate, HttpRequest, Surroundings } from '../runtime.ts'
import { credentialsOfRun, type RunCredentials } from '../secrets/run-credentials.ts'
import { MAX_BODY, shownBody } from '../shown-body.ts'
import { shownHeaders } from '../shown-headers.ts'
import { isTelemetry } from '../telemetry.ts'
import { idsIn, sideEffectOfCall } from '../../side-effects.ts'
import type { ServiceTraffic } from '../traffic/service-traffic.ts'
import { shortened } from '../../../base/text/shortened.ts'
import { NO_LINE, type OfLine, uncutField } from '../../../simulator/api/observations/service.ts'
import type { HostContext } from '../service-state.ts'

/** These calls change nothing, unless `sinks` lists them. */
const READS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS'])
const UNAUTHORIZED = 401
const NOT_FOUND = 404
const CONFLICT = 409

interface CallDetails {
  /** The line of the user's code that made the call. */
  readonly line?: OfLine
  /** True if the call went to another program of the trial. */
  readonly isInternal?: boolean
  /** The body of the response, for a trace. */
  readonly response?: string | undefined
  /** True if the response is still to come. Such a call only appears in the trace. */
  readonly isPending?: boolean
  /** True if a fault has made the response. The call then has no effect, whatever its status. */
  readonly isRefused?: boolean
}

const accepts = (status: number | null, { isRefused }: CallDetails = {}): boolean =>
  status !== null && status < 300 && !isRefused

const originOf = ({ url }: HttpRequest): string => url.split('/', 3).join('/')

export type NoteCall = (request: HttpRequest, status: number | null, details?: CallDetails) => void

type Context = Pick<HostContext, 'env' | 'runState'>

const processOf = ({ node, incarnation }: Context['env']): string => `${node} ${incarnation}`

interface Caller {
  readonly name: string
  readonly points: ProcessPoints | undefined
  readonly definition: ResolvedService
}

/** The entry of a host does not list its reading calls, because most of them only look something up. */
function effectOf(request: HttpRequest, sinks: Sinks): 'write' | 'bookkeeping' | 'read' {
  if (!READS.has(request.method.toUpperCase())) return 'write'
  const { sink } = sideEffectOfCall(request)
  const { entry, role } = sinks.of(sink)
  return entry === undefined || entry === hostOf(sink) ? 'read' : role === 'bookkeeping' ? role : 'write'
}

/** @param line returns the current line of the user's code */
export function followCalls(
  context: Context & Pick<HostContext, 'facts'>,
  { name, points, definition }: Caller,
  traffic: ServiceTraffic,
  line: () => OfLine,
) {
  const { env, runState, facts } = context
  const credentials = runState.obtainedCredentials
  const process = processOf(env)
  const expiresCredentials = facts.refusesOldCredentials === true && 'idleTime' in facts.conditions
  const secrets = credentialsOfRun(context)
  const sinks = new Sinks(definition)
  const isWrite = (request: HttpRequest): boolean => effectOf(request, sinks) === 'write'
  const noteCall = noteCalls(context, name, traffic, sinks)
  // A call is observed when it arrives, and by then the line that began it is no longer on the stack.
  const lines = new Map<string, { readonly line: OfLine; pending: number }>()
  const note: NoteCall = (request, status, details) => {
    const begun = lines.get(`${request.method} ${request.url.slice(originOf(request).length)}`)
    if (begun !== undefined && details?.isPending !== true) begun.pending = Math.max(0, begun.pending - 1)
    noteCall(request, status, { ...details, line: begun?.line ?? NO_LINE })
    if (accepts(status, details)) points?.call('after', request, isWrite(request))
  }
  runState.callRecorders.set(env.node, note)
  const surroundings: Pick<Surroundings, 'beginsCall' | 'calls' | 'called' | 'generatedUuid'> = {
    generatedUuid: uuid => runState.runIds.add(uuid),
    beginsCall(method, path) {
      if (!env.isTraced) return
      const key = `${method} ${path}`
      const own = line()
      const { pending = 0, line: other = own } = lines.get(key) ?? {}
      // Concurrent calls of one path from different lines cannot be told apart.
      const common = other.source === own.source ? { source: own.source } : NO_LINE
      lines.set(key, { line: pending === 0 || isDeepStrictEqual(other, own) ? own : common, pending: pending + 1 })
    },
    calls(request) {
      secrets.calls(request)
      if (isTelemetry(request)) return undefined
      points?.call('before', request, isWrite(request))
      const fate = fateOf(context, request, note)
      if (fate?.response?.status === UNAUTHORIZED && facts.refusesOldCredentials) credentials.revoke(process, request)
      return fate
    },
    called(call) {
      const { response: usual, isOfRegistry } = runState.feeds!.respond(call)
      if (isOfRegistry) return usual
      if (usual !== undefined) secrets.gets(call, usual)
      if (isTelemetry(call)) return usual
      const isRefused = credentials.isRefused(process, call, expiresCredentials ? traffic.now() : undefined)
      const response = isRefused ? refusalResponse({ status: UNAUTHORIZED }) : usual
      credentials.got(process, call, response, traffic.now())
      runState.given.watch?.calls.push(call)
      runState.dependencies.outsideOrigins.add(originOf(call))
      traffic.works()
      // A recording has only the status.
      const isShown = env.isTraced && call.status === undefined
      note(call, response?.status ?? 200, isShown ? { response: shownBody({ body: '{}', ...response }) } : {})
      return response
    },
  }
  return {
    surroundings,
    /** Observes a connection that a server of the process has accepted, if another program of the trial opened it. */
    followAccepted({ peer }: Connection): ByteTap | undefined {
      traffic.loadedTopics?.serves(env)
      const ofCaller = peer === env.node ? undefined : runState.callRecorders.get(peer)
      return ofCaller && followServed(ofCaller, secrets, env.isTraced)
    },
  }
}

function noteCalls({ env, runState }: Context, program: string, traffic: ServiceTraffic, sinks: Sinks): NoteCall {
  return (request, status, details = {}) => {
    const { isInternal = false, isPending = false, isRefused = false, line = NO_LINE } = details
    const { method, url, headers, body } = request.original ?? request
    if (isPending)
      return env.observe({ kind: 'service-awaits-call', method, url, body: shortened(body, MAX_BODY), ...line })
    const isAccepted = accepts(status, details)
    runState.serviceCalls.push({ program, method, url, headers, body, json: jsonIn(body), status, isAccepted })
    const position = env.isTraced && { traced: { row: observeCall({ env, runState }, request, status, details) } }
    const effect = effectOf(request, sinks)
    if (
      effect === 'read' &&
      method === 'GET' &&
      isAccepted &&
      !isInternal &&
      traffic.lateWork?.firstFetchAt !== undefined
    )
      runState.unlistedReads.push(sideEffectOfCall(request).sink)
    if (effect !== 'write' || status === null) return
    const trace = { ...sideEffectOfCall(request), time: traffic.now(), process: processOf(env), ...position }
    const operation = { sink: trace.sink, ids: idsIn(trace.text), time: trace.time }
    const { writes, errors } = runState.operationLog
    // A redirect is followed, and the next call shows the outcome.
    if (status >= 400 || isRefused)
      errors.push({
        ...operation,
        code: String(status),
        message: `from ${method} ${url.split('?')[0]}`,
        isConflict: !isRefused && status === (method === 'DELETE' ? NOT_FOUND : CONFLICT),
      })
    if (!isAccepted) return
    writes.push({ ...operation, hasChanged: true, ...position })
    runState.sideEffects.push(isInternal ? { ...trace, isInternal } : trace)
    // The work of the program that has got the call may still be to come.
    if (!isInternal) traffic.lateWork?.left(trace.sink, operation.ids)
  }
}

/** Returns the row of the call in the trace. */
function observeCall(
  { env, runState }: Context,
  request: HttpRequest,
  status: number | null,
  details: CallDetails,
): number {
  const { response, isRefused, line = NO_LINE } = details
  const { method, url, bytes } = request
  const body = bytes === undefined ? request.body : runState.feeds!.shownBytes(bytes)
  const headers = shownHeaders(request.headers)
  const shown = { headers, body: shortened(body, MAX_BODY), ...(response !== undefined && { response }) }
  const despiteStatus = isRefused === true && accepts(status) && { isRefused }
  const uncut = uncutField(body, MAX_BODY)
  return env.observe({ kind: 'service-called', method, url, ...shown, ...uncut, status, ...despiteStatus, ...line })
}

function fateOf({ env, runState }: Context, request: HttpRequest, note: NoteCall): CallFate | undefined {
  const { method, url } = request
  const subject = `${method} ${url}`
  const ids = [...idsIn(sideEffectOfCall(request).text)]
  const scope = originOf(request)
  const injected = runState.dependencies.use(env, { client: env.node, operations: ['call'], subject, ids, scope })
  if (injected === undefined) return undefined
  const { delayUs = 0 } = injected
  const error = injected.error as CallFate['error']
  const response = error === '503' || error === '429' ? { status: Number(error) } : injected.response
  if (response !== undefined) {
    const { status, body } = response
    note(request, status, { isRefused: true, response: body && shownBody({ body }) })
    return { error, response, ended() {} }
  }
  if (error === 'reset-before' || error === 'no-response') note(request, null)
  if (error !== 'late' && error !== 'no-response') return { error, ended() {} }
  runState.clientSettings.waitsFor(error === 'late' ? delayUs : MAX_CALL_US)
  return { error, delayUs, ended: runState.delayedCalls.add(env, subject, ids) }
}

/**
 * Records the calls on an accepted connection. Clients send no request before they have the previous response, but a
 * server may respond before the request's body is complete.
 */
function followServed(note: NoteCall, secrets: RunCredentials, isTraced: boolean): ByteTap {
  const reader = new RequestReader()
  let request: ReadRequest | undefined
  let status: number | undefined
  let response: string | undefined
  const settle = (): void => {
    if (request === undefined || (status === undefined && !isTraced)) return
    const { method, path, headers, bytes } = request
    const call = { method, url: `http://${headers['host']}${path}`, headers, body: bytes.toString(), bytes }
    secrets.presents(call)
    if (!isTelemetry(call)) note(call, status ?? null, { isInternal: true, isPending: status === undefined, response })
    if (status !== undefined) request = status = response = undefined
  }
  return {
    received(bytes) {
      request = reader.read(bytes).at(-1) ?? request
      settle()
    },
    sends(bytes, send) {
      const decoded = status === undefined ? decodeResponse([bytes]) : undefined
      secrets.responds(decoded ?? { body: bytes })
      if (isTraced && decoded !== undefined) response = shownBody(decoded)
      status ??= statusIn(bytes)
      settle()
      send()
    },
  }
}
