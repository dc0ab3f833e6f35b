/**
 * Common parts of all commands: flags and exit codes. The action of a command returns an exit code; an error
 * that it throws becomes one sentence and the documented exit code.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Command, Option } from 'commander'
import { PACKAGE } from '../base/package-folder.ts'
import { type ExitCode, exitCodeOf } from '../base/exit-code.ts'
import { CliOutput, type OutputFlags } from './output.ts'
import type { TypedService } from './service-flags.ts'

export interface CommonFlags extends OutputFlags {
  readonly config?: string
  /** No flag: the service that the command line defines. */
  readonly ownService?: TypedService | undefined
}

/** Adds the flags that every command has. */
export function withCommonFlags(command: Command): Command {
  return command
    .option('--config <FILE>', 'config file; default: trial.config.ts in this folder, if it exists')
    .option('-q, --quiet', 'print results only')
    .option('--verbose', 'print details, and the stack traces of errors')
    .addOption(
      new Option('--color <WHEN>', 'auto, always or never (NO_COLOR and FORCE_COLOR also work)')
        .default('auto')
        .choices(['auto', 'always', 'never']),
    )
    .addOption(
      new Option('--progress <KIND>', 'auto, bar, counter or none')
        .default('auto')
        .choices(['auto', 'bar', 'counter', 'none']),
    )
}

/** Runs an action. The exit code of the process is its result, or the code of the error that it threw. */
export function runAction<F extends CommonFlags>(
  flags: F,
  action: (output: CliOutput) => Promise<ExitCode>,
): Promise<void> {
  const output = new CliOutput(flags)
  return action(output).then(
    code => {
      output.clearProgress()
      process.exitCode = code
    },
    (error: unknown) => {
      output.error(error, flags.verbose === true)
      process.exitCode = exitCodeOf(error)
    },
  )
}

/** Version of the package, whether the command runs from `dist` or from source. */
export function packageVersion(): string {
  return (JSON.parse(readFileSync(join(PACKAGE, 'package.json'), 'utf8')) as { version: string }).version
}
