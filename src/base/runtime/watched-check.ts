/** Lets the thread that watches this one end a check, because it can count this thread's own time. */
import { PULSE } from './pulse.ts'

/** Longer than any check needs. */
export const CHECK_SECONDS = 60

/** All copies of this package in a thread share it: a config may import another one than `trial` belongs to. */
const WATCHED = Symbol.for('kafka-trial.watched-check')

const watched = () => Reflect.get(globalThis, WATCHED) as { subject?: string | undefined } | undefined

/** Only for a thread that is replaced once it is stuck. */
export const leaveChecksToWatcher = (): void => void Reflect.defineProperty(globalThis, WATCHED, { value: {} })

export const areChecksWatched = (): boolean => watched() !== undefined

/** The subject of the synchronous check that has the thread. */
export const runningCheck = (): string | undefined => watched()?.subject

export function asWatchedCheck<T>(subject: string, run: () => T): T {
  const state = watched()!
  const mark = (running: string | undefined): void => {
    state.subject = running
    // The check and the trial each have their own limit.
    PULSE.publish(undefined)
  }
  mark(subject)
  try {
    return run()
  } finally {
    mark(undefined)
  }
}

export const slowCheck = (subject: string, seconds = CHECK_SECONDS) => ({
  message: `${subject} has not returned after ${seconds} s`,
  hint: 'look for an endless loop, or for a wait that never ends',
})
