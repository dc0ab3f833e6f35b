/**
 * The calls that a user's code makes in one process. Each returns a promise, which the simulation settles (`Edge`);
 * promises of a killed process never settle. For a trace, each call is observed with its line in the user's file.
 */
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { Future, type Task } from '../../../src/base/task.ts'
import type { OperationType } from '../../../src/history/operation.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Edge, OpenOperation } from '../../contract.ts'
import { callingLine, callingStack } from './user-place.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'

export interface MethodCall<T> {
  /** Name of the method. */
  readonly name: string
  /** The arguments, in short. */
  readonly given?: () => string
  /** What it returned, in short. Called only for a trace, when the call has succeeded. */
  readonly result?: (result: T, source: string | null) => string
  /** The error of Kafka that a result stands for; absent: the fields `error` and `definite` of the result hold it. */
  readonly failure?: (result: T) => Failure
  /**
   * Line of the user's code to name for this call; absent: the line that makes the call now. A call of a rebalance
   * listener names the line that subscribed.
   */
  readonly source?: string | null
}

interface Failure {
  readonly error?: string
  readonly definite?: boolean
}

interface BegunCall {
  readonly id: number
  readonly call: string
  readonly source: string | null
}

export class UserCalls {
  readonly env: Env
  readonly edge: Edge
  /** Paths of files begin at this folder. */
  private readonly folder: string
  private count = 0
  /** The last known line of the current generated operation. A client performs one at a time. */
  private operationLine: string | null = null

  constructor(env: Env, edge: Edge, folder: string) {
    this.env = env
    this.edge = edge
    this.folder = folder
  }

  /** Runs a task as a thread of the process and returns a promise of its result. */
  run<T>(call: MethodCall<T>, task: Task<T>): Promise<T> {
    return this.promise(call, () => {
      const done = new Future<T>()
      this.env.spawn(
        call.name,
        (function* (): Task<void> {
          try {
            done.complete(yield* task)
          } catch (error) {
            done.fail(error)
          }
        })(),
      )
      return done
    })
  }

  /** Returns a promise of the future that `begin` returns. */
  promise<T>(call: MethodCall<T>, begin: () => Future<T>): Promise<T> {
    return this.edge.toPromise(this.follow(call, begin), this.env)
  }

  /** Returns the future that `begin` returns. What happens until it settles is a consequence of the call. */
  follow<T>(call: MethodCall<T>, begin: () => Future<T>): Future<T> {
    const { env } = this
    if (!env.isTraced) return begin()
    const { name, source = this.currentLine() } = call
    const begun = { id: this.count++, call: name, source }
    const { cause } = env
    env.cause = env.observe({ kind: 'call-begun', ...begun, given: call.given?.() ?? '' })
    try {
      const future = begin()
      future.onSettled(() => this.end(begun, call, future))
      return future
    } finally {
      env.cause = cause
    }
  }

  /** A call that is over at once. */
  now<T>(call: MethodCall<T>, code: () => T): T {
    const done = new Future<T>()
    void this.follow(call, () => {
      try {
        done.complete(code())
      } catch (error) {
        done.fail(error)
      }
      return done
    })
    return done.result()
  }

  /** Observes the invocation of an operation of the history, and later its completion. */
  operation(open: OpenOperation, invocation: number, f: string): OpenOperation {
    if (!this.env.isTraced) return open
    const observe = (type: OperationType): OpenOperation => {
      const source = this.currentLine() ?? (type === 'invoke' ? null : this.operationLine)
      this.env.observe({ kind: 'operation-recorded', invocation, type, f, source })
      return open
    }
    observe('invoke')
    return {
      ok: value => observe('ok').ok(value),
      fail: error => observe('fail').fail(error),
      info: error => observe('info').info(error),
    }
  }

  /**
   * Calls the user's function for a generated operation. That function has left the stack when the operation is
   * completed, so the completion gets the line at which it threw, last made a call or read a field of `operation`.
   * Unlike a search for the function's text, this also works for code that a test runner has transformed.
   */
  async performGenerated<Op extends object, T>(operation: Op, invoke: (operation: Op) => Promise<T>): Promise<T> {
    this.operationLine = null
    const onRead = (): void => void (this.operationLine = this.currentLine() ?? this.operationLine)
    // Also without a trace, so that the user's code gets the same object in a trial and in its replay.
    try {
      return await invoke(withWatchedReads(operation, onRead))
    } catch (error) {
      if (this.env.isTraced && isError(error)) this.operationLine = this.lineIn(error.stack ?? '') ?? this.operationLine
      throw error
    }
  }

  /** Line from which the user's code has made the current call; null: it is not known, or there is no trace. */
  currentLine(): string | null {
    if (!this.env.isTraced) return null
    const stack = callingStack()
    const line = callingLine(this.folder, stack)
    // A loop in the background also makes calls during an operation, but the operation does not await them.
    if (line !== null && stack.includes(this.performGenerated.name)) this.operationLine = line
    return line
  }

  /** The line of the user's code in a stack, by default in that of the current call. */
  lineIn(stack?: string): string | null {
    return callingLine(this.folder, stack)
  }

  private end<T>(begun: BegunCall, call: MethodCall<T>, future: Future<T>): void {
    const { env } = this
    let result: T
    try {
      result = future.result()
    } catch (error) {
      const text = isError(error) ? error.message : String(error)
      env.observe({ kind: 'call-ended', ...begun, error: text, definite: true, result: '' })
      return
    }
    const { error, definite = true } = (call.failure ?? failureOf)(result)
    const text = error === undefined ? (call.result ?? resultText)(result, begun.source) : ''
    env.observe({ kind: 'call-ended', ...begun, error: error ?? null, definite, result: text })
  }
}

/** Uses accessors, because `structuredClone` refuses a proxy. */
function withWatchedReads<T extends object>(fields: T, onRead: () => void): T {
  const watched = Object.defineProperty({ ...fields }, Symbol.for('nodejs.util.inspect.custom'), {
    value: () => fields,
  })
  for (const name of Object.keys(fields) as (keyof T)[])
    Object.defineProperty(watched, name, {
      get() {
        onRead()
        return fields[name]
      },
      set(value) {
        fields[name] = value
      },
    })
  return watched
}

/** The clients return errors of Kafka in these fields of their results. */
function failureOf(result: unknown): Failure {
  return typeof result === 'object' && result !== null && 'error' in result && typeof result.error === 'string'
    ? (result as Failure)
    : {}
}

/** A result that says only that the call has succeeded (`{ ok: true }`) has no text: the trace shows this anyway. */
function resultText(result: unknown): string {
  const isOutcome = typeof result === 'object' && result !== null && 'ok' in result && !('value' in result)
  return result === undefined || isOutcome ? '' : shownValue(result)
}
