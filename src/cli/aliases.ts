/**
 * Released spellings of options. An alias is an option that the help hides. Its description is the present spelling,
 * which the reference lists beside it.
 */
import { type Command, Option } from 'commander'
import { ValueOption } from './value-option.ts'

/** Keeps the value of a renamed option under its released name, which campaign files and settings use. */
export const storedAs = (name: string, option: Option): Option => Object.assign(option, { attributeName: () => name })

/**
 * Adds an alias that passes its value on to an option of the command.
 * @param present a flag, or a flag with a value: `addAlias(command, '--report <FILE>', '--reporter html=FILE')`
 */
export function addAlias(command: Command, released: string, present: string): Command {
  const [flag, template] = present.split(' ')
  const target = command.options.find(({ long }) => long === flag)!
  const alias =
    target instanceof ValueOption ? new ValueOption(released, present, target.isValue) : new Option(released, present)
  command.addOption(alias.hideHelp())
  if (alias.attributeName() === target.attributeName()) return command
  // Commander declares `on`, but not `emit`.
  const events = command as Command & Pick<NodeJS.EventEmitter, 'emit'>
  return command.on(`option:${alias.name()}`, (value: string) => {
    events.emit(`option:${target.name()}`, template?.replace(/[A-Z]+$/, () => value) ?? value)
  })
}
