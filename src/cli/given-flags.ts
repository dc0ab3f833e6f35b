/** Finds the flags that were typed on the command line, and reports those that cannot act. */
import type { Command } from 'commander'
import { checkOptions, type UnusedOptions } from '../base/unused-options.ts'
import type { CliOutput } from './output.ts'

export const NO_CONFIG: UnusedOptions = { flags: ['--config'], why: 'names a file that this command does not read' }

export function givenFlags(command: Command): string[] {
  return command.options.flatMap(option => {
    const name = option.attributeName()
    // `--drained` and `--no-drained` share one value.
    const isGiven = command.getOptionValueSource(name) === 'cli' && option.negate === (command.opts()[name] === false)
    return isGiven ? [option.long!] : []
  })
}

/** @throws TrialError('usage') for a refused flag */
export function checkFlags(command: Command, output: CliOutput, rules: readonly (UnusedOptions | false)[]): void {
  for (const warning of checkOptions(givenFlags(command), rules)) output.warn(warning)
}
