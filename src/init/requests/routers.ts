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
  [
    /\/express\w*\/lib\/application\.js$/,
    /fn\.emit\('mount', this\)/,
    `${ROUTERS}.apps.set(router.stack.at(-1), fn);$&`,
  ],
  [/\/find-my-way\/index\.js$/, /\.on = function on \(method, path.*\{/, `$&${ROUTERS}.add(method, path);`],
  [
    /\/(?:@koa\/|koa-)router\/.*\.m?js$/,
    /dispatch\w*\.router = this|return Object\.assign\(dispatch\w*, \{ router: this/,
    `${ROUTERS}.koa.add(this);$&`,
  ],
  [/\/koa-mount\/index\.js$/, /module\.exports = mount/, `module.exports = ${ROUTERS}.followKoaMount(mount)`],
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
  /** The Express applications that are mounted in others, by the layer that leads there. */
  readonly apps = new Map<Foreign, Foreign>()
  readonly koa = new Set<Foreign>()
  /** What koa-mount has mounted, by the middleware that it has returned. */
  private readonly koaMounts = new Map<Foreign, { readonly prefix: string; readonly mounted: Foreign }>()
  private readonly added: Route[] = []

  add(methods: unknown, paths: unknown): void {
    this.added.push(...routesOf(methods, paths))
  }

  followKoaMount(mount: (...given: Foreign[]) => Foreign): typeof mount {
    return (...given) => {
      const middleware = mount(...given)
      const [prefix, mounted] = typeof given[0] === 'string' ? given : ['', given[0]]
      if (middleware !== mounted) this.koaMounts.set(middleware, { prefix, mounted })
      return middleware
    }
  }

  get routes(): readonly Route[] {
    const ofKoa = [...this.koa].flatMap(router =>
      this.koaPrefixesOf(middleware => middleware.router === router, 0).flatMap(prefix =>
        router.stack.flatMap((one: Foreign) =>
          routesOf(
            one.methods,
            textsIn(one.path).map(path => `${prefix}/${path}`),
          ),
        ),
      ),
    )
    const ofExpress = [...this.layers.keys()].flatMap(layer =>
      layer.route?.methods === undefined ? [] : routesOf(Object.keys(layer.route.methods), this.pathsOf(layer, 0)),
    )
    return [...this.added, ...ofKoa, ...ofExpress]
  }

  /** A router may be mounted in several places, and at a list of paths. */
  private pathsOf(layer: Foreign, depth: number): readonly string[] {
    const leadsToIt = (mount: Foreign) => routerOf(this.apps.get(mount) ?? mount.handle)?.stack?.includes?.(layer)
    const mounts = depth > MAX_DEPTH ? [] : [...this.layers.keys()].filter(leadsToIt)
    const prefixes = mounts.length === 0 ? [''] : mounts.flatMap(mount => this.pathsOf(mount, depth + 1))
    return prefixes.flatMap(prefix => textsIn(this.layers.get(layer)).map(path => `${prefix}/${path}`))
  }

  private koaPrefixesOf(isMeant: (middleware: Foreign) => boolean, depth: number): readonly string[] {
    const mounts = [...this.koaMounts].filter(([, { mounted }]) => [mounted.middleware ?? mounted].flat().some(isMeant))
    if (mounts.length === 0 || depth > MAX_DEPTH) return ['']
    return mounts.flatMap(([middleware, { prefix }]) =>
      this.koaPrefixesOf(one => one === middleware, depth + 1).map(outer => `${outer}/${prefix}`),
    )
  }
}

const MAX_DEPTH = 8

/** An application has its router in `router`, but Express 4 has it in `_router`, and throws at the other name. */
const routerOf = (handler: Foreign): Foreign =>
  handler?.set === undefined ? handler : handler.lazyrouter === undefined ? handler.router : handler._router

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
