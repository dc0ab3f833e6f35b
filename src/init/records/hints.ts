/**
 * Looks up the likely type and sample values of a field by its name, in a project's types, producers, tests, samples
 * and README. `trial init` uses these hints only to decide which values it tries first in a test record.
 */
import { nearestFolder } from '../project/packages.ts'
import { sourceOf } from '../parsers/code/program-code.ts'
import { calleeOf, type Expression, stringValue, type TypeUse } from '../parsers/code/syntax.ts'
import { type CodeToken, tokensOf } from '../parsers/code/tokens.ts'
import { inEmbeddedCode } from '../parsers/embedded-code.ts'
import { isBelow, type Project } from '../project/project.ts'
import { withoutUser } from '../written-values.ts'
import { quantitiesOf, type Quantity } from './quantities.ts'

interface Hint {
  /** The field's most frequent JSON Schema type in the service's package, or else in the whole repository. */
  readonly type: string | undefined
  /** The strings that the field holds in the project, the most frequent first. */
  readonly samples: readonly string[]
  /**
   * Tells how the code computes with a numeric column.
   * @param others the other columns of its table
   */
  quantity?(others: readonly string[]): Quantity | undefined
}

export type Hints = (name: string) => Hint

export const NO_HINTS: Hints = () => ({ type: undefined, samples: [] })

const FILES = /\.(?:[cm]?[jt]s|json|md|ya?ml|http)$/
/** These files say nothing about records, or may hold secrets. */
const SKIPPED = /(?:^|\/)(?:package|tsconfig|pnpm-|docker-|compose)[^/]*$|secret|credential|config|settings/i
const SECRET = /pass|secret|token|auth|credential|key$/i
const SAMPLE = /^[\w .:/@-]{1,40}$/
const TYPES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(['String', 'Number', 'Boolean', 'Date'].map(name => [name, name.toLowerCase()])),
  ...Object.fromEntries(['List', 'Array', 'ReadonlyArray'].map(name => [name, 'array'])),
  Record: 'object',
}

/** Maps the first token of a JSON value to its type. */
const JSON_VALUES = new Map(Object.entries({ '[': 'array', '{': 'object', true: 'boolean', false: 'boolean' }))

const hasLogin = (sample: string): boolean => withoutUser(sample) !== sample

type Found = readonly [type: string | undefined, ...samples: string[]]

/** @param code the source files of the service */
export function hintsOf(project: Project, code: readonly string[] = []): Hints {
  const quantities = quantitiesOf(project, code)
  const files = project.files.filter(one => FILES.test(one) && !SKIPPED.test(one))
  const home = nearestFolder(new Set(project.files), code[0] ?? '', 'package.json') ?? ''
  const near = files.filter(file => isBelow(home, file) || code.includes(file))
  const foundNear = finder(project, near)
  const foundAnywhere = finder(project, files)
  const typeIn = (found: readonly Found[]) => byFrequency(found.flatMap(([type]) => type ?? []))[0]
  return name => ({
    get type() {
      return typeIn(foundNear(name)) ?? typeIn(foundAnywhere(name))
    },
    get samples() {
      const samples = SECRET.test(name) ? [] : foundAnywhere(name).flatMap(([, ...texts]) => texts)
      return byFrequency(samples).filter(sample => SAMPLE.test(sample) && sample !== 'string' && !hasLogin(sample))
    },
    quantity: others => quantities(name, others),
  })
}

/** Makes a cached lookup by field name, which searches the files when a name is first asked for. */
function finder(project: Project, files: readonly string[]): (name: string) => readonly Found[] {
  const known = new Map<string, readonly Found[]>()
  return name => {
    const found =
      known.get(name) ?? files.flatMap(file => (project.text(file)?.includes(name) ? foundIn(project, file, name) : []))
    known.set(name, found)
    return found
  }
}

/**
 * Returns hints about numeric columns only. Sample values are left out because the settings of a service that runs as a
 * real process may be in any file, such as `application-prod.yml`.
 */
export function quantityHintsOf(project: Project, code: readonly string[]): Hints {
  const quantities = quantitiesOf(project, code)
  return name => ({ ...NO_HINTS(name), quantity: others => quantities(name, others) })
}

function foundIn(project: Project, file: string, name: string): readonly Found[] {
  const { variables, expressions } = sourceOf(project, file)
  return [
    ...inEmbeddedCode(project, file, piece => inExample(piece, name)),
    ...variables.flatMap(one => (one.name === name && one.type !== undefined ? [ofType(one.type)] : [])),
    ...expressions.flatMap(({ is, text, named }) =>
      is === 'string' && text.includes(name)
        ? inExample(text, name)
        : named.has(name)
          ? [ofValue(named.get(name)!)]
          : [],
    ),
  ]
}

/** The parser gives an inline object type a name that contains `@`. */
const ofType = ({ name, literal = '', literals = [literal] }: TypeUse): Found => [
  name.includes('@') ? 'object' : TYPES[name],
  ...literals,
]

function ofValue(value: Expression): Found {
  const { is, text, named, items } = value
  if (is === 'string') return [is, text]
  if (is === 'list') return ['array']
  if (is === 'operation' && text === '+' && items[0]!.is === 'string') return ['string']
  if (calleeOf(value) === 'Date' || calleeOf(value) === 'toISOString') return ['date']
  // An object such as `{ type: String }` declares a field in a schema, and is not the field's value.
  return [is === 'number' || is === 'boolean' || (is === 'object' && [...named.keys()][0] !== 'type') ? is : undefined]
}

/** Finds the values after `name:` in a piece of JSON. It scans tokens, because examples are often incomplete. */
function inExample(piece: string, name: string): readonly Found[] {
  const tokens = piece.includes(name) ? tokensOf(piece).filter(({ is }) => is !== 'comment') : []
  const textOf = ({ is, text }: CodeToken): string => (is === 'string' ? stringValue(text) : text)
  return tokens.flatMap((token, at): readonly Found[] => {
    // The JSON may be inside a string, as in the argument of a command.
    if (textOf(token) !== name) return token.is === 'string' ? inExample(textOf(token), name) : []
    const [colon, first, second] = tokens.slice(at + 1, at + 4)
    const value = first?.text === '-' ? second : first
    if ((colon?.text !== ':' && colon?.text !== '?:') || value === undefined) return []
    if (value.is === 'string') return [['string', textOf(value)]]
    const type = value.is === 'number' ? 'number' : JSON_VALUES.get(value.text)
    return type === undefined ? [] : [[type]]
  })
}

function byFrequency(words: readonly string[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1)
  return [...counts].sort(([, a], [, b]) => b - a).map(([word]) => word)
}
