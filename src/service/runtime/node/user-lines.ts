/**
 * Names the line of a service's code that led to what it does now, for traces. Most libraries return promises, and the
 * stack then has the functions that wait for them. Others use callbacks and queues: for these, each asynchronous
 * operation remembers the line that began it.
 */
import { type AsyncHook, createHook, executionAsyncId, executionAsyncResource } from 'node:async_hooks'
import { readFileSync } from 'node:fs'
import { decodeLeniently } from '../../../base/file-text.ts'
import { onReload } from '../../../base/reload.ts'
import { RUNNING_CODE, type RunningCodeListener } from '../../../base/running-code.ts'
import { type Micros, US_PER_SECOND } from '../../../base/time.ts'
import { isUserPath } from '../../../../workloads/user/scripts/user-place.ts'
import type { CodeLine } from '../runtime.ts'
import { inSource, loadedFileCount } from './stacks.ts'
import { type Runner, runningProcess } from './thread.ts'

/** Deep enough for a call through libraries. */
const DEEPEST = 100
const IDLE_US = US_PER_SECOND
const SETS_TIMER = /\b(?:setTimeout|setInterval|sleep|delay|wait|debounce\w*)\(/

const begun = new WeakMap<object, CodeLine>()
/** When a line of the service was last on the stack of each process. */
const activeAt = new WeakMap<Runner, Micros>()
let hook: AsyncHook | undefined
let latest: { readonly line: CodeLine; readonly process: Runner; readonly time: number } | undefined

const isActive = (process: Runner | undefined): boolean =>
  process !== undefined && process.env.now() - (activeAt.get(process) ?? Infinity) <= IDLE_US

/** Remembers lines until `unwatchLines` is called. */
export function watchLines(): void {
  hook ??= createHook({
    init(_id, type, trigger, operation) {
      const process = runningProcess()
      // An idle client makes thousands of promises a second, and their stacks would take half of a replay's time.
      // When it calls the service again, the first promise that follows no other one shows that.
      const needsStack = type !== 'PROMISE' || trigger === executionAsyncId() || isActive(process)
      const own = needsStack ? lineOnStack() : undefined
      if (own !== undefined && process !== undefined) {
        latest = { line: own, process, time: process.env.now() }
        activeAt.set(process, latest.time)
      }
      const line = own ?? begun.get(executionAsyncResource())
      if (line !== undefined) begun.set(operation, line)
    },
  })
  hook.enable()
}

/** The hook makes all asynchronous code of the thread slower, so it ends with the trial. */
export function unwatchLines(): void {
  hook?.disable()
  latest = undefined
}

/** A framework may act after the user's function has returned, so that no line of it is on the stack. */
export function recentLine(): CodeLine | undefined {
  const process = runningProcess()
  return (
    lineOnStack() ?? (latest?.process === process && latest?.time === process?.env.now() ? latest?.line : undefined)
  )
}

/** The innermost line on the stack, or of a function that waits for what runs now. */
export function lineOnStack(): CodeLine | undefined {
  const { prepareStackTrace, stackTraceLimit } = Error
  Error.stackTraceLimit = DEEPEST
  Error.prepareStackTrace = (_, sites) => sites
  const sites = new Error('the current call').stack as unknown as readonly NodeJS.CallSite[]
  Error.prepareStackTrace = prepareStackTrace
  Error.stackTraceLimit = stackTraceLimit
  for (const site of sites) {
    const path = site.getFileName()
    if (path != null && isUserPath(path)) return { path, line: inSource(site).getLineNumber() ?? 0 }
  }
  return undefined
}

RUNNING_CODE.subscribe(message => {
  const [process, listener] = [runningProcess(), message as RunningCodeListener]
  if (process !== undefined) listener({ progress: `${process.env.now()} ${loadedFileCount()}`, line: lineOnStack() })
})

/**
 * The line that began the operation in which the current code runs. `call`: undefined unless the line matches this, for
 * what libraries also do by themselves.
 */
export function lineOfOperation(call?: RegExp): CodeLine | undefined {
  const line = begun.get(executionAsyncResource())
  return line === undefined || call === undefined || call.test(textOf(line)) ? line : undefined
}

/** The line on the stack, if it sets a timer. Libraries set timers of their own under any line that calls them. */
export function lineOfTimer(): CodeLine | undefined {
  const line = lineOnStack()
  return line !== undefined && SETS_TIMER.test(textOf(line)) ? line : undefined
}

const sources = new Map<string, readonly string[]>()
onReload(() => sources.clear())

function textOf({ path, line }: CodeLine): string {
  let lines = sources.get(path)
  if (lines === undefined) sources.set(path, (lines = linesOf(path)))
  return lines[line - 1] ?? ''
}

/** Empty without such a file: stacks may name code that a program has generated, or a source that was not published. */
function linesOf(path: string): readonly string[] {
  try {
    return decodeLeniently(readFileSync(path)).split('\n')
  } catch {
    return []
  }
}
