/**
 * Speeds up restarts of a simulated service by making `ajv` compile JSON schemas lazily. Packages such as fastify and
 * `@platformatic/kafka` compile many schemas at start-up, and use few of them. A schema that an earlier process has
 * compiled is known to be valid, so its compilation can wait until its validator is used.
 */
import { withSlashes } from '../../../../base/files/native-path.ts'

type Validate = (...given: readonly unknown[]) => unknown

interface SchemaEnv {
  readonly validate?: Validate
}

/** The members of the class in `ajv/dist/core.js` (version 8) that this file uses. */
interface Ajv {
  readonly opts: object
  logger: object
  compile(schema: unknown, isMeta?: boolean): Validate
  _addSchema(schema: unknown, isMeta?: boolean, baseId?: string, validates?: boolean): SchemaEnv
  _compileSchemaEnv(env: SchemaEnv): Validate
}

const FILE = /\/node_modules\/ajv\/dist\/core\.js$/

export class KnownSchemas {
  private readonly known = new Set<string>()

  /** Patches the class that this process has just loaded, if the file is ajv's core.js. */
  speedUp(file: string, exported: unknown): void {
    if (!FILE.test(withSlashes(file))) return
    const { prototype } = (exported as { readonly default?: { readonly prototype?: Ajv } }).default ?? {}
    const isKnown = ['compile', '_addSchema', '_compileSchemaEnv'].every(
      name => typeof prototype?.[name as keyof Ajv] === 'function',
    )
    if (prototype === undefined || !isKnown) return
    const { known } = this
    const compile = prototype.compile
    prototype.compile = function (this: Ajv, schema, isMeta) {
      const text = textOf([schema, isMeta, simpleOptions(this.opts)])
      if (text === undefined || !known.has(text)) {
        const { logger } = this
        let hasLogged = false
        this.logger = new Proxy(logger, {
          get(target, name) {
            hasLogged = true
            const value: unknown = Reflect.get(target, name)
            return typeof value === 'function' ? (value.bind(target) as unknown) : value
          },
        })
        try {
          const validate = compile.call(this, schema, isMeta)
          // A schema that logs a warning is never deferred, because every process must log the same lines.
          if (text !== undefined && !hasLogged) known.add(text)
          return validate
        } finally {
          this.logger = logger
        }
      }
      const env = this._addSchema(schema, isMeta, undefined, false)
      return env.validate ?? whenCalled(() => env.validate ?? this._compileSchemaEnv(env))
    }
  }
}

/** Picks the primitive options, which decide what a schema may contain. */
const simpleOptions = (options: object): readonly unknown[] =>
  Object.entries(options).filter(([, value]) => typeof value !== 'object')

/** Returns a cache key, or undefined for a circular schema. */
function textOf(value: unknown): string | undefined {
  try {
    return JSON.stringify(value, (_, one: unknown) =>
      typeof one === 'bigint' || typeof one === 'function' ? String(one) : one,
    )
  } catch {
    return undefined
  }
}

/** Returns a validator that is compiled on its first call or property access, such as a read of `errors`. */
function whenCalled(make: () => Validate): Validate {
  let made: Validate | undefined
  const real = (): Validate => (made ??= make())
  return new Proxy(function validate() {} as Validate, {
    apply: (_, self, given) => Reflect.apply(real(), self, given) as unknown,
    get: (_, name) => Reflect.get(real(), name) as unknown,
    has: (_, name) => name in real(),
    set: (_, name, value) => Reflect.set(real(), name, value),
  })
}
