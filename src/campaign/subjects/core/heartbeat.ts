/** Keeps a line of progress going during long work, also if that work is in this thread and lets no timer fire. */
import { VIRTUAL_CONTEXT } from '../../../../workloads/user/globals/replace-globals.ts'
import { PULSE } from '../../../base/runtime/pulse.ts'
import type { Micros } from '../../../base/time.ts'

const BEAT_EVERY_MS = 1_000

/**
 * @param onBeat gets the virtual time of the latest run in this thread, if there is one
 * @returns a function that ends the beats
 */
export function startHeartbeat(onBeat: (virtualUs: Micros | undefined) => void): () => void {
  const now = performance.now.bind(performance)
  let beatAt = now()
  let virtualUs: Micros | undefined
  const beat = (): void => {
    if (now() - beatAt < BEAT_EVERY_MS) return
    beatAt = now()
    onBeat(virtualUs)
  }
  const onPulse = (time: unknown): void => {
    // A wait for a server is published from within the user's code, whose clock and output are simulated.
    if (time === undefined || VIRTUAL_CONTEXT.getStore() !== undefined) return
    virtualUs = time as Micros
    beat()
  }
  const timer = setInterval(beat, BEAT_EVERY_MS / 2).unref()
  PULSE.subscribe(onPulse)
  return () => {
    clearInterval(timer)
    PULSE.unsubscribe(onPulse)
  }
}
