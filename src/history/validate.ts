/**
 * Checks that a sequence of operations is a valid history: a process invokes once and completes once before it invokes
 * again, a process with an `info` completion is never used again, times decrease by no more than the skew of clocks,
 * and indices increase. The nemesis needs no pairs (as in Jepsen, its operations may all be of type `info`).
 *
 * Errors are TrialError('input') with the line of a file or the place in the list.
 */
import { TrialError } from '../base/trial-error.ts'
import type { History, Operation } from './operation.ts'

/** Deeper values are rejected, so that code may walk over values recursively. */
export const MAX_VALUE_DEPTH = 64
/**
 * Processes are stored in an array as long as their numbers are dense: below the sum of this number and four times the
 * number of events. Others are in a map, which cannot hold more than 2^24 entries.
 */
const USUAL_PROCESSES = 1 << 16
const MAX_OTHERS = 2 ** 24 - 1
/** Threads read the clock before they record an operation, so times may go back by this much (nanoseconds). */
const USUAL_SKEW = 10_000_000
/** The process has an `info` completion. */
const RETIRED = Symbol('retired')

/** Checks one operation after another; `where` returns the current position for errors ("line 17"). */
export class HistoryValidator {
  private readonly where: () => string
  private readonly times: 'rising' | 'any'
  private readonly usual: (Operation | typeof RETIRED | undefined)[] = []
  private readonly others = new Map<number, Operation | typeof RETIRED>()
  /** Number of changes of state. */
  private changes = 0
  private firstTime = Number.NaN
  private latestTime = Number.NEGATIVE_INFINITY
  private lastIndex = Number.NEGATIVE_INFINITY
  /** Where times went back first; by how much they went back at most; the error for that largest step. */
  private firstReturn: string | undefined = undefined
  private furthest = 0
  private refusal: TrialError | undefined = undefined

  /** `times: 'any'`: times may decrease; only the order of the operations counts. */
  constructor(where: () => string, times: 'rising' | 'any' = 'rising') {
    this.where = where
    this.times = times
  }

  /** What was accepted although it is unusual, in sentences. */
  get notes(): string[] {
    return this.firstReturn === undefined
      ? []
      : [
          `Times go back by up to ${this.furthest} (nanoseconds in Jepsen's files), first in ${this.firstReturn}: ` +
            'the order of the lines counts.',
        ]
  }

  add(operation: Operation): void {
    this.checkOrder(operation)
    const { process } = operation
    if (process !== 'nemesis') this.pair(operation, process)
  }

  /** Checks only time and index. */
  checkOrder(operation: Operation): void {
    const { time, index } = operation
    if (time < this.latestTime) {
      if (this.times === 'rising') this.goBack(time)
    } else this.latestTime = time
    if (Number.isNaN(this.firstTime)) this.firstTime = time
    if (index <= this.lastIndex)
      throw this.wrong(`index ${index} does not follow ${this.lastIndex}.`, 'Indices rise with every operation.')
    this.lastIndex = index
  }

  /**
   * Call this after the last operation. Times that go back by more than half of the history are no skew, but operations
   * in a wrong order, such as those of one client after those of another.
   */
  finish(): void {
    if (this.refusal !== undefined && 2 * this.furthest > this.latestTime - this.firstTime) throw this.refusal
  }

  /** The invocations without a completion so far, in the order of the history. */
  get open(): Operation[] {
    const isOpen = (state: Operation | typeof RETIRED | undefined) => typeof state === 'object'
    return [...this.usual.filter(isOpen), ...[...this.others.values()].filter(isOpen)].sort((a, b) => a.index - b.index)
  }

  /** The open operation of a process. */
  openOf(process: number): Operation | undefined {
    const open = this.state(process)
    return open === RETIRED ? undefined : open
  }

  neverInvoked({ process, f }: Operation, where = this.where()): TrialError {
    return new TrialError(
      'input',
      `${where}: process ${process} completes ${f} that it never invoked.`,
      'Every ok, fail or info follows an invoke of the same process.',
    )
  }

  private goBack(time: number): void {
    const by = this.latestTime - time
    this.firstReturn ??= this.where()
    if (by <= this.furthest) return
    this.furthest = by
    this.refusal = this.wrong(
      `time goes backwards, from ${this.latestTime} to ${time}.`,
      'Operations are listed in the order in which they happened. If the order of the lines is that, and only the times are not: --any-times.',
    )
    if (by > USUAL_SKEW) throw this.refusal
  }

  private pair(operation: Operation, process: number): void {
    const open = this.state(process)
    if (operation.type === 'invoke') {
      if (open === RETIRED) {
        throw this.wrong(
          `process ${process} invokes ${operation.f} after an operation of unknown fate.`,
          'After `info` a client goes on under a new process number.',
        )
      }
      if (open !== undefined) {
        throw this.wrong(
          `process ${process} invokes ${operation.f} while its ${open.f} (index ${open.index}) is open.`,
          'A process does one operation at a time; give concurrent operations processes of their own.',
        )
      }
      this.setState(process, operation)
      return
    }
    if (open === undefined || open === RETIRED) throw this.neverInvoked(operation)
    if (open.f !== operation.f) {
      throw this.wrong(
        `process ${process} completes ${operation.f}, but what it invoked is ${open.f} (index ${open.index}).`,
      )
    }
    this.setState(process, operation.type === 'info' ? RETIRED : undefined)
  }

  private state(process: number): Operation | typeof RETIRED | undefined {
    const state = process >= 0 && process < this.usual.length ? this.usual[process] : undefined
    return state !== undefined || this.others.size === 0 ? state : this.others.get(process)
  }

  private setState(process: number, state: Operation | typeof RETIRED | undefined): void {
    const { usual, others } = this
    this.changes++
    // The array may have grown past a process that is in the map.
    if (others.size > 0) others.delete(process)
    if (process >= 0 && (process < usual.length || process < 4 * this.changes + USUAL_PROCESSES)) {
      while (usual.length <= process) usual.push(undefined)
      usual[process] = state
    } else if (state !== undefined) {
      if (others.size === MAX_OTHERS)
        throw this.wrong(`more than ${MAX_OTHERS} processes are open at once.`, 'Number the processes from 0 on.')
      others.set(process, state)
    }
  }

  private wrong(what: string, hint?: string): TrialError {
    return new TrialError('input', `${this.where()}: ${what}`, hint)
  }
}

export function validateHistory(history: History): void {
  let place = 0
  const validator = new HistoryValidator(() => `operation ${place}`)
  for (; place < history.length; place++) validator.add(history[place]!)
  validator.finish()
}
