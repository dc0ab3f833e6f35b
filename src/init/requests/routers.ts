/**
 * Finds the HTTP routes of a simulated service for `trial init`, by instrumenting its router: Express, find-my-way
 * (Fastify, Restify), @koa/router or Hono. NestJS uses one of the first two. If the router is unknown, the routes are
 * guessed from the source code.
 */
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, type Expression, isComparison, isOperation, stringsAmong } from '../parsers/code/syntax.ts'
import type { Foreign } from '../records/complaints.ts'
import { WATCHER } from '../records/instrument.ts'

/** The global by which rewritten packages find `Routers`. */
export const ROUTERS = '$trialRouters'

export interface Route {
  readonly method: string
  /** The path has `:name` for each parameter. */
  readonly path: string
}

/** Each entry has a pattern for a router's file, a pattern for code in it, and the replacement (`$&` is the match). */
const REWRITES: readonly (readonly [RegExp, RegExp, string])[] = [
  [
    /\/(?:express\w*\/lib\/router|router\/lib)\/layer\.js$/,
    /this\.handle = fn/,
    `${ROUTERS}.layers.set(this, path);$&`,
  ],
  [/\/find-my-way\/index\.js$/, /\.on = function on \(method, path.*\{/, `$&${ROUTERS}.add(method, path);`],
  [/\/(?:@koa\/|koa-)router\/.*\.m?js$/, /dispatch\w*\.router = this/, `${ROUTERS}.koa.add(this);$&`],
  [/\/hono\/dist\/(?:cjs\/)?hono-base\.js$/, /this\.routes\.push\(r\)/, `${ROUTERS}.add(r.method, r.path);$&`],
  // Fastify's response names only the first validation error, without its field, so the errors are captured here.
  [
    /\/fastify\/lib\/validation\.js$/,
    /function wrapValidationError \(result, dataVar.*\{/,
    `$&if (dataVar === 'body') ${WATCHER}.caught({ errors: result });`,
  ],
]

export function routerRewriterOf(file: string): ((source: string) => string) | undefined {
  const [, place, code] = REWRITES.find(([files]) => files.test(file.replaceAll('\\', '/'))) ?? []
  // `$t` has no special meaning in a replacement string, so `$trialRouters` needs no escaping.
  return place && (source => source.replace(place, code!))
}

/** Collects the routes that one process of the service registers. */
export class Routers {
  /** The layers of Express, each with its path. */
  readonly layers = new Map<Foreign, unknown>()
  readonly koa = new Set<Foreign>()
  private readonly added: Route[] = []

  add(methods: unknown, paths: unknown): void {
    this.added.push(...routesOf(methods, paths))
  }

  get routes(): readonly Route[] {
    const ofKoa = [...this.koa].flatMap(({ stack }) => stack.flatMap((one: Foreign) => routesOf(one.methods, one.path)))
    const ofExpress = [...this.layers.keys()].flatMap(layer =>
      layer.route?.methods === undefined ? [] : routesOf(Object.keys(layer.route.methods), this.pathsOf(layer, 0)),
    )
    return [...this.added, ...ofKoa, ...ofExpress]
  }

  /** A router may be mounted in several places, and at a list of paths. */
  private pathsOf(layer: Foreign, depth: number): readonly string[] {
    const mounts = depth > 8 ? [] : [...this.layers.keys()].filter(({ handle }) => handle?.stack?.includes?.(layer))
    const prefixes = mounts.length === 0 ? [''] : mounts.flatMap(mount => this.pathsOf(mount, depth + 1))
    return prefixes.flatMap(prefix => textsIn(this.layers.get(layer)).map(path => `${prefix}/${path}`))
  }
}

const textsIn = (given: unknown): readonly string[] => [given].flat().filter(one => typeof one === 'string')

const routesOf = (methods: unknown, paths: unknown): readonly Route[] =>
  textsIn(methods).flatMap(method =>
    textsIn(paths).map(path => ({
      method: method.toUpperCase(),
      path: `/${path}/`.replace(/\/+/g, '/').replace(/(.)\/$/, '$1'),
    })),
  )

const PATH = /^(?:POST )?(\/[\w/:.-]*)$/

const pathsIn = (given: Expression | undefined): readonly string[] =>
  stringsAmong([given]).flatMap(text => PATH.exec(text)?.[1] ?? [])

/** Guesses the routes from the source code. `POST /` is always included, for a server that ignores the path. */
export function routesIn(code: ProgramCode): readonly Route[] {
  const compared = code.expressions.flatMap(one => {
    const [subject, other] =
      calleeOf(one) === 'startsWith' ? [one.of!.of, one.items[0]] : isComparison(one) ? one.items : []
    // A `case` of a switch counts whatever it is compared with, since that value may be computed.
    return isOperation(one, '==') || /url|path/i.test(subject?.text ?? '') ? pathsIn(other) : []
  })
  return [
    ...code.callsOf('post', 'put', 'patch', 'delete').flatMap(call => routesOf(calleeOf(call), pathsIn(call.items[0]))),
    ...routesOf(['POST', ...(code.strings.includes('PUT') ? ['PUT'] : [])], compared),
    { method: 'POST', path: '/' },
  ]
}

/** Returns the path, or its constant beginning, of each call to one of these methods. */
const declaredPaths = (code: ProgramCode, ...methods: readonly string[]): readonly string[] =>
  stringsAmong(
    code.callsOf(...methods).map(({ items: [path] }) => (isOperation(path, '+') ? path!.items[0] : path)),
  ).filter(path => path.startsWith('/'))

export const hasRoute = (code: ProgramCode): boolean =>
  declaredPaths(code, 'post', 'put', 'patch', 'delete').length + code.callsOf('Post', 'Put', 'Patch', 'Delete').length >
    0 || code.strings.includes('POST')

/** A parameter, written as `:name` or `{id}`, matches any segment. */
export function isSameRoute(one: Route, other: Route): boolean {
  const segmentsOf = ({ path }: Route): readonly string[] => path.split('?')[0]!.split('/').filter(Boolean)
  const own = segmentsOf(one)
  const others = segmentsOf(other)
  const matches = (segment: string, at: number): boolean => segment === others[at] || /[:{]/.test(segment + others[at])
  return one.method === other.method && own.length === others.length && own.every(matches)
}
