/**
 * Finds the routes of a running service, and lets the probe of records search a body for each: to that probe a route is
 * a topic whose handler sends an HTTP request. A record's key stands in the parameters of the path.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { EndedStatement, ProbedProcess, RewriterOf, ServiceProbe } from '../../service/probe.ts'
import { exchange, type Outcome } from '../../service/requests/exchange.ts'
import { isAccepted, type RequestMessage } from '../../service/requests/http-messages.ts'
import { LOAD_BALANCER } from '../../service/requests/load-balancer.ts'
import type { Trace } from '../../service/traces.ts'
import type { Hints } from '../records/hints.ts'
import { type Handler, LIBRARIES, type Libraries, rewriterOf } from '../records/libraries.ts'
import { type Learned, Probe } from '../records/probe.ts'
import { type Route, routerRewriterOf, ROUTERS, Routers } from './routers.ts'

const MAX_ROUTES = 6
const MAX_CANDIDATES = 40
const MAX_START_MS = 40_000
const STEP_MS = 200
/** A second server, or a producer, is ready by then. */
const WARM_UP_MS = 2_000
/** The likeliest first. */
const METHODS = ['POST', 'PUT', 'PATCH', 'DELETE']
/** Routes that operate a service, and are not its work. */
const OPERATIONAL =
  /\b(?:health\w*|metrics|seed|shutdown|stop|pause|resume|reset|replay|log-?(?:in|out)|sign-?in|graphql)\b/i
export const PARAMETER = /:\w+(?:\([^)]*\)|\{[^}]*\})?\??/g
/** Of a request whose key the search has left out. */
export const ANY_PARAMETER = 'k1'

export interface ProbedRoute extends Route {
  readonly port: number
  /** To its latest request. */
  outcome: Outcome
  /** Requests in a row, up to the latest. */
  refused: number
}

export interface ProbeOptions {
  readonly program: string
  /** Those that the source seems to have, for a server without a known router. */
  readonly candidates: readonly Route[]
  readonly hints: Hints
  /** Names of headers that get the id in each request. */
  readonly idHeaders: readonly string[]
  /** A route that refuses so many requests in a row gets no more. */
  readonly maxRefused: number
  /** Routes with parameters are left out. */
  readonly isPlainOnly: boolean
}

export const nameOf = ({ method, path }: Route): string => `${method} ${path}`
export const needsLogin = ({ outcome }: ProbedRoute): boolean =>
  typeof outcome !== 'string' && (outcome.status === 401 || outcome.status === 403)

export class RequestProbe implements ServiceProbe {
  /** Consumers keep their records: a request may wait for a reply. */
  readonly rewriterOf: RewriterOf = file =>
    routerRewriterOf(file) ?? (/node_modules.(?:kafkajs|@platformatic)\b/.test(file) ? undefined : rewriterOf(file))
  /** Undefined until they are known. */
  routes: readonly ProbedRoute[] | undefined = undefined
  private readonly options: ProbeOptions
  /** Until the routes are known it has nothing to search, and only serves the instrumented code. */
  private probe: Probe

  constructor(options: ProbeOptions) {
    this.options = options
    this.probe = new Probe([], options.hints)
  }

  queried(statement: EndedStatement): void {
    this.probe.queried(statement)
  }

  produced(record: Trace): void {
    this.probe.produced(record)
  }

  /** After the run. @returns what was found, by the names of routes */
  close(): ReadonlyMap<string, Learned> {
    this.probe.close()
    return this.probe.learned
  }

  *run(process: ProbedProcess): Task<void> {
    const { env } = process
    const routers = new Routers()
    Object.defineProperty(globalThis, ROUTERS, { value: routers, configurable: true })
    if (this.routes === undefined) {
      yield* this.probe.run(process)
      this.routes = yield* this.findRoutes(process, routers)
      const { hints } = this.options
      this.probe = new Probe(
        this.searched.map(route => ({ topic: nameOf(route), hints })),
        hints,
      )
    }
    // In a task of its own, since the probe first makes new `Libraries` for this process.
    for (const route of this.searched) env.spawn('route', this.offer(route, process))
    yield* this.probe.run(process)
  }

  private get searched(): readonly ProbedRoute[] {
    const isLeftOut = ({ path }: Route): boolean => this.options.isPlainOnly && path.includes(':')
    return this.routes!.filter(route => !needsLogin(route) && !isLeftOut(route)).slice(0, MAX_ROUTES)
  }

