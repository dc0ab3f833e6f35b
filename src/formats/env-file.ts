/**
 * Reads env files. The tools that load them disagree about comments, escapes and references, so one parser yields the
 * reading of each tool. A service or a setup script may load the same file with another tool, so the values of all
 * readings are masked. `docs/reference/service-definition.md#env-files` says where ours differs from dotenv's.
 *
 * dotenv reads single values only. For a whole file it gives neither lines nor the text as written, and it drops an
 * overridden value, which may be a secret too.
 */
import { checkLimit } from '../base/files/input-limits.ts'
import { type Expansion, interpolate, type VariableLookup } from './interpolation.ts'
import { dotenvParser } from './parsers.ts'
import { placed, type PlacedValue } from './places.ts'
import { withPlainLines } from './read-text.ts'
import { shellWords } from './shell-words.ts'

interface Assignment {
  readonly name: string
  readonly line: number
  /** The quotation mark around the value, or an empty text. */
  readonly quote: string
  /** The text between the quotes, or else the rest of the line with its comment. */
  readonly written: string
}

export interface EnvVariable {
  readonly name: string
  readonly line: number
  readonly value: string
}

const NAME = /^[^\S\n]*(?:export[ \t]+)?([\w.-]+)[ \t]*[=:](.*)/gm
const LINE_END = /[^\S\n]*(?:#|$)/my
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

/** A quote closes a value only if no more than a comment follows it. @returns -1 if the value is not quoted */
function closingQuote(text: string, start: number): number {
  const quote = text[start] ?? ' '
  let closing = -1
  if (!'\'"`'.includes(quote)) return closing
  for (let at = start; (at = text.indexOf(quote, at + 1)) >= 0;) {
    LINE_END.lastIndex = at + 1
    if (LINE_END.test(text)) closing = at
    if (text[at - 1] !== '\\') break
  }
  return closing
}

export function assignmentsIn(content: string): readonly Assignment[] {
  // UTF-16 without a byte order mark has a zero beside each ASCII character. Its secrets must be found all the same.
  const text = withPlainLines(content.replaceAll('\0', ''))
  const assignments: Assignment[] = []
  let line = 1
  let counted = 0
  for (let match; (match = NAME.exec(text)) !== null;) {
    const [, name = '', rest = ''] = match
    for (; counted < match.index; counted++) if (text[counted] === '\n') line++
    const start = NAME.lastIndex - rest.trimStart().length
    const end = closingQuote(text, start)
    if (end < 0) assignments.push({ name, line, quote: '', written: rest })
    else {
      assignments.push({ name, line, quote: text[start]!, written: text.slice(start + 1, end) })
      NAME.lastIndex = end + 1
    }
  }
  return assignments
}

/** dotenv for Node starts a comment at any `#`, and knows only the escapes of line breaks. */
const asDotenv = ({ quote, written }: Assignment): string => dotenvParser().parse(`A=${quote}${written}${quote}`)['A']!

/** Unlike dotenv, Compose and Node end a value at its closing quote, whatever follows it. */
export function upToClosingQuote(assignment: Assignment): Assignment {
  const [, quote, written] = (assignment.quote === '' && /^\s*(['"])(.*?)(?<!\\)\1/.exec(assignment.written)) || []
  return written === undefined ? assignment : { ...assignment, quote: quote!, written }
}

/** Compose and python-dotenv start a comment only after a blank, and know more escapes. */
function asCompose(assignment: Assignment, dollar = '\\$'): string {
  const { quote, written } = upToClosingQuote(assignment)
  if (quote === '"')
    return written.replace(/\\(["\\$nrt])/g, (_, sign: string) => (sign === '$' ? dollar : (ESCAPES[sign] ?? sign)))
  if (quote === "'") return written.replaceAll("\\'", "'")
  return (quote + written + quote).replace(/\s#.*/, '').trim()
}

function asShell(assignment: Assignment): string {
  const { quote, written } = assignment
  const [word = '', next = '#'] = shellWords(`=${quote}${written}${quote}`)
  // With a second word, the line is a command for the shell, and assigns nothing.
  return next.startsWith('#') ? word.slice(1) : asCompose(assignment)
}

/** The value before its references are expanded. An escaped quote shows that its author relies on escapes. */
export const unexpanded = (assignment: Assignment): string =>
  assignment.quote === '"' && assignment.written.includes('\\"') ? asCompose(assignment) : asDotenv(assignment)

/** Single quotes protect a dollar sign in most tools. Only `${NAME}` is expanded there, as python-dotenv does. */
const asGiven = (assignment: Assignment): string =>
  assignment.quote === "'" ? assignment.written.replace(/\$(?!\{)/g, '\\$&') : unexpanded(assignment)

function expanded(
  file: string,
  assignments: readonly Assignment[],
  textOf: (assignment: Assignment) => string,
  expansion: Expansion,
  earlier: VariableLookup,
): readonly EnvVariable[] {
  const last = new Map<string, Assignment>()
  const previous = new Map<Assignment, Assignment | undefined>()
  for (const assignment of assignments) {
    previous.set(assignment, last.get(assignment.name))
    last.set(assignment.name, assignment)
  }
  // A value is undefined while it is being expanded, which ends a cycle of references.
  const values = new Map<Assignment, string | undefined>()
  let inserted = 0
  const valueOf = (assignment: Assignment | undefined): string | undefined => {
    if (assignment === undefined || values.has(assignment)) return assignment && values.get(assignment)
    const lookup: VariableLookup = name => {
      const value = valueOf(name === assignment.name ? previous.get(assignment) : last.get(name)) ?? earlier(name)
      // All values of the file count together, because each of them is searched for in the output.
      checkLimit('variable-length', (inserted += value?.length ?? 0), file)
      return value
    }
    values.set(assignment, undefined)
    values.set(assignment, interpolate(textOf(assignment), lookup, { file }, expansion))
    return values.get(assignment)
  }
  return assignments.map(one => ({ name: one.name, line: one.line, value: valueOf(one)! }))
}

const NO_VARIABLES: VariableLookup = () => undefined

/**
 * The assignments of an env file as a service gets them. The last one of each name counts.
 * @param earlier the variables of earlier files
 * @throws LimitError
 */
export const readEnvFile = (file: string, text: string, earlier = NO_VARIABLES): readonly EnvVariable[] =>
  expanded(file, assignmentsIn(text), asGiven, 'env-file', earlier)

/** Every value that dotenv, python-dotenv, Compose or a shell may read from an env file. @throws LimitError */
export function readingsOfEnvFile(file: string, text: string, earlier = NO_VARIABLES): readonly EnvVariable[] {
  const assignments = assignmentsIn(text)
  const expansions: readonly Expansion[] = text.includes('$') ? ['env-file', 'dotenv', 'lenient-compose'] : []
  return [asGiven, asDotenv, asCompose, asShell].flatMap(textOf => [
    ...assignments.map(one => ({ name: one.name, line: one.line, value: textOf(one) })),
    ...expansions.flatMap(expansion => expanded(file, assignments, textOf, expansion, earlier)),
  ])
}

/**
 * An env file of a compose project. A value is expanded only when it is needed, because it may be an error.
 * @param outer wins over the variables further up in the file
 */
export function readComposeEnvFile(
  file: string,
  text: string,
  outer: VariableLookup,
  expansion: Expansion = 'compose',
): Map<string, PlacedValue> {
  const variables = new Map<string, PlacedValue>()
  for (const assignment of assignmentsIn(text).map(upToClosingQuote)) {
    const { name, line, quote } = assignment
    const place = { file, line }
    const written = asCompose(assignment, '$$')
    if (quote === "'" || !written.includes('$')) {
      variables.set(name, placed(place, name, written))
      continue
    }
    const above = new Map(written.match(/(?<=\$\{?)\w+/g)?.map(other => [other, variables.get(other)]))
    // Without it, a chain of variables that each use the previous one twice would take exponential time.
    let value: string | undefined
    const lookup: VariableLookup = other => outer(other) ?? above.get(other)?.text()
    variables.set(name, { place, label: name, text: () => (value ??= interpolate(written, lookup, place, expansion)) })
  }
  return variables
}
