#!/usr/bin/env node
/**
 * `trial`: entry point of the command line. Each command has a file in `commands/`; exit codes are in `exit-code.ts`.
 */
import { Command, CommanderError } from 'commander'
import { COMMANDS, layOutProgramHelp } from './commands/index.ts'
import { commandName, trialCommand, withCommandName } from '../replay/shell-command.ts'
import { arrangeWords } from './arrange-words.ts'
import { useCompileCache } from './compile-cache.ts'
import { packageVersion, withCommonFlags } from './command-context.ts'
import { ExitCode } from '../base/exit-code.ts'
import { reserveStandardOutput } from '../base/files/descriptors.ts'
import { plainText } from '../base/text/plain-text.ts'
import { leave, reportStrayErrors } from './leave.ts'
import { finalExitCode, print } from './output.ts'
import { hideCredentials, withoutCredentials } from './redis-credentials.ts'

const program = new Command(commandName())
  .description('Kafka Trial: correctness testing of Kafka in a deterministic simulation')
  .version(packageVersion())
  .showHelpAfterError(`hint: see ${trialCommand('--help')}, or --help after a command`)
  .showSuggestionAfterError(true)
  .configureOutput({
    writeOut: text => print(withCommandName(text)),
    outputError: (text, write) => write(plainText(withoutCredentials(text))),
  })
  .exitOverride()

reportStrayErrors()
reserveStandardOutput()

const words = process.argv.slice(2)
hideCredentials(words)
const [first, second] = words.filter(word => !word.startsWith('-'))
const called = first === 'help' ? second : first
if (called !== undefined) {
  useCompileCache()
  // No module of a command or of the user may keep the original `Date`.
  await import('../register.ts')
}
// Every command is listed in the help, but only the called command is loaded, so that `trial` starts quickly.
for (const { usage, task, describes, summary = describes, isGroup = false, load } of COMMANDS) {
  const command = program.command(usage).description(describes).summary(summary).helpGroup(`${task}:`)
  if (!isGroup) withCommonFlags(command)
  if (command.name() === called) (await load())(command)
  for (const each of [command, ...command.commands])
    each.exitOverride().showHelpAfterError(`hint: see ${trialCommand(command.name(), '--help')}`)
}
layOutProgramHelp(program)

try {
  await program.parseAsync(arrangeWords(program, words), { from: 'user' })
} catch (error) {
  if (!(error instanceof CommanderError)) throw error
  process.exitCode = error.exitCode === 0 ? ExitCode.Valid : ExitCode.Usage
}
process.exitCode = finalExitCode((process.exitCode ?? ExitCode.Valid) as ExitCode)
await leave()
