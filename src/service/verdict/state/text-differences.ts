/**
 * Compares, between a trial and its reference run, the columns that hold text with a random part. The ordinary
 * comparison of rows only sees whether they are null.
 *
 * For example, a column holds `13 cents, statement 9f3a`. Runs without faults show that the last word is random and
 * that the first is a total. So `13 cents, statement 77c1` passes, and `17 cents, statement 77c1` differs.
 */
import { groupBy } from '../../../base/group-by.ts'
import { usToMs } from '../../../base/time.ts'
import { comparedRows, type RowsPair, type SinkModel } from '../baseline/sink-model.ts'
import { learnParts, type RowText, wordsOf } from '../baseline/text-parts.ts'
import { byStep, type RunObservation } from '../observation/observation.ts'
import type { StateRow } from '../observation/rows.ts'
import { keyColumns, type RowDifference, signatureOf } from './row-differences.ts'

type Rows = readonly StateRow[]

/** What the runs without faults have written to the sink. */
interface References {
  readonly pairs: readonly RowsPair[]
  readonly runs: readonly { readonly rows: Rows; readonly run: RunObservation }[]
}

export function textDifferences(
  model: SinkModel,
  [expected, actual]: RowsPair,
  { pairs, runs }: References,
): readonly RowDifference[] {
  return [...model.onlyNullness].flatMap(column => {
    if (model.times?.includes(column)) return []
    const textsIn = (rows: Rows) => textsOf(model, rows, column)
    const texts = textsIn(expected)
    if (texts.every(({ words }) => words.length < 2)) return []
    const { partsOf, sumsOf } = learnParts(
      pairs.map(pair => pair.map(textsIn)),
      runs.map(({ rows, run }) => ({ texts: textsIn(rows), steps: run.steps, slowestMs: slowestStepMs(run) })),
      model.method === 'latest',
    )
    const actualBySignature = groupBy(textsIn(actual), ({ signature }) => signature)
    const wrong = [...groupBy(texts, ({ signature }) => signature)].flatMap(([signature, equalTexts]) =>
      differingPairs(equalTexts, actualBySignature.get(signature) ?? [], partsOf),
    )
    if (wrong.length === 0) return []
    const key = keyColumns(comparedRows(model, expected), comparedRows(model, actual))
    const withText = ({ row, text }: RowText) => ({ ...row, cells: new Map(row.cells).set(column, text) })
    return wrong.map(([a, b]): RowDifference => ({
      kind: 'changed',
      expected: withText(a),
      actual: withText(b),
      equalRows: [withText(a)],
      key,
      sumGrowth: parseFloat(sumsOf(b)[0] ?? '') - parseFloat(sumsOf(a)[0] ?? '') || 0,
    }))
  })
}

/**
 * Returns the duration of the slowest step, since a smaller number in a text may be a duration. Only in virtual time
 * can two runs agree on all their durations, so a run on a real clock counts as zero.
 */
function slowestStepMs({ steps, intervals, writes, realTime }: RunObservation): number {
  if (realTime !== undefined) return 0
  const during = byStep(intervals, writes)
  const durations = steps.map(({ id, deliveries: [start = Infinity] }) => (during.get(id)?.at(-1)?.time ?? 0) - start)
  return usToMs(durations.reduce((most, one) => Math.max(most, one), 0))
}

/** Returns the full text of the column in each row, with the signature of the row's compared columns. */
function textsOf(model: SinkModel, rows: Rows, column: string): readonly RowText[] {
  const whole = comparedRows({ ...model, onlyNullness: new Set() }, rows)
  return comparedRows(model, rows).flatMap((row, index) => {
    const text = whole[index]!.cells.get(column)
    return text === undefined ? [] : { row, signature: signatureOf(row), text, words: wordsOf(text) }
  })
}

/**
 * Pairs the texts of otherwise equal rows, and returns the pairs that differ. A missing or surplus row is left to the
 * comparison of rows.
 */
function differingPairs(
  expected: readonly RowText[],
  actual: readonly RowText[],
  partsOf: (text: RowText) => readonly string[],
): readonly (readonly [RowText, RowText])[] {
  const byParts = groupBy(actual, text => partsOf(text).join(' '))
  const withoutExactMatch = expected
    .map(text => ({ text, parts: partsOf(text) }))
    .filter(({ parts }) => parts.length === 0 || byParts.get(parts.join(' '))?.pop() === undefined)
    .sort((a, b) => b.parts.length - a.parts.length)
  const remaining = [...byParts.values()].flat()
  // A fault may add words such as "retry 2", which move the parts to other positions.
  const missing = withoutExactMatch.filter(({ parts }) => {
    const index = remaining.findIndex(({ words }) => containsInOrder(words, parts))
    if (index >= 0) remaining.splice(index, 1)
    return index < 0
  })
  return missing.slice(0, remaining.length).map(({ text }, index) => [text, remaining[index]!])
}

const containsInOrder = (words: readonly string[], parts: readonly string[]): boolean =>
  words.reduce((found, word) => (word === parts[found] ? found + 1 : found), 0) === parts.length
