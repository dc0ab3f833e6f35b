/**
 * Finds the line of the user's code that caused a service's current action, so that a trace can show it. Most libraries
 * return promises, and the async stack then includes the awaiting functions. For libraries that use callbacks and
 * queues, an async hook records the line that began each operation.
 */
import { type AsyncHook, createHook, executionAsyncId, executionAsyncResource } from 'node:async_hooks'
import { readFileSync } from 'node:fs'
import { decodeLeniently } from '../../../base/files/file-text.ts'
import { onReload } from '../../../base/runtime/reload.ts'
import { RUNNING_CODE, type RunningCodeListener } from '../../../base/runtime/running-code.ts'
import { type Micros, US_PER_SECOND } from '../../../base/time.ts'
import { isUserPath } from '../../../../workloads/user/scripts/user-place.ts'
import type { CodeLine } from '../runtime.ts'
import { callsOf, inSource, loadedFileCount } from './stacks.ts'
import { type Runner, runningProcess } from './thread.ts'

/** This stack depth is enough to get past the frames of libraries. */
const DEEPEST = 100
/** This many callers lead from a helper for HTTP or SQL, and from one for retries around it, to the handler. */
const MAX_CALLERS = 3
const IDLE_US = US_PER_SECOND
/** A loop that waits for the clock creates far more promises at one instant, and their stacks show nothing new. */
const MAX_STACKS_AT_ONCE = 20_000
const SETS_TIMER = /\b(?:setTimeout|setInterval|sleep|delay|wait|debounce\w*)\(/

const begun = new WeakMap<object, CodeLine>()
/** For each process, the last time at which a line of the user's code was on the stack. */
const activeAt = new WeakMap<Runner, Micros>()
let hook: AsyncHook | undefined
let latest: { readonly line: CodeLine; readonly process: Runner; readonly time: number } | undefined

const isActive = (process: Runner | undefined): boolean =>
  process !== undefined && process.env.peekNow() - (activeAt.get(process) ?? Infinity) <= IDLE_US

const stacksAtOnce = new WeakMap<Runner, { readonly time: Micros; count: number }>()

function isSpinning(process: Runner | undefined): boolean {
  if (process === undefined) return false
  const time = process.env.peekNow()
  if (stacksAtOnce.get(process)?.time !== time) stacksAtOnce.set(process, { time, count: 0 })
  return ++stacksAtOnce.get(process)!.count > MAX_STACKS_AT_ONCE
}

/** Records the line that begins each asynchronous operation, until `unwatchLines` is called. */
export function watchLines(): void {
  hook ??= createHook({
    init(_id, type, trigger, operation) {
      const process = runningProcess()
      // An idle client creates thousands of promises a second, and their stacks would take half of a replay's time. So
      // chained promises are skipped until an unchained one shows that the user's code runs again.
      const needsStack = type !== 'PROMISE' || trigger === executionAsyncId() || isActive(process)
      const own = needsStack && !isSpinning(process) ? lineOnStack() : undefined
      if (own !== undefined && process !== undefined) {
        latest = { line: own, process, time: process.env.peekNow() }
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

/**
 * Returns the user's line on the stack, or else the last one seen at this instant. A framework may act after the user's
 * function has returned.
 */
export function recentLine(): CodeLine | undefined {
  const process = runningProcess()
  return (
    lineOnStack() ?? (latest?.process === process && latest?.time === process?.env.peekNow() ? latest?.line : undefined)
  )
}

/** Returns the innermost line of the user's code on the stack, which includes awaiting async functions. */
export function lineOnStack(): CodeLine | undefined {
  const lines: CodeLine[] = []
  for (const site of callsOf(lineOnStack, DEEPEST)) {
    const path = site.getFileName()
    if (path == null || !isUserPath(path)) continue
    const line = inSource(site).getLineNumber() ?? 0
    // A recursive retry, or a callback within one line, repeats that line.
    if (lines.some(one => one.path === path && one.line === line)) continue
    if (lines.push({ path, line }) > MAX_CALLERS) break
  }
  return lines.length > 1 ? { ...lines[0]!, callers: lines.slice(1) } : lines[0]
}

/** Returns the innermost line that has this name in quotes, since it may call a shared function. Else the innermost. */
export function lineNaming(name: string): CodeLine | undefined {
  const innermost = lineOnStack()
  const lines = innermost === undefined ? [] : [innermost, ...(innermost.callers ?? [])]
  return lines.find(line => textOf(line).split(/['"`]/).includes(name)) ?? innermost
}

RUNNING_CODE.subscribe(message => {
  const process = runningProcess()
  const listener = message as RunningCodeListener
  if (process !== undefined)
    listener({ progress: `${process.env.peekNow()} ${loadedFileCount()}`, line: lineOnStack() })
})

/**
 * Returns the line that began the current asynchronous operation. If `call` is given, the line must match it, which
 * rules out actions that a library took on its own.
 */
export function lineOfOperation(call?: RegExp): CodeLine | undefined {
  const line = begun.get(executionAsyncResource())
  return line === undefined || call === undefined || call.test(textOf(line)) ? line : undefined
}

/** Returns the user's line if it sets a timer itself. Libraries may set timers beneath any line that calls them. */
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

/** Returns no lines for a missing file, because stacks may name generated code or an unpublished source. */
function linesOf(path: string): readonly string[] {
  try {
    return decodeLeniently(readFileSync(path)).split('\n')
  } catch {
    return []
  }
}
