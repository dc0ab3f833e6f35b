/**
 * The calls that a user's code makes in one process. Each returns a promise, which the simulation settles (`Edge`);
 * promises of a killed process never settle. For a trace, each call is observed with its line in the user's file.
 */
import { shownValue } from '../../../src/base/shown-value.ts'
import { Future, type Task } from '../../../src/base/task.ts'
import type { Env } from '../../../src/sim-api/env.ts'
import type { Edge } from '../../contract.ts'
import { callingLine } from './user-place.ts'
import { isError } from '../../../src/base/kinds.ts'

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

  /** Line from which the user's code has made the current call; null: it is not known, or there is no trace. */
  currentLine(): string | null {
    return this.env.isTraced ? callingLine(this.folder) : null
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
