/**
 * What the text of a project says about a field of some name: its types, DTOs, producers, tests, samples and README all
 * write `name: something`. A hint only decides what is tried first.
 */
import type { Project } from '../project.ts'

interface Hint {
  /** The most frequent one, as JSON Schema names it. */
  readonly type: string | undefined
  /** Strings that stand there, the most frequent first. */
  readonly samples: readonly string[]
}

export type Hints = (name: string) => Hint

const FILES = /\.(?:[cm]?[jt]s|json|md|ya?ml|http)$/
/** Those that say nothing about records, or may hold secrets. */
const SKIPPED = /(?:^|\/)(?:package|tsconfig|pnpm-|docker-|compose)[^/]*$|secret|credential|config|settings/i
const SECRET = /pass|secret|token|auth|credential|key$/i
const PROPERTY = /\b(\w+)\\?["']?[?!]?:[ \t]*([^\n,;]{1,80})/g
const STRING = /(?:^|\|)\s*\\?["']([\w .:/@-]{1,40})\\?["']/g
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^(?:\[|(?:Readonly)?Array<|(?:readonly )?\w+\[\])/, 'array'],
  [/^(?:number\b|-?\d+(?:\.\d+)?\s*(?:$|\}))/, 'number'],
  [/^(?:boolean|true|false)\b/, 'boolean'],
  [/^(?:string\b|\\?["'`])/, 'string'],
  [/^(?:Date\b|new Date\b)/, 'date'],
  [/^(?:Record<|\{\s*\\?["']?(?!type\b)\w+\\?["']?\??(?::|\s*(?:\}|$)))/, 'object'],
]

export function hintsOf(project: Project): Hints {
  let written: ReadonlyMap<string, readonly string[]> | undefined
  return name => {
    const texts = (written ??= propertiesIn(project)).get(name) ?? []
    const samples = SECRET.test(name) ? [] : texts.flatMap(one => [...one.matchAll(STRING)].map(([, word]) => word!))
    return {
      type: byFrequency(texts.flatMap(one => TYPES.find(([pattern]) => pattern.test(one))?.[1] ?? []))[0],
      samples: byFrequency(samples).filter(sample => sample !== 'string'),
    }
  }
}

function propertiesIn(project: Project): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>()
  for (const file of project.files.filter(one => FILES.test(one) && !SKIPPED.test(one))) {
    const source = project.text(file) ?? ''
    const pattern = new RegExp(PROPERTY)
    for (let match; (match = pattern.exec(source)) !== null;) {
      const [whole, name, rest] = match as unknown as [string, string, string]
      if (!found.has(name)) found.set(name, [])
      found.get(name)!.push(rest)
      // The rest may hold further properties.
      pattern.lastIndex = match.index + whole.length - rest.length
    }
  }
  return found
}

function byFrequency(words: readonly string[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1)
  return [...counts].sort(([, a], [, b]) => b - a).map(([word]) => word)
}
