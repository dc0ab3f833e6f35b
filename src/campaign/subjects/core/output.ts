/** Where a campaign and its subjects print: the terminal, or the output of a test. */
import { plainText } from '../../../base/text/plain-text.ts'

export interface CampaignOutput {
  readonly verbose?: boolean
  /** The tokens that early lines have, which a reporter then need not print again. */
  readonly printedTokens?: Set<string>
  line(text: string): void
  /** A line that a quiet run leaves out. */
  note(text: string): void
  progress(line: string | (() => string), force?: boolean): void
  warn(sentence: string): void
  error(error: unknown, verbose: boolean): void
  /** Reports the error of `write` instead of throwing it. @returns false after an error */
  attempt(write: () => unknown): boolean
}

/** Shows a step of the work on the progress line. Only `--verbose` keeps it on the screen. */
export function printStep(text: string, output: CampaignOutput): void {
  if (output.verbose === true) output.note(text)
  // A process's output may follow the sentence, and one line of it would say nothing.
  else output.progress(plainText(text.split('\n')[0]!))
}
