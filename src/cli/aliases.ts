/**
 * Released spellings of options. An alias is an option that the help hides. Its description is the present spelling,
 * which the reference lists beside it.
 */
import { type Command, Option } from 'commander'
import { ValueOption } from './value-option.ts'

/**
 * Adds an alias that passes its value on to an option of the command.
 * @param present a flag, or a flag with a value: `addAlias(command, '--report <FILE>', '--reporter html=FILE')`
 */
export function addAlias(command: Command, released: string, present: string): Command {
  const [flag, template] = present.split(' ')
  const target = command.options.find(({ long }) => long === flag)!
  const alias =
    target instanceof ValueOption ? new ValueOption(released, present, target.isValue) : new Option(released, present)
  // Commander declares `on`, but not `emit`.
  const events = command as Command & Pick<NodeJS.EventEmitter, 'emit'>
  return command.addOption(alias.hideHelp()).on(`option:${alias.name()}`, (value: string) => {
    events.emit(`option:${target.name()}`, template?.replace(/[A-Z]+$/, () => value) ?? value)
  })
}
