/**
 * Spares an incarnation the work that some packages do when they load, where the service cannot tell the difference.
 * For MongoDB's driver that is much of its start.
 */
import { withSlashes } from '../../../../base/native-path.ts'

/** Pure functions that unpack tables of Unicode and are seldom called, with the packages that only call them. */
const TABLES: ReadonlyMap<string, RegExp> = new Map([
  ['tr46', /\/node_modules\/whatwg-url\/lib\/url-state-machine\.js$/],
  ['@mongodb-js/saslprep', /\/node_modules\/mongodb\/lib\/cmap\/auth\/scram\.js$/],
])

export const loadsLazily = (id: string, from: string): boolean => TABLES.get(id)?.test(withSlashes(from)) === true

/** Exports that load when the first of them is read. */
export function lazyExports(load: () => unknown): object {
  let loaded: unknown
  return new Proxy({}, { get: (_, name): unknown => Reflect.get((loaded ??= load()) as object, name) })
}

const BSON = /\/node_modules\/bson\/lib\/bson\.cjs$/
/** The module that exports `scratchBuffer`. */
export const SCRATCH_MODULE = 'kafka-trial:scratch'
let scratch = Buffer.alloc(0)

export const scratchBuffer = (size: number): Buffer =>
  scratch.length === size ? scratch : (scratch = Buffer.alloc(size))

/** `bson` serializes into 17 MiB and copies the result out in the same call, so all incarnations can share them. */
export function withSharedScratch(file: string, source: string): string {
  if (!BSON.test(withSlashes(file))) return source
  return source.replace(/(?<=^let buffer = )ByteUtils\.allocate(?=\(MAXSIZE\);)/m, `require('${SCRATCH_MODULE}')`)
}
