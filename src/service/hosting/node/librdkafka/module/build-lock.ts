/**
 * Keeps two processes from compiling the same module at once. That would only waste time, so a lock is taken over as
 * soon as its owner seems to be gone.
 */
import { readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const LOOK_EVERY_MS = 500
/** The number of the owner may belong to another process by now. No step of a build takes this long. */
const STALE_AFTER_MS = 10 * 60_000

export interface BuildLock {
  /** Shows that the build goes on. */
  renew(): void
  release(): void
}

/** @param onWait is called once if another process has the lock */
export async function takeLock(path: string, onWait: () => void): Promise<BuildLock> {
  for (let looks = 0; !tryToTake(path); looks++) {
    if (looks === 0) onWait()
    await sleep(LOOK_EVERY_MS)
  }
  return {
    renew: () => ignoringAbsence(() => utimesSync(path, new Date(), new Date())),
    release: () => rmSync(path, { force: true }),
  }
}

function tryToTake(path: string): boolean {
  if (ignoringAbsence(() => isStale(path)) === true) rmSync(path, { force: true })
  try {
    writeFileSync(path, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false
    throw error
  }
}

function isStale(path: string): boolean {
  const owner = Number(readFileSync(path, 'latin1'))
  if (owner === process.pid || Date.now() - statSync(path).mtimeMs > STALE_AFTER_MS) return true
  try {
    // The file is empty until its owner has written the number.
    if (owner > 0) process.kill(owner, 0)
    return false
  } catch (error) {
    return codeOf(error) === 'ESRCH'
  }
}

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code

function ignoringAbsence<T>(code: () => T): T | undefined {
  try {
    return code()
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}
