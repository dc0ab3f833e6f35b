/** Where a campaign and its subjects print: the terminal, or the output of a test. */
export interface CampaignOutput {
  line(text: string): void
  /** A line that a quiet run leaves out. */
  note(text: string): void
  progress(line: string | (() => string), force?: boolean): void
  warn(sentence: string): void
  error(error: unknown, verbose: boolean): void
  /** Reports the error of `write` instead of throwing it. @returns false after an error */
  attempt(write: () => unknown): boolean
}
