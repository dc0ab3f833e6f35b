/**
 * Services compile JSON schemas when they start: @platformatic/kafka spends most of its start on it, with the package
 * `ajv`, and fastify does the same. Each incarnation compiles the schemas of the last one, and calls few of them. So a
 * schema that was compiled before is known to be right, and is only compiled when it is called.
 */
import { withSlashes } from '../../../../base/native-path.ts'

type Validate = (...given: readonly unknown[]) => unknown

interface SchemaEnv {
  readonly validate?: Validate
}

/** What is used of the class in `ajv/dist/core.js`, version 8. */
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

  /** Changes the class of this incarnation, if the file is that of `ajv`. */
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
          // Each incarnation must log the same.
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

/** Those that decide what schemas may contain. */
const simpleOptions = (options: object): readonly unknown[] =>
  Object.entries(options).filter(([, value]) => typeof value !== 'object')

/** Undefined: the schema contains itself. */
function textOf(value: unknown): string | undefined {
  try {
    return JSON.stringify(value, (_, one: unknown) =>
      typeof one === 'bigint' || typeof one === 'function' ? String(one) : one,
    )
  } catch {
    return undefined
  }
}

/** A function that is made when it is called, or when one of its properties is read, such as `errors`. */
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
