/**
 * Finds users' code that loops without giving its thread back, or that waits for ever. Such a thread may read no
 * messages, but the inspector can interrupt it and evaluate an expression on top of its stack. The limits count the
 * thread's own time, so that a busy machine does not reach them sooner.
 */
import { relative } from 'node:path'
import { promiseHooks } from 'node:v8'
import { isMainThread, threadId } from 'node:worker_threads'
import { VIRTUAL_CONTEXT } from '../../../../workloads/user/globals/replace-globals.ts'
import { callingStack, userPlace } from '../../../../workloads/user/scripts/user-place.ts'
import { changeUntilReturn, onThreadReturn } from '../../../base/runtime/borrowed-thread.ts'
import { inspector } from '../../../base/runtime/debugging.ts'
import { PULSE } from '../../../base/runtime/pulse.ts'
import { SpentTime, type ThreadTimes, threadTimes } from '../../../base/runtime/thread-time.ts'
import { RUNNING_CODE, type RunningCode, type RunningCodeListener } from '../../../base/runtime/running-code.ts'
import { WaitingTime } from '../../../base/runtime/waiting-time.ts'
import { CHECK_SECONDS, runningCheck, slowCheck } from '../../../base/runtime/watched-check.ts'

export interface StuckLimits {
  /** Processor time of one simulated process at one virtual instant. */
  readonly loopSeconds: number
  /**
   * Time without an advance of virtual time. That also stands still while a history is checked, so a trial that has
   * computed for longer may be checked for as long. The whole trial has no limit.
   */
  readonly hangSeconds: number
  /** Time of one synchronous check. */
  readonly checkSeconds: number
}

export interface Stuck {
  readonly reason: string
  /** Only of a loop: the user's line, such as `client.ts:18`, or `a library`. */
  readonly loopsAt?: string
  /** Only of a check. */
  readonly mistake?: { readonly message: string; readonly hint: string }
  /** False if the time of other threads was counted, too. */
  readonly isExact: boolean
}

const LIMITS: StuckLimits = { loopSeconds: 15, hangSeconds: 90, checkSeconds: CHECK_SECONDS }
const SAMPLE_EVERY_MS = 500
/** A hook makes all later promises of the thread slower, so it waits for this many samples without progress. */
const SAMPLES_BEFORE_HOOK = 6
const SAMPLER = 'kafka-trial.sample'

interface Sample {
  /** Absent: no simulated process of the user has the thread. */
  readonly code?: RunningCode | undefined
  readonly check?: string | undefined
  readonly times: ThreadTimes
  readonly pulses: number
  /** `busyMs` at the start of the thread's job. */
  readonly beganAtMs: number
}

function runningCode(): RunningCode | undefined {
  let code: RunningCode | undefined
  RUNNING_CODE.publish((found => void (code = found)) satisfies RunningCodeListener)
  const client = VIRTUAL_CONTEXT.getStore()
  if (code !== undefined || client === undefined) return code
  const place = userPlace(callingStack())
  return { progress: String(client.now()), line: place && { path: place.path, line: Number(place.line) } }
}

let still: { readonly progress: string; samples: number; awaitsAt?: RunningCode['line'] } | undefined

/** A loop that awaits is interrupted between two jobs, or at the head of its function. Its next promise has its line. */
function loopingCode(): RunningCode | undefined {
  const code = runningCode()
  if (code === undefined) return undefined
  const { progress } = code
  const own = (still = still?.progress === progress ? still : { progress, samples: 0 })
  if (++own.samples % SAMPLES_BEFORE_HOOK === 0) {
    const stop = promiseHooks.onInit(() => {
      stop()
      own.awaitsAt = runningCode()?.line ?? own.awaitsAt
    })
  }
  return { progress, line: own.awaitsAt ?? code.line }
}

let pulses = 0
let beganAtMs = 0

const sample = (): Sample => ({ code: loopingCode(), check: runningCheck(), times: threadTimes(), pulses, beganAtMs })
const countPulse = (): void => void pulses++

export const noteStartOfJob = (): void => void (beganAtMs = threadTimes().busyMs)

/** Lets `watchThread` look into the calling thread. */
export function allowSamples(): void {
  const value = (asked: number): Sample | undefined => (asked === threadId ? sample() : undefined)
  const name = Symbol.for(SAMPLER)
  changeUntilReturn(globalThis, name, () => Reflect.defineProperty(globalThis, name, { value, configurable: true }))
  PULSE.unsubscribe(countPulse)
  PULSE.subscribe(countPulse)
  onThreadReturn(() => PULSE.unsubscribe(countPulse))
}

