/**
 * Prints the output of the command line. Uses colours where they are supported and wanted (NO_COLOR, FORCE_COLOR, a
 * terminal). The progress line uses carriage returns only on a terminal. Credentials are masked in all but `data`.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { styleText } from 'node:util'
import { sourceStack } from '../base/runtime/source-stack.ts'
import { writeTo } from '../base/files/descriptors.ts'
import { withCommandName } from '../replay/shell-command.ts'
import { reasonOf } from '../base/files/write-file.ts'
import { plainText, showInvisible } from '../base/text/plain-text.ts'
import { maskedOutput } from '../base/secrets/secrets.ts'
import { TrialError } from '../base/trial-error.ts'
import { EXIT_CODE_MEANINGS, ExitCode, strongest } from '../base/exit-code.ts'
import { withoutCredentials } from './redis-credentials.ts'
import { wrappedLine } from '../base/text/wrap.ts'

export type Style = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan'

/**
 * Placeholder for the escape character in texts of `style`. It is random, so texts of users cannot contain it. Escape
 * characters in texts of users are made visible and have no effect on the terminal.
 */
const ESCAPE = `<${randomBytes(8).toString('hex')}>`

const displayed = (text: string): string => plainText(maskedOutput(text)).replaceAll(ESCAPE, '\u001b')

/**
 * The exit code for failed output: `Unwritten` after printing or writing a file has failed, `Internal` after any other
 * error in `attempt`. `finalExitCode` combines it with the command's result.
 */
let writeFailure: ExitCode = ExitCode.Valid

// The reader of a pipe may exit early, as `head` does. The command continues, writes its files and keeps its exit code.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})

/** Prints to standard output; text that does not fit on a full disk goes to standard error. */
export function print(text: string): void {
  try {
    writeTo(1, text)
  } catch (error) {
    if (writeFailure === ExitCode.Valid)
      process.stderr.write(`error: cannot write standard output; the rest follows here: ${reasonOf(error)}\n`)
    writeFailure = strongest(writeFailure, ExitCode.Unwritten)
    process.stderr.write(text)
  }
}

/** Combines the exit code of the command with the code for failed writes. A code of `trial serve` may be any. */
export const withWriteFailure = (code: ExitCode): ExitCode =>
  code in EXIT_CODE_MEANINGS ? strongest(code, writeFailure) : code

export function finalExitCode(code: ExitCode): ExitCode {
  const final = withWriteFailure(code)
  writeFailure = ExitCode.Valid
  return final
}

export interface OutputFlags {
  readonly quiet?: boolean
  readonly verbose?: boolean
  readonly color?: string
  readonly progress?: string
}

export class CliOutput {
  /** Whether details follow the answer. */
  readonly verbose: boolean
  readonly isCi = !['', '0', 'false'].includes(process.env['CI'] ?? '')
  /** The width of the terminal at which a person reads the output; undefined for pipes, files and CI. */
  readonly columns: number | undefined
  readonly printedTokens = new Set<string>()
  private readonly color: string | undefined
  private readonly quiet: boolean
  private readonly showsProgress: boolean
  /** Each progress line replaces the previous line. With `--progress counter`, all lines remain, as in a log file. */
  readonly replacesProgress: boolean
  private readonly logsEachStep: boolean
  /** When the last progress line was printed, in ms. */
  private lastLine = 0
  private heldBack: NodeJS.Timeout | undefined
  private progressShown = false
  private hasData = false

  constructor(options: OutputFlags = {}) {
    this.color = options.color
    this.columns = process.stdout.isTTY === true && !this.isCi ? process.stdout.columns || 80 : undefined
    this.quiet = options.quiet === true
    this.verbose = options.verbose === true
    this.showsProgress = !this.quiet && options.progress !== 'none'
    this.replacesProgress = process.stderr.isTTY === true && options.progress !== 'counter'
    this.logsEachStep = this.verbose || options.progress === 'counter'
    // The log of a command that ends within seconds needs no progress.
    if (!this.replacesProgress && !this.logsEachStep) this.lastLine = Date.now()
  }

  style(style: Style, text: string): string {
    if (this.color === 'never') return text
    // An escape character in the text must not be mistaken for a colour code.
    const styled = styleText(style, showInvisible(maskedOutput(text)), { validateStream: this.color !== 'always' })
    return styled.replaceAll('\u001b', ESCAPE)
  }

