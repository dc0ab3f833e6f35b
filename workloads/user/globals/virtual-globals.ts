/** Runs a client or a nemesis with virtual clocks, timers and randomness, and catches its unhandled rejections. */
import { AsyncResource, createHook } from 'node:async_hooks'
import { catchRejections, type RejectionHandler } from '../../../src/base/runtime/rejections.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import { clocksOf } from '../../../src/simulator/api/node/clock.ts'
import { type TimerChain, NO_CHAIN } from '../../../src/simulator/api/node/pace.ts'
import { randomFunctionsOf, randomSourceOf } from '../../../src/simulator/api/node/random.ts'
import { timeoutSignal, type TimerOwner, timersOf } from '../../../src/simulator/api/node/timers.ts'
import { replaceGlobals, VIRTUAL_CONTEXT, type VirtualContext, type VirtualFunctions } from './replace-globals.ts'

/** The part of the simulation in which the code runs. */
interface Host extends Pick<Env, 'now' | 'wallClock' | 'timer'>, Pick<VirtualContext, 'fail' | 'creates'> {
  /** Draws the unsigned 32-bit number with this index. */
  draw(index: number): number
  /** The code waits for a timer, until the returned function is called. */
  readonly hold?: () => () => void
}

const resourceHook = createHook({
  init(_id, type) {
    if (type !== 'PROMISE') VIRTUAL_CONTEXT.getStore()?.creates(type)
  },
})

let runningTrials = 0
let mayOutliveTrial = false
/** Each puts back the globals that a running trial has replaced. */
const restores: (() => void)[] = []

export const untilTrialsEnd = (restore: () => void): void => void restores.push(restore)

/** A real socket or timer can wake a client after its trial. Its errors must then still be known as the client's. */
export function keepContextsAfterTrials(): void {
  mayOutliveTrial = true
}

/**
 * Promise hooks slow down every `await` of the thread, so they are disabled when the last running trial ends. Other
 * code then also gets its globals back.
 */
export async function withPromiseHooks<T>(runTrial: () => Promise<T>): Promise<T> {
  runningTrials++
  try {
    return await runTrial()
  } finally {
    if (--runningTrials === 0) {
      resourceHook.disable()
      // Before Node 24, an `AsyncLocalStorage` has a hook of its own.
      if (!mayOutliveTrial) VIRTUAL_CONTEXT.disable()
      // With real timers, a client that outlives its trial could go on for ever.
      if (!mayOutliveTrial) for (const restore of restores.splice(0).reverse()) restore()
    }
  }
}

export class VirtualGlobals implements TimerOwner {
  readonly env: Host
  readonly handles: TimerOwner['handles']
  chain = NO_CHAIN
  private readonly running: VirtualContext

  constructor(host: Host) {
    this.env = host
    this.handles = { hold: host.hold ?? (() => () => {}) }
    this.running = { functions: this.functions(), now: () => host.now(), fail: host.fail, creates: host.creates }
    // Even if they are registered, a test may have put other functions in place.
    restores.push(replaceGlobals(globalThis))
    catchRejections(REJECTIONS, () => mayOutliveTrial)
    resourceHook.enable()
  }

  /** The globals stay virtual in all promise jobs and callbacks that follow from the code. */
  run<T>(code: () => T): T {
    return VIRTUAL_CONTEXT.run(this.running, code)
  }

  inContext(code: () => void): () => void {
    const resource = new AsyncResource('VirtualTimer', { requireManualDestroy: true })
    return () => resource.runInAsyncScope(code)
  }

  /** `chain` keeps only the immediates: they take no time, so an endless chain of them would stop the clock. */
  enter(code: () => void, { immediates }: TimerChain): void {
    this.chain = { timers: 0, immediates }
    try {
      code()
    } catch (error) {
      this.env.fail(error)
    }
  }

  private functions(): VirtualFunctions {
    let draws = 0
    const random = randomSourceOf({ draw: () => this.env.draw(draws++) })
    const clocks = clocksOf(this.env)
    const { globals: timers, promises } = timersOf(this)
    return {
      Math: random,
      Date: clocks.Date,
      performance: clocks.performance,
      process: clocks,
      hrtime: clocks.hrtime,
      AbortSignal: { timeout: (ms: number) => timeoutSignal(timers, ms) },
      crypto: randomFunctionsOf({ later: timers.setImmediate }, random),
      timers,
      promises,
      scheduler: promises.scheduler,
    }
  }
}

const caught = new WeakSet<object>()

/** Node reports a rejection in the asynchronous context of its promise. */
const REJECTIONS: RejectionHandler = {
  unhandled(error, promise) {
    const running = VIRTUAL_CONTEXT.getStore()
    if (running === undefined) return false
    caught.add(promise)
    running.fail(error)
    return true
  },
  handled: promise => caught.has(promise),
}
