/**
 * Maps the names of built-in modules that use time, randomness, I/O or threads to factories for their simulated
 * versions. builtins.ts calls a factory when a service first loads the module.
 */
import * as realAsyncHooks from 'node:async_hooks'
import * as realChannels from 'node:diagnostics_channel'
import { builtinModules, createRequire, isBuiltin } from 'node:module'
import * as realPerfHooks from 'node:perf_hooks'
import * as realUtil from 'node:util'
import * as realWorkers from 'node:worker_threads'
import { constants as cryptoConstants } from 'node:crypto'
import { posix } from 'node:path'
import type { Incarnation } from '../incarnation.ts'
import type { ModuleLoader } from '../modules/module-loader.ts'
import { modulePaths } from '../modules/module-resolver.ts'
import { callable } from '../../../../simulator/api/node/callable.ts'
import { monitorEventLoopDelay, SilentObserver } from '../../../../simulator/api/node/clock.ts'
import { cryptoOf } from './crypto.ts'
import { dgramOf } from './net/dgram.ts'
import { dnsOf } from './net/dns.ts'
import { lazy, type Parts } from './parts.ts'
import { refusedModule } from './refused-module.ts'
import { FILE_CONSTANTS, OS_CONSTANTS } from './linux-constants.ts'
import { osOf } from './os.ts'
import { pathOfUrl, pathsOf, urlsOf } from './paths.ts'
import { SYSTEM_ERRORS } from './system-error.ts'

export type Modules = Readonly<Record<string, () => object>>

export function replacedModules(incarnation: Incarnation, parts: Parts): Modules {
  return {
    ...networkModules(incarnation, parts),
    ...timeModules(incarnation, parts),
    ...threadModules(incarnation, parts),
    ...linuxModules(parts),
  }
}

function linuxModules({ process: { cwd } }: Parts): Modules {
  const paths = lazy(() => pathsOf(cwd))
  const { dlopen, errno, priority, signals } = OS_CONSTANTS
  return {
    constants: () => ({ ...dlopen, ...errno, ...priority, ...signals, ...FILE_CONSTANTS, ...cryptoConstants }),
    path: () => paths().posix,
    'path/posix': () => paths().posix,
    'path/win32': () => paths().win32,
    url: () => urlsOf(cwd),
  }
}

function networkModules(incarnation: Incarnation, { net, tls, http, files }: Parts): Modules {
  const dns = lazy(() => dnsOf(incarnation))
  const client = () => {
    const { Agent, ClientRequest, globalAgent } = http().http
    return { Agent, ClientRequest, globalAgent }
  }
  return {
    _http_agent: client,
    _http_client: client,
    _http_server: () => http().http,
    _tls_common: tls,
    _tls_wrap: tls,
    dgram: () => dgramOf(incarnation),
    dns,
    'dns/promises': () => dns().promises,
    fs: () => files().fs,
    'fs/promises': () => files().promises,
    http: () => http().http,
    https: () => http().https,
    net,
    tls,
  }
}

function timeModules(
  incarnation: Incarnation,
  { clocks, timers, randomSource, webcrypto, output, process, zlib }: Parts,
): Modules {
  const { performance } = clocks
  const util = () => ({
    ...realUtil,
    ...SYSTEM_ERRORS,
    // Node's version would print its warning on the harness's output.
    deprecate: (code: object, text: string) => {
      let hasWarned = false
      const warn = (): void => {
        if (!hasWarned) process.emitWarning(text, 'DeprecationWarning')
        hasWarned = true
      }
      const called = {
        apply: (of: Function, self: unknown, given: unknown[]) => (warn(), Reflect.apply(of, self, given)),
      }
      return new Proxy(code as Function, called)
    },
    debuglog: () => Object.assign(() => {}, { enabled: false }),
    debug: () => Object.assign(() => {}, { enabled: false }),
  })
  return {
    console: () => output.console,
    crypto: () => cryptoOf(incarnation, randomSource, webcrypto),
    os: () => osOf(incarnation),
    perf_hooks: () => ({
      ...realPerfHooks,
      performance,
      PerformanceObserver: SilentObserver,
      monitorEventLoopDelay,
      eventLoopUtilization: performance.eventLoopUtilization,
      timerify: performance.timerify,
    }),
    process: () => process,
    sys: util,
    timers: () => ({ ...timers.globals, promises: timers.promises }),
    'timers/promises': () => timers.promises,
    util,
    zlib,
  }
}

function threadModules(incarnation: Incarnation, { loader, globals, process }: Parts): Modules {
  return {
    async_hooks: () => hooksOf(incarnation),
    diagnostics_channel: () => channelsOf(incarnation),
    module: () => moduleOf(loader(), process.cwd),
    tty: () =>
      refusedModule(incarnation, 'tty', createRequire(import.meta.url)('node:tty') as Record<string, unknown>, {
        isatty: () => false,
      }),
    worker_threads: () => workersOf(incarnation, globals, process),
  }
}

