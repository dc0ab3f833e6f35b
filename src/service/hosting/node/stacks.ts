/**
 * Formats and inspects the stack traces of a simulated service. Stacks end up in its logs and records, so they must be
 * the same in every clone, with and without a trace, and on every version of Node. They therefore have only the
 * service's own frames, with the paths that it sees.
 */
import { isAbsolute } from 'node:path'
import { findFilesWith, isUserPath, userPlace } from '../../../../workloads/user/scripts/user-place.ts'
import type { CodeMap } from './modules/code-map.ts'
import type { Mounts } from './mounts.ts'

const MAX_CALLS = 12
/** Node's default for `Error.stackTraceLimit`. */
const DEFAULT_LIMIT = 10
/** V8 cuts a stack before the frames of Node and the harness can be removed, so it records this many more. */
const HIDDEN_CALLS = 200
/** This depth is enough for a chain of modules that load one another. */
const MAX_LOADING_CALLS = 100

/** The files that services have loaded, with their source mappings. */
const files = new Map<string, CodeMap | undefined>()

/** Registers a file of a service, so that its frames appear in stacks. */
export const showInStacks = (file: string, map?: CodeMap): void => void files.set(file, map)

export const loadedFileCount = (): number => files.size

/** Returns the frames of the callers of `to`, innermost first. */
export function callsOf(to: Function, limit = MAX_CALLS): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  Object.assign(Error, { prepareStackTrace: (_: Error, calls: unknown) => calls, stackTraceLimit: limit })
  try {
    Error.captureStackTrace(holder, to)
    // The stack is a text if this interrupts the formatting of another, as the search for an endless loop may.
    return Array.isArray(holder.stack) ? holder.stack : []
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  }
}

/** Returns the innermost file of a service on the stack. */
export const callingFile = (): string | undefined =>
  callsOf(callingFile)
    .map(call => call.getFileName() ?? '')
    .find(file => files.has(file))

/** Returns the stack frames in files of services, innermost first. */
export const serviceCalls = (): readonly { readonly file: string; readonly catches: () => boolean }[] =>
  callsOf(serviceCalls, MAX_LOADING_CALLS).flatMap(call => {
    const file = call.getFileName() ?? ''
    const map = files.get(file)
    return map === undefined || call.isAsync() ? [] : [{ file, catches: () => map.catchesAt(call.getPosition()) }]
  })

/** Maps a frame of compiled code to its line and column in the source. */
export function inSource(call: NodeJS.CallSite): NodeJS.CallSite {
  const place = files.get(call.getFileName() ?? '')?.placeOf(call.getPosition())
  if (place === undefined) return call
  return withMethods(call, {
    getLineNumber: () => place.line,
    getColumnNumber: () => place.column,
    toString: () => String(call).replace(/:\d+:\d+(?=\)?$)/, `:${place.line}:${place.column}`),
  })
}

const withMethods = (call: NodeJS.CallSite, own: object): NodeJS.CallSite =>
  new Proxy(call, {
    get(_, name) {
      const value: unknown = Reflect.get(Object.hasOwn(own, name) ? own : call, name)
      return typeof value === 'function' ? (value.bind(call) as unknown) : value
    },
  })

/** Tells whether the service called this function directly, rather than the harness on its behalf. */
export function isCalledByService(called: Function): boolean {
  const call = callsOf(called).find(one => one.isEval() || Boolean(one.getFileName()))
  return call !== undefined && (call.isEval() || files.has(call.getFileName()!))
}

/** Groups: the folder of the innermost package in a path, and its name. */
const IN_PACKAGE = /^(.*[/\\]node_modules[/\\]((?:@[^/\\]+[/\\])?[^/\\]+)[/\\])/

/**
 * Returns the package that had called the user's code in the frames of an error, if it now reads the stack of that
 * error, and no code of the user waits for it. Only a `StackReader` may call this, because only there V8 formats a
 * stack without the reader.
 */
export function catchingPackage(frames: readonly NodeJS.CallSite[]): string | undefined {
  const paths = frames.map(frame => frame.getFileName() ?? '')
  const callers = paths.slice(paths.findLastIndex(isUserPath) + 1).filter(path => files.has(path))
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = MAX_LOADING_CALLS
  const stack = String(new Error('the reader').stack)
  Error.stackTraceLimit = stackTraceLimit
  if (userPlace(stack) !== undefined) return undefined
  const [running = ''] = stack.split(' at async ', 1)
  return callers.map(path => IN_PACKAGE.exec(path)).find(found => found && running.includes(found[1]!))?.[2]
}

export type StackFormatter = (error: Error, frames: readonly NodeJS.CallSite[]) => unknown

/** Is called when the `stack` of an error is read. */
export type StackReader = (title: string, frames: readonly NodeJS.CallSite[]) => void

