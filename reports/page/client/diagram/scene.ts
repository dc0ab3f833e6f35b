/** Lays out the lines, marks and labels of the diagram for the visible time range. `paint.ts` draws the result. */
import type { ExplorerState } from '../explorer-state.ts'
import { type Box, type Label, type Line, placeLabels } from './place-labels.ts'
import type { Run } from '../run.ts'
import { firstAtLeast } from '../../search-sorted.ts'
import { chooseMessages } from './shown-messages.ts'
import { placeSteps, STEP_RADIUS, type StepMark } from './step-marks.ts'

export interface Layout {
  readonly width: number
  readonly rowHeight: number
  readonly textWidth: (text: string, isStrong: boolean) => number
}

export interface MessageLine extends Line {
  readonly message: number
  readonly weight: number
  readonly isFaint: boolean
}

export interface EventMark {
  readonly event: number
  readonly x: number
  readonly y: number
  readonly radius: number
  readonly weight: number
}

export interface PlacedText {
  readonly box: Box
  readonly text: string
  readonly isStrong: boolean
  /** The index of the message that it labels, or -1 if it labels an event or a step. */
  readonly message: number
  readonly isDecisive: boolean
}

export interface DiagramLayout {
  /** Maps the index of each visible host to the y coordinate of its lane. */
  readonly lanes: ReadonlyMap<number, number>
  readonly lines: readonly MessageLine[]
  readonly marks: readonly EventMark[]
  readonly steps: readonly StepMark[]
  readonly texts: readonly PlacedText[]
}

/** Height of the ruler above the lanes. */
export const RULER = 26
const FOOT = 6
/** Height of the strip below the lanes, for steps that are about no single host. */
const STRIP = 18
/** With more marks or messages than this in view, only those that matter most have labels. */
const FEW_MARKS = 12
const TEXT_HEIGHT = 14
const MAX_LABELS = 160
const MAX_MARKS = 4_000

export const lanesHeight = (rows: number, rowHeight: number): number => RULER + rows * rowHeight + FOOT

export const sceneHeight = ({ rows, run }: ExplorerState, rowHeight: number): number =>
  lanesHeight(rows.length, rowHeight) + (run.steps.some(({ host }) => host < 0) ? STRIP : 0)

export function buildScene(state: ExplorerState, layout: Layout): DiagramLayout {
  const lanes = new Map(state.rows.map((host, row) => [host, RULER + (row + 0.5) * layout.rowHeight]))
  const marks = eventMarks(state, lanes, layout.width)
  const steps = stepMarks(state, lanes, layout)
  const lines = messageLines(state, lanes, layout.width).map(line => endBefore(steps, line))
  return { lanes, lines, marks, steps, texts: placeTexts(state, layout, { lanes, lines, marks, steps }) }
}

/** Shortens an arrow that ends at a step's mark, which would otherwise cover the arrowhead. */
function endBefore(steps: readonly StepMark[], line: MessageLine): MessageLine {
  const { x0, y0, x1, y1 } = line
  if (!steps.some(({ x, y }) => y === y1 && Math.abs(x - x1) < STEP_RADIUS)) return line
  const part = Math.max(0, 1 - STEP_RADIUS / Math.hypot(x1 - x0, y1 - y0))
  return { ...line, x1: x0 + (x1 - x0) * part, y1: y0 + (y1 - y0) * part }
}

function stepMarks(state: ExplorerState, lanes: DiagramLayout['lanes'], { width, rowHeight }: Layout): StepMark[] {
  const wanted = state.run.steps.flatMap(step => {
    if (state.run.data.story[step.number - 1]!.code === 'left-out') return []
    const y = step.host < 0 ? sceneHeight(state, rowHeight) - STEP_RADIUS - 3 : lanes.get(step.host)
    const x = state.x(step.time, width)
    return y === undefined ? [] : [{ step, x: step.isTimed || x < 0 || x > width ? x : Math.min(width, x + 40), y }]
  })
  return placeSteps(wanted, width)
}

function messageLines(state: ExplorerState, lanes: DiagramLayout['lanes'], width: number): MessageLine[] {
  const { data, timeline } = state.run
  const { from, to, sentAt, arrivedAt } = timeline.messages
  const { strong, faint } = chooseMessages(state, lanes)
  return [...faint, ...strong].map((message, index) => {
    const y0 = lanes.get(from[message]!)!
    const y1 = lanes.get(to[message]!)!
    const x0 = state.x(sentAt[message]!, width)
    const isLost = arrivedAt[message]! < 0
    return {
      message,
      weight: data.messageWeights[message]!,
      isFaint: index < faint.length,
      x0,
      y0,
      // The line of a lost message stops before it reaches the receiver.
      x1: isLost ? x0 + 12 : state.x(arrivedAt[message]!, width),
      y1: isLost ? y0 + (y1 - y0) * 0.45 : y1,
    }
  })
}

function eventMarks(state: ExplorerState, lanes: DiagramLayout['lanes'], width: number): EventMark[] {
  const { eventTimes, eventWeights, eventHosts, timeline } = state.run
  const first = firstAtLeast(eventTimes, state.view[0])
  const last = firstAtLeast(eventTimes, state.view[1] + 1)
  const least = last - first > MAX_MARKS ? 2 : 1
  const marks: EventMark[] = []
  for (let event = first; event < last; event++) {
    const weight = eventWeights[event]!
    const y = lanes.get(eventHosts[event]!)
    // An event of the story (weight 3) is already drawn as a numbered step.
    if (weight < least || weight >= 3 || y === undefined) continue
    const { about } = timeline.events[event]!
    if (state.partition !== '' && about.length > 0 && !about.includes(state.partition)) continue
    marks.push({ event, x: state.x(eventTimes[event]!, width), y, radius: [0, 2.5, 4][weight]!, weight })
  }
  return marks
}

