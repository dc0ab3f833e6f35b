/** Waiting for a condition, which is how scenes hold on a busy machine. */
import { setTimeout as sleep } from 'node:timers/promises'
import { NoResponse } from './requests.ts'

const POLL_MS = 100
/** Only a scene that has gone wrong waits so long. */
const PATIENCE_MS = 120_000

type Pending = undefined | false
/** Repeats `attempt` while it gives undefined or false, or gets no response. `what` names the condition in an error. */
export type Until = <T>(what: string, attempt: () => T | Pending | Promise<T | Pending>, ms?: number) => Promise<T>

export function untilAborted(signal: AbortSignal): Until {
  return async (what, attempt, ms = PATIENCE_MS) => {
    for (const end = performance.now() + ms; performance.now() < end; await sleep(POLL_MS)) {
      signal.throwIfAborted()
      try {
        const result = await attempt()
        if (result !== undefined && result !== false) return result
      } catch (error) {
        if (!(error instanceof NoResponse)) throw error
      }
    }
    throw new Error(`waited ${ms / 1_000} s for ${what}`)
  }
}
