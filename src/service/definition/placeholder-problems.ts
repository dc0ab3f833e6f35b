/**
 * Rejects a misspelled placeholder, such as `{kafak}`. It would reach the program as it is, and the program's error
 * would not name it. Other names in braces stay, since they may belong to a template or to the hash tag of a Redis key.
 */
import { distance } from 'fastest-levenshtein'
import { closest } from '../../base/text/closest.ts'
import type { Refuse } from '../../definition/refusal.ts'
import { placeholderNames } from '../hosting/process/launch.ts'
import type { ProgramDefinition } from './definition.ts'
import { STORE_NAMES } from './stores.ts'

/** `${NAME}`, `#{name}` and `{{name}}` are the syntax of shells and templates. */
const IN_BRACES = /(?<![$#%{])\{([\w.]+)\}/g
const OF_SIMULATION = ['kafka', 'postgres', 'registry', ...STORE_NAMES]
/** One letter in so many may differ. Within a longer text, braces are more likely to mean something else. */
const LETTERS_PER_EDIT = { whole: 3, within: 5 }

const withSwaps = (name: string): readonly string[] =>
  [...name].slice(1).map((letter, at) => name.slice(0, at) + letter + name[at] + name.slice(at + 2))

function isNearMiss(given: string, known: string, isWhole: boolean): boolean {
  const name = given.toLowerCase()
  // Code in a command may have `const {Kafka} =`.
  if (name === known) return isWhole
  const allowed = Math.floor(known.length / LETTERS_PER_EDIT[isWhole ? 'whole' : 'within'])
  return (
    withSwaps(known).includes(name) || distance(name, known) <= allowed || (isWhole && name.startsWith(`${known}.`))
  )
}

/** @param place names the program, unless it is the first */
export function checkPlaceholders(program: ProgramDefinition, place: string, refuse: Refuse): void {
  const { env = {}, command, setup = [] } = program
  const all = placeholderNames()
  const check = (field: string, text: string, meant: readonly string[]): void => {
    for (const [found, name] of text.matchAll(IN_BRACES)) {
      if (found === text && all.includes(name!) && !meant.includes(name!))
        refuse(
          `has ${found} in \`${field}\`${place}, which only a \`command\` gets replaced`,
          `write the value itself, or one of ${meant.map(known => `{${known}}`).join(', ')}`,
        )
      const near = all.includes(name!) ? [] : meant.filter(known => isNearMiss(name!, known, found === text))
      if (near.length > 0)
        refuse(
          `has the unknown placeholder ${found} in \`${field}\`${place}`,
          `did you mean {${closest(name!, near) ?? near[0]}}?`,
        )
    }
  }
  for (const [name, value] of Object.entries(env)) check(`env.${name}`, value, command ? all : OF_SIMULATION)
  for (const word of command ?? []) check('command', word, all)
  for (const word of [setup].flat(2)) check('setup', word, all)
}
