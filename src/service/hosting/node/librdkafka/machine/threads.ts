/**
 * Runs the threads of the C code in the one thread of JavaScript. A thread runs until it waits, and Asyncify then saves
 * its stack. The body of a thread is a generator that yields its calls of C code, so it can wait between them too.
 */
import type { Micros } from '../../../../../base/time.ts'
import type { CFunction } from '../module/functions.ts'
import { AS_COMMAND, type Host } from './host.ts'
import type { Memory } from './memory.ts'

export interface ThreadExports {
  readonly __stack_pointer: { value: number }
  readonly trial_run_thread: CFunction
  asyncify_get_state(): number
  asyncify_start_unwind(at: number): void
  asyncify_stop_unwind(): void
  asyncify_start_rewind(at: number): void
  asyncify_stop_rewind(): void
}

interface Call {
  readonly code: CFunction<unknown>
  readonly given: readonly (number | bigint)[]
}

/** A thread waits for an address of the C code, or for an object. */
type Signal = number | object

interface Wait {
  readonly signal: Signal
  readonly us: Micros
}

export type Work<T = void> = Generator<Call | Wait, T, unknown>

/** Calls a C function that may take a lock or wait. Others can be called directly. */
export function* call<T>(code: CFunction<T>, ...given: readonly (number | bigint)[]): Work<T> {
  return (yield { code, given }) as T
}

export function* waitFor(signal: object): Work {
  yield { signal, us: Infinity }
}

export function* sleep(us: Micros): Work {
  yield { signal: 0, us }
}

interface Thread {
  /** What `thrd_current` returns. */
  readonly id: number
  /** The number of the client for which the thread works. */
  readonly client: number
  readonly body: Work<unknown>
  /** The thread's memory has its scratch space, then its saved calls, and then its stack, which grows downwards. */
  readonly memory: number
  /** The call in which the thread waits. */
  call?: Call | undefined
  stackPointer: number
  signal: Signal
  until: Micros
  isWoken: boolean
  end?: { readonly result: unknown }
}

export const SCRATCH_BYTES = 1 << 10
const SAVED_CALLS_BYTES = 16 << 10
const STACK_BYTES = 128 << 10
const STACK_LIMIT = SCRATCH_BYTES + SAVED_CALLS_BYTES
/** Stands at the limit of each stack, where an overflow overwrites it. */
const CANARY = 0x7a11_c0de
const UNWINDING = 1
const REWINDING = 2
/** Every wait takes time, because C code may repeat it until its clock has moved. */
const SHORTEST_WAIT_US = 100
const JAVASCRIPT_THREAD = -1

export class Threads {
  private readonly host: Host
  private readonly exports: ThreadExports
  private readonly memory: Memory
  private readonly afterTurn: () => void
  private current: Thread | undefined = undefined
  private readonly runnable: Thread[] = []
  private readonly waiting = new Set<Thread>()
  private readonly spareMemory: number[] = []
  private nextTurn: { readonly time: Micros; cancel(): void } | undefined = undefined
  private isInTurn = false
  private lastId = JAVASCRIPT_THREAD

  /** @param afterTurn is called when all threads wait, and no code of the service is on the stack */
  constructor(host: Host, exports: ThreadExports, memory: Memory, afterTurn: () => void) {
    this.host = host
    this.exports = exports
    this.memory = memory
    this.afterTurn = afterTurn
  }

  /** The running thread may use `SCRATCH_BYTES` at this address for the results of C functions. */
  get scratch(): number {
    return this.current!.memory
  }

  get client(): number {
    return this.current!.client
  }

  spawn(client: number, body: Work<unknown>, id = --this.lastId): void {
    this.runnable.push(this.newThread(id, client, body))
    this.planTurn()
  }

  /**
   * Runs a body for the thread of JavaScript. Other threads may run meanwhile, but no time can pass.
   * @param method names the call, in case that it has to wait
   */
  runNow<T>(client: number, method: string, body: Work<T>): T {
    const thread = this.newThread(JAVASCRIPT_THREAD, client, body)
    this.step(thread)
    if (thread.end === undefined) this.planTurn()
    while (thread.end === undefined && this.runnable.length > 0) this.step(this.runnable.shift()!)
    if (thread.end !== undefined) return thread.end.result as T
    const instead = method === 'commitSync' ? `use \`commit\`, or ${AS_COMMAND}` : AS_COMMAND
    return this.host.refuse(`\`${method}\` to block the event loop while time passes`, instead)
  }

