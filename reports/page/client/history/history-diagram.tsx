/**
 * Draws the operations of an imported history as bars over time. The operation that cannot be linearized is marked, and
 * the numbers give a valid order for the others.
 */
import { operationText } from '../../operation-text.ts'
import { CanvasBox } from '../diagram/canvas-box.tsx'
import { drawCursor, fontOf, openSheet, type Sheet, textWidth } from '../diagram/canvas.ts'
import { type Bar, BAR_HEIGHT, placeBars, type ProcessRow } from './history-bars.ts'
import { RULER, lanesHeight } from '../diagram/scene.ts'
import type { TimeView } from '../time-view.ts'

const ROW = 30

export function HistoryDiagram({ view, rows }: { view: TimeView; rows: readonly ProcessRow[] }) {
  let bars: readonly Bar[] = []
  const place = (width: number): void => {
    bars = placeBars(rows, view, { width, rowHeight: ROW, top: RULER })
  }
  return (
    <div class="diagram">
      <div class="hosts">
        <small class="scale">{view.isToScale ? '' : 'not to scale'}</small>
        {rows.map(({ process }) => (
          <div class="host" key={process} style={{ height: `${ROW}px` }}>
            <b>{/^\d+$/.test(process) ? `process ${process}` : process}</b>
          </div>
        ))}
      </div>
      <CanvasBox
        view={view}
        height={lanesHeight(rows.length, ROW)}
        label="Operations in time, as in the table below"
        paint={canvas => {
          const sheet = openSheet(canvas, view)
          place(sheet.width)
          for (const bar of bars) paintBar(sheet, bar)
          drawCursor(sheet, view.x(view.cursor, sheet.width))
        }}
        targetAt={(x, y) => {
          const isOn = (bar: Bar): boolean =>
            x >= bar.x - 2 && x <= bar.x + bar.width + 2 && y >= bar.y && y <= bar.y + BAR_HEIGHT
          const operation = bars.find(isOn)?.operation
          if (operation === undefined) return null
          const { from, to } = operation
          const text = `${operationText(operation)}\n${view.shown(from)} to ${to === null ? 'no end' : view.shown(to)}`
          return { text, choose: () => view.go(to ?? from) }
        }}
      />
    </div>
  )
}

function paintBar({ context, colours }: Sheet, { operation, x, y, width, room }: Bar): void {
  const { part, outcome, order } = operation
  const isImpossible = part === 'impossible'
  const isStrong = part !== 'none'
  context.fillStyle = context.strokeStyle = colours[isImpossible ? 'bad' : outcome === 'ok' ? 'accent' : 'warn']
  context.globalAlpha = isStrong ? 0.3 : 0.14
  context.fillRect(x, y, width, BAR_HEIGHT)
  context.globalAlpha = 1
  context.lineWidth = isStrong ? 2 : 1
  context.setLineDash(outcome === 'ok' ? [] : [4, 3])
  context.strokeRect(x + 0.5, y + 0.5, width - 1, BAR_HEIGHT - 1)
  context.setLineDash([])
  context.font = fontOf(isStrong)
  context.fillStyle = colours[isImpossible ? 'bad' : 'ink']
  const sign = isImpossible ? '✕ ' : order === null ? '' : `${order}. `
  const text = shortened(`${sign}${operationText(operation)}`, room - 10, isStrong)
  context.fillText(text, Math.max(x, 0) + 4, y + BAR_HEIGHT / 2 + 0.5)
}

/** Shortens the text to fit the width. Returns an empty string if too little of it would remain. */
function shortened(text: string, room: number, isStrong: boolean): string {
  const width = textWidth(text, isStrong)
  if (width <= room) return text
  const length = Math.floor((text.length * room) / width) - 2
  return length < 2 ? '' : `${text.slice(0, length)}…`
}
