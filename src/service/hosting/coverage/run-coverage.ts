/**
 * Collects the code coverage of a simulated service during one run. An ordinary trial only counts statements. The run
 * without faults (the baseline) is "surveyed": it also records which calls write, and the values in comparisons.
 */
import { types } from 'node:util'
import type { OperandValue } from '../../../config/injection-point.ts'
import type { CallCounts, CallInCode, CodeOutline } from './code-outline.ts'

/** How many values are kept for one expression, in addition to its smallest and largest number. */
const MAX_VALUES = 62

interface BegunCall {
  readonly call: CallInCode
  readonly number: number
  readonly writesBefore: number
  hasWritten: boolean
}

export class RunCoverage {
  readonly isSurveyed: boolean
  readonly calls = new Map<CallInCode, CallCounts>()
  private readonly byPath = new Map<string, FileCoverage>()
  private begun = 0
  private writes = 0
  private attributedWrites = 0
  /** The latest call that began asynchronous work, and the calls within which it was made. */
  private working: BegunCall[] = []
  /** The innermost call of the latest write, until the arguments of a call show that write. */
  private hiding: BegunCall | undefined = undefined

  constructor(isSurveyed: boolean) {
    this.isSurveyed = isSurveyed
  }

  get files(): readonly FileCoverage[] {
    return [...this.byPath.keys()].sort().map(path => this.byPath.get(path)!)
  }

  /** Returns the coverage of one file, which all processes of the run share. */
  of(outline: CodeOutline): FileCoverage {
    if (this.byPath.get(outline.file)?.outline !== outline)
      this.byPath.set(outline.file, new FileCoverage(outline, this))
    return this.byPath.get(outline.file)!
  }

  /** Notes that a process has sent a write. The next `begins` or `returns` attributes it to a call. */
  wrote(): void {
    this.writes++
  }

  begins(call: CallInCode): BegunCall {
    // The baseline handles one input at a time, so a write between calls comes from the latest asynchronous call.
    if (this.writes > this.attributedWrites) {
      this.beginHiding(this.working[0])
      for (const one of this.working) this.attribute(one)
    }
    this.attributedWrites = this.writes
    return { call, number: ++this.begun, writesBefore: this.writes, hasWritten: false }
  }

  returns(begun: BegunCall, result: unknown): void {
    const { call, number, writesBefore } = begun
    if (!this.calls.has(call)) this.calls.set(call, { runs: 0, writes: 0, hiddenWrites: 0 })
    this.calls.get(call)!.runs++
    if (this.writes > this.attributedWrites) this.beginHiding(begun)
    if (this.writes > writesBefore) this.attribute(begun)
    this.attributedWrites = this.writes
    // Query builders are not promises, and reading their `then` could run code, so any awaited object counts.
    if (types.isPromise(result) || (call.result === 'awaited' && typeof result === 'object'))
      this.working = [...this.working.filter(inner => inner.number > number), begun]
  }

  private beginHiding(innermost: BegunCall | undefined): void {
    this.hiding = innermost?.hasWritten === false ? innermost : undefined
    if (this.hiding !== undefined) this.calls.get(this.hiding.call)!.hiddenWrites++
  }

  private attribute(begun: BegunCall): void {
    if (this.hiding !== undefined && typeof begun.call.writes === 'string') {
      this.calls.get(this.hiding.call)!.hiddenWrites--
      this.hiding = undefined
    }
    if (!begun.hasWritten) this.calls.get(begun.call)!.writes++
    begun.hasWritten = true
  }
}

/**
 * Holds the coverage of one file. Its instrumented code increments `counts`, and calls `begins`, `returns` and `saw`.
 */
export class FileCoverage {
  readonly outline: CodeOutline
  readonly counts: Float64Array
  private readonly run: RunCoverage
  private readonly seen: { readonly values: Set<OperandValue>; least: number; most: number }[] = []

  constructor(outline: CodeOutline, run: RunCoverage) {
    this.outline = outline
    this.run = run
    this.counts = new Float64Array(outline.counters.length)
  }

  begins(index: number): BegunCall {
    return this.run.begins(this.outline.calls[index]!)
  }

  returns<T>(begun: BegunCall, result: T): T {
    this.run.returns(begun, result)
    return result
  }

  /** Records a value of an expression. Objects are left out, because converting them could run code of the service. */
  saw<T>(id: number, given: T): T {
    const value: unknown = typeof given === 'bigint' ? Number(given) : given
    const seen = (this.seen[id] ??= { values: new Set(), least: Infinity, most: -Infinity })
    if (typeof value === 'number') {
      if (!Number.isFinite(value)) return given
      seen.least = Math.min(seen.least, value)
      seen.most = Math.max(seen.most, value)
    } else if (typeof value !== 'string' && typeof value !== 'boolean') return given
    if (seen.values.size < MAX_VALUES) seen.values.add(value)
    return given
  }

  /** Returns the recorded values of an expression, or undefined if it was never evaluated. */
  valuesOf(id: number): readonly OperandValue[] | undefined {
    const seen = this.seen[id]
    return seen && [...new Set([...seen.values, ...[seen.least, seen.most].filter(Number.isFinite)])]
  }
}
