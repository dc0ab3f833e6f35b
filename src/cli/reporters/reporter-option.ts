/** `--reporter NAME[=PATH]`: adds the option to a command, checks its values, and delivers the command's outcome. */
import { existsSync } from 'node:fs'
import { type Command, Option } from 'commander'
import type { ExitCode } from '../../base/exit-code.ts'
import { exitCodeOfOutcome, type Outcome } from '../../base/outcome.ts'
import { TrialError } from '../../base/trial-error.ts'
import { isSameFile, writeWhole } from '../../run-store/write-file.ts'
import { type CliOutput, withWriteFailure } from '../output.ts'
import { ValueOption } from '../value-option.ts'
import { FORMATS } from './formats.ts'
import { reporterSpec } from './reporter-spec.ts'

export interface ReporterFlags {
  readonly reporter?: readonly string[]
  /** The alias of `--reporter json`. A text is the path. */
  readonly json?: boolean | string
  readonly config?: string
}

export interface Reporters {
  /** True if a reporter prints data for programs. All other text then goes to standard error. */
  readonly hasData: boolean
  /** Writes all reports and returns the exit code. `interrupted` is the exit code of a signal, if one has arrived. */
  deliver(outcome: Outcome, interrupted?: ExitCode): ExitCode
}

const NAMES = Object.keys(FORMATS) as (keyof typeof FORMATS)[]

export function withReporters(command: Command, jsonAlias = '--json'): Command {
  // A misspelt `NAME=PATH` counts as a value, so that its error suggests the name.
  const isValue = (word: string): boolean =>
    word.split(',').some(spec => NAMES.some(name => name === spec.split('=')[0])) ||
    (/^[\w,-]+=/.test(word) && !existsSync(word))
  return command
    .addOption(new ValueOption('--reporter <NAME...>', `${NAMES.join(', ')}; NAME=PATH writes a file`, isValue))
    .addOption(new Option(jsonAlias, 'the same as --reporter json').hideHelp())
}

/** Call it before the work begins. `inputs` are the files that the command reads. @throws TrialError('usage') */
export function openReporters(
  flags: ReporterFlags,
  output: CliOutput,
  inputs: readonly (string | undefined)[] = [],
): Reporters {
  const { reporter = [], json = false } = flags
  const alias = json === false ? [] : [json === true ? 'json' : `json=${json}`]
  const words = new Set([...reporter.flatMap(list => list.split(',')), ...alias])
  const specs = [...words].map(word => reporterSpec(word, NAMES))
  for (const { name, path } of specs)
    if (path !== undefined && [...inputs, flags.config].some(input => input !== undefined && isSameFile(input, path)))
      throw new TrialError('usage', `reporter ${name} would replace the input '${path}'`, 'name another file')
  const data = specs.filter(({ name, path }) => path === undefined && name !== 'pretty' && name !== 'github')
  if (data.length > 1)
    throw new TrialError('usage', 'only one reporter can write to standard output', 'give the others a file: NAME=PATH')
  if (data.length > 0) output.keepForData()
  return {
    hasData: data.length > 0,
    deliver(outcome, interrupted) {
      const code = interrupted ?? exitCodeOfOutcome(outcome)
      for (const { name, path } of specs) {
        const text = (): string => FORMATS[name]({ ...outcome, exitCode: withWriteFailure(code) })
        if (path !== undefined) output.attempt(() => writeWhole(path, text()))
        else if (name === 'github') output.escaped(text())
        else if (name !== 'pretty') output.data(text().replace(/\n$/, ''))
      }
      return code
    },
  }
}
