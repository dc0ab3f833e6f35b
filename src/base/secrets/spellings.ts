/** Finds texts however they are escaped. Encoders differ in which characters they escape, so each counts by itself. */

/** A search looks for so many characters of all texts at once. */
const START_LENGTH = 4

const known = new Map<string, readonly string[]>()

/** Recordings refer to positions in this list, so new spellings belong at its end. */
function spellingsOf(character: string): readonly string[] {
  if (!known.has(character)) known.set(character, /[a-z\d]/i.test(character) ? [character] : escapesOf(character))
  return known.get(character)!
}

function escapesOf(character: string): readonly string[] {
  const bytes = Buffer.from(character)
  const inBothCases = (code: Buffer, unit: RegExp, prefix: string): readonly string[] =>
    [code.toString('hex'), code.toString('hex').toUpperCase()].map(hex => hex.replace(unit, `${prefix}$&`))
  const withBackslash = [
    `\\${character}`,
    JSON.stringify(character).slice(1, -1),
    ...inBothCases(Buffer.from(character, 'utf16le').swap16(), /.{4}/g, '\\u'),
    ...inBothCases(bytes, /../g, '\\x'),
  ]
  return [
    bytes.toString('latin1'),
    character,
    character.replace(' ', '+'),
    ...inBothCases(bytes, /../g, '%'),
    ...withBackslash,
    // A log line in JSON may quote a body in JSON.
    ...withBackslash.map(text => JSON.stringify(text).slice(1, -1)),
  ]
}

export interface Spelled {
  /** Where the match ends in the searched text. */
  readonly end: number
  /** How much of the wanted text it covers. */
  readonly covered: number
  /** For each character that can be escaped, a letter that says how it is. */
  readonly spelling: string
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyz'

/** The longest beginning of `wanted` at this position. */
function spelledAt(text: string, at: number, wanted: string): Spelled {
  // `%` and `\` also begin their own escapes, so several readings may be open at once.
  let readings = new Map([[at, '']])
  let covered = 0
  for (const character of wanted) {
    const next = new Map<number, string>()
    const spellings = spellingsOf(character)
    for (const [end, letters] of readings)
      for (const [index, one] of spellings.entries())
        if (text.startsWith(one, end) && !next.has(end + one.length))
          next.set(end + one.length, spellings.length > 1 ? letters + LETTERS[index] : letters)
    if (next.size === 0) break
    readings = next
    covered += character.length
  }
  const end = Math.max(...readings.keys())
  return { end, covered, spelling: readings.get(end)! }
}

/** The text as it stood where a search has found it with this spelling. */
export function withSpelling(text: string, spelling: string): string {
  let at = 0
  return text.replace(/[^A-Za-z\d]/gu, one => spellingsOf(one)[LETTERS.indexOf(spelling[at++] ?? 'a')] ?? one)
}

export const isInWord = (character = ''): boolean => /[a-z\d]/i.test(character)

/** Escapes such as `%20` and `\n` end with a letter or digit, but are no part of a word. */
export const followsWord = (text: string, at: number): boolean =>
  isInWord(text[at - 1]) &&
  !/(?:(?:%|\\x)[\da-f]{2}|\\u[\da-f]{4}|\\[nrt])$/i.test(text.slice(Math.max(0, at - '\\u0000'.length), at))

export const literalPattern = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')

/** A pattern that finds the text, but not within a longer word. */
export const wordPattern = (text: string): string =>
  String.raw`(?<=^|[^A-Za-z\d]|%[\dA-Fa-f]{2}|\\[nrt])${literalPattern(text)}(?![A-Za-z\d])`

const patternOf = (character: string): string =>
  isInWord(character) ? character : `(?:${[...new Set(spellingsOf(character))].map(literalPattern).join('|')})`

/** A pattern with more alternatives is slower than a lookup at every position. Samples may have thousands of tokens. */
const MAX_ALTERNATIVES = 2_000

interface Group<T> {
  readonly order: number
  readonly start: RegExp
  readonly wanted: T[]
}

export class SpellingSearch<T extends { readonly text: string }> {
  /** By the letters and digits that they begin with, which have only one spelling. */
  private readonly groups = new Map<string, Group<T>[]>()
  /** By the pattern of their start. */
  private readonly byStart = new Map<string, Group<T>>()
  private starts: RegExp | undefined

  add(one: T): void {
    const start = Array.from(one.text).slice(0, START_LENGTH).map(patternOf).join('')
    if (this.byStart.get(start)?.wanted.push(one) !== undefined) return
    const group = { order: this.byStart.size, start: new RegExp(start, 'y'), wanted: [one] }
    const [prefix] = /^[a-z\d]*/i.exec(start)!
    this.byStart.set(start, group)
    this.groups.set(prefix, [...(this.groups.get(prefix) ?? []), group])
    this.starts = undefined
  }

  /** The next position at which some of the texts begin, and how far each of them matches. */
  next(text: string, from: number): { at: number; matches: readonly (T & Spelled)[] } | undefined {
    this.starts ??= new RegExp(
      this.byStart.size > MAX_ALTERNATIVES ? '[^]' : [...this.byStart.keys()].join('|') || '(?!)',
      'g',
    )
    this.starts.lastIndex = from
    for (let found = this.starts.exec(text); found !== null; found = this.starts.exec(text)) {
      const at = found.index
      const wanted = this.beginningAt(text, at)
      if (wanted.length > 0) return { at, matches: wanted.map(one => ({ ...one, ...spelledAt(text, at, one.text) })) }
    }
    return undefined
  }

  private beginningAt(text: string, at: number): readonly T[] {
    const found: Group<T>[] = []
    for (let end = at; end <= Math.min(at + START_LENGTH, text.length); end++)
      for (const group of this.groups.get(text.slice(at, end)) ?? []) {
        group.start.lastIndex = at
        if (group.start.test(text)) found.push(group)
      }
    return found.sort((a, b) => a.order - b.order).flatMap(({ wanted }) => wanted)
  }
}