  wake(signal: Signal, wakesAll = true): void {
    for (const thread of this.waiting) {
      if (thread.signal !== signal) continue
      this.resume(thread, true)
      if (!wakesAll) return
    }
  }

  /** The functions that threads.c imports. */
  readonly imports = {
    current: (): number => this.current?.id ?? JAVASCRIPT_THREAD,
    spawn: (id: number): void => this.spawn(this.client, call(this.exports.trial_run_thread, id), id),
    wake: (address: number, wakesAll: number): void => this.wake(address, wakesAll !== 0),
    wait: (address: number, us: number): boolean => {
      const { exports, memory, current: thread } = this
      if (thread?.call === undefined) throw new Error('a function waits that was called directly')
      if (exports.asyncify_get_state() === REWINDING) {
        exports.asyncify_stop_rewind()
        return thread.isWoken
      }
      this.suspend(thread, { signal: address, us: us < 0 ? Infinity : us })
      thread.stackPointer = exports.__stack_pointer.value
      // Asyncify reads the bounds of its buffer from the first two words.
      const saved = thread.memory + SCRATCH_BYTES
      memory.setInt(saved, saved + 8)
      memory.setInt(saved + 4, saved + SAVED_CALLS_BYTES)
      exports.asyncify_start_unwind(saved)
      return false
    },
  }

  private newThread(id: number, client: number, body: Work<unknown>): Thread {
    const memory = this.spareMemory.pop() ?? this.memory.allocate(STACK_LIMIT + STACK_BYTES)
    this.memory.setInt(memory + STACK_LIMIT, CANARY)
    return { id, client, body, memory, stackPointer: 0, signal: 0, until: Infinity, isWoken: false }
  }

  private suspend(thread: Thread, { signal, us }: Wait): void {
    thread.signal = signal
    thread.until = this.host.now() + Math.max(Math.ceil(us), SHORTEST_WAIT_US)
    this.waiting.add(thread)
  }

  private resume(thread: Thread, isWoken: boolean): void {
    this.waiting.delete(thread)
    thread.isWoken = isWoken
    this.runnable.push(thread)
    this.planTurn()
  }

  /** One timer serves all threads. If it fires too early, the turn only plans the next. */
  private planTurn(time = this.host.now()): void {
    if (this.isInTurn || time >= (this.nextTurn?.time ?? Infinity)) return
    this.nextTurn?.cancel()
    const timer = this.host.timer(time - this.host.now(), () => this.takeTurn())
    this.nextTurn = { time, cancel: () => timer.cancel() }
  }

  private takeTurn(): void {
    this.nextTurn = undefined
    this.isInTurn = true
    const now = this.host.now()
    for (const thread of this.waiting) if (thread.until <= now) this.resume(thread, false)
    while (this.runnable.length > 0) this.step(this.runnable.shift()!)
    this.isInTurn = false
    let next = Infinity
    for (const { until } of this.waiting) next = Math.min(next, until)
    this.planTurn(Math.max(next, this.host.now()))
    this.afterTurn()
  }

  /** Runs a thread until it waits or ends. */
  private step(thread: Thread): void {
    const { __stack_pointer: stackPointer } = this.exports
    const outer = stackPointer.value
    this.current = thread
    try {
      this.advance(thread)
      if (this.memory.int(thread.memory + STACK_LIMIT) !== CANARY) throw new Error('a thread has overflowed its stack')
    } catch (error) {
      // The C code was left in the middle of a function, so its memory can no longer be trusted.
      this.host.abort(error instanceof Error ? error.message : String(error))
    } finally {
      stackPointer.value = outer
      this.current = undefined
    }
  }

  private advance(thread: Thread): void {
    const { exports } = this
    for (let result: unknown; ; thread.call = undefined) {
      if (thread.call === undefined) {
        exports.__stack_pointer.value = thread.memory + STACK_LIMIT + STACK_BYTES
        const next = thread.body.next(result)
        if (next.done) {
          thread.end = { result: next.value }
          return void this.spareMemory.push(thread.memory)
        }
        if ('signal' in next.value) return this.suspend(thread, next.value)
        thread.call = next.value
      } else {
        exports.__stack_pointer.value = thread.stackPointer
        exports.asyncify_start_rewind(thread.memory + SCRATCH_BYTES)
      }
      result = thread.call.code(...thread.call.given)
      if (exports.asyncify_get_state() === UNWINDING) return exports.asyncify_stop_unwind()
    }
  }
}
