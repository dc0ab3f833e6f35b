/**
 * Finds a loop in users' code that never gives its thread back. Such a thread reads no messages, but the inspector can
 * interrupt it and evaluate an expression on top of its stack.
 */
import { relative } from 'node:path'
import { promiseHooks } from 'node:v8'
import { isMainThread, threadId } from 'node:worker_threads'
import { VIRTUAL_CONTEXT } from '../../../../workloads/user/globals/replace-globals.ts'
import { callingStack, userPlace } from '../../../../workloads/user/scripts/user-place.ts'
import { changeUntilReturn } from '../../../base/runtime/borrowed-thread.ts'
import { inspector } from '../../../base/runtime/debugging.ts'
import { RUNNING_CODE, type RunningCode, type RunningCodeListener } from '../../../base/runtime/running-code.ts'

/** This is processor time, so that neither a busy machine nor a wait for a server looks like a loop. */
const MAX_BUSY_SECONDS = 15
const SAMPLE_EVERY_MS = 500
/** A hook makes all later promises of the thread slower, so it waits for this many samples without progress. */
const SAMPLES_BEFORE_HOOK = 6
const SAMPLER = 'kafka-trial.sample'

interface Sample {
  /** Absent: no simulated process of the user has the thread. */
  readonly code?: RunningCode | undefined
  readonly busySeconds: number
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

function sample(): Sample {
  // Node 20 knows only the time of all threads together.
  const { threadCpuUsage = process.cpuUsage } = process as { threadCpuUsage?: () => NodeJS.CpuUsage }
  const { user, system } = threadCpuUsage.call(process)
  return { code: loopingCode(), busySeconds: (user + system) / 1e6 }
}

/** Lets `watchForLoop` look into the calling thread. */
export function allowSamples(): void {
  const value = (asked: number): Sample | undefined => (asked === threadId ? sample() : undefined)
  const name = Symbol.for(SAMPLER)
  changeUntilReturn(globalThis, name, () => Reflect.defineProperty(globalThis, name, { value, configurable: true }))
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

/**
 * Calls `onLoop` once, when one simulated process has kept the thread with this id at one virtual instant for too long.
 * It gets the user's line, such as `client.ts:18`, or `a library`.
 * @returns a function that ends the watch
 */
export function watchForLoop(id: number, onLoop: (place: string) => void, maxSeconds = MAX_BUSY_SECONDS): () => void {
  let first: (Sample & { readonly at: number }) | undefined
  // A single sample may fall on a helper of the loop, or come before it.
  const samplesAt = new Map<string, number>()
  let due: NodeJS.Immediate | undefined
  const stop = sampleThread(id, ({ code, busySeconds }) => {
    if (code === undefined || code.progress !== first?.code?.progress) {
      first = { code, busySeconds, at: performance.now() }
      samplesAt.clear()
    }
    const here = code?.line && `${relative('.', code.line.path)}:${code.line.line}`
    if (here !== undefined) samplesAt.set(here, (samplesAt.get(here) ?? 0) + 1)
    const seconds = Math.min(busySeconds - first.busySeconds, (performance.now() - first.at) / 1_000)
    if (due !== undefined || seconds < maxSeconds) return
    const [place = 'a library'] = [...samplesAt].sort(([, a], [, b]) => b - a)[0] ?? []
    // A session must not be closed while it delivers a message.
    due = setImmediate(onLoop, place)
  })
  return () => {
    clearImmediate(due)
    stop()
  }
}

export const loopText = (place: string, seconds = MAX_BUSY_SECONDS): string =>
  `does not yield to the event loop. After ${seconds} processor seconds, it was still in ${place}`