  /**
   * Prints sentences, which a terminal gets wrapped at words. They may come from users: control characters and commands
   * to CI services become visible text.
   */
  line(text = ''): void {
    this.escaped(this.fitted(text, this.hasData ? process.stderr : process.stdout))
  }

  /** Prints a row of a table, or text that is meant to be copied. It is never wrapped. */
  row(text: string): void {
    this.text(`${text}\n`)
  }

  /** Prints a part of a line. */
  text(text: string): void {
    this.escaped(displayed(text))
  }

  /** Prints text that is escaped already and may stand among other text, such as annotations for GitHub. */
  escaped(text: string): void {
    this.clearProgress()
    if (this.hasData) process.stderr.write(text)
    else print(text)
  }

  /** From now on only `data` prints to standard output, for programs to read. Other text goes to standard error. */
  keepForData(): void {
    this.hasData = true
  }

  /** Prints text in a format with its own escapes, as it is. */
  data(text: string): void {
    this.clearProgress()
    print(`${text}\n`)
  }

  /** Prints lines of JSON. The escapes of `plainText` are also those of JSON, so a parser reads the original text. */
  json(text: string): void {
    this.data(plainText(text))
  }

  /** Prints a line unless --quiet is given. */
  note(text = ''): void {
    if (!this.quiet) this.line(text)
  }

  /**
   * Prints a progress line: on a terminal it replaces the previous line, elsewhere a new line appears every 10 seconds.
   * `force`: the line begins a step, which a terminal, `--verbose` and `--progress counter` show at once.
   */
  progress(line: string | (() => string), force = false): void {
    if (!this.showsProgress) return
    const text = (): string => displayed(typeof line === 'string' ? line : line())
    const now = Date.now()
    clearTimeout(this.heldBack)
    if (this.replacesProgress) {
      if (!force && now - this.lastLine < 100) {
        // The line may begin a long phase, during which the previous line must not stay.
        this.heldBack = setTimeout(() => this.progress(line, true), 100).unref()
        return
      }
      this.lastLine = now
      // The package `log-update` would do this too, but it takes as long to load as all of `trial --help`.
      process.stderr.write(`\r\u001b[2K${text().slice(0, (process.stderr.columns || 80) - 1)}`)
      this.progressShown = true
    } else if ((force && this.logsEachStep) || now - this.lastLine >= 10_000) {
      this.lastLine = now
      process.stderr.write(`${text()}\n`)
    }
  }

  clearProgress(): void {
    clearTimeout(this.heldBack)
    if (!this.progressShown) return
    process.stderr.write('\r\u001b[2K')
    this.progressShown = false
  }

  /** Prints a warning to standard error, even with --quiet. */
  warn(sentence: string): void {
    this.clearProgress()
    process.stderr.write(this.fitted(sentence, process.stderr))
  }

  /**
   * Runs `write`, which writes a file. An error is reported and does not end the command; `attempt` then returns false.
   * A sentence returned by `write` is printed as a warning.
   */
  attempt(write: () => unknown): boolean {
    try {
      const sentence = write()
      if (typeof sentence === 'string') this.warn(sentence)
      return true
    } catch (error) {
      this.error(error, false)
      writeFailure = strongest(writeFailure, error instanceof TrialError ? ExitCode.Unwritten : ExitCode.Internal)
      return false
    }
  }

  error(error: unknown, verbose: boolean): void {
    this.clearProgress()
    const tell = (text: string): boolean => process.stderr.write(this.fitted(withoutCredentials(text), process.stderr))
    if (error instanceof TrialError) {
      tell(`${this.style('red', 'error')}: ${withCommandName(error.message)}`)
      if (error.hint !== undefined) tell(`hint: ${withCommandName(error.hint)}`)
      if (verbose) tell(sourceStack(error, readFileSync))
      return
    }
    tell(`${this.style('red', 'internal error')}: ${error instanceof Error ? error.message : String(error)}`)
    if (verbose && error instanceof Error) tell(sourceStack(error, readFileSync))
    else tell('hint: this is a bug of kafka-trial; run again with --verbose for the stack')
  }

  private fitted(text: string, { isTTY }: NodeJS.WriteStream): string {
    const { columns } = this
    const lines = displayed(`${text}\n`).split('\n')
    return (isTTY && columns !== undefined ? lines.flatMap(line => wrappedLine(line, columns)) : lines).join('\n')
  }
}