interface Wish extends Label, Omit<PlacedText, 'box'> {
  readonly rank: number
}

function placeTexts(
  state: ExplorerState,
  layout: Layout,
  { lanes, lines, marks, steps }: Omit<DiagramLayout, 'texts'>,
): PlacedText[] {
  const { width } = layout
  const height = sceneHeight(state, layout.rowHeight)
  const shown = lines.filter(({ isFaint }) => !isFaint)
  const wishes = [
    ...stepWishes(layout, steps),
    ...eventWishes(state, layout, marks),
    ...messageWishes(state, layout, shown),
  ]
    .sort((a, b) => b.rank - a.rank)
    .slice(0, MAX_LABELS)
  const cursor = state.x(state.cursor, width)
  const boxes = placeLabels(wishes, {
    frame: { x: 1, y: RULER - 4, width: width - 2, height: height - RULER + 3 },
    marks: [...marks.map(mark => boxOf(mark, mark.radius)), ...steps.map(mark => boxOf(mark, STEP_RADIUS))],
    lines: [
      ...Array.from(lanes.values(), y => ({ x0: 0, y0: y, x1: width, y1: y })),
      { x0: cursor, y0: RULER, x1: cursor, y1: height },
      ...shown.filter(({ weight }) => weight >= 2).slice(0, 150),
    ],
  })
  return wishes.flatMap((wish, index) => (boxes[index] == null ? [] : [{ ...wish, box: boxes[index] }]))
}

function boxOf({ x, y }: { x: number; y: number }, radius: number): Box {
  return { x: x - radius, y: y - radius, width: radius * 2, height: radius * 2 }
}

/** Returns candidate label positions above and below a mark, at this distance. */
const placesAround = (x: number, y: number, width: number, distance: number): Label['places'] =>
  [x - width / 2, x - 3, x - width + 3].flatMap(left =>
    [y - distance - TEXT_HEIGHT, y + distance].map(top => [left, top] as const),
  )

function stepWishes({ textWidth }: Layout, steps: readonly StepMark[]): Wish[] {
  return steps
    .filter(({ step }) => step.label !== '')
    .map(({ step: { label: text, isDecisive }, x, y }) => {
      const width = textWidth(text, true) + 6
      const places = placesAround(x, y, width, STEP_RADIUS + 1)
      const rank = isDecisive ? 31 : 30
      return { width, height: TEXT_HEIGHT, places, rank, text, isStrong: true, isDecisive, message: -1 }
    })
}

function eventWishes({ run, cursor }: ExplorerState, { textWidth }: Layout, marks: readonly EventMark[]): Wish[] {
  const kindOf = ({ event }: EventMark): string => run.timeline.events[event]!.kind
  const stops = marks.filter(mark => kindOf(mark) === 'stopped')
  // Do not label a fault that coincides with a process stop, because both labels would say the same.
  const named = marks.filter(
    mark => kindOf(mark) !== 'fault' || !stops.some(({ x, y }) => x === mark.x && y === mark.y),
  )
  return named.flatMap(({ event, x, y, weight }) => {
    const { label: text, time } = run.timeline.events[event]!
    const isNow = time === cursor
    if (!isNow && weight < 2 && marks.length > FEW_MARKS) return []
    const width = textWidth(text, false) + 6
    const places = placesAround(x, y, width, 6)
    const rank = weight * 2 + (isNow ? 10 : 0) + 1
    return { width, height: TEXT_HEIGHT, places, rank, text, isStrong: false, isDecisive: false, message: -1 }
  })
}

/** A crowded diagram does not label Fetch requests or non-Kafka traffic (`Data`), because these say little. */
const SAY_LITTLE: ReadonlySet<string> = new Set(['Fetch', 'Data'])

/** Proposes a label near the middle of each message's line. */
function messageWishes(state: ExplorerState, { textWidth }: Layout, lines: readonly MessageLine[]): Wish[] {
  const isCrowded = lines.length > FEW_MARKS
  const matters = ({ weight, message }: MessageLine): boolean =>
    state.shownMessages.includes(message) || (weight >= 3 && !SAY_LITTLE.has(messageName(state.run, message)))
  const wished = isCrowded ? lines.filter(matters) : lines
  return wished.map(({ message, weight, x0, y0, x1, y1 }) => {
    const text = messageName(state.run, message)
    const width = textWidth(text, false) + 6
    const places = [0.5, 0.32, 0.68].flatMap(part => {
      const x = x0 + (x1 - x0) * part
      const y = y0 + (y1 - y0) * part - TEXT_HEIGHT / 2
      return [[x + 4, y] as const, [x - width - 4, y] as const]
    })
    const rank = state.shownMessages.includes(message) ? 20 : weight * 2
    return { width, height: TEXT_HEIGHT, places, rank, text, isStrong: false, isDecisive: false, message }
  })
}

/** `messages.api` is twice the index of the API, plus 1 for a response. */
export function messageName({ timeline: { messages } }: Run, message: number): string {
  const api = messages.api[message]!
  return `${messages.apis[api >> 1]}${api % 2 === 1 ? ' response' : ''}`
}