/** Builds `node:module`. Instrumentation libraries patch its methods, but only `_resolveFilename` takes effect. */
function moduleOf(loader: ModuleLoader, cwd: () => string): object {
  const near = (parent?: { readonly filename?: string }) => loader.createRequire(parent?.filename ?? `${cwd()}/`)
  class Module {
    readonly exports = {}
    readonly id: string
    filename: string | undefined = undefined

    constructor(id = '') {
      this.id = id
    }

    require(id: string): unknown {
      return near(this as { readonly filename?: string })(id)
    }
  }
  const resolveFilename = (id: string, parent?: object): string => near(parent).resolve(id)
  Object.defineProperty(Module, '_resolveFilename', {
    enumerable: true,
    configurable: true,
    get: () => loader.resolveFilename ?? resolveFilename,
    set(own: typeof resolveFilename) {
      loader.resolveFilename = own
    },
  })
  const VisibleModule = callable(Module)
  return Object.assign(VisibleModule, {
    Module: VisibleModule,
    builtinModules,
    createRequire(from: string | URL) {
      // Node's function throws for a name that is neither an absolute path nor the URL of a file.
      createRequire(String(from).startsWith('file:') ? pathOfUrl(from) : from)
      return loader.createRequire(from)
    },
    isBuiltin,
    _cache: loader.cache,
    _extensions: loader.extensions,
    _load: (id: string, parent?: object) => near(parent)(id),
    _nodeModulePaths: (folder: string) => modulePaths(folder, posix),
    enableCompileCache: () => ({ status: 3 }),
    findSourceMap: () => undefined,
    register() {},
    registerHooks: () => ({ deregister() {} }),
    setSourceMapsSupport() {},
    syncBuiltinESMExports() {},
  })
}

/** Builds `node:async_hooks`. Hooks are disabled on cleanup, or they would keep slowing down the whole thread. */
function hooksOf(incarnation: Incarnation) {
  incarnation.keepsContext = true
  class AsyncLocalStorage<T> extends realAsyncHooks.AsyncLocalStorage<T> {
    constructor(...given: readonly unknown[]) {
      super(...(given as []))
      incarnation.cleanups.push(() => this.disable())
    }
  }
  const createHook = (callbacks: realAsyncHooks.HookCallbacks): realAsyncHooks.AsyncHook => {
    const hook = realAsyncHooks.createHook(callbacks)
    incarnation.cleanups.push(() => void hook.disable())
    return hook
  }
  return { ...realAsyncHooks, AsyncLocalStorage, createHook }
}

let processes = 0

/** Builds `node:diagnostics_channel`. Channels are global to the thread, so each process gets a name prefix. */
function channelsOf(incarnation: Incarnation) {
  const prefix = `${incarnation.env.node}/${++processes}/`
  const own = (name: string | symbol) => (typeof name === 'string' ? prefix + name : name)
  const { channel, hasSubscribers, unsubscribe } = realChannels
  const tracing = Reflect.get(realChannels, 'tracingChannel') as (name: unknown) => object
  // Node retains a channel that has subscribers, which would keep all modules of the process in memory.
  const used = new Set<unknown>()
  incarnation.cleanups.push(() => used.forEach(silence))
  const named = (name: string | symbol): realChannels.Channel => {
    const found = channel(own(name))
    used.add(found)
    return found
  }
  return {
    ...realChannels,
    channel: named,
    hasSubscribers: (name: string | symbol) => hasSubscribers(own(name)),
    subscribe: (name: string | symbol, listener: realChannels.ChannelListener) => named(name).subscribe(listener),
    unsubscribe: (name: string | symbol, listener: realChannels.ChannelListener) => unsubscribe(own(name), listener),
    tracingChannel(name: unknown) {
      const channels = tracing(typeof name === 'string' ? own(name) : name)
      for (const event of ['start', 'end', 'asyncStart', 'asyncEnd', 'error']) used.add(Reflect.get(channels, event))
      return channels
    },
  }
}

/** Private fields are needed, because Node has no public way to list the subscribers of a channel. */
interface UsedChannel {
  readonly _subscribers?: readonly unknown[]
  readonly _stores?: ReadonlyMap<unknown, unknown>
  unsubscribe(listener: unknown): void
  unbindStore(store: unknown): void
}

function silence(used: unknown): void {
  const channel = used as UsedChannel
  for (const listener of channel._subscribers?.slice() ?? []) channel.unsubscribe(listener)
  channel._stores?.forEach((_, store) => channel.unbindStore(store))
}

function workersOf(incarnation: Incarnation, globals: Parts['globals'], process: NodeJS.Process) {
  const { BroadcastChannel, MessageChannel, MessagePort } = globals
  const shared = new Map<unknown, unknown>()
  const own = {
    BroadcastChannel,
    MessageChannel,
    MessagePort,
    SHARE_ENV: realWorkers.SHARE_ENV,
    isMainThread: true,
    parentPort: null,
    threadId: 0,
    workerData: null,
    resourceLimits: {},
    getEnvironmentData: (key: unknown) => shared.get(key),
    setEnvironmentData: (key: unknown, value: unknown) => void shared.set(key, value),
    markAsUntransferable() {},
    isMarkedAsUntransferable: () => false,
    receiveMessageOnPort: (port: { receive(): unknown }) => port.receive(),
    threadName: process.title,
  }
  const instead = 'let the service do that work in its own thread, or give a stub for the module'
  return refusedModule(incarnation, 'worker_threads', realWorkers as unknown as Record<string, unknown>, own, instead)
}
