/**
 * Stacks of errors as a service sees them. They get into its log and its records, so they must be the same in any
 * process and on all versions of Node: without the code of the harness, and without lines of Node itself.
 */
import { fileURLToPath } from 'node:url'
import type { CodeMap } from './modules/code-map.ts'

const MAX_CALLS = 12
/** Deep enough for modules that load one another. */
const MAX_LOADING_CALLS = 100

/** Files of services. */
const files = new Map<string, CodeMap | undefined>()

/** Code in this file stands in stacks. */
export const showInStacks = (file: string, map?: CodeMap): void => void files.set(file, map)

export const loadedFileCount = (): number => files.size

/** The calls that lead to `to`, the nearest first. */
function callsOf(to: Function, limit = MAX_CALLS): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  Object.assign(Error, { prepareStackTrace: (_: Error, calls: unknown) => calls, stackTraceLimit: limit })
  try {
    Error.captureStackTrace(holder, to)
    return holder.stack!
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit })
  }
}

/** The nearest file of a service on the stack. */
export const callingFile = (): string | undefined =>
  callsOf(callingFile)
    .map(call => call.getFileName() ?? '')
    .find(file => files.has(file))

/** The calls in files of services, the nearest first. */
export const serviceCalls = (): readonly { readonly file: string; readonly catches: () => boolean }[] =>
  callsOf(serviceCalls, MAX_LOADING_CALLS).flatMap(call => {
    const file = call.getFileName() ?? ''
    const map = files.get(file)
    return map === undefined || call.isAsync() ? [] : [{ file, catches: () => map.catchesAt(call.getPosition()) }]
  })

/** The call with its place in the source, if the code that runs was made from it. */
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

/** Whether code of a service has called this function itself, and not the harness on its behalf. */
export function isCalledByService(called: Function): boolean {
  const call = callsOf(called).find(one => one.isEval() || Boolean(one.getFileName()))
  return call !== undefined && (call.isEval() || files.has(call.getFileName()!))
}

type Prepare = (error: Error, frames: readonly NodeJS.CallSite[]) => unknown

/** Learns of an error whose stack is read. */
export type StackReader = (title: string, frames: readonly NodeJS.CallSite[]) => void

/** @param serviceReader undefined unless code of a service reads the stack */
export function prepareStacks(serviceReader: () => StackReader | undefined): void {
  const before = Error.prepareStackTrace as Prepare | undefined
  const prepare: Prepare = (error, calls) => {
    const frames = calls.map(inSource)
    const reader = serviceReader()
    reader?.(titleOf(error), frames)
    if (reader !== undefined) return [titleOf(error), ...frames.flatMap(shownFrame)].join('\n    at ')
    return before === undefined ? [titleOf(error), ...frames.map(String)].join('\n    at ') : before(error, frames)
  }
  Error.prepareStackTrace = prepare as typeof Error.prepareStackTrace
}

/** Errors of Node show their code there, as in their text. */
function titleOf(error: Error): string {
  const { name, message, code } = error as NodeJS.ErrnoException
  const title = `${name} [${code}]: ${message}`
  const isOfNode = typeof code === 'string' && code.startsWith('ERR_') && String(error) === title
  return isOfNode ? title : Error.prototype.toString.call(error)
}

function shownFrame(frame: NodeJS.CallSite): readonly string[] {
  const file = frame.getFileName() ?? ''
  // Runs with a trace keep the asynchronous context, which adds frames of this module.
  if (file.startsWith('node:internal/') || file === 'node:async_hooks') return []
  if (file.startsWith('node:')) return [String(frame).replace(/:\d+:\d+(?=\)?$)/, '')]
  const isPath = file.startsWith('/') || file.startsWith('file:') || /^[A-Za-z]:\\/.test(file)
  return !isPath || files.has(file.startsWith('file:') ? fileURLToPath(file) : file) ? [String(frame)] : []
}
