/** How the time of the state comparison grows with the number of rows. */
import { comparedRows, learnModel } from '../src/service/verdict/baseline/sink-model.ts'
import { Sinks } from '../src/service/definition/sinks.ts'
import { stateOf } from '../src/service/verdict/observation/rows.ts'
import { sideEffectOfRow } from '../src/service/side-effects.ts'
import { rowDifferences } from '../src/service/verdict/state/row-differences.ts'

const SINK = 'table ledger'
const GROWTH = 10
const ROUNDS = 9

/** Each run has other times. In the third, one row of a hundred has a wrong amount. */
const tableOf = (length: number, run: number) =>
  Array.from({ length }, (_, n) => {
    const cents = (n % 97) * (run === 2 && n % 100 === 1 ? 2 : 1)
    const row = { id: `d${n}`, account: n % 50, cents, at: n + run / 4, data: JSON.stringify({ note: n % 7 }) }
    return { ...sideEffectOfRow(SINK, row), key: ['id'] }
  })

/** Processor milliseconds to learn the columns from two runs, and to compare a third. */
function measure(length: number, repeats: number): number {
  const tables = [0, 1, 2].map(run => tableOf(length, run))
  const sinks = new Sinks({ sinks: {}, writes: [] })
  const start = process.cpuUsage()
  for (let done = 0; done < repeats; done++) {
    const [first = [], second = [], trial = []] = tables.map(state => stateOf({ state, steps: [] }, sinks).get(SINK))
    const model = learnModel(sinks.of(SINK), [[first, second]], first, { isBatched: false })
    if (rowDifferences(comparedRows(model, first), comparedRows(model, trial)).length === 0)
      throw new Error('the wrong amounts were not found')
  }
  const { user, system } = process.cpuUsage(start)
  return (user + system) / 1_000 / repeats
}

/** @returns the round with the median ratio */
export function benchStateComparison(rows: number) {
  measure(rows, GROWTH)
  const rounds = Array.from({ length: ROUNDS }, () => {
    const smallMs = measure(rows, GROWTH)
    const largeMs = measure(GROWTH * rows, 1)
    return { rows, smallMs, largeMs, ratio: largeMs / smallMs }
  })
  return rounds.sort((a, b) => a.ratio - b.ratio)[ROUNDS >> 1]
}
