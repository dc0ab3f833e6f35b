/** The reference of the command line, from the definitions of its commands. */
import { Command, type Option } from 'commander'
import { withCommonFlags } from '../../src/cli/command-context.ts'
import { COMMANDS } from '../../src/cli/commands/index.ts'
import { markdownTable } from '../../src/base/text/table.ts'
import { anchorOf } from './markdown.ts'

export async function cliReference(): Promise<string> {
  const byTask = new Map<string, Command[]>()
  for (const { usage, task, describes, load } of COMMANDS) {
    const command = new Command('trial').command(usage).description(describes)
    const define = await load()
    define(command)
    byTask.set(task, [...(byTask.get(task) ?? []), ...(command.commands.length === 0 ? [command] : command.commands)])
  }
  const common = withCommonFlags(new Command()).options
  return [
    ...[...byTask].flatMap(([task, commands]) => [`**${task}**`, indexTable(commands)]),
    '## Options of every command',
    ...optionTables(common),
    ...[...byTask.values()].flat().flatMap(command => section(command, common)),
  ].join('\n\n')
}

function indexTable(commands: readonly Command[]): string {
  const rows = commands.map(one => [`[\`${nameOf(one)}\`](#${anchorOf(nameOf(one))})`, escaped(one.description())])
  return markdownTable(['command', 'what it does'], rows).join('\n')
}

const nameOf = (command: Command): string =>
  command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`

/** GitHub would take `<NAME>` for a tag. */
const escaped = (text: string): string => text.replace(/`[^`]*`|</g, found => (found === '<' ? '\\<' : found))

function section(command: Command, common: readonly Option[]): string[] {
  const description = escaped(command.description())
  const own = command.options.filter(
    option => !common.some(({ flags, description }) => flags === option.flags && description === option.description),
  )
  return [
    `## ${nameOf(command)}`,
    `\`${nameOf(command)} ${command.usage()}\`: ${description}.`,
    ...command.registeredArguments
      .filter(argument => argument.description !== '')
      .map(argument => `\`${argument.name()}\`: ${escaped(argument.description)}.`),
    ...optionTables(own),
  ]
}

/** One table for each group of `--help`. */
function optionTables(options: readonly Option[]): string[] {
  return [...new Set(options.map(({ helpGroupHeading }) => helpGroupHeading))].flatMap(group => [
    ...(group === undefined ? [] : [`**${group.replace(/:$/, '')}**`]),
    markdownTable(
      ['option', 'meaning', 'default'],
      options.filter(({ helpGroupHeading }) => helpGroupHeading === group).map(row),
    ).join('\n'),
  ])
}

function row({ flags, description, defaultValue, defaultValueDescription }: Option): string[] {
  const [meaning, told = ''] = description.split('; default: ')
  const value = defaultValueDescription ?? [defaultValue ?? []].flat().join(', ')
  return [`\`${flags}\``, escaped(meaning!), told === '' && value !== '' ? `\`${value}\`` : escaped(told)]
}
