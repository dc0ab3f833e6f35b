/**
 * Formats and inspects the stack traces of a simulated service. Stacks end up in its logs and records, so they must be
 * the same in every replay and on every version of Node. They therefore omit the harness's frames and Node's line
 * numbers.
 */
import { fileURLToPath } from 'node:url'
import { isUserPath, userPlace } from '../../../../workloads/user/scripts/user-place.ts'
import type { CodeMap } from './modules/code-map.ts'

const MAX_CALLS = 12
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
  const own = {
    getLineNumber: () => place.line,
    getColumnNumber: () => place.column,
    toString: () => String(call).replace(/:\d+:\d+(?=\)?$)/, `:${place.line}:${place.column}`),
  }
  return new Proxy(call, {
    get(_, name) {
      const value: unknown = Reflect.get(Object.hasOwn(own, name) ? own : call, name)
      return typeof value === 'function' ? (value.bind(call) as unknown) : value
    },
  })
}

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

type Prepare = (error: Error, frames: readonly NodeJS.CallSite[]) => unknown

/** Is called when the `stack` of an error is read. */
export type StackReader = (title: string, frames: readonly NodeJS.CallSite[]) => void

/** Installs the stack formatter. `serviceReader` returns undefined unless a service is running. */
export function prepareStacks(serviceReader: () => StackReader | undefined): void {
  const before = Error.prepareStackTrace as Prepare | undefined
  const prepare: Prepare = (error, calls) => {
    const frames = calls.map(inSource)
    const reader = serviceReader()
    // An object without a message only holds a stack, and nobody throws it.
    if ('message' in error) reader?.(titleOf(error), frames)
    if (reader !== undefined) return [titleOf(error), ...frames.flatMap(shownFrame)].join('\n    at ')
    return before === undefined ? [titleOf(error), ...frames.map(String)].join('\n    at ') : before(error, frames)
  }
  Error.prepareStackTrace = prepare as typeof Error.prepareStackTrace
}

/** Returns the first line of a stack. Node's errors include their code in it. */
function titleOf(error: Error): string {
  const { name, message, code } = error as NodeJS.ErrnoException
  const title = `${name} [${code}]: ${message}`
  const isOfNode = typeof code === 'string' && code.startsWith('ERR_') && String(error) === title
  return isOfNode ? title : Error.prototype.toString.call(error)
}

function shownFrame(frame: NodeJS.CallSite): readonly string[] {
  const file = frame.getFileName() ?? ''
  // Traced runs keep the asynchronous context, which adds `async_hooks` frames that other runs lack.
  if (file.startsWith('node:internal/') || file === 'node:async_hooks') return []
  if (file.startsWith('node:')) return [String(frame).replace(/:\d+:\d+(?=\)?$)/, '')]
  const isPath = file.startsWith('/') || file.startsWith('file:') || /^[A-Za-z]:\\/.test(file)
  return !isPath || files.has(file.startsWith('file:') ? fileURLToPath(file) : file) ? [String(frame)] : []
}
