/** The output of a campaign inside a test: warnings go to the console, and other text is kept for the test's error. */
import { plainText } from '../../base/text/plain-text.ts'
import { maskedOutput } from '../../base/secrets/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CampaignOutput } from '../../campaign/subjects/core/output.ts'
import type { SummaryOutput } from '../../campaign/summary/summary-output.ts'
import { progressPrinter } from './test-progress.ts'

/** Enough for the last output of a process that did not start. */
const MAX_LINES = 40

const shown = (text: string): string => plainText(maskedOutput(text))

export class TestOutput implements CampaignOutput {
  /** The latest lines that the command line would have printed. */
  readonly lines: string[] = []
  readonly errors: string[] = []
  private printProgress: ReturnType<typeof progressPrinter> | undefined

  line(text: string): void {
    if (this.lines.push(shown(text)) > MAX_LINES) this.lines.shift()
  }

  note(text: string): void {
    this.line(text)
  }

  progress(line: string | (() => string)): void {
    this.printProgress?.(line)
  }

  /** The time until the first line of progress counts from this call. */
  showProgress(workload: string, whyOneThread: string | undefined): void {
    this.printProgress = progressPrinter(workload, whyOneThread, text => this.print(text))
  }

  /** For what a test shows also when it passes. A program that calls `runTrials` may use stdout for its own result. */
  print(text: string): void {
    process.stderr.write(`${shown(text)}\n`)
  }

  forSummary(verbose: boolean): SummaryOutput {
    const print = (text = ''): void => this.print(text)
    return { verbose, columns: undefined, style: (_, text) => text, line: print, row: print, note: print, warn: print }
  }

  warn(sentence: string): void {
    console.warn(shown(sentence))
  }

  error(error: unknown): void {
    const hint = error instanceof TrialError && error.hint !== undefined ? ` (${error.hint})` : ''
    this.errors.push(`  error   ${error instanceof Error ? error.message : String(error)}${hint}`)
  }

  attempt(write: () => unknown): boolean {
    try {
      const sentence = write()
      if (typeof sentence === 'string') this.warn(sentence)
      return true
    } catch (error) {
      this.error(error)
      return false
    }
  }
}

/** Test runners print only the message of an error, and print it as it is. So it must have the hint, and be plain. */
export function throwWithHint(error: unknown): never {
  if (!(error instanceof TrialError)) throw error
  const { code, message, hint } = error
  const text = plainText(hint === undefined || message.includes(hint) ? message : `${message} (${hint})`)
  throw text === message ? error : new TrialError(code, text, hint)
}