/** @returns a function that stops the sampling */
function sampleThread(id: number, onSample: (sample: Sample) => void): () => void {
  const { Session } = inspector() ?? {}
  if (Session === undefined) return () => {}
  const session = new Session()
  const workers = new Set<string>()
  // The inspector has other numbers for threads than Node, so all are asked, and one responds.
  const params = { expression: `globalThis[Symbol.for('${SAMPLER}')]?.(${id})`, returnByValue: true }
  const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params })
  const take = (response?: { readonly result?: { readonly value?: Sample } }): void => {
    if (response?.result?.value !== undefined) onSample(response.result.value)
  }
  if (isMainThread) session.connect()
  else session.connectToMainThread()
  session.on('NodeWorker.attachedToWorker', event => workers.add(event.params.sessionId))
  session.on('NodeWorker.receivedMessageFromWorker', event => take(JSON.parse(event.params.message).result))
  if (id !== 0) session.post('NodeWorker.enable', { waitForDebuggerOnStart: false })
  const timer = setInterval(() => {
    if (id === 0) session.post('Runtime.evaluate', params, (_error, response) => take(response))
    for (const sessionId of workers) session.post('NodeWorker.sendMessageToWorker', { sessionId, message })
  }, SAMPLE_EVERY_MS)
  return () => {
    clearInterval(timer)
    session.disconnect()
  }
}

/** @returns a function for each sample, which returns the user's line once the limit is reached */
function loopFinder(limitMs: number): (sample: Sample) => string | undefined {
  let first: (Sample & { readonly at: number }) | undefined
  // A single sample may fall on a helper of the loop, or come before it.
  const samplesAt = new Map<string, number>()
  return latest => {
    const { code, times } = latest
    if (code === undefined || code.progress !== first?.code?.progress) {
      first = { ...latest, at: performance.now() }
      samplesAt.clear()
    }
    const here = code?.line && `${relative('.', code.line.path)}:${code.line.line}`
    if (here !== undefined) samplesAt.set(here, (samplesAt.get(here) ?? 0) + 1)
    // The time of several threads may grow faster than one thread can compute.
    if (Math.min(times.busyMs - first.times.busyMs, performance.now() - first.at) < limitMs) return undefined
    return [...samplesAt].sort(([, a], [, b]) => b - a)[0]?.[0] ?? 'a library'
  }
}

/** @returns a function for each tick with the latest sample, which returns the seconds once the limit is reached */
function hangFinder({ hangSeconds, checkSeconds }: StuckLimits): (sample: Sample | undefined) => number | undefined {
  let first: Sample | undefined
  let previous: Sample | undefined
  let spent = new SpentTime(SAMPLE_EVERY_MS)
  // A thread in a native call gives no samples.
  let unsampled = new WaitingTime()
  return latest => {
    if (latest?.pulses !== first?.pulses) {
      first = latest
      spent = new SpentTime(SAMPLE_EVERY_MS, latest?.times)
      unsampled = new WaitingTime()
    }
    const ms = latest === undefined || latest === previous ? unsampled.add(SAMPLE_EVERY_MS) : spent.tick(latest.times)
    previous = latest
    const computedMs = first === undefined ? 0 : first.times.busyMs - first.beganAtMs
    const maxMs = latest?.check === undefined ? Math.max(1_000 * hangSeconds, computedMs) : 1_000 * checkSeconds
    return ms < maxMs ? undefined : Math.floor(maxMs / 1_000)
  }
}

/** Calls `onStuck` once, if the thread with this id reaches a limit. @returns a function that ends the watch */
export function watchThread(id: number, onStuck: (stuck: Stuck) => void, given?: Partial<StuckLimits>): () => void {
  const limits = { ...LIMITS, ...given }
  const { loopSeconds } = limits
  const findLoop = loopFinder(1_000 * loopSeconds)
  const findHang = hangFinder(limits)
  let latest: Sample | undefined
  let due: NodeJS.Immediate | undefined
  // A session must not be closed while it delivers a message.
  const report = (found: Omit<Stuck, 'isExact'>): void =>
    void (due ??= setImmediate(onStuck, { ...found, isExact: latest?.times.isExact !== false }))
  const stopSampling = sampleThread(id, one => {
    const loopsAt = findLoop((latest = one))
    if (loopsAt !== undefined) report({ reason: `your code ${loopText(loopsAt, loopSeconds)}`, loopsAt })
  })
  const timer = setInterval(() => {
    const seconds = findHang(latest)
    if (seconds === undefined) return
    const question = 'does a function of the definition never return?'
    const mistake = latest?.check === undefined ? undefined : slowCheck(latest.check, seconds)
    if (mistake !== undefined) report({ reason: mistake.message, mistake })
    else report({ reason: `virtual time has not advanced for ${seconds} s: ${question}` })
  }, SAMPLE_EVERY_MS)
  return () => {
    clearImmediate(due)
    clearInterval(timer)
    stopSampling()
  }
}

export const loopText = (place: string, seconds = LIMITS.loopSeconds): string =>
  `does not yield to the event loop. After ${seconds} processor seconds, it was still in ${place}`
