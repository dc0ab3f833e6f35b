/** Declares where the summary of a campaign is printed: the terminal, or the output of a test. */
import type { styleText } from 'node:util'

export interface SummaryOutput {
  readonly verbose: boolean
  /** The width at which lines are wrapped, if they are. */
  readonly columns: number | undefined
  style(style: Parameters<typeof styleText>[0], text: string): string
  line(text: string): void
  /** A line that is never wrapped. */
  row(text: string): void
  /** A line that a quiet run leaves out. */
  note(text: string): void
  warn(sentence: string): void
}
