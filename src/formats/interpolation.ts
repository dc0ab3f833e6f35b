/** Fills in variables, and reads env files, as Docker Compose does. */
import { checkLimit } from '../base/input-limits.ts'
import { errorAt, type FilePlace, placed, type PlacedValue } from './places.ts'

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
 * @param isLenient a variable without value gives an empty text, as in Compose. Otherwise it is an error, because the
 * value probably comes from a shell or a file that was not given.
 */
export function interpolate(text: string, lookup: VariableLookup, place: FilePlace, isLenient = false): string {
  try {
    checkLimit('depth', ++nesting, place.file)
    return filledIn(text, lookup, place, isLenient)
  } finally {
    nesting--
  }
}

function filledIn(text: string, lookup: VariableLookup, place: FilePlace, isLenient: boolean): string {
  const unset = (name: string): string => {
    if (isLenient) return ''
    throw errorAt(place, `the variable ${name} has no value`, 'export it, or put it into .env beside the compose file')
  }
  let [result, rest] = ['', text]
  for (let match; (match = /\$(?:\$|\{|[A-Za-z_]\w*)/.exec(rest)) !== null;) {
    checkLimit('variable-length', result.length, place.file)
    const start = match.index + match[0].length
    result += rest.slice(0, match.index)
    if (match[0] !== '${') {
      result += match[0] === '$$' ? '$' : (lookup(match[0].slice(1)) ?? unset(match[0].slice(1)))
      rest = rest.slice(start)
      continue
    }
    const end = closingBrace(rest, start)
    const [, name, colon, sign, other = ''] = /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s.exec(rest.slice(start, end)) ?? []
    if (end < 0 || name === undefined) {
      if (isLenient) return result + rest.slice(match.index)
      throw errorAt(
        place,
        'a ${ starts no valid variable',
        'write ${NAME} or ${NAME:-default}, or $$ for a dollar sign',
      )
    }
    const value = lookup(name)
    const isSet = value !== undefined && (colon !== ':' || value !== '')
    if (sign === '+') result += isSet ? interpolate(other, lookup, place, isLenient) : ''
    else result += isSet ? value : sign === '-' ? interpolate(other, lookup, place, isLenient) : unset(name)
    rest = rest.slice(end + 1)
  }
  checkLimit('variable-length', result.length, place.file)
  return result + rest
}

const ASSIGNMENT =
  /^[ \t]*(?:export[ \t]+)?([A-Za-z_][\w.-]*)[ \t]*[=:][ \t]*(?:'([^']*)'|"((?:\\[^]|[^"\\])*)"|(.*))/gm

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', $: '$$' }

/**
 * Node's `parseEnv` would not do: it knows no lines, and does not tell which values stood in single quotes.
 * @returns `isLiteral` says that no variable in `written` is filled in
 */
export function assignmentsIn(text: string) {
  let [line, counted] = [1, 0]
  const lineOf = (index: number): number => {
    for (; counted < index; counted++) if (text[counted] === '\n') line++
    return line
  }
  return [...text.matchAll(ASSIGNMENT)].map(({ 1: name, 2: literal, 3: quoted, 4: plain, index }) => ({
    name: name!,
    line: lineOf(index),
    isLiteral: literal !== undefined,
    written:
      literal ??
      quoted?.replace(/\\(["\\$nrt])/g, (_, sign: string) => ESCAPES[sign] ?? sign) ??
      plain!.replace(/\s+#.*/, '').trim(),
  }))
}

/** @param outer wins over the variables further up in the file */
export function parseEnvFile(
  file: string,
  text: string,
  outer: VariableLookup,
  isLenient = false,
): Map<string, PlacedValue> {
  const variables = new Map<string, PlacedValue>()
  for (const { name, line, isLiteral, written } of assignmentsIn(text)) {
    const place = { file, line }
    if (isLiteral || !written.includes('$')) {
      variables.set(name, placed(place, name, written))
      continue
    }
    const above = new Map(written.match(/(?<=\$\{?)\w+/g)?.map(other => [other, variables.get(other)]))
    // Without it, a chain of variables that each use the previous one twice would take exponential time.
    let expanded: string | undefined
    const lookup: VariableLookup = other => outer(other) ?? above.get(other)?.text()
    variables.set(name, {
      place,
      label: name,
      text: () => (expanded ??= interpolate(written, lookup, place, isLenient)),
    })
  }
  return variables
}
