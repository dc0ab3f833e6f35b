/** The run as a diagram: time to the right, a row for each host, messages between them. */
import { Component } from 'preact'
import { shownTime } from '../../shown-time.ts'
import { CanvasBox, type PointerTarget } from './canvas-box.tsx'
import { textWidth } from './canvas.ts'
import type { ExplorerState } from '../explorer-state.ts'
import { HostNames } from './host-names.tsx'
import { troubleAt } from '../host-status.ts'
import { messageFate, messageTitle } from '../message-words.ts'
import { nearest } from './near.ts'
import { paintScene } from './paint.ts'
import { buildScene, type DiagramLayout, sceneHeight } from './scene.ts'

/** Height that the lanes of all hosts share on a wide screen. */
const LANES_HEIGHT = 170
const NARROW = 680

export class Diagram extends Component<{ readonly state: ExplorerState }> {
  #scene: DiagramLayout | null = null

  render() {
    const { state } = this.props
    const { length } = state.rows
    const isNarrow = state.width < NARROW
    const rowHeight = isNarrow ? 44 : Math.max(32, Math.min(50, Math.round(LANES_HEIGHT / length)))
    return (
      <div class="diagram">
        <HostNames state={state} rowHeight={rowHeight} isNarrow={isNarrow} />
        <CanvasBox
          view={state}
          height={sceneHeight(state, rowHeight)}
          label="The run in time, with the numbered steps of the story. The tab Events has it as text"
          paint={canvas => {
            this.#scene = buildScene(state, { width: canvas.clientWidth, rowHeight, textWidth })
            paintScene(canvas, state, this.#scene)
          }}
          targetAt={(x, y, time) => (this.#scene === null ? null : targetAt(state, this.#scene, [x, y, time]))}
        />
      </div>
    )
  }
}

function targetAt(
  state: ExplorerState,
  scene: DiagramLayout,
  [x, y, time]: readonly [number, number, number],
): PointerTarget | null {
  const { run } = state
  const near = nearest(scene, x, y)
  if (near === null) {
    const host = [...scene.lanes].find(([, lane]) => Math.abs(lane - y) < 10)?.[0]
    const text = host === undefined ? '' : troubleAt(run.timeline, host, time)
    return text === '' ? null : { text }
  }
  if ('message' in near) {
    const { message } = near
    const text = `${messageTitle(run, message)}\n${messageFate(run, message)}`
    return { text, choose: () => state.choose(message) }
  }
  const { time: at, text } = 'step' in near ? near.step : run.timeline.events[near.event]!
  const who = 'step' in near ? `${near.step.number}.` : run.timeline.events[near.event]!.host
  const choose = (): void => ('step' in near ? state.select(near.step.number - 1) : state.go(at))
  return { text: `${shownTime(at)}  ${who} ${text}`, choose }
}
