/** Connects the virtual globals of a client to its process, so that pauses, crashes and clock faults affect them. */
import { Future } from '../../../src/base/task.ts'
import { noteClockRead } from '../../injection/point-survey.ts'
import type { ScriptContext } from '../scripts/script-context.ts'
import { noteRealResource } from './real-resources.ts'
import { keepContextsAfterTrials, VirtualGlobals } from './virtual-globals.ts'
import type { UserContext } from '../user-state.ts'
import { noteUncaught } from '../operations/note-crash.ts'

export class ClientGlobals {
  private readonly globals: VirtualGlobals
  private timers = 0
  private isStopped = false
  private hasUsedFiles = false
  private hasUsedRealResources = false

  constructor(context: UserContext) {
    const { env, edge, runState } = context
    this.globals = new VirtualGlobals({
      now: () => env.now(),
      wallClock: () => {
        // The globals read the clock while they are created, for `performance.timeOrigin`.
        if (this.globals !== undefined) noteClockRead(runState)
        return env.wallClock()
      },
      draw: index => env.draw('client-globals', env.incarnation, index),
      timer: (delay, callback) =>
        env.timer(delay, () => {
          if (this.isStopped) return
          edge.touched()
          callback()
        }),
      hold: () => {
        // The promise tells the edge that the client waits for the simulation.
        const released = new Future<void>()
        void edge.toPromise(released, env)
        this.timers++
        return () => {
          this.timers--
          released.complete()
        }
      },
      fail: error => {
        if (env.isAlive) noteUncaught(context, error)
        const failed = new Future<void>()
        failed.fail(error)
        env.spawn('uncaught-error', failed.wait())
      },
      creates: type => {
        if (type.startsWith('FSREQ')) this.hasUsedFiles = true
        if (noteRealResource(runState, 'a client', type)) this.hasUsedRealResources = true
        if (this.hasUsedRealResources) keepContextsAfterTrials()
      },
    })
  }

  get hasTimers(): boolean {
    return this.timers > 0
  }

  /**
   * Virtual time waits while any code of the thread reads a file. A real timer or socket would wake the client
   * unnoticed during that wait, so a client that has used one must also have used a file itself.
   */
  get mayWaitForFile(): boolean {
    return this.hasUsedFiles || !this.hasUsedRealResources
  }

  run<T>(code: () => T): T {
    return this.globals.run(code)
  }

  /** A client that has ended must not act any more, even if it has left an interval. */
  stopTimers(): void {
    this.isStopped = true
  }

  /**
   * A database calls the work of a transaction in a later event, which is outside the client's asynchronous context.
   */
  inTransactions(context: ScriptContext): ScriptContext {
    const { transaction, sql } = context
    context.transaction = work => transaction(tx => this.run(() => work(tx)))
    context.sql = work => sql(tx => this.run(() => work(tx)))
    return context
  }
}
