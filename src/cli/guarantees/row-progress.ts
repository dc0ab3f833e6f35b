/** The progress of `trial guarantees`: the finished rows, and what the latest row is doing. */
import { count, timeSpan } from '../../base/text/words.ts'
import type { GuaranteeRow } from '../../campaign/guarantee-row.ts'
import type { RowPhase } from '../../campaign/guarantee-trials.ts'
import type { CliOutput } from '../output.ts'

type Screen = Pick<CliOutput, 'progress'>

export class RowProgress {
  private readonly rows: number
  private readonly timeMs: number
  private readonly output: Screen
  private readonly started = Date.now()
  private rowsDone = 0
  private doing = ''

  /** `timeMs`: as in `GuaranteesOptions`. */
  constructor(rows: number, timeMs: number, output: Screen) {
    this.rows = rows
    this.timeMs = timeMs
    this.output = output
  }

  addRow(): void {
    this.rowsDone++
  }

  show({ id }: GuaranteeRow, phase: RowPhase): void {
    const { rows, rowsDone, timeMs, output } = this
    const elapsedMs = Date.now() - this.started
    // Rows differ too much for an estimate, so only the rest of `--time` is shown as time left.
    const isAdding = rowsDone === rows && elapsedMs < timeMs
    const time = isAdding ? `${timeSpan(timeMs - elapsedMs)} left` : timeSpan(elapsedMs)
    const doing = `${id}: ${phase}`
    // A run in this thread delays timers, so a terminal must get a new phase at once.
    output.progress(`${rowsDone}/${count(rows, 'row')}, ${time}; ${doing}`, doing !== this.doing)
    this.doing = doing
  }
}
