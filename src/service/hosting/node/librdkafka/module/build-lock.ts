/**
 * Keeps two processes from compiling the same module at once. That would only waste time, so a lock is taken over as
 * soon as its owner has stopped renewing it. A process id would not tell that: containers reuse and share these ids.
 */
import { rmSync, statSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'

const LOOK_EVERY_MS = 500
const RENEW_EVERY_MS = 500
const STALE_AFTER_MS = 10_000

/** It runs in a thread of its own, because the compilers block theirs for minutes. */
const RENEW = `const { workerData: path } = require('node:worker_threads')
setInterval(() => require('node:fs').utimes(path, new Date(), new Date(), () => {}), ${RENEW_EVERY_MS})`

export interface BuildLock {
  release(): Promise<void>
}

/** @param onWait is called once if another process has the lock */
export async function takeLock(path: string, onWait: () => void): Promise<BuildLock> {
  for (let looks = 0; !tryToTake(path); looks++) {
    if (looks === 0) onWait()
    await sleep(LOOK_EVERY_MS)
  }
  const renewer = new Worker(RENEW, { eval: true, workerData: path, execArgv: [] })
  return {
    async release() {
      await renewer.terminate()
      rmSync(path, { force: true })
    },
  }
}

function tryToTake(path: string): boolean {
  const renewedAt = statSync(path, { throwIfNoEntry: false })?.mtimeMs
  // After the clock was set back, that time lies in the future.
  if (renewedAt !== undefined && Math.abs(Date.now() - renewedAt) > STALE_AFTER_MS) rmSync(path, { force: true })
  try {
    writeFileSync(path, '', { flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}
