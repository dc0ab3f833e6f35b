/** Plays the run by advancing the time cursor from event to event, up to the last step of the story. */
import type { TimeView } from './time-view.ts'

const PAUSE_MS = 700

export function playWith(view: TimeView): void {
  const { moments, storyTimes, end } = view.times
  const last = storyTimes.at(-1) ?? end
  let timer: ReturnType<typeof setInterval> | undefined
  const advance = (): void => {
    view.step(1)
    if (view.cursor >= last || view.moment === moments.length - 1) view.change({ isPlaying: false })
  }
  view.onChange(() => {
    if (view.isPlaying === (timer !== undefined)) return
    clearInterval(timer)
    timer = undefined
    if (!view.isPlaying) return
    timer = setInterval(advance, PAUSE_MS)
    // If the cursor is already at the end of the story, restart from its beginning.
    if (view.cursor >= last) view.go(storyTimes[0] ?? moments[0]!)
  })
}
