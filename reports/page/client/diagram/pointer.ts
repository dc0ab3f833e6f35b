/** Pans, zooms and scrubs a diagram with mouse, pen and fingers. */
import { RULER } from './scene.ts'
import type { TimeView, View } from '../time-view.ts'

/** A movement of up to this many pixels still counts as a click. */
const CLICK = 4

type Point = readonly [x: number, y: number]

export class PointerControl {
  readonly #view: TimeView
  readonly #pointers = new Map<number, Point>()
  /** The state at the start of the gesture. `distance` is the gap between the two fingers of a pinch. */
  #start: { readonly point: Point; readonly view: View; readonly distance: number } | null = null
  #isMoved = false

  constructor(view: TimeView) {
    this.#view = view
  }

  down(event: PointerEvent): void {
    const point: Point = [event.offsetX, event.offsetY]
    const canvas = event.currentTarget as HTMLElement
    this.#pointers.set(event.pointerId, point)
    canvas.setPointerCapture(event.pointerId)
    this.#isMoved = this.#pointers.size > 1
    this.#start = { point, view: this.#view.view, distance: this.#spread() }
    this.move(event)
  }

  /** @returns whether the movement changed the view or the cursor */
  move(event: PointerEvent): boolean {
    const view = this.#view
    const start = this.#start
    const pointers = this.#pointers
    if (start === null || !pointers.has(event.pointerId)) return false
    const { offsetX: x, offsetY: y } = event
    const width = (event.currentTarget as HTMLElement).clientWidth
    pointers.set(event.pointerId, [x, y])
    if (pointers.size > 1) {
      view.view = start.view
      view.zoom(start.distance / this.#spread(), view.timeAt(start.point[0], width, start.view))
    } else if (start.point[1] < RULER) {
      this.#isMoved = true
      view.go(view.timeAt(x, width))
    } else {
      this.#isMoved ||= Math.abs(x - start.point[0]) > CLICK
      if (!this.#isMoved) return false
      const [from, to] = view.edges(start.view)
      const by = ((start.point[0] - x) / width) * (to - from)
      view.show(from + by, to + by)
    }
    return true
  }

  /** @returns the point when it was a click */
  up(event: PointerEvent): Point | null {
    const point = this.#isMoved ? null : (this.#start?.point ?? null)
    this.cancel(event)
    return point
  }

  cancel(event: PointerEvent): void {
    this.#pointers.delete(event.pointerId)
    this.#start = null
  }

  /** The wheel zooms with Ctrl, and pans when it scrolls sideways or with Shift. */
  wheel(event: WheelEvent): void {
    const view = this.#view
    const { deltaX, deltaY, shiftKey, offsetX } = event
    const width = (event.currentTarget as HTMLElement).clientWidth
    const sideways = shiftKey ? deltaX + deltaY : deltaX
    if (event.ctrlKey || event.metaKey)
      view.zoom(Math.min(Math.max(1.0025 ** deltaY, 0.6), 1.7), view.timeAt(offsetX, width))
    else if (Math.abs(sideways) > (shiftKey ? 0 : Math.abs(deltaY))) {
      const [from, to] = view.edges()
      const by = (sideways / width) * (to - from)
      view.show(from + by, to + by)
    } else return
    event.preventDefault()
  }

  /** Returns the horizontal distance between the two fingers of a pinch. */
  #spread(): number {
    const [a, b] = [...this.#pointers.values()]
    return b === undefined ? 0 : Math.max(Math.abs(a![0] - b[0]), 10)
  }
}
