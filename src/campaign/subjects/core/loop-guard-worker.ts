/** The thread of `guardThread`. Nothing can end a loop in another thread, so it names the loop and ends the process. */
import { writeSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { type Stuck, watchThread } from './stuck-threads.ts'
import type { GuardedThread } from './loop-guard.ts'

const LOOK_EVERY_MS = 1_000
const STDERR = 2

const { id, beats } = workerData as GuardedThread
let trial = ''
let seen = -1
let stopWatching: (() => void) | undefined

function endProcess({ reason }: Stuck): void {
  // `process.stderr` of a worker writes through the thread that loops.
  writeSync(STDERR, `error: ${trial}: ${reason}. Only the end of this process can stop it.\n`)
  process.kill(process.pid, 'SIGKILL')
}

parentPort!.on('message', (begun: string) => void (trial = begun))
setInterval(() => {
  const count = Atomics.load(beats, 0)
  if (count === seen) return void (stopWatching ??= watchThread(id, endProcess, { hangSeconds: Infinity }))
  seen = count
  stopWatching?.()
  stopWatching = undefined
}, LOOK_EVERY_MS)
