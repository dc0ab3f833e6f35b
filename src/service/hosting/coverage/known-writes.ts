/**
 * Decides which calls in a service's code are writes, so that coverage can report the writes that never ran. A call is
 * a write if its arguments say so, or if similar calls wrote in the run without faults (the baseline).
 */
import { createHash } from 'node:crypto'
import { relative } from 'node:path'
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import { type CodeCounts, packCounts } from '../../../base/runtime/code-counts.ts'
import { withSlashes } from '../../../base/files/native-path.ts'
import type { CallInCode } from './code-outline.ts'
import type { CoverageRecord } from '../../record/service-record.ts'

const calleeOf = ({ names, method }: CallInCode): string => `${names[0]} ${method}`
const nameOf = ({ names }: CallInCode): string => `${names.join('.')}()`

export class KnownWrites {
  /** By callee and by method, whether all of its calls have written. */
  private readonly alwaysWrites = new Map<string, boolean>()
  /** The methods that were seen to execute their SQL argument, unlike a logger. */
  private readonly runsSql = new Set<string>()
  /** The calls that write through a library such as an ORM. Nothing shows which of its other methods write. */
  private readonly ofLibraries = new Set<string>()

  constructor(baselineCalls: CoverageRecord['calls'] | undefined) {
    for (const [call, { runs, writes, hiddenWrites }] of baselineCalls ?? []) {
      if (call.awaitsArgument && !call.takesSql) continue
      // A timer of the service may run between a call and its write, so the counts are inexact and the majority
      // decides.
      const hasWritten = writes > runs / 2
      if (call.writes === undefined && hiddenWrites > runs / 2) this.ofLibraries.add(nameOf(call))
      if (call.takesSql && hasWritten) this.runsSql.add(call.method)
      // A function that takes SQL or an HTTP method may read at another call site.
      const isWriter = hasWritten && call.writes !== null && !call.takesSql && call.method !== 'fetch'
      for (const key of [calleeOf(call), call.method])
        this.alwaysWrites.set(key, isWriter && this.alwaysWrites.get(key) !== false)
    }
  }

  /** Describes what the call writes, or returns undefined if it is no write. */
  textOf(call: CallInCode): string | undefined {
    const { writes, takesSql, result, method } = call
    if (writes === null || (takesSql && result === 'discarded' && !this.runsSql.has(method))) return undefined
    if (writes !== undefined) return writes
    // `orders.save()` shows that `refunds.save()` writes, but `producer.send()` shows nothing about `response.send()`.
    // So the method name alone counts only for awaited calls.
    const isWriter = this.alwaysWrites.get(calleeOf(call)) ?? (result === 'awaited' && this.alwaysWrites.get(method))
    return isWriter ? nameOf(call) : undefined
  }

  /** Packs a run's counters with the lines and writes that they stand for. Returns undefined if nothing was counted. */
  countsOf(counted: CoverageRecord['files'], folder: string): CodeCounts | undefined {
    if (counted.length === 0) return undefined
    const files = counted.map(({ outline: { file, counters, calls } }) => ({
      name: pathBelow(folder, file),
      path: withSlashes(relative('', file)),
      lines: counters.map(({ line }) => line),
      writes: calls.flatMap(call => {
        const { counter, line, isInCatch } = call
        const text = this.textOf(call)
        return text === undefined ? [] : { counter, line, text, isInCatch }
      }),
      libraryCalls: [...new Set(calls.map(nameOf))].filter(name => this.ofLibraries.has(name)),
    }))
    const hash = createHash('sha256').update(JSON.stringify(files)).digest('hex').slice(0, 12)
    return { [hash]: { counts: packCounts(counted.flatMap(({ counts }) => [...counts])), files } }
  }
}
