/**
 * Stacks of errors as a service sees them. They get into its log and its records, so they must be the same in any
 * process and on all versions of Node: without the code of the harness, and without lines of Node itself.
 */
import { fileURLToPath } from 'node:url'

const MAX_CALLS = 12

/** Files of services. */
const files = new Set<string>()

/** Code in this file stands in stacks. */
export const showInStacks = (file: string): void => void files.add(file)

/** The calls that lead to `to`, the nearest first. */
function callsOf(to: Function): readonly NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error
  const holder: { stack?: readonly NodeJS.CallSite[] } = {}
  Object.assign(Error, { prepareStackTrace: (_: Error, calls: unknown) => calls, stackTraceLimit: MAX_CALLS })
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

/** Whether code of a service has called this function itself, and not the harness on its behalf. */
export function isCalledByService(called: Function): boolean {
  const call = callsOf(called).find(one => one.isEval() || Boolean(one.getFileName()))
  return call !== undefined && (call.isEval() || files.has(call.getFileName()!))
}

type Prepare = (error: Error, frames: readonly NodeJS.CallSite[]) => unknown

/** @param isInService whether code of a service reads the stack */
export function prepareStacks(isInService: () => boolean): void {
  const before = Error.prepareStackTrace as Prepare | undefined
  const prepare: Prepare = (error, frames) => {
    if (isInService()) return [titleOf(error), ...frames.flatMap(shownFrame)].join('\n    at ')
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
