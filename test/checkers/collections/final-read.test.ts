/** Tests that a recorded history is not valid without the final read on which its checker depends. */
import { expect, it } from 'vitest'
import { findChecker } from '../../../checkers/index.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { STRICT } from '../history-fixture.ts'

type Step = readonly [f: string, invoked: Json, completed: Json]

const MEMBER = { group: 'g', member: 'm' }
const CASES: readonly (readonly [checker: string, early: readonly Step[], final: Step])[] = [
  [
    'set',
    [
      ['read', null, []],
      ['add', 1, 1],
    ],
    ['read', null, [1]],
  ],
  [
    'exactly-once',
    [
      ['read-outputs', null, []],
      ['input', ['a', 0], ['a', 0]],
      ['output', ['a', 0], ['a', 0]],
    ],
    ['read-outputs', null, [['a', 0]]],
  ],
  [
    'share-group',
    [
      ['acquire', MEMBER, { ...MEMBER, limit: 5, records: { a: [[0, 'v', 1]] } }],
      ['acknowledge', { ...MEMBER, partition: 'a', limit: 5, records: [[0, 'accept', 1]] }, null],
    ],
    ['in-log', null, { group: 'g', records: { a: [[0, 'v']] } }],
  ],
]

function verdictOf(checker: string, steps: readonly Step[]): string {
  const history = steps.flatMap(([f, invoked, completed], at): Operation[] => [
    { index: 2 * at, time: 2 * at, process: 0, type: 'invoke', f, value: invoked },
    { index: 2 * at + 1, time: 2 * at + 1, process: 0, type: 'ok', f, value: completed },
  ])
  const context = { guarantees: guaranteesFor(STRICT), drained: true, logStart: {}, isRecorded: true }
  return findChecker(checker).check(history, context).verdict
}

it.each(CASES)('%s is unknown without its final read', (checker, early, final) => {
  expect([verdictOf(checker, early), verdictOf(checker, [...early, final])]).toEqual(['unknown', 'valid'])
})
