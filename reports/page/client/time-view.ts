/** The cursor in time and the stretch of time that a diagram shows. One cursor drives every panel of the page. */
import { firstAtLeast, lastAtMost } from '../search-sorted.ts'
import { shownTime } from '../shown-time.ts'
import { shortenedAxis, type TimeAxis, trueAxis } from './diagram/time-axis.ts'

export type View = readonly [from: number, to: number]

export interface Times {
  readonly end: number
  /** The times at which the cursor stops, in ascending order. There is at least one. */
  readonly moments: Float64Array
  /** Times of the steps of the story, in order. */
  readonly storyTimes: Float64Array
  /** The time of each step, in the order of the story. A step without a time has that of the step before it. */
  readonly stepTimes?: readonly number[]
  /** The index of the step that is selected at first. By default it is the last one. */
  readonly opensAt?: number | undefined
  /** Whether the times are event indices, because the history has no clock times that can be shown. */
  readonly isOrder?: boolean
}

export class TimeView {
  readonly times: Times
  cursor: number
  /** Times at the edges of the diagram. */
  view: View = [0, 1]
  isToScale = false
  isPlaying = false
  /** The index of the selected step, or -1 if the cursor is between steps. */
  selected: number
  readonly stepTimes: readonly number[]
  /** The id of the open tab. It is empty on a page without tabs. */
  tab = ''
  /** The number of the run that the tab "What if" compares, counted from 1, once the reader has chosen one. */
  without: number | undefined
  /** The index of the selected message, or -1. */
  message = -1
  /** Width of the explorer in pixels. */
  width = 0
  /** A counter that increases with every change. */
  version = 0
  readonly #axes: readonly [shortened: TimeAxis, whole: TimeAxis]
  readonly #listeners: (() => void)[] = []

  constructor(times: Times) {
    this.times = times
    this.stepTimes = times.stepTimes ?? []
    this.selected = times.opensAt ?? this.stepTimes.length - 1
    this.cursor = this.stepTimes[this.selected] ?? times.storyTimes.at(-1) ?? times.moments[0]!
    const steps = times.isOrder === true ? [] : times.storyTimes
    this.#axes = [shortenedAxis(times.moments, times.end, steps), trueAxis(times.end)]
    this.fit()
  }

  /**
   * A position on the axis is a time in microseconds if the diagram is to scale. Otherwise quiet stretches are
   * shortened, and positions are much smaller numbers.
   */
  get axis(): TimeAxis {
    return this.#axes[this.isToScale ? 1 : 0]
  }

  /** Index of the moment at or before the cursor. */
  get moment(): number {
    return Math.max(0, lastAtMost(this.times.moments, this.cursor))
  }

  shown(time: number): string {
    return this.times.isOrder === true ? `#${Math.round(time)}` : shownTime(time)
  }

  /** Every change goes through here, so that the panels are drawn again. */
  change<T extends TimeView>(this: T, parts: Partial<T>): void {
    Object.assign(this, parts)
    this.version++
    for (const listener of this.#listeners) listener()
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Moves the cursor. Unless it goes to a message, this selects the first step at that time, if there is one. */
  go(time: number, message = -1): void {
    this.#move(time, message < 0 ? this.stepTimes.indexOf(time) : -1, message)
  }

  select(step: number): void {
    this.#move(this.stepTimes[step]!, step, -1)
  }

  /** Pans the diagram if the cursor would be out of view. */
  #move(time: number, step: number, message: number): void {
    this.selected = step
    this.message = message
    this.cursor = Math.min(Math.max(Math.round(time), 0), this.times.end)
    const { axis, cursor } = this
    const [from, to] = this.edges()
    const position = axis.position(cursor)
    if (position < from || position > to)
      this.view = this.#stretch(position - (to - from) / 2, position + (to - from) / 2)
    this.change({})
  }

  /** Goes to the next moment, or to the previous moment. */
  step(by: 1 | -1): void {
    const { moments } = this.times
    const isBetween = moments[this.moment] !== this.cursor
    const next = moments[this.moment + (by < 0 && isBetween ? 0 : by)]
    if (next !== undefined) this.go(next)
  }

  storyStep(by: 1 | -1): void {
    if (this.selected >= 0) {
      if (this.stepTimes[this.selected + by] !== undefined) this.select(this.selected + by)
      return
    }
    const { storyTimes } = this.times
    const at = by > 0 ? lastAtMost(storyTimes, this.cursor) + 1 : firstAtLeast(storyTimes, this.cursor) - 1
    const next = storyTimes[at]
    if (next !== undefined) this.go(next)
  }

  /** Shows the stretch between two positions of the axis, moved so that it lies within the run. */
  show(from: number, to: number): void {
    this.view = this.#stretch(from, to)
    this.change({})
  }

  /** A `factor` below 1 zooms in. The time `around` keeps its position on the screen. */
  zoom(factor: number, around = this.cursor): void {
    const { axis } = this
    const [from, to] = this.edges()
    if (factor < 1 && to - from < (this.isToScale ? 50 : 0.005)) return
    const fixed = Math.min(Math.max(axis.position(around), from), to)
    this.show(fixed - (fixed - from) * factor, fixed + (to - fixed) * factor)
  }

  /** Shows the whole story. */
  fit(): void {
    const { axis } = this
    const { storyTimes, end } = this.times
    const from = axis.position(storyTimes[0] ?? 0)
    const to = axis.position(storyTimes.at(-1) ?? end)
    const margin = Math.max((to - from) * 0.07, this.isToScale ? 2_000 : 1.2)
    this.show(from - margin, to + margin * 1.4)
  }

  /** Positions on the axis at the edges of the diagram. */
  edges(view: View = this.view): readonly [from: number, to: number] {
    return [this.axis.position(view[0]), this.axis.position(view[1])]
  }

  /** Returns the x coordinate of a time in a diagram of this width. */
  x(time: number, width: number): number {
    const [from, to] = this.edges()
    return ((this.axis.position(time) - from) / (to - from || 1)) * width
  }

  timeAt(x: number, width: number, view?: View): number {
    const [from, to] = this.edges(view)
    return this.axis.time(from + ((to - from) * x) / width)
  }

  #stretch(from: number, to: number): View {
    const { axis } = this
    const width = Math.min(to - from, axis.length)
    const start = Math.min(Math.max(from, 0), axis.length - width)
    return [axis.time(start), axis.time(start + width)]
  }
}
