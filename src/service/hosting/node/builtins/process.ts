/**
 * Builds the `process` object of a simulated service. Every property is defined here, so that nothing falls through to
 * the real process, which belongs to the harness.
 */
import util, { format } from 'node:util'
import { decodeLeniently } from '../../../../base/files/file-text.ts'
import { noteGiven, noteVariable, readForService } from '../../env-files.ts'
import type { Incarnation } from '../incarnation.ts'
import type { Surroundings } from '../../runtime.ts'
import type { clocksOf } from '../../../../simulator/api/node/clock.ts'
import { OS_CONSTANTS as constants } from './linux-constants.ts'
import type { Output } from './output.ts'
import { refuse } from './refuse.ts'
import { fileError, systemError } from './system-error.ts'
import { validateFunction, withCode } from '../../../../simulator/api/node/validate.ts'

const PID = 4242
const MEMORY = { rss: 2 ** 26, heapTotal: 2 ** 25, heapUsed: 2 ** 24, external: 2 ** 20, arrayBuffers: 2 ** 16 }
const LIMIT = 2 ** 30
const NO_TIME = { user: 0, system: 0 }
const USER = 1_000
const NODE = '/usr/local/bin/node'

/** These properties are copied from the real process. */
const SHARED = ['version', 'versions', 'features', 'allowedNodeEnvironmentFlags'] as const
/** These functions are refused, because they would change or expose the real process. */
const REFUSED = [
  'binding',
  '_linkedBinding',
  'dlopen',
  'execve',
  'initgroups',
  'setgroups',
  '_debugProcess',
  '_debugEnd',
]

export interface ProcessOptions {
  readonly entry: string
  readonly args: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly folder: string
}

export interface ProcessParts {
  readonly clocks: ReturnType<typeof clocksOf>
  readonly output: Output
  /** Returns the service's version of a built-in module. */
  readonly builtin: (name: string) => unknown
}

export function processOf(incarnation: Incarnation, parts: ProcessParts, options: ProcessOptions): NodeJS.Process {
  const { signals } = incarnation
  const properties = {
    ...identityOf(incarnation, parts, options),
    ...controlsOf(incarnation, parts),
    ...metricsOf(parts),
  }
  for (const name of SHARED) Object.assign(properties, { [name]: process[name] })
  for (const name of REFUSED) Object.assign(properties, { [name]: () => refuse(incarnation, `process.${name}`) })
  Object.defineProperties(signals, Object.getOwnPropertyDescriptors(properties))
  Object.defineProperties(signals, {
    exitCode: {
      enumerable: true,
      get: () => incarnation.exitCode,
      set(code: number | string | undefined) {
        if (code !== undefined && code !== null && (code === '' || !Number.isInteger(Number(code))))
          throw Object.assign(new TypeError(`The "code" argument must be an integer. Received ${format(code)}`), {
            code: typeof code === 'number' ? 'ERR_OUT_OF_RANGE' : 'ERR_INVALID_ARG_TYPE',
          })
        incarnation.exitCode = code === undefined || code === null ? undefined : Number(code)
      },
    },
    _exiting: { get: () => incarnation.isExiting },
    // Libraries detect Node by this tag.
    [Symbol.toStringTag]: { value: 'process' },
  })
  return signals as unknown as NodeJS.Process
}

function identityOf({ surroundings, mounts }: Incarnation, { output, builtin }: ProcessParts, options: ProcessOptions) {
  let folder = mounts.seen(options.folder)
  const entry = mounts.seen(options.entry)
  noteGiven([...Object.values(options.environment), ...options.args], options.folder)
  const given = Object.entries(options.environment).map(([name, value]) => [name, mounts.given(value)])
  const usual = { NODE_ENV: 'production', HOSTNAME: surroundings.env.node }
  const env = environmentOf({ ...usual, ...Object.fromEntries(given) }, surroundings.readsVariable)
  return {
    env,
    pid: PID,
    ppid: 1,
    title: 'node',
    arch: 'x64',
    platform: 'linux',
    argv: [NODE, entry, ...options.args.map(mounts.given)],
    argv0: 'node',
    execArgv: [],
    execPath: NODE,
    release: { name: 'node' },
    config: { target_defaults: {}, variables: { host_arch: 'x64', target_arch: 'x64' } },
    debugPort: 9229,
    cwd: () => folder,
    chdir: (to: string) => void (folder = mounts.resolve(folder, to)),
    umask: () => 0o022,
    getuid: () => USER,
    geteuid: () => USER,
    getgid: () => USER,
    getegid: () => USER,
    getgroups: () => [USER],
    setuid() {},
    seteuid() {},
    setgid() {},
    setegid() {},
    loadEnvFile(file = '.env') {
      const path = mounts.existing(mounts.resolve(folder, file))
      if (path === undefined) throw fileError('ENOENT', 'open', file)
      const found = util.parseEnv(decodeLeniently(readForService(path, true))) as Record<string, string>
      for (const [name, value] of Object.entries(found)) env[name] ??= value
    },
    stdout: output.stdout,
    stderr: output.stderr,
    stdin: output.stdin,
    openStdin: () => output.stdin,
    connected: false,
    send: undefined,
    domain: null,
    moduleLoadList: [],
    getBuiltinModule: (name: string) => builtin(name.replace(/^node:/, '')),
    report: { getReport: () => ({ header: {}, sharedObjects: [] }), writeReport: () => '' },
  }
}

