/** Counts what the history of a pipeline shows about each input. Inputs are numbered in the order of their mention. */
import type { History, Json, Process } from '../../src/history/operation.ts'
import { ValueTable } from '../value-table.ts'
import { elementsOf, unknownFunction } from './recorded-values.ts'

export const PIPELINE_FUNCTIONS: readonly string[] = ['input', 'output', 'read-outputs']

/** A write of the input has failed. */
const FAILED = 1
/** A write of the input has succeeded, or may have. */
const WRITTEN = 2
/** An attempt that may have committed began before the final read ended. */
const ATTEMPTED = 4
/** The input or an attempt was acknowledged before the final read began. */
const OWED = 8

/** Places in the history. `attempts` may have committed, and have the place of their invocation. */
type Places = Readonly<Record<'acknowledged' | 'failed' | 'attempts' | 'aborted', number[]>>

export class PipelineHistory {
  readonly history: History
  /** The place at which the last successful read completes, or -1. */
  readonly read: number
  private readonly values = new ValueTable()
  private readonly hasAttempts: boolean
  /** By the place of an invocation: its input plus 1, and the place of its completion. Both are 0 if there is none. */
  private readonly inputAt: Int32Array
  private readonly endAt: Int32Array
  /** By input. `commits`: acknowledged attempts. `lateCommits`: such attempts after the final read. */
  private readonly flags: Uint8Array
  private readonly outputs: Int32Array
  private readonly commits: Int32Array
  private readonly lateCommits: Int32Array

  /** @throws TrialError('input') */
  constructor(history: History) {
    this.history = history
    this.inputAt = new Int32Array(history.length)
    this.endAt = new Int32Array(history.length)
    this.hasAttempts = history.some(({ f, process }) => f === 'output' && process !== 'nemesis')
    const [readInvoked, read] = this.pairOperations()
    this.read = read
    const seen = read === -1 ? [] : elementsOf(history[read]!).map(value => this.values.numberOf(value))
    this.flags = new Uint8Array(this.size)
    this.outputs = new Int32Array(this.size)
    this.commits = new Int32Array(this.size)
    this.lateCommits = new Int32Array(this.size)
    for (const input of seen) this.outputs[input]!++
    for (let at = 0; at < history.length; at++) if (this.inputAt[at] !== 0) this.count(at, readInvoked)
  }

  get size(): number {
    return this.values.size
  }

  /** How many outputs the final read returns. */
  outputsOf(input: number): number {
    return this.outputs[input]!
  }

  /** The least number of committed outputs that explains both the final read and the acknowledged attempts. */
  commitsOf(input: number): number {
    return Math.max(this.commits[input]!, this.outputs[input]! + this.lateCommits[input]!)
  }

  /** An input without any recorded write may be older than the history, if the history records attempts. */
  mayExist(input: number): boolean {
    return this.has(input, WRITTEN) || (this.hasAttempts && !this.has(input, FAILED))
  }

  /** Whether an attempt can have written an output in time for the final read. */
  mayBeWritten(input: number): boolean {
    return !this.hasAttempts || this.has(input, ATTEMPTED)
  }

  isOwed(input: number): boolean {
    return this.has(input, OWED)
  }

  placesOf(input: number): Places & { readonly value: Json } {
    const places: Places = { acknowledged: [], failed: [], attempts: [], aborted: [] }
    for (let at = this.inputAt.indexOf(input + 1); at !== -1; at = this.inputAt.indexOf(input + 1, at + 1)) {
      const outcome = this.outcomeAt(at)
      const end = this.endAt[at]!
      if (this.history[at]!.f === 'input') {
        if (outcome !== 'info') places[outcome === 'ok' ? 'acknowledged' : 'failed'].push(end)
      } else if (outcome === 'fail') places.aborted.push(end)
      else places.attempts.push(at)
    }
    return { ...places, value: this.values.at(input) }
  }

  /** @returns the places at which the last successful read begins and completes */
  private pairOperations(): readonly [number, number] {
    const open = new Map<Process, number>()
    let read: readonly [number, number] = [-1, -1]
    for (const [at, operation] of this.history.entries()) {
      const { process, type, f, value } = operation
      if (process === 'nemesis') continue
      if (!PIPELINE_FUNCTIONS.includes(f)) throw unknownFunction(operation, 'exactly-once', PIPELINE_FUNCTIONS)
      if (type === 'invoke') {
        open.set(process, at)
        if (f !== 'read-outputs') this.inputAt[at] = this.values.numberOf(value) + 1
        continue
      }
      const invoked = open.get(process)!
      open.delete(process)
      this.endAt[invoked] = at
      if (f === 'read-outputs' && type === 'ok') read = [invoked, at]
    }
    return read
  }

  private count(at: number, readInvoked: number): void {
    const input = this.inputAt[at]! - 1
    const outcome = this.outcomeAt(at)
    if (outcome === 'ok' && this.endAt[at]! < readInvoked) this.flags[input]! |= OWED
    if (this.history[at]!.f === 'input') {
      this.flags[input]! |= outcome === 'fail' ? FAILED : WRITTEN
      return
    }
    if (outcome !== 'fail' && at < this.read) this.flags[input]! |= ATTEMPTED
    if (outcome === 'ok') this.commits[input]!++
    if (outcome === 'ok' && at > this.read) this.lateCommits[input]!++
  }

  private outcomeAt(at: number): string {
    return this.endAt[at] === 0 ? 'info' : this.history[this.endAt[at]!]!.type
  }

  private has(input: number, flag: number): boolean {
    return (this.flags[input]! & flag) !== 0
  }
}
