/**
 * Arranges the words of a command line so that commander assigns them as users expect: arguments first, then options
 * with their values. Otherwise an option with several values, or with an optional one, would take the arguments that
 * follow it.
 */
import type { Command, Option } from 'commander'
import type { PastedNames } from '../replay/pasted-names.ts'
import { ValueOption } from './value-option.ts'

/** An option as it was typed, with the words that belong to it. */
interface TypedOption {
  /** Undefined: the command has no such option. */
  readonly option: Option | undefined
  readonly words: string[]
}

interface TypedWords {
  readonly operands: string[]
  readonly options: TypedOption[]
  /** `--` and the words after it. */
  readonly rest: readonly string[]
}

type NameReader = (operands: readonly string[]) => PastedNames

/** A command brings its reader, because this module loads with every command, and the reader needs several others. */
const nameReaders = new WeakMap<Command, NameReader>()

export function readsNamesWith(command: Command, reader: NameReader): Command {
  nameReaders.set(command, reader)
  return command
}

/** Commands whose argument is optional only because this option can take its place. */
const replacingOptions = new WeakMap<Command, string>()

export function needsArgumentWithout(command: Command, flag: string): Command {
  replacingOptions.set(command, flag)
  return command
}

/** @param words what follows the name of the command */
export function arrangeWords(command: Command, words: readonly string[]): string[] {
  if (command.commands.length > 0) {
    const called = command.commands.find(one => one.name() === words[0])
    return called === undefined ? [...words] : [called.name(), ...arrangeWords(called, words.slice(1))]
  }
  const { operands, options, rest } = typedWords(command, words)
  const replacing = replacingOptions.get(command)
  const isNeeded = replacing !== undefined && !options.some(({ words: [flag] }) => flag!.split('=')[0] === replacing)
  const required = command.registeredArguments.filter(argument => argument.required || isNeeded).length
  if (operands.length < required && rest.length === 0) operands.push(...lastValue(options))
  const typed = options.flatMap(option => option.words)
  const { names, config }: PastedNames = nameReaders.get(command)?.(operands) ?? { names: operands }
  const hasConfig = options.some(({ option }) => option?.long === '--config')
  return [...names, ...typed, ...(config === undefined || hasConfig ? [] : ['--config', config]), ...rest]
}

function typedWords(command: Command, words: readonly string[]): TypedWords {
  const operands: string[] = []
  const options: TypedOption[] = []
  const end = words.indexOf('--')
  const before = end < 0 ? words : words.slice(0, end)
  for (let at = 0; at < before.length;) {
    const word = before[at++]!
    if (!isOption(word)) {
      operands.push(word)
      continue
    }
    const option = command.options.find(({ long, short }) => long === word || short === word)
    const length = option === undefined ? 0 : countValues(option, before.slice(at))
    options.push({ option, words: [word, ...before.slice(at, at + length)] })
    at += length
  }
  return { operands, options, rest: end < 0 ? [] : words.slice(end) }
}

const isOption = (word: string): boolean => word.length > 1 && word.startsWith('-')

/** The number of words after an option that are its values. */
function countValues(option: Option, following: readonly string[]): number {
  const isValue = (word: string): boolean =>
    !isOption(word) && (!(option instanceof ValueOption) || option.isValue(word))
  const least = option.required ? 1 : 0
  const most = option.variadic ? following.length : option.required || option.optional ? 1 : 0
  let count = least
  while (count < most && count < following.length && isValue(following[count]!)) count++
  return count
}

/**
 * Finds a missing argument among the values of the last option that has several: in `--accounts a b history.edn` the
 * last word is the argument. Removes it from the option.
 */
function lastValue(options: readonly TypedOption[]): string[] {
  const last = options.findLast(({ option, words }) => option?.variadic === true && words.length > 2)
  return last === undefined ? [] : [last.words.pop()!]
}
