/**
 * Expands `$NAME`, `${NAME}` and `${NAME:-default}` in compose files and env files. dotenv-expand misreads passwords:
 * it cuts `Xy7$kLm9` to `Xy7`, also in single quotes, and runs out of memory when it inserts a value that has `$&`.
 */
import { checkLimit } from '../base/files/input-limits.ts'
import { errorAt, type FilePlace } from './places.ts'

/** Undefined: the variable is not set. */
export type VariableLookup = (name: string) => string | undefined

/** The index of the brace that closes the one before `start`, or -1. */
export function closingBrace(text: string, start: number): number {
  let depth = 1
  for (let index = start; index < text.length; index++) {
    if (text[index] === '{') depth++
    else if (text[index] === '}' && --depth === 0) return index
  }
  return -1
}

/** Defaults nest, and a lookup may interpolate another value, so the depth is counted across calls. */
let nesting = 0

/**
 * The rules of an expansion. They differ in how a dollar sign is escaped, and in what a variable without a value gives:
 * - `compose`: `$$`. It is an error, because the value probably comes from a shell or a file that was not given.
 * - `lenient-compose`: `$$`. It gives an empty text, as in Compose itself.
 * - `dotenv`: `\$`. It gives an empty text, as in dotenv-expand.
 * - `env-file`: `\$`. The reference and `$$` stay as they are, because they may be part of a password.
 */
export type Expansion = 'compose' | 'lenient-compose' | 'dotenv' | 'env-file'

const OF_COMPOSE = /\$(?:\$|\{|[A-Za-z_]\w*)/
const SIGNS: Readonly<Record<Expansion, RegExp>> = {
  compose: OF_COMPOSE,
  'lenient-compose': OF_COMPOSE,
  dotenv: /\\\$|\$(?:\{|[A-Za-z_]\w*)/,
  'env-file': /\\\$|\$(?:\$|\{|[A-Za-z_]\w*)/,
}

export function interpolate(
  text: string,
  lookup: VariableLookup,
  place: FilePlace,
  rules: Expansion = 'compose',
): string {
  try {
    checkLimit('depth', ++nesting, place.file)
    return filledIn(text, lookup, place, rules)
  } finally {
    nesting--
  }
}

function filledIn(text: string, lookup: VariableLookup, place: FilePlace, rules: Expansion): string {
  const unset = (name: string, reference: string): string => {
    if (rules !== 'compose') return rules === 'env-file' ? reference : ''
    throw errorAt(place, `the variable ${name} has no value`, 'export it, or put it into .env beside the compose file')
  }
  const expand = (reference: string): string => {
    if (reference === '\\$') return '$'
    if (reference === '$$') return rules === 'env-file' ? reference : '$'
    const [, bare, name = bare, colon, sign, other = ''] =
      /^\$(?:(\w+)|\{([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?\})$/s.exec(reference) ?? []
    if (name === undefined) {
      if (rules !== 'compose') return reference
      throw errorAt(
        place,
        'a ${ starts no valid variable',
        'write ${NAME} or ${NAME:-default}, or $$ for a dollar sign',
      )
    }
    const value = lookup(name)
    const isSet = value !== undefined && (colon !== ':' || value !== '')
    if (sign === '+') return isSet ? interpolate(other, lookup, place, rules) : ''
    return isSet ? value : sign === '-' ? interpolate(other, lookup, place, rules) : unset(name, reference)
  }
  let result = ''
  let rest = text
  for (let match; (match = SIGNS[rules].exec(rest)) !== null;) {
    const start = match.index + match[0].length
    const end = match[0] === '${' ? closingBrace(rest, start) + 1 : start
    if (end === 0) return result + rest.slice(0, match.index) + expand('${') + rest.slice(start)
    result += rest.slice(0, match.index) + expand(rest.slice(match.index, end))
    checkLimit('variable-length', result.length, place.file)
    rest = rest.slice(end)
  }
  return result + rest
}
