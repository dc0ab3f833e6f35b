/**
 * Speeds up the start of a simulated service by skipping work that some packages do on loading, where the service
 * cannot tell the difference. This work is much of the start-up time of MongoDB's driver.
 */
import { withSlashes } from '../../../../base/files/native-path.ts'

/** These packages unpack Unicode tables on loading but are seldom used. Each may load lazily for the given file. */
const TABLES: ReadonlyMap<string, RegExp> = new Map([
  ['tr46', /\/node_modules\/whatwg-url\/lib\/url-state-machine\.js$/],
  ['@mongodb-js/saslprep', /\/node_modules\/mongodb\/lib\/cmap\/auth\/scram\.js$/],
])

export const loadsLazily = (id: string, from: string): boolean => TABLES.get(id)?.test(withSlashes(from)) === true

/** Returns exports that load their module on the first property read. */
export function lazyExports(load: () => unknown): object {
  let loaded: unknown
  return new Proxy({}, { get: (_, name): unknown => Reflect.get((loaded ??= load()) as object, name) })
}

const BSON = /\/node_modules\/bson\/lib\/bson\.cjs$/
/** The name of the virtual module that exports `scratchBuffer`. */
export const SCRATCH_MODULE = 'kafka-trial:scratch'
let scratch = Buffer.alloc(0)

export const scratchBuffer = (size: number): Buffer =>
  scratch.length === size ? scratch : (scratch = Buffer.alloc(size))

/** Makes all processes share the 17 MiB buffer of `bson`, which copies each result out within the same call. */
export function withSharedScratch(file: string, source: string): string {
  if (!BSON.test(withSlashes(file))) return source
  return source.replace(/(?<=^let buffer = )ByteUtils\.allocate(?=\(MAXSIZE\);)/m, `require('${SCRATCH_MODULE}')`)
}