/** Builds `process.env`, which converts assigned values to strings as Node does, and reports reads to the trial. */
function environmentOf(given: Record<string, string>, reads: Surroundings['readsVariable']): Record<string, string> {
  const noted = (name: string | symbol, value: unknown): string => {
    const text = String(value)
    noteVariable(String(name), text)
    return text
  }
  const get = (target: Record<string, string>, name: string | symbol): unknown => {
    if (typeof name === 'string') reads?.(name, Object.hasOwn(target, name))
    return Reflect.get(target, name)
  }
  return new Proxy(given, {
    ...(reads === undefined ? {} : { get }),
    set: (target, name, value) => Reflect.set(target, name, noted(name, value)),
    defineProperty: (target, name, { value, ...rest }) =>
      Reflect.defineProperty(target, name, { ...rest, value: noted(name, value) }),
  })
}

function controlsOf(incarnation: Incarnation, { output }: ProcessParts) {
  return {
    exit: (code?: number | string | null): never => incarnation.exit(code),
    reallyExit: (code?: number): never => incarnation.exit(code),
    abort: (): never => incarnation.die('aborted'),
    kill(pid: number, signal: string | number = 'SIGTERM'): boolean {
      incarnation.requireAlive()
      if (typeof signal === 'string' && signal !== '' && !(signal in constants.signals))
        throw withCode('ERR_UNKNOWN_SIGNAL', new TypeError(`Unknown signal: ${signal}`))
      if (Math.abs(pid) !== PID && pid !== 0) throw systemError('ESRCH', 'kill')
      if (signal !== 0) incarnation.kill(typeof signal === 'number' ? signalOf(signal) : signal)
      return true
    },
    nextTick(code: (...given: readonly unknown[]) => void, ...given: readonly unknown[]): void {
      validateFunction(code)
      process.nextTick(guarded(incarnation, code), ...given)
    },
    emitWarning: (warning: string | Error, ...given: readonly unknown[]) => warn(incarnation, output, warning, given),
    setUncaughtExceptionCaptureCallback: (code: ((error: unknown) => void) | null) => void (incarnation.capture = code),
    hasUncaughtExceptionCaptureCallback: () => incarnation.capture !== null,
    setSourceMapsEnabled() {},
    sourceMapsEnabled: false,
    ref: (handle: { ref?(): void }) => handle.ref?.(),
    unref: (handle: { unref?(): void }) => handle.unref?.(),
    finalization: { register() {}, registerBeforeExit() {}, unregister() {} },
  }
}

function signalOf(number: number): string {
  const found = Object.entries(constants.signals).find(([, value]) => value === number)
  if (found === undefined) throw systemError('EINVAL', 'kill')
  return found[0]
}

function metricsOf({ clocks: { hrtime, uptime } }: ProcessParts) {
  return {
    hrtime,
    uptime,
    memoryUsage: Object.assign(() => ({ ...MEMORY }), { rss: () => MEMORY.rss }),
    constrainedMemory: () => LIMIT,
    availableMemory: () => LIMIT - MEMORY.rss,
    cpuUsage: () => ({ ...NO_TIME }),
    threadCpuUsage: () => ({ ...NO_TIME }),
    resourceUsage: () => ({ userCPUTime: 0, systemCPUTime: 0, maxRSS: MEMORY.rss / 1_024 }),
    getActiveResourcesInfo: () => [],
    _getActiveHandles: () => [],
    _getActiveRequests: () => [],
  }
}

/** Wraps a callback so that it is skipped once the process has ended, and its errors are uncaught exceptions. */
export const guarded =
  <T extends readonly unknown[]>(incarnation: Incarnation, code: (...given: T) => void) =>
  (...given: T): void => {
    if (incarnation.isOver) return
    try {
      code(...given)
    } catch (error) {
      incarnation.fail(error)
    }
  }

function warn(
  incarnation: Incarnation,
  { stderr }: Output,
  warning: string | Error,
  [type, code]: readonly unknown[],
): void {
  const options = (typeof type === 'object' && type !== null ? type : { type, code }) as Record<string, unknown>
  const error = typeof warning === 'string' ? new Error(warning) : warning
  if (typeof warning === 'string') error.name = typeof options['type'] === 'string' ? options['type'] : 'Warning'
  if (typeof options['code'] === 'string') Object.assign(error, { code: options['code'] })
  stderr.write(`(node:${PID}) ${format(`${error.name}: ${error.message}`)}\n`)
  process.nextTick(guarded(incarnation, () => void incarnation.signals.emit('warning', error)))
}
