/** Compares the checker `exactly-once` with its definition, on tiny histories with and without random changes. */
import { expect, it } from 'vitest'
import { exactlyOnceChecker } from '../../../checkers/collections/exactly-once-checker.ts'
import { checkHistory } from '../../../checkers/recorded/check-history.ts'
import { GUARD, LONG } from '../../long.ts'
import { isExplained } from './pipeline-definition.ts'
import { pipelineCase } from './pipeline-histories.ts'
import { h, checkWith } from './recorded-history.ts'

function compare(count: number): void {
  const first = (Number(process.env['TEST_SEED'] ?? 1) - 1) * count
  const wrong: unknown[] = []
  let invalid = 0
  for (let seed = first; seed < first + count; seed++) {
    const { history, semantics, drained, isChanged } = pipelineCase(seed)
    const expected = isExplained(history, semantics, drained) ? 'valid' : 'invalid'
    const { verdict } = checkWith(exactlyOnceChecker(semantics), history, { drained })
    if (expected === 'invalid') invalid++
    if (verdict !== expected || (!isChanged && verdict !== 'valid')) wrong.push({ seed, verdict, expected })
  }
  expect(wrong.slice(0, 5)).toEqual([])
  expect(invalid / count).toBeGreaterThanOrEqual(0.25)
}

it('agrees with the definition on 1 000 histories', GUARD, () => compare(1_000))
it('agrees with the definition on 20 000 histories', LONG, () => compare(20_000))

const A = '["x",0]'
const B = '["x",7]'

it.each<readonly [string, object, readonly string[], string]>([
  [
    'an output of a failed input',
    { 'unexpected-output': 1 },
    [`0 input ${A} ok`, `0 input ${B} fail`, `1 output ${A} ok`, `1 output ${B} ok`],
    `${A},${B}`,
  ],
  [
    'two commits and one output',
    { 'duplicate-output': 1 },
    [`0 input ${A} ok`, `1 output ${A} ok`, `2 output ${A} ok`],
    A,
  ],
  ['a lost commit of an input that timed out', { 'missing-output': 1 }, [`0 input ${A} info`, `1 output ${A} ok`], ''],
  ['an output without recorded attempts', {}, [`0 input ${A} ok`], A],
  ['an output without attempts and without an input', { 'unexpected-output': 1 }, [`0 input ${A} ok`], `${A},${B}`],
  [
    'an output without an attempt, where others have one',
    { 'unexpected-output': 1 },
    [`0 input ${A} ok`, `0 input ${B} ok`, `1 output ${A} ok`],
    `${A},${B}`,
  ],
])('%s gives %j', (_, counts, lines, outputs) => {
  const history = h(...lines, `9 read-outputs [${outputs}] ok`)
  const { verdict, results } = checkHistory(history, { checkers: ['exactly-once'] })
  expect([verdict, results[0]!.counts]).toEqual([Object.keys(counts).length === 0 ? 'valid' : 'invalid', counts])
})
