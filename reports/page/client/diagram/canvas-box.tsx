/** A canvas that shows a stretch of time: painted after every change, panned and zoomed by the pointer. */
import { Component } from 'preact'
import { PointerControl } from './pointer.ts'
import type { TimeView } from '../time-view.ts'

/** The item under the pointer, with the text of its tooltip. */
export interface PointerTarget {
  readonly text: string
  /** Handles a click. By default, a click moves the time cursor to that point. */
  readonly choose?: () => void
}

interface Props {
  readonly view: TimeView
  readonly height: number
  /** The description for screen readers. */
  readonly label: string
  readonly paint: (canvas: HTMLCanvasElement) => void
  readonly targetAt: (x: number, y: number, time: number) => PointerTarget | null
}

interface State {
  readonly hint: { readonly x: number; readonly y: number; readonly text: string } | null
}

export class CanvasBox extends Component<Props, State> {
  override state: State = { hint: null }
  #canvas: HTMLCanvasElement | null = null
  #painted = -1
  readonly #pointer = new PointerControl(this.props.view)

  override componentDidMount(): void {
    this.componentDidUpdate()
  }

  override componentDidUpdate(): void {
    const { view, paint } = this.props
    if (this.#painted === view.version) return
    this.#painted = view.version
    paint(this.#canvas!)
  }

  render() {
    const pointer = this.#pointer
    const { hint } = this.state
    return (
      <div class="canvas">
        <canvas
          ref={canvas => void (this.#canvas = canvas)}
          style={{ height: `${this.props.height}px` }}
          role="img"
          aria-label={this.props.label}
          onPointerDown={event => pointer.down(event)}
          onPointerMove={event => this.#move(event)}
          onPointerUp={event => this.#click(pointer.up(event))}
          onPointerCancel={event => pointer.cancel(event)}
          onPointerLeave={() => this.setState({ hint: null })}
          onWheel={event => pointer.wheel(event)}
        />
        {hint !== null && (
          <div class="hint" style={placeOf(hint, this.#canvas!.clientWidth)}>
            {hint.text}
          </div>
        )}
      </div>
    )
  }

  #move(event: PointerEvent): void {
    const isMoved = this.#pointer.move(event)
    const { offsetX: x, offsetY: y } = event
    const target = isMoved ? null : this.#targetAt(x, y)
    this.#canvas!.style.cursor = target?.choose === undefined ? 'grab' : 'pointer'
    if (target !== null || this.state.hint !== null) this.setState({ hint: target && { x, y, text: target.text } })
  }

  #targetAt(x: number, y: number): PointerTarget | null {
    const { view, targetAt } = this.props
    return targetAt(x, y, view.timeAt(x, this.#canvas!.clientWidth))
  }

  #click(point: readonly [x: number, y: number] | null): void {
    if (point === null) return
    const { view } = this.props
    const choose = this.#targetAt(...point)?.choose
    if (choose !== undefined) return choose()
    view.go(view.timeAt(point[0], this.#canvas!.clientWidth))
  }
}

function placeOf({ x, y }: { x: number; y: number }, width: number): Record<string, string> {
  const top = `${y + 14}px`
  return x > width / 2 ? { right: `${width - x + 10}px`, top } : { left: `${x + 10}px`, top }
}
