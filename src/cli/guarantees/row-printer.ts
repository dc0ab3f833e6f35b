/** Prints the rows of `trial guarantees` in the order of the table, each as soon as those above it are there. */
import type { MatrixRow } from '../../../reports/html/guarantees-html.ts'
import { type GuaranteeRow, inTableOrder } from '../../campaign/guarantee-row.ts'
import type { CliOutput } from '../output.ts'
import { MatrixTable } from './print-matrix.ts'

type Screen = Pick<CliOutput, 'style' | 'columns' | 'line'>

export class RowPrinter {
  private readonly screen: Screen
  private readonly table: MatrixTable
  /** The ids of the rows that are not printed yet. */
  private readonly waiting: string[]
  private readonly finished = new Map<string, MatrixRow>()

  constructor(rows: readonly GuaranteeRow[], screen: Screen) {
    this.screen = screen
    this.table = new MatrixTable(rows, screen)
    this.waiting = inTableOrder(rows).map(({ id }) => id)
  }

  add(row: MatrixRow): void {
    this.finished.set(row.id, row)
    while (this.finished.has(this.waiting[0] ?? ''))
      this.print(this.table.linesOf(this.finished.get(this.waiting.shift()!)!))
  }

  /** Prints what is left, and the footnotes. After an interrupt, some rows never come. */
  finish(rows: readonly MatrixRow[]): void {
    for (const row of rows) if (this.waiting.includes(row.id)) this.print(this.table.linesOf(row))
    const footnotes = this.table.footnoteLines()
    if (footnotes.length > 0) this.print(['', ...footnotes])
  }

  private print(lines: readonly string[]): void {
    for (const line of lines) this.screen.line(line)
  }
}
