/** The progress of `trial guarantees`: a line that changes on a terminal, and at most a few lines in a log. */
import { count, timeSpan } from '../../base/words.ts'
import type { GuaranteeRow } from '../../campaign/guarantee-row.ts'
import type { CliOutput } from '../output.ts'

/** A log gets a line after each of these parts of the rows but the last, and then of the time. */
const PARTS = 4
const BAR_COLUMNS = 20

type Screen = Pick<CliOutput, 'replacesProgress'> & { progress(text: string, force?: boolean): void }

export class RowProgress {
  private readonly rows: number
  private readonly timeMs: number
  private readonly output: Screen
  private readonly writesLog: boolean
  private readonly started = Date.now()
  private rowsDone = 0
  private trials = 0
  private label = ''
  private logged = ''

  /** `timeMs`: as in `GuaranteesOptions`. `writesLog`: false if the rows themselves show the progress in a log. */
  constructor(rows: number, timeMs: number, output: Screen, writesLog = true) {
    this.writesLog = writesLog
    this.rows = rows
    this.timeMs = timeMs
    this.output = output
    if (output.replacesProgress) this.print()
  }

  addTrial({ label }: GuaranteeRow): void {
    this.trials++
    this.label = label
    this.print()
  }

  addRow(): void {
    this.rowsDone++
    this.print()
  }

  private print(): void {
    const { rows, rowsDone, timeMs, output } = this
    const elapsedMs = Date.now() - this.started
    const isAdding = rowsDone === rows && elapsedMs < timeMs
    const share = isAdding ? elapsedMs / timeMs : rowsDone / Math.max(1, rows)
    const text =
      `${rowsDone}/${count(rows, 'row')}, ${count(this.trials, 'trial')}, ` +
      (isAdding ? `${timeSpan(timeMs - elapsedMs)} left` : timeSpan(elapsedMs))
    if (output.replacesProgress) {
      const bar = '#'.repeat(Math.floor(share * BAR_COLUMNS)).padEnd(BAR_COLUMNS, '.')
      output.progress(`[${bar}] ${text}  ${this.label}`)
      return
    }
    const part = Math.floor(share * PARTS)
    if (!this.writesLog || part === 0 || part === PARTS || this.logged === `${isAdding} ${part}`) return
    this.logged = `${isAdding} ${part}`
    output.progress(text, true)
  }
}
