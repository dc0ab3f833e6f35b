/** Flags of `trial check` that name the dumps of a pipeline's input and output topics. */
import type { Command } from 'commander'
import { DELIVERY_SEMANTICS } from '../../../checkers/collections/exactly-once-checker.ts'
import { ID_FIELD, ID_FIELDS } from '../../../checkers/pairing/id-field.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { UnusedOptions } from '../../base/unused-options.ts'
import { isSameFile } from '../../base/files/write-file.ts'
import { trialCommand } from '../../replay/shell-command.ts'
import { needsArgumentWithout } from '../arrange-words.ts'
import type { DumpFiles } from './check-request.ts'

export interface DumpFlags {
  readonly input?: string
  readonly output?: string
  readonly id?: string
  readonly outputId?: string
}

export const NOT_FOR_DUMPS: UnusedOptions = { flags: ['--input-format', '--any-times'], why: 'is for histories' }

export const withDumpFlags = (command: Command): Command =>
  needsArgumentWithout(command, '--input')
    .option('--input <DUMP>', "instead of a history: a pipeline's input topic, from kcat -J or the console consumer")
    .option('--output <DUMP>', "dumps: the pipeline's output topic, which should have one record for each input")
    .option('--id <FIELD>', `dumps: what identifies a record: ${ID_FIELDS}`)
    .option('--output-id <FIELD>', 'dumps: where an output has the id of its input; default: as --id')
    // `dumpsOf` refuses them with a better hint.
    .allowExcessArguments()

export const dumpsCommand = (input = 'in.jsonl', output = 'out.jsonl'): string =>
  trialCommand('check', '--input', input, '--output', output, '--id', 'value.id')

/** @returns undefined if `files` is one history. @throws TrialError('usage') */
export function dumpsOf(files: readonly string[], flags: DumpFlags): DumpFiles | undefined {
  const { input, output, id, outputId = id } = flags
  const example = dumpsCommand(input ?? files[0], output ?? files[input === undefined ? 1 : 0])
  if ((input ?? output) === undefined && files.length !== 1) {
    const problem = files.length === 0 ? 'no history is given' : `check takes one history, not ${files.length} files`
    throw new TrialError('usage', problem, `name one history, or compare the dumps of two topics: ${example}`)
  }
  if ((input ?? output ?? outputId) === undefined) return undefined
  if (input === undefined || output === undefined || id === undefined || outputId === undefined) {
    const missing = input === undefined ? '--input' : output === undefined ? '--output' : '--id'
    const named = { '--input': input, '--output': output, '--id': id, '--output-id': outputId }
    const [given] = Object.entries(named).find(([, value]) => value !== undefined)!
    throw new TrialError(
      'usage',
      `${given} is for a check of dumps, which also needs ${missing}`,
      `for example ${example}`,
    )
  }
  if (files.length > 0)
    throw new TrialError('usage', `'${files[0]}' is given beside the two dumps`, 'join the dumps of one side with cat')
  const wrong = [id, outputId].find(field => !ID_FIELD.test(field))
  if (wrong !== undefined) throw new TrialError('usage', `'${wrong}' names no field of a record`, `write ${ID_FIELDS}`)
  if (input === output || isSameFile(fileOf(input), fileOf(output)))
    throw new TrialError('usage', '--input and --output name the same file', 'dump each topic into a file of its own')
  return { input: { path: input, id }, output: { path: output, id: outputId } }
}

export const fileOf = (path: string): string => (path === '-' ? '/dev/stdin' : path)

/** The checkers of pipelines have the names of their semantics. @throws TrialError('usage') */
export function semanticsOfDumps(checkers: readonly string[]): (typeof DELIVERY_SEMANTICS)[number] | undefined {
  if (checkers.length === 0 || checkers.join() === 'exactly-once') return undefined
  const named = DELIVERY_SEMANTICS.find(name => name === checkers.join())
  if (named !== undefined) return named
  throw new TrialError('usage', `--checkers ${checkers.join()} cannot check dumps`, 'leave out --checkers')
}
