/** Draws the diagram that `scene.ts` has laid out on a canvas. */
import { HELD } from '../../../trace/timeline/timeline.ts'
import { drawCursor, drawLine, fontOf, openSheet, type Sheet, textWidth } from './canvas.ts'
import { cutLinksAt } from './cut-links.ts'
import type { ExplorerState } from '../explorer-state.ts'
import { troubleOf } from '../host-status.ts'
import type { EventMark, MessageLine, PlacedText, DiagramLayout } from './scene.ts'
import { STEP_RADIUS, type StepMark } from './step-marks.ts'

export function paintScene(canvas: HTMLCanvasElement, state: ExplorerState, scene: DiagramLayout): void {
  const sheet = openSheet(canvas, state)
  for (const [host, y] of scene.lanes) paintLane(sheet, state, host, y)
  paintFaintLines(sheet, scene.lines)
  for (const line of scene.lines) if (!line.isFaint) paintMessage(sheet, state, line)
  drawCursor(sheet, state.x(state.cursor, sheet.width))
  paintCutLinks(sheet, state, scene.lanes)
  for (const mark of scene.marks) paintMark(sheet, state, mark)
  for (const text of scene.texts) paintText(sheet, state, text)
  for (const step of scene.steps) paintStep(sheet, step, step.step.number === state.selected + 1)
}

/** The line of a host, hatched while a fault is on it or its process is down. */
function paintLane(sheet: Sheet, state: ExplorerState, host: number, y: number): void {
  const { context, colours, width } = sheet
  context.lineWidth = 1
  context.globalAlpha = 0.5
  drawLine(sheet, 'dim', [0, y, width, y])
  context.globalAlpha = 1
  for (const { from, to, isDown } of troubleOf(state.run.timeline, host)) {
    if (to < state.view[0] || from > state.view[1]) continue
    const left = Math.max(0, state.x(from, width))
    const area = [left, y - 9, Math.max(2, Math.min(width, state.x(to, width)) - left), 18] as const
    hatch(context, area, isDown ? colours.dim : colours.warn, isDown ? 4 : 7)
  }
}

type Area = readonly [x: number, y: number, width: number, height: number]

function hatch(context: CanvasRenderingContext2D, area: Area, colour: string, gap: number): void {
  const [x, y, width, height] = area
  context.save()
  context.beginPath()
  context.rect(...area)
  context.clip()
  context.fillStyle = context.strokeStyle = colour
  context.globalAlpha = 0.1
  context.fillRect(...area)
  context.globalAlpha = 0.45
  context.beginPath()
  for (let start = Math.floor((x - height) / gap) * gap; start < x + width; start += gap) {
    context.moveTo(start, y + height)
    context.lineTo(start + height, y)
  }
  context.stroke()
  context.restore()
}

function paintFaintLines({ context, colours }: Sheet, lines: readonly MessageLine[]): void {
  context.globalAlpha = 0.28
  context.strokeStyle = colours.dim
  context.beginPath()
  for (const { isFaint, x0, y0, x1, y1 } of lines) {
    // The scene lists its faint lines first, so that strong ones are drawn over them.
    if (!isFaint) break
    context.moveTo(x0, y0)
    context.lineTo(x1, y1)
  }
  context.stroke()
  context.globalAlpha = 1
}

function paintMessage(sheet: Sheet, state: ExplorerState, { message, weight, x0, y0, x1, y1 }: MessageLine): void {
  const { context } = sheet
  const { arrivedAt, fate } = state.run.timeline.messages
  const isStrong = state.shownMessages.includes(message)
  context.lineWidth = isStrong ? 2.8 : weight >= 3 ? 1.5 : 1
  context.globalAlpha = isStrong ? 1 : 0.65
  context.setLineDash((fate[message]! & HELD) !== 0 ? [4, 3] : [])
  drawLine(sheet, messageColour(state, message), [x0, y0, x1, y1])
  context.setLineDash([])
  if (arrivedAt[message]! < 0) paintCross(context, x1, y1)
  else paintArrow(context, [x1, y1], Math.atan2(y1 - y0, x1 - x0), isStrong ? 8 : 6)
  context.globalAlpha = 1
}