  private *findRoutes({ env, outside }: ProbedProcess, routers: Routers): Task<readonly ProbedRoute[]> {
    const ports = (): readonly number[] => [...(LOAD_BALANCER.of(outside).ports.get(this.options.program) ?? [])]
    for (let ms = 0; ms < MAX_START_MS && ports().length === 0; ms += STEP_MS) yield* env.sleep(msToUs(STEP_MS)).wait()
    yield* env.sleep(msToUs(WARM_UP_MS)).wait()
    const seen = likely(routers.routes)
    const found: ProbedRoute[] = []
    // Hono also lists the routes of an application that is mounted in another, without their prefix.
    for (const route of seen.length > 0 ? seen : likely(this.options.candidates))
      for (const port of ports()) {
        const message = messageOf(route, ANY_PARAMETER, {}, Buffer.from('{}'))
        const outcome = yield* exchange(env, { program: '', env, port }, message).outcome.wait()
        if (isUnknown(route, outcome)) continue
        found.push({ ...route, port, outcome, refused: 0 })
        break
      }
    return found
  }

  private *offer(route: ProbedRoute, { env, outside, enter }: ProbedProcess): Task<void> {
    const { program, idHeaders, maxRefused } = this.options
    do yield* env.sleep(msToUs(STEP_MS)).wait()
    while (LOAD_BALANCER.of(outside).next(program, nameOf(route), route.port) === undefined)
    const handle: Handler['handle'] = async ({ key, value, headers: given, offset }, watcher) => {
      if (route.refused >= maxRefused) throw refusalOf(route.outcome)
      const headers = Object.fromEntries(Object.entries(given).map(([name, bytes]) => [name, bytes.toString()]))
      watcher.watched({ ...headers }, 'headers')
      const ids = Object.fromEntries(idHeaders.map(name => [name, headers['trial-probe'] ?? `probe-${offset}`]))
      const message = messageOf(route, key?.toString() ?? ANY_PARAMETER, { ...ids, ...headers }, value)
      const { outcome: future } = exchange(env, { program, env, port: route.port }, message)
      await new Promise<void>(resolve => future.onSettled(() => enter(resolve)))
      const outcome = (route.outcome = future.result())
      route.refused = typeof outcome !== 'string' && isAccepted(outcome.status) ? 0 : route.refused + 1
      if (route.refused > 0) throw refusalOf(outcome)
    }
    const libraries = Reflect.get(globalThis, LIBRARIES) as Libraries
    libraries.add({ topics: [nameOf(route)], handle })
  }
}

/** Those that may change something, each once. One without parameters needs no rows to exist. */
function likely(routes: readonly Route[]): readonly Route[] {
  const rank = ({ method, path }: Route): number => METHODS.indexOf(method) + (path.includes(':') ? METHODS.length : 0)
  return [...new Map(routes.map(route => [nameOf(route), route])).values()]
    .filter(({ method, path }) => METHODS.includes(method) && !OPERATIONAL.test(path) && !path.includes('*'))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MAX_CANDIDATES)
}

/** A handler may also respond with 404, for something that the request names. Routers say it in these words. */
const isUnknown = ({ method }: Route, outcome: Outcome): boolean =>
  typeof outcome !== 'string' &&
  (outcome.status === 405 ||
    (outcome.status === 404 &&
      new RegExp(`^\\W*(?:error\\W+)?(?:404 )?(?:not.found)?\\W*$|(?:Cannot|Route) ${method}`, 'i').test(outcome.body)))

const messageOf = (
  { method, path }: Route,
  parameter: string,
  headers: RequestMessage['headers'],
  body: Uint8Array,
): RequestMessage => ({
  method,
  path: path.replace(PARAMETER, () => encodeURIComponent(parameter)),
  headers: { 'content-type': 'application/json', ...headers },
  body,
})

export const outcomeText = (outcome: Outcome): string =>
  typeof outcome === 'string'
    ? `no response (${outcome})`
    : `${outcome.status} ${outcome.body
        .replace(/<[^>]*>|\s+/g, ' ')
        .trim()
        .slice(0, 200)}`.trim()

/** With the fields of the response, which may be the errors of a validator. */
function refusalOf(outcome: Outcome): Error {
  const error = new Error(outcomeText(outcome))
  try {
    return Object.assign(error, { cause: JSON.parse((outcome as Exclude<Outcome, string>).body) as unknown })
  } catch {
    return error
  }
}