/** What stacks need of a running process. */
export interface StackOwner {
  readonly mounts: Pick<Mounts, 'known' | 'existing'>
  formatStack: StackFormatter | undefined
}

/** The names under which the modules of a service find two settings of `Error`. Each keeps its length. */
export const OWN_SETTINGS: ReadonlyMap<string, string> = new Map([
  ['stackTraceLimit', 'stackTraceLimi$'],
  ['prepareStackTrace', 'prepareStackTrac$'],
])

/**
 * V8 ignores this fraction of a limit. It marks one that includes the hidden frames, because a service can read the
 * real limit by destructuring `Error`, and assign it again later.
 */
const RAISED = 0.5
const isRaised = (limit: number): boolean => limit % 1 === RAISED

/** Sets `Error.stackTraceLimit` as a service sees it. */
function limitStacks(limit: number): void {
  Error.stackTraceLimit = limit > 0 && !isRaised(limit) ? Math.floor(limit) + HIDDEN_CALLS + RAISED : limit
}

const shownLimit = (): number => Error.stackTraceLimit - (isRaised(Error.stackTraceLimit) ? HIDDEN_CALLS + RAISED : 0)

/** Installs the stack formatter. `running` returns undefined unless a service is running. */
export function prepareStacks(running: () => StackOwner | undefined, reader?: StackReader): void {
  const before = Error.prepareStackTrace as StackFormatter | undefined
  const prepare: StackFormatter = (error, calls) => {
    const frames = calls.map(inSource)
    const owner = running()
    if (owner === undefined) return (before ?? formatted)(error, frames)
    // An object without a message only holds a stack, and nobody throws it.
    if ('message' in error) reader?.(titleOf(error), frames)
    findFilesWith(owner.mounts.existing)
    const shown = frames.filter((_, index) => isShown(frames, index)).slice(0, shownLimit())
    // A service that destructures `Error` gets this function, and may assign it again.
    const own = owner.formatStack
    const format = typeof own === 'function' && own !== prepare ? own : formatted
    return format(
      error,
      shown.map(frame => asSeen(frame, owner)),
    )
  }
  Error.prepareStackTrace = prepare as typeof Error.prepareStackTrace
}

/** Defines `OWN_SETTINGS` with Node's defaults. `Pristine` undoes this after the trial. */
export function giveStackSettings(running: () => StackOwner | undefined): void {
  limitStacks(DEFAULT_LIMIT)
  Object.defineProperties(Error, {
    [OWN_SETTINGS.get('stackTraceLimit')!]: { configurable: true, get: shownLimit, set: limitStacks },
    [OWN_SETTINGS.get('prepareStackTrace')!]: {
      configurable: true,
      get: () => running()?.formatStack,
      set(formatStack: StackFormatter | undefined) {
        const owner = running()
        if (owner !== undefined) owner.formatStack = formatStack
      },
    },
  })
}

const formatted: StackFormatter = (error, frames) => [titleOf(error), ...frames.map(String)].join('\n    at ')

/** Returns the first line of a stack. Node's errors include their code in it. */
function titleOf(error: Error): string {
  const { name, message, code } = error as NodeJS.ErrnoException
  const title = `${name} [${code}]: ${message}`
  const isOfNode = typeof code === 'string' && code.startsWith('ERR_') && String(error) === title
  return isOfNode ? title : Error.prototype.toString.call(error)
}

/** A function of V8, such as `Array.map`, has no file. It is shown if its caller is. */
function isShown(frames: readonly NodeJS.CallSite[], index: number): boolean {
  const frame = frames[index]
  if (frame === undefined) return false
  const file = frame.getFileName()
  if (!file) return isShown(frames, index + 1)
  // Any other name is one that the service gave to `node:vm`.
  return files.has(file) || !(isAbsolute(file) || /^(?:file|node):/.test(file))
}

/** Leaves out the type of `this`, which V8 names differently in each version, and which may be the harness's. */
function asSeen(frame: NodeJS.CallSite, { mounts }: StackOwner): NodeJS.CallSite {
  const file = frame.getFileName()
  if (!file && !frame.isEval()) return frame
  const path = file ? (mounts.known(file) ?? file) : undefined
  const place = `${path ?? '<anonymous>'}:${frame.getLineNumber()}:${frame.getColumnNumber()}`
  const name = frame.getFunctionName()
  const call = name ? `${frame.isConstructor() ? 'new ' : ''}${name} (${place})` : place
  return withMethods(frame, {
    getFileName: () => path,
    getScriptNameOrSourceURL: () => path,
    getEvalOrigin: () => (frame.isEval() ? 'eval' : undefined),
    toString: () => (frame.isAsync() ? `async ${call}` : call),
  })
}
