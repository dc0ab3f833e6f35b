/**
 * Compares the output that a page shows with what its command printed, and brings it up to date. A line `…` stands
 * for any lines, and `…` at the end of a line for the rest of it. A long line may be wrapped as on a terminal.
 */
import { MAX_COLUMNS, wrappedLine } from '../../src/base/text/wrap.ts'

const GAP = '…'

/** What may differ between two runs, or with the plans that a seed generates. Everything else must be equal. */
const MASKS: readonly (readonly [RegExp, string])[] = [
  [/\b(?:t[56]|[cr]\d-)(?:[\w-]{6,}|…)/g, 'TOKEN'],
  [/\b[\da-z]+_s\d(?:\w+|…)/g, 'ID'],
  [/\b(build|seed) (?=[a-z]*\d)\w+/g, '$1 ID'],
  [/(?:\b\d+(?:\.\d+)? ?(?:ms|s|min|h)\b ?)+/g, 'TIME '],
  // Counts, offsets and the numbers in names; not settings such as `acks=1`, lines of source, or ids of Kafka's issues.
  [/(?<![\d=]|\.[jt]s:|KAFKA-|KIP-)\d+(?:[., ]\d+)*/g, 'N'],
  [/\b(N [a-z]+)s\b/g, '$1'],
  [/\s+/g, ' '],
]

const masked = (line: string): string => MASKS.reduce((text, [from, to]) => text.replace(from, to), line).trim()
const rowsOf = (text: string): string[] => (text.trim() === '' ? [] : text.replace(/^\n+|\s+$/g, '').split('\n'))
const isGap = (line: string | undefined): boolean => line?.trim() === GAP

/** Joins the rows into which a terminal would have wrapped a line. */
function linesOf(text: string): string[] {
  const lines: string[] = []
  let previous = GAP
  // Only a slow replay prints its progress.
  for (const row of rowsOf(text).filter(one => !/^replaying \S+: /.test(one))) {
    const joined = `${lines.at(-1)} ${row.trim()}`
    const hasLabel = /^ {2}[a-z][a-z ]*? {2}/.test(row)
    const mayContinue = row.startsWith(' ') && !hasLabel && !isGap(row) && !previous.endsWith(GAP)
    if (mayContinue && wrappedLine(joined).slice(-2).join('\n') === `${previous}\n${row}`)
      lines[lines.length - 1] = joined
    else lines.push(row)
    previous = row
  }
  return lines
}

const fits = (shown: string, real: string): boolean =>
  masked(shown) === masked(real) || (shown.endsWith(GAP) && masked(real).startsWith(masked(shown.slice(0, -1))))

/** @returns the first shown line that the real output lacks at its place; undefined if all is as shown */
export function firstDifference(shownText: string, realText: string): string | undefined {
  const real = linesOf(realText)
  // The places in the real output at which the next shown line may stand.
  let places = [0]
  for (const line of linesOf(shownText)) {
    places = isGap(line)
      ? Array.from({ length: real.length - places[0]! + 1 }, (_, index) => places[0]! + index)
      : places.filter(place => place < real.length && fits(line, real[place]!)).map(place => place + 1)
    if (places.length === 0) return line
  }
  return places.includes(real.length) ? undefined : '(the end of the output)'
}

const causesIn = (text: string): string[] => [...text.matchAll(/^ *cause +([\w-]+)/gm)].map(match => match[1]!)

/** Whether an update would remove a cause or change its code. That is more often a regression than a new wording. */
export const losesCause = (shownText: string, updatedText: string): boolean =>
  causesIn(shownText).some((cause, index) => causesIn(updatedText)[index] !== cause)

/** The same excerpt of the real output: each passage runs between the lines most like its first and its last. */
export function updated(shownText: string, realText: string): string {
  const shown = linesOf(shownText)
  const real = linesOf(realText)
  const result: string[] = []
  let next = 0
  for (let first = 0; first < shown.length && next < real.length; first++) {
    if (isGap(shown[first])) continue
    let last = first
    while (last + 1 < shown.length && !isGap(shown[last + 1])) last++
    const from = first === 0 ? 0 : mostLike(shown[first]!, real, next)
    const to = last === shown.length - 1 ? real.length - 1 : mostLike(shown[last]!, real, from)
    if (from > next) result.push(shown[first - 1]!)
    const passage = shown.slice(first, last + 1)
    result.push(...real.slice(from, to + 1).map(line => cutAsIn(passage, line)))
    next = to + 1
    first = last
  }
  if (shown.length === 0) result.push(...real.map(withShortToken))
  else if (next < real.length) result.push(GAP)
  const isWrapped = shown.length < rowsOf(shownText).length
  return (isWrapped ? result.flatMap(line => wrappedLine(line)) : result).map(line => `${line}\n`).join('')
}

/** A line stays whole, unless the page has cut the line that it replaces. */
function cutAsIn(passage: readonly string[], line: string): string {
  const replaced = passage.find(shown => fits(shown, line)) ?? passage[mostLike(line, passage, 0)]!
  if (!replaced.endsWith(GAP)) return withShortToken(line)
  return line.startsWith(replaced.slice(0, -1)) ? replaced : cut(withShortToken(line))
}

function mostLike(shown: string, real: readonly string[], from: number): number {
  const wordsOf = (line: string): Set<string> => new Set(masked(cut(withShortToken(line))).split(' '))
  const words = wordsOf(shown)
  const scores = real.slice(from).map(line => {
    const others = wordsOf(line)
    return [...others].filter(word => words.has(word)).length / new Set([...words, ...others]).size
  })
  return from + scores.indexOf(Math.max(...scores))
}

/** The token of a plan has hundreds of characters, and a page has no use for them. */
function withShortToken(line: string): string {
  const start = line.length > MAX_COLUMNS ? /^.*?\bt[56]\w{10}(?=\w{30})/.exec(line) : null
  return start === null ? line.trimEnd() : start[0] + GAP
}

/** Cuts between words, and before a number, since its mask may include what follows it. */
function cut(line: string): string {
  if (line.length <= MAX_COLUMNS) return line
  return `${line.slice(0, MAX_COLUMNS - 1).replace(/(?: +[\d.,]+(?: \w{1,3})?)* +\S*$/, '')} ${GAP}`
}
