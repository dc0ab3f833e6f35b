/**
 * Provides Node's built-in modules to a service that runs inside the simulation. Modules that only compute are passed
 * through. Modules that use time, randomness or I/O are replaced. The others load, but throw when they are used.
 */
import { createRequire } from 'node:module'
import type { Incarnation } from '../incarnation.ts'
import { contextsOf } from './contexts.ts'
import type { Parts } from './parts.ts'
import { refusedModule, withRefusals } from './refused-module.ts'
import { replacedModules } from './replaced-modules.ts'
import { withoutWarnings } from './without-warnings.ts'

const real = createRequire(import.meta.url)

/** These modules only compute, or work on streams that the caller supplies. */
const PURE: ReadonlySet<string> = new Set([
  '_http_common',
  '_http_incoming',
  '_http_outgoing',
  '_stream_duplex',
  '_stream_passthrough',
  '_stream_readable',
  '_stream_transform',
  '_stream_writable',
  'assert',
  'assert/strict',
  'buffer',
  'events',
  'punycode',
  'querystring',
  'readline',
  'readline/promises',
  'stream',
  'stream/consumers',
  'stream/promises',
  'stream/web',
  'string_decoder',
  'util/types',
])

const RUN_ALONE = 'run that program beside the service (`services` in the definition), or give a stub for the module'

/** Modules that are refused on use, with what the user can do instead. */
export const REFUSED: ReadonlyMap<string, string | undefined> = new Map([
  ['_stream_wrap', undefined],
  ['child_process', RUN_ALONE],
  ['cluster', "name the workers' program as `entry`, and set `instances` in the definition of the service"],
  ['domain', undefined],
  ['http2', undefined],
  ['inspector', 'use `trial replay`, and look at the trace'],
  ['inspector/promises', 'use `trial replay`, and look at the trace'],
  ['repl', undefined],
  ['ffi', undefined],
  ['sea', undefined],
  ['test', undefined],
  ['test/reporters', undefined],
  ['trace_events', undefined],
  ['wasi', undefined],
])

/** These members of refused modules work, because libraries use them to detect their environment. */
const ANSWERS: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  cluster: {
    isMaster: true,
    isPrimary: true,
    isWorker: false,
    workers: {},
    on() {},
    once() {},
    setupPrimary() {},
    setupMaster() {},
  },
  domain: { active: null },
  inspector: { url: () => undefined, close() {} },
  sea: { isSea: () => false },
  trace_events: { getEnabledCategories: () => undefined },
}

/** Loads a real module quietly. Some modules warn on loading, and some cannot be loaded in a worker thread. */
function exportsOf(name: string): Readonly<Record<string, unknown>> {
  try {
    return withoutWarnings(() => real(`node:${name}`)) as Readonly<Record<string, unknown>>
  } catch (error) {
    if (isUnknown(error)) throw error
    return {}
  }
}

/** The set of built-in modules differs between versions of Node. */
const isUnknown = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ERR_UNKNOWN_BUILTIN_MODULE'

export function builtinsOf(incarnation: Incarnation, parts: Parts, sqlite: () => unknown): (name: string) => unknown {
  const replaced = { ...replacedModules(incarnation, parts), ...contextsOf(incarnation, parts) }
  const loaded = new Map<string, unknown>()
  const load = (name: string): unknown => {
    // The simulation offers `node:sqlite` even on versions of Node that lack it.
    if (name === 'sqlite') return sqlite()
    const make = replaced[name]
    // These two are complete, and would otherwise get members that only the host has.
    if (name === 'process' || name === 'constants') return make!()
    if (make !== undefined) return withRefusals(incarnation, name, exportsOf(name), make())
    if (PURE.has(name)) return exportsOf(name)
    if (!REFUSED.has(name)) throw new Error(`No such built-in module: node:${name}`)
    return refusedModule(incarnation, name, exportsOf(name), ANSWERS[name], REFUSED.get(name))
  }
  return name => {
    if (!loaded.has(name)) loaded.set(name, load(name))
    return loaded.get(name)
  }
}
