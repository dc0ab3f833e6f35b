/**
 * Learns which parts of a text can be compared although the whole text differs in every run, such as the total in
 * "250 cents, statement 9f3c". Runs without faults must agree on such a part, and show that it comes from the input.
 * Agreement alone is not enough, because those runs also agree on a count of attempts and on the hour.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { ObservedStep } from '../observation/observation.ts'
import { inputFields, type StateRow, inputCells } from '../observation/rows.ts'
import { roundedSum } from './summed-fields.ts'

/** The text that one row has in the varying column. */
export interface RowText {
  /** The row with only its compared columns. */
  readonly row: StateRow
  /** Equal for rows that are equal in the compared columns. */
  readonly signature: string
  readonly text: string
  readonly words: readonly string[]
}

export interface TextRun {
  readonly texts: readonly RowText[]
  readonly steps: readonly ObservedStep[]
  /** How long the service has worked on its slowest step. */
  readonly slowestMs: number
}

/** A number or a word of the input, within a text. */
interface Part {
  /** The nearest other word and the distance from it. An index would shift with the shape of a random token. */
  readonly position: string
  readonly index: number
  readonly word: string
  readonly owner: RowText
}

interface PartsOfRun extends TextRun {
  readonly parts: readonly Part[]
}

const WORD = /(?:(?<=^|[\s=:,(])-(?=\d))?(?:\d+\.(?=\d))?[\p{L}\p{N}]+/gu
const NUMBER = /^(-?\d+(?:\.\d+)?)(\p{L}*)$/u
const TIME_UNIT = /^(?:[nuµm]?s|millis|(?:nano|micro|milli)?sec(?:ond)?s?)$/i
/** Days, hours, minutes and seconds differ by less than this, in any format of a time. */
const TIME_FIELD_RANGE = 60
/** A larger number may be a Unix time, or a date such as 20260131. */
const MAX_AMOUNT = 19_000_000

/** Rounds fractions, because a sum of floating-point numbers depends on their order in its last digits. */
export const wordsOf = (text: string): readonly string[] =>
  (text.match(WORD) ?? []).map(word => (/^-?\d+\.\d+$/.test(word) ? roundedSum([word]) : word))

/**
 * Returns functions that give the comparable words of a text in their order, and the sums among them that only grow.
 * @param pairs the texts of runs without faults that got the same input
 * @param runs runs without faults, which may have got different inputs
 * @param isAggregate true if each row is the latest value of a key, so that a count of steps in it is a result
 */
export function learnParts(
  pairs: readonly (readonly (readonly RowText[])[])[],
  runs: readonly TextRun[],
  isAggregate: boolean,
) {
  const steps = runs.flatMap(run => run.steps)
  const ids = new Set(steps.map(({ id }) => String(id)))
  const inputWords = new Set(steps.flatMap(inputFields).flatMap(wordsOf))
  const byPosition = (texts: readonly RowText[]) =>
    groupBy(
      texts.flatMap(text => partsOf(text, inputWords)),
      ({ position }) => position,
    )
  const inPairs = pairs.map(pair => pair.map(byPosition))
  const inRuns = runs.map(({ texts }) => byPosition(texts))
  const partsAt = (position: string) => runs.map((run, at) => ({ ...run, parts: inRuns[at]!.get(position) ?? [] }))
  const isComparable = (position: string): boolean => {
    if (inPairs.some(([a, b]) => contentOf(a!.get(position)) !== contentOf(b!.get(position)))) return false
    const found = partsAt(position)
    const words = new Set(found.flatMap(({ parts }) => parts.map(({ word }) => word)))
    if ([...words].every(word => ids.has(word) || !NUMBER.test(word))) return words.size > 1
    // A small constant, such as the first attempt, may equal a field of the input by chance.
    const isDistinctive = words.size > 1 || Math.abs(parseFloat([...words][0]!)) > TIME_FIELD_RANGE
    return isDistinctive && (found.every(run => addsUpToInput(run, isAggregate)) || variesWidely(found))
  }
  const compared = new Set([...new Set(inPairs.flatMap(([first]) => [...first!.keys()]))].filter(isComparable))
  const mayFall = [...inputWords].some(word => Number(word) < 0)
  const isSum = (position: string) => !mayFall && partsAt(position).every(run => addsUpToInput(run, isAggregate))
  const wordsAt = (positions: ReadonlySet<string>) => (text: RowText) => {
    const indexes = new Set(partsOf(text, inputWords).flatMap(one => (positions.has(one.position) ? one.index : [])))
    return text.words.filter((_, index) => indexes.has(index))
  }
  return { partsOf: wordsAt(compared), sumsOf: wordsAt(new Set([...compared].filter(isSum))) }
}

/** Lists each part with its position from the left and again from the right, because either side may be random. */
function partsOf(owner: RowText, inputWords: ReadonlySet<string>): readonly Part[] {
  const entries = [...owner.words.entries()]
  return [entries, entries.toReversed()].flatMap((words, side) => {
    const occurrences = new Map<string, number>()
    let label = ''
    let distance = 0
    return words.flatMap(([index, word]) => {
      if (NUMBER.test(word) || inputWords.has(word))
        return { position: `${side} ${label} ${++distance}`, index, word, owner }
      occurrences.set(word, (occurrences.get(word) ?? 0) + 1)
      label = `${word} ${occurrences.get(word)}`
      distance = 0
      return []
    })
  })
}

const contentOf = (parts: readonly Part[] = []): string =>
  JSON.stringify(parts.map(({ owner, word }) => `${owner.signature} ${word}`).sort())

const numberOf = ({ word }: Part): number => Number(NUMBER.exec(word)?.[1])

/** Whether the numbers of all rows, or of the latest record of each key, have the same sum as a field of a feed. */
function addsUpToInput({ parts, steps }: PartsOfRun, isAggregate: boolean): boolean {
  const latest = new Map(parts.map(part => [part.owner.row.source.fields?.['key'] ?? part, part]))
  // The input may count in a smaller unit, such as cents for euros.
  const factors = parts.some(isDuration) ? [1] : [1, 10, 100, 1_000]
  const sums = [parts, [...latest.values()]].flatMap(all =>
    factors.map(factor => roundedSum(all.map(part => String(factor * numberOf(part))))),
  )
  return [...groupBy(steps, ({ source }) => source).values()].some(feed => {
    const fields = groupBy(
      feed.flatMap(step => [...inputCells(step)]),
      ([name]) => name,
    )
    const totals = [...fields.values()].map(all => roundedSum(all.map(([, value]) => value)))
    // Without faults, the attempts add up to the number of steps too.
    return sums.some(sum => (Number(sum) === feed.length ? isAggregate : Number(sum) && totals.includes(sum)))
  })
}

/** Whether the numbers are further apart than a counter of the process, a field of a time or a duration can be. */
function variesWidely(runs: readonly PartsOfRun[]): boolean {
  if (runs.some(({ parts }) => parts.some(part => isDuration(part) || Number.isNaN(numberOf(part))))) return false
  // The largest of many numbers may be the duration of the first step, which also opens the connections.
  const numbers = ascending(
    runs.flatMap(({ parts }) => ascending(parts.map(numberOf)).slice(0, parts.length > 3 ? -1 : undefined)),
  )
  const ranges = runs.flatMap(({ steps, texts, slowestMs }) => [steps.length, texts.length, slowestMs])
  return numbers[0]! <= MAX_AMOUNT && numbers.at(-1)! - numbers[0]! > Math.max(TIME_FIELD_RANGE, ...ranges)
}

const ascending = (numbers: readonly number[]): readonly number[] => numbers.toSorted((a, b) => a - b)

/** A duration may exceed the milliseconds of its step if it has a finer unit, or is a planned delay. */
const isDuration = ({ word, owner, index }: Part): boolean =>
  TIME_UNIT.test(NUMBER.exec(word)?.[2] || (owner.words[index + 1] ?? ''))
