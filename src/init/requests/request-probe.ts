/**
 * Finds the HTTP routes of a running simulated service, and a body that each route accepts, for `trial init`. It reuses
 * the search for working records (`Probe`): each route is presented as a topic whose handler sends an HTTP request. The
 * record's value becomes the body, and its key fills the path parameters.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { EndedStatement, ProbedProcess, RewriterOf, ServiceProbe } from '../../service/hosting/probe.ts'
import { exchange, type Outcome } from '../../service/hosting/requests/exchange.ts'
import { isAccepted, type RequestMessage } from '../../service/hosting/requests/http-messages.ts'
import type { SideEffect } from '../../service/side-effects.ts'
import type { Hints } from '../records/hints.ts'
import { type Handler, LIBRARIES, type Libraries, rewriterOf } from '../records/libraries.ts'
import { type Learned, Probe } from '../records/probe.ts'
import { isSameRoute, type Route, routerRewriterOf, ROUTERS, Routers } from './routers.ts'

const MAX_ROUTES = 6
const MAX_CANDIDATES = 40
const MAX_START_MS = 40_000
const STEP_MS = 200
/** After the first port opens, a second server or a producer gets this long to become ready. */
const WARM_UP_MS = 2_000
/** The methods that may change data, the likeliest first. */
const METHODS = ['POST', 'PUT', 'PATCH', 'DELETE']
/** Matches routes for operating a service, such as health checks, which are not its real work. */
const OPERATIONAL =
  /\b(?:health\w*|metrics|seed|shutdown|stop|pause|resume|reset|replay|log-?(?:in|out)|sign-?in|graphql)\b/i
export const PARAMETER = /:\w+(?:\([^)]*\)|\{[^}]*\})?\??/g
/** This value fills the path parameters if the search has not chosen a key. */
export const ANY_PARAMETER = 'k1'

export interface ProbedRoute extends Route {
  readonly port: number
  /** The outcome of the latest request to this route. */
  outcome: Outcome
  /** The number of requests that the route has refused since it last accepted one. */
  refused: number
}

export interface ProbeOptions {
  readonly program: string
  /** The routes that the source code suggests. They are used if the server has no known router. */
  readonly candidates: readonly Route[]
  readonly hints: Hints
  /** Names of headers that get the id in each request. */
  readonly idHeaders: readonly string[]
  /** A route that refuses so many requests in a row gets no more. */
  readonly maxRefused: number
  /** The user has given samples for these routes, so they are not searched. */
  readonly given: readonly Route[]
}

export const nameOf = ({ method, path }: Route): string => `${method} ${path}`
export const needsLogin = ({ outcome }: ProbedRoute): boolean =>
  typeof outcome !== 'string' && (outcome.status === 401 || outcome.status === 403)

export class RequestProbe implements ServiceProbe {
  /** Kafka clients are not instrumented, so consumers still get their records: a request may wait for a reply. */
  readonly rewriterOf: RewriterOf = file =>
    routerRewriterOf(file) ?? (/node_modules.(?:kafkajs|@platformatic)\b/.test(file) ? undefined : rewriterOf(file))
  /** The routes are undefined until `run` has found them. */
  routes: readonly ProbedRoute[] | undefined = undefined
  private readonly options: ProbeOptions
  /** Until the routes are known, this probe searches nothing, and only answers the calls of instrumented code. */
  private probe: Probe

  constructor(options: ProbeOptions) {
    this.options = options
    this.probe = new Probe([], options.hints)
  }

  queried(statement: EndedStatement): void {
    this.probe.queried(statement)
  }

  produced(record: SideEffect): void {
    this.probe.produced(record)
  }

  /** Ends the search after the run, and returns what was found for each route, by the route's name. */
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
    // Each route is registered in a separate task, because `probe.run` must first create this process's `Libraries`.
    for (const route of this.searched) env.spawn('route', this.offer(route, process))
    yield* this.probe.run(process)
  }

  private get searched(): readonly ProbedRoute[] {
    return this.routes!.filter(route => !needsLogin(route)).slice(0, MAX_ROUTES)
  }

  private *findRoutes({ env, runState }: ProbedProcess, routers: Routers): Task<readonly ProbedRoute[]> {
    const ports = (): readonly number[] => [...(runState.loadBalancer.ports.get(this.options.program) ?? [])]
    for (let ms = 0; ms < MAX_START_MS && ports().length === 0; ms += STEP_MS) yield* env.sleep(msToUs(STEP_MS)).wait()
    yield* env.sleep(msToUs(WARM_UP_MS)).wait()
    const seen = likely(routers.routes)
    const found: ProbedRoute[] = []
    // Each route is tested, because Hono also lists the routes of a mounted application without their prefix.
    const all = seen.length > 0 ? seen : likely(this.options.candidates)
    for (const route of all.filter(one => !this.options.given.some(other => isSameRoute(one, other))))
      for (const port of ports()) {
        const message = messageOf(route, ANY_PARAMETER, {}, Buffer.from('{}'))
        const outcome = yield* exchange(env, { program: '', env, port }, message).outcome.wait()
        if (isMissingRoute(route, outcome)) continue
        found.push({ ...route, port, outcome, refused: 0 })
        break
      }
    return found
  }

  private *offer(route: ProbedRoute, { env, runState, enter }: ProbedProcess): Task<void> {
    const { program, idHeaders, maxRefused } = this.options
    do yield* env.sleep(msToUs(STEP_MS)).wait()
    while (runState.loadBalancer.next(program, nameOf(route), route.port) === undefined)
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

/**
 * Keeps the distinct routes that may change data. Routes without parameters come first, as they need no existing rows.
 */
function likely(routes: readonly Route[]): readonly Route[] {
  const rank = ({ method, path }: Route): number => METHODS.indexOf(method) + (path.includes(':') ? METHODS.length : 0)
  return [...new Map(routes.map(route => [nameOf(route), route])).values()]
    .filter(({ method, path }) => METHODS.includes(method) && !OPERATIONAL.test(path) && !path.includes('*'))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, MAX_CANDIDATES)
}

/** Tells whether a route does not exist. A handler may answer 404 too, so the body must be a router's standard text. */
const isMissingRoute = ({ method }: Route, outcome: Outcome): boolean =>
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

/** Makes an error whose cause is the JSON body of the response, which may list a validator's errors. */
function refusalOf(outcome: Outcome): Error {
  const error = new Error(outcomeText(outcome))
  try {
    return Object.assign(error, { cause: JSON.parse((outcome as Exclude<Outcome, string>).body) as unknown })
  } catch {
    return error
  }
}
