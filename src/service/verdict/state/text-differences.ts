/**
 * Compares, for the state comparison, the columns that hold text with a random part. The ordinary comparison of rows
 * only sees whether they are null.
 */
import { groupBy } from '../../../base/group-by.ts'
import { usToMs } from '../../../base/time.ts'
import { comparedRows, type RowsPair, type SinkModel } from '../../baseline/sink-model.ts'
import { learnParts, type RowText, wordsOf } from '../../baseline/text-parts.ts'
import { byStep, type RunObservation } from '../../observation/observation.ts'
import type { StateRow } from '../../observation/rows.ts'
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
    const others = groupBy(textsIn(actual), ({ signature }) => signature)
    const wrong = [...groupBy(texts, ({ signature }) => signature)].flatMap(([signature, own]) =>
      unmatched(own, others.get(signature) ?? [], partsOf),
    )
    if (wrong.length === 0) return []
    const key = keyColumns(comparedRows(model, expected), comparedRows(model, actual))
    const shown = ({ row, text }: RowText) => ({ ...row, cells: new Map(row.cells).set(column, text) })
    return wrong.map(([a, b]): RowDifference => ({
      kind: 'changed',
      expected: shown(a),
      actual: shown(b),
      equals: [shown(a)],
      key,
      sumGrowth: parseFloat(sumsOf(b)[0] ?? '') - parseFloat(sumsOf(a)[0] ?? '') || 0,
    }))
  })
}

/** Only in virtual time can two runs agree on all their durations, so a run on a real clock counts as zero. */
function slowestStepMs({ steps, intervals, writes, realTime }: RunObservation): number {
  if (realTime !== undefined) return 0
  const during = byStep(intervals, writes)
  const durations = steps.map(({ id, deliveries: [start = Infinity] }) => (during.get(id)?.at(-1)?.time ?? 0) - start)
  return usToMs(durations.reduce((most, one) => Math.max(most, one), 0))
}

function textsOf(model: SinkModel, rows: Rows, column: string): readonly RowText[] {
  const whole = comparedRows({ ...model, onlyNullness: new Set() }, rows)
  return comparedRows(model, rows).flatMap((row, at) => {
    const text = whole[at]!.cells.get(column)
    return text === undefined ? [] : { row, signature: signatureOf(row), text, words: wordsOf(text) }
  })
}

/**
 * Pairs the texts of otherwise equal rows, and returns the pairs that differ. A missing or surplus row is left to the
 * comparison of rows.
 */
function unmatched(
  expected: readonly RowText[],
  actual: readonly RowText[],
  partsOf: (text: RowText) => readonly string[],
): readonly (readonly [RowText, RowText])[] {
  const byParts = groupBy(actual, text => partsOf(text).join(' '))
  const open = expected
    .map(text => ({ text, parts: partsOf(text) }))
    .filter(({ parts }) => parts.length === 0 || byParts.get(parts.join(' '))?.pop() === undefined)
    .sort((a, b) => b.parts.length - a.parts.length)
  const left = [...byParts.values()].flat()
  // A fault may add words such as "retry 2", which move the parts to other positions.
  const missing = open.filter(({ parts }) => {
    const at = left.findIndex(({ words }) => containsInOrder(words, parts))
    if (at >= 0) left.splice(at, 1)
    return at < 0
  })
  return missing.slice(0, left.length).map(({ text }, at) => [text, left[at]!])
}

const containsInOrder = (words: readonly string[], parts: readonly string[]): boolean =>
  words.reduce((found, word) => (word === parts[found] ? found + 1 : found), 0) === parts.length
