/**
 * Guards replays, and trials that run in the test's own thread. An endless loop there also stops the timeouts of the
 * test runner, so another thread watches for one.
 */
import { threadId, Worker } from 'node:worker_threads'
import { isInspected } from '../../../base/runtime/debugging.ts'
import { IS_COMPILED, programFile } from '../../../base/package-folder.ts'
import { allowSamples } from './stuck-threads.ts'

const BEAT_EVERY_MS = 250

export interface GuardedThread {
  readonly id: number
  /** Rises while the thread's event loop turns. */
  readonly beats: Int32Array
}

/** Tests may overlap, and one guard serves them all. */
let guard: { readonly worker: Worker; readonly timer: NodeJS.Timeout; users: number } | undefined

function startGuard(): NonNullable<typeof guard> {
  const workerData: GuardedThread = { id: threadId, beats: new Int32Array(new SharedArrayBuffer(4)) }
  const worker = new Worker(programFile('src/campaign/subjects/core/loop-guard-worker.js'), { workerData })
  allowSamples()
  // The trials do not need the guard.
  worker.on('error', () => {}).unref()
  const timer = setInterval(() => Atomics.add(workerData.beats, 0, 1), BEAT_EVERY_MS).unref()
  return { worker, timer, users: 0 }
}

/** The argument of `begins` names what runs from now on: `seed 1ahsgm9eub of wallet`. */
export function guardThread(): { begins(trial: string): void; end(): void } {
  if (isInspected() || !IS_COMPILED) return { begins() {}, end() {} }
  const own = (guard ??= startGuard())
  own.users++
  return {
    begins: trial => own.worker.postMessage(trial),
    end() {
      if (--own.users > 0) return
      guard = undefined
      clearInterval(own.timer)
      void own.worker.terminate()
    },
  }
}
