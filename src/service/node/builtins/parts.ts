/** The replaced parts of Node for one life of a service. What few services use is made when it is first needed. */
import type { Life } from '../life.ts'
import type { ModuleLoader } from '../modules/module-loader.ts'
import { clocksOf } from './clock.ts'
import { type Chance, chanceOf, mathOf, webcryptoOf } from './crypto.ts'
import { abortSignalOf, eventsOf, messagesOf } from './events.ts'
import { type FileModules, filesOf } from './fs/file-module.ts'
import { fetchOf } from './http/fetch.ts'
import { httpOf } from './http/http.ts'
import { type NetModule, netOf } from './net/net.ts'
import { tlsOf } from './net/tls.ts'
import { type Output, outputOf } from './output.ts'
import { processOf, type ProcessOptions } from './process.ts'
import { timersOf } from './timers.ts'
import { compressionStreamsOf, zlibOf } from './zlib.ts'

type Made<T extends (...given: never[]) => unknown> = ReturnType<T>

export interface Parts {
  readonly timers: Made<typeof timersOf>
  readonly clocks: Made<typeof clocksOf>
  readonly chance: Chance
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
  /** What a service finds as globals only. */
  readonly globals: Readonly<Record<string, unknown>>
}

export interface PartsOptions extends ProcessOptions {
  readonly loader: () => ModuleLoader
  /** A module of Node by its name. */
  readonly builtin: (name: string) => unknown
}

/** Calls the function once, when the value is first needed. */
export function lazy<T>(make: () => T): () => T {
  let made: { readonly value: T } | undefined
  return () => (made ??= { value: make() }).value
}

export function partsOf(life: Life, options: PartsOptions): Parts {
  const timers = timersOf(life)
  const clocks = clocksOf(life.env)
  const chance = chanceOf(life)
  const output = outputOf(life, clocks)
  const net = lazy(() => netOf(life, timers.globals))
  const tls = lazy(() => tlsOf(life, timers.globals))
  const http = lazy(() =>
    httpOf(life, timers.globals, {
      plain: given => net().connect(given),
      secure: given => tls().connect(given),
    }),
  )
  const process = processOf(life, { clocks, output, builtin: options.builtin }, options)
  const zlib = lazy(() => zlibOf(life))
  life.flush = output.flush
  return {
    timers,
    clocks,
    chance,
    output,
    net,
    tls,
    http,
    zlib,
    loader: options.loader,
    process,
    files: lazy(() => filesOf(life, process.cwd, output, chance)),
    webcrypto: webcryptoOf(life, chance),
    globals: {
      ...timers.globals,
      ...eventsOf(clocks.performance.now),
      ...messagesOf(life),
      ...compressionStreamsOf(zlib),
      AbortSignal: abortSignalOf(timers.globals),
      Math: mathOf(chance),
    },
    fetch: lazy(() => fetchOf(life, timers.globals, http())),
  }
}
