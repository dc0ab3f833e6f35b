/** Provides the drawing code that all diagrams share: the canvas setup, the time ruler and the cursor. */
import { rulerTicks } from './ruler.ts'
import { RULER } from './scene.ts'
import type { TimeView } from '../time-view.ts'

const COLOURS = ['ink', 'dim', 'line', 'card', 'accent', 'bad', 'warn'] as const

export interface Sheet {
  readonly context: CanvasRenderingContext2D
  /** The colours of the current theme, which is light or dark. */
  readonly colours: Readonly<Record<(typeof COLOURS)[number], string>>
  readonly width: number
  readonly height: number
}

const { fontFamily } = getComputedStyle(document.body)

export const fontOf = (isStrong: boolean): string => `${isStrong ? '600 ' : ''}11px ${fontFamily}`

const widths = new Map<string, number>()
const measuring = document.createElement('canvas').getContext('2d')!

export function textWidth(text: string, isStrong: boolean): number {
  const font = fontOf(isStrong)
  const key = font + text
  let width = widths.get(key)
  if (width === undefined) {
    measuring.font = font
    widths.set(key, (width = Math.ceil(measuring.measureText(text).width)))
  }
  return width
}

/** Clears the canvas, scales it to the device's pixel ratio, and draws the ruler. */
export function openSheet(canvas: HTMLCanvasElement, view: TimeView): Sheet {
  const style = getComputedStyle(canvas)
  const colours = Object.fromEntries(
    COLOURS.map(name => [name, style.getPropertyValue(`--${name}`)]),
  ) as Sheet['colours']
  const { clientWidth: width, clientHeight: height } = canvas
  const ratio = devicePixelRatio
  // Setting the size clears the canvas.
  canvas.width = width * ratio
  canvas.height = height * ratio
  const context = canvas.getContext('2d')!
  context.scale(ratio, ratio)
  context.textBaseline = 'middle'
  context.font = fontOf(false)
  const sheet = { context, colours, width, height }
  for (const { x, text } of rulerTicks(view, width)) {
    context.fillStyle = colours.dim
    context.fillText(text, x - textWidth(text, false) / 2, 9)
    drawLine(sheet, 'line', [x, 17, x, height])
  }
  return sheet
}

export function drawLine(
  { context, colours }: Sheet,
  colour: keyof Sheet['colours'],
  [x0, y0, x1, y1]: readonly [number, number, number, number],
): void {
  context.strokeStyle = colours[colour]
  context.beginPath()
  context.moveTo(x0, y0)
  context.lineTo(x1, y1)
  context.stroke()
}

export function drawCursor(sheet: Sheet, x: number): void {
  const { context, colours, height } = sheet
  context.lineWidth = 1.5
  drawLine(sheet, 'bad', [x, RULER - 10, x, height])
  context.fillStyle = colours.bad
  context.beginPath()
  context.moveTo(x - 6, 13)
  context.lineTo(x + 6, 13)
  context.lineTo(x, 22)
  context.fill()
}
