/**
 * Creates the replacements for Node's timers, clocks, network, files and so on for one process of a simulated service.
 * Its globals and built-in modules share these parts. The less common parts are created on first use.
 */
import type { Incarnation } from '../incarnation.ts'
import type { ModuleLoader } from '../modules/module-loader.ts'
import { clocksOf } from '../../../../simulator/api/node/clock.ts'
import { type RandomSource, randomSourceOf } from '../../../../simulator/api/node/random.ts'
import { mathOf, webcryptoOf } from './crypto.ts'
import { abortSignalOf, eventsOf, messagesOf } from './events.ts'
import { type FileModules, filesOf } from './fs/file-module.ts'
import { fetchOf } from './http/fetch.ts'
import { httpOf } from './http/http.ts'
import { type NetModule, netOf } from './net/net.ts'
import { tlsOf } from './net/tls.ts'
import { type Output, outputOf } from './output.ts'
import { processOf, type ProcessOptions } from './process.ts'
import { timersOf } from '../../../../simulator/api/node/timers.ts'
import { compressionStreamsOf, zlibOf } from './zlib.ts'

type Made<T extends (...given: never[]) => unknown> = ReturnType<T>

export interface Parts {
  readonly timers: Made<typeof timersOf>
  readonly clocks: Made<typeof clocksOf>
  readonly randomSource: RandomSource
  readonly output: Output
  readonly net: () => NetModule
  readonly tls: () => NetModule
  readonly http: () => Made<typeof httpOf>
  readonly fetch: () => typeof fetch
  readonly files: () => FileModules
  readonly zlib: () => Readonly<Record<string, unknown>>
  readonly loader: () => ModuleLoader
  readonly process: NodeJS.Process
  readonly webcrypto: Made<typeof webcryptoOf>
  /** Replacements that are installed as globals under these names. */
  readonly globals: Readonly<Record<string, unknown>>
}

export interface PartsOptions extends ProcessOptions {
  readonly loader: () => ModuleLoader
  /** Returns the service's version of a built-in module. */
  readonly builtin: (name: string) => unknown
}

/** Calls the function once, when the value is first needed. */
export function lazy<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined
  return () => (made ??= { value: make() }).value
}

export function partsOf(incarnation: Incarnation, options: PartsOptions): Parts {
  const timers = timersOf(incarnation)
  const ownTimers = incarnation.programTimers.forNode(timers.globals)
  const clocks = clocksOf(incarnation.env)
  const randomSource = { ...randomSourceOf(incarnation), onUuid: incarnation.surroundings.generatedUuid }
  const output = outputOf(incarnation, clocks)
  const net = lazy(() => netOf(incarnation, ownTimers))
  const tls = lazy(() => tlsOf(incarnation, ownTimers))
  const http = lazy(() =>
    httpOf(incarnation, ownTimers, {
      plain: given => net().connect(given),
      secure: given => tls().connect(given),
    }),
  )
  const process = processOf(incarnation, { clocks, output, builtin: options.builtin }, options)
  const zlib = lazy(() => zlibOf(incarnation))
  const clone: typeof structuredClone = (...given) => clocks.withOwnDates(structuredClone(...given))
  incarnation.flush = output.flush
  return {
    timers,
    clocks,
    randomSource,
    output,
    net,
    tls,
    http,
    zlib,
    loader: options.loader,
    process,
    files: lazy(() => filesOf(incarnation, process.cwd, output, randomSource, clocks.withOwnDates)),
    webcrypto: webcryptoOf(incarnation, randomSource),
    globals: {
      ...timers.globals,
      ...eventsOf(clocks.performance.now),
      ...messagesOf(incarnation, clone),
      ...compressionStreamsOf(zlib),
      AbortSignal: abortSignalOf(ownTimers),
      Math: mathOf(randomSource),
      structuredClone: clone,
    },
    fetch: lazy(() => fetchOf(incarnation, ownTimers, http())),
  }
}