function messageColour({ run, shownMessages }: ExplorerState, message: number): keyof Sheet['colours'] {
  if (shownMessages.includes(message)) return 'accent'
  return run.timeline.messages.fate[message] === 0 ? 'dim' : 'warn'
}

function paintCross(context: CanvasRenderingContext2D, x: number, y: number): void {
  context.beginPath()
  for (const side of [-3.5, 3.5]) {
    context.moveTo(x - 3.5, y - side)
    context.lineTo(x + 3.5, y + side)
  }
  context.stroke()
}

type Point = readonly [x: number, y: number]

function paintArrow(context: CanvasRenderingContext2D, [x, y]: Point, angle: number, size: number): void {
  context.fillStyle = context.strokeStyle
  context.beginPath()
  context.moveTo(x, y)
  for (const side of [-0.4, 0.4]) context.lineTo(x - size * Math.cos(angle + side), y - size * Math.sin(angle + side))
  context.fill()
}

function paintDot(context: CanvasRenderingContext2D, [x, y]: Point, radius: number, colour: string): void {
  context.fillStyle = colour
  context.beginPath()
  context.arc(x, y, radius, 0, 7)
  context.fill()
}

/**
 * Shows which hosts faults keep from reaching each other at the time of the cursor. A dotted line beside the cursor
 * leads from the senders, drawn as dots, to the hosts that they cannot reach, drawn as crosses.
 */
function paintCutLinks(sheet: Sheet, state: ExplorerState, lanes: DiagramLayout['lanes']): void {
  const { context, colours, width } = sheet
  const cursor = state.x(state.cursor, width)
  cutLinksAt(state.run.timeline, state.cursor).forEach(({ host, others, isOutgoing }, index) => {
    const own = lanes.get(host)
    const far = others.flatMap(other => lanes.get(other) ?? [])
    if (own === undefined || far.length === 0) return
    const x = cursor + (cursor > width - 60 ? -9 : 9) * (index + 1)
    context.setLineDash([2, 3])
    drawLine(sheet, 'warn', [x, Math.min(own, ...far), x, Math.max(own, ...far)])
    context.setLineDash([])
    for (const y of isOutgoing ? far : [own]) paintCross(context, x, y)
    for (const y of isOutgoing ? [own] : far) paintDot(context, [x, y], 2.5, colours.warn)
  })
}

const WARNS: ReadonlySet<string> = new Set(['fault', 'fault-ended', 'stopped', 'fenced'])

function paintMark({ context, colours }: Sheet, { run }: ExplorerState, { event, x, y, radius }: EventMark): void {
  const colour = WARNS.has(run.timeline.events[event]!.kind) ? colours.warn : colours.dim
  paintDot(context, [x, y], radius, colour)
  context.lineWidth = 1.5
  context.strokeStyle = colours.card
  context.stroke()
}

function paintStep({ context, colours }: Sheet, { step, x, y }: StepMark, isSelected: boolean): void {
  if (isSelected) {
    paintDot(context, [x, y], STEP_RADIUS + 4, colours.accent)
    paintDot(context, [x, y], STEP_RADIUS + 1.5, colours.card)
  }
  paintDot(context, [x, y], STEP_RADIUS, step.isDecisive ? colours.bad : colours.ink)
  const text = String(step.number)
  context.font = fontOf(true)
  context.fillStyle = colours.card
  context.fillText(text, x - textWidth(text, true) / 2, y + 0.5)
}

function paintText({ context, colours }: Sheet, state: ExplorerState, placed: PlacedText): void {
  const { box, text, isStrong, isDecisive, message } = placed
  context.globalAlpha = 0.88
  context.fillStyle = colours.card
  context.fillRect(box.x, box.y, box.width, box.height)
  context.globalAlpha = 1
  context.font = fontOf(isStrong)
  context.fillStyle =
    colours[message >= 0 ? messageColour(state, message) : isDecisive ? 'bad' : isStrong ? 'ink' : 'dim']
  context.fillText(text, box.x + 3, box.y + box.height / 2 + 0.5)
}
