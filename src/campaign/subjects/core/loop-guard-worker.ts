/** The thread of `guardThread`. Nothing can end a loop in another thread, so it names the loop and ends the process. */
import { writeSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { loopText, watchForLoop } from './endless-loops.ts'
import type { GuardedThread } from './loop-guard.ts'

const LOOK_EVERY_MS = 1_000
const STDERR = 2

const { id, beats } = workerData as GuardedThread
let trial = ''
let seen = -1
let stopWatching: (() => void) | undefined

function endProcess(place: string): void {
  // `process.stderr` of a worker writes through the thread that loops.
  writeSync(STDERR, `error: ${trial}: your code ${loopText(place)}. Only the end of this process can stop it.\n`)
  process.kill(process.pid, 'SIGKILL')
}

parentPort!.on('message', (begun: string) => void (trial = begun))
setInterval(() => {
  const count = Atomics.load(beats, 0)
  if (count === seen) return void (stopWatching ??= watchForLoop(id, endProcess))
  seen = count
  stopWatching?.()
  stopWatching = undefined
}, LOOK_EVERY_MS)
