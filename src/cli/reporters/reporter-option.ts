/** `--reporter NAME[=PATH]`: adds the option to a command, checks its values, and delivers the command's outcome. */
import { existsSync } from 'node:fs'
import type { Command, Option } from 'commander'
import type { ExitCode } from '../../base/exit-code.ts'
import { exitCodeOfOutcome, type Outcome } from '../../base/outcome.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { TrialListener } from '../../campaign/campaign-record.ts'
import { isSameFile } from '../../base/files/write-file.ts'
import { type CliOutput, withWriteFailure } from '../output.ts'
import { ValueOption } from '../value-option.ts'
import { FORMATS } from './formats.ts'
import type { ReporterDefinition } from './reporter.ts'
import { protectFiles, reporterSpec } from './reporter-spec.ts'

export interface ReporterFlags {
  readonly reporter?: readonly string[]
  readonly config?: string
}

/** The reporters of a command that has more than the common ones. */
export interface ReporterChoice<O> {
  readonly definitions: readonly ReporterDefinition<O>[]
  /** Inputs that `jsonl` may replace, because it writes all their trials again. */
  readonly merged?: readonly string[]
}

export interface Reporters<O extends Outcome = Outcome> {
  /** True if a reporter prints data for programs. All other text then goes to standard error. */
  readonly hasData: boolean
  readonly names: readonly string[]
  readonly listeners: readonly TrialListener[]
  /** Writes all reports and returns the exit code. `interrupted` is the exit code of a signal, if one has arrived. */
  deliver(outcome: O, interrupted?: ExitCode, printSummary?: () => void): ExitCode
}

export function reporterOption(
  names: readonly string[],
  flag = '--reporter',
  description = `${names.join(', ')}; NAME=PATH writes a file`,
): Option {
  // A misspelt `NAME=PATH` is a value too, so that its error suggests the name, but an input `acks=1.edn` is none.
  const isValue = (word: string): boolean =>
    word.split(',').some(spec => names.includes(spec.split('=')[0]!)) || (/^[\w,-]+=/.test(word) && !existsSync(word))
  return new ValueOption(`${flag} <NAME...>`, description, isValue)
}

export function withReporters(command: Command, definitions: readonly { readonly name: string }[] = FORMATS): Command {
  return command.addOption(reporterOption(definitions.map(({ name }) => name)))
}

/** Call it before the work begins. `inputs` are the files that the command reads. @throws TrialError('usage') */
export function openReporters<O extends Outcome = Outcome>(
  flags: ReporterFlags,
  output: CliOutput,
  inputs: readonly (string | undefined)[] = [],
  { definitions, merged = [] }: ReporterChoice<O> = { definitions: FORMATS },
): Reporters<O> {
  const { reporter = [] } = flags
  const known = definitions.map(({ name }) => name)
  const chosen = [...new Set(reporter.flatMap(list => list.split(',')))]
    .map(word => reporterSpec(word, known))
    .map(({ name, path }) => ({ ...definitions[known.indexOf(name)]!, path }))
  const paths = chosen.flatMap(({ path }) => path ?? [])
  protectFiles(chosen, [...inputs, flags.config])
  protectFiles(
    chosen.filter(({ name }) => name !== 'jsonl'),
    merged,
  )
  const data = chosen.filter(({ isData, path = '/dev/stdout' }) => isData === true && path === '/dev/stdout')
  const shared = paths.find((path, index) => paths.slice(0, index).some(other => isSameFile(other, path)))
  if (data.length > 1 || shared !== undefined) {
    const where = data.length > 1 ? 'standard output' : `'${shared}'`
    throw new TrialError('usage', `only one reporter can write to ${where}`, 'give each a file of its own: NAME=PATH')
  }
  if (data.length > 0) output.keepForData()
  const listeners = chosen.map(({ create, path }) => {
    const isInput = path !== undefined && merged.some(file => isSameFile(file, path))
    return { ...create({ output, path, isInput }), isFile: path !== undefined }
  })
  return {
    hasData: data.length > 0,
    names: chosen.map(({ name }) => name),
    listeners,
    deliver(outcome, interrupted, printSummary) {
      const code = interrupted ?? exitCodeOfOutcome(outcome)
      // A write that fails changes the exit code, which the later reports must show.
      const current = (): O => ({ ...outcome, exitCode: withWriteFailure(code) })
      for (const { isFile, onEnd } of listeners) if (!isFile) onEnd?.(current())
      printSummary?.()
      // Files come last, so that the findings are on the screen even if a write blocks.
      for (const { isFile, onEnd } of listeners) if (isFile) onEnd?.(current())
      return code
    },
  }
}
