/** Tests the steps that the search remembers, in histories with very many different operations. */
import { expect, it } from 'vitest'
import { PlainEncoding } from '../../../checkers/linearizability/encoding.ts'
import { OperationTable } from '../../../checkers/linearizability/operation-table.ts'
import { KeyHistory } from '../../../checkers/linearizability/partition.ts'
import type { ShippedModel } from '../../../checkers/linearizability/shipped-model.ts'
import { Transitions } from '../../../checkers/linearizability/transitions.ts'
import { LONG } from '../../long.ts'

/** The result of a call is its own code, so that no memory is needed for the values. */
class Numbers extends PlainEncoding {
  override outputValue(_f: number, _input: number, code: number): number {
    return code
  }
}

/** The state is the last result. */
const LAST_RESULT: ShippedModel<number> = {
  name: 'last-result',
  describes: 'remembers the last result',
  functions: ['next'],
  init: -1,
  hash: state => state,
  step: (_, _call, output) => [true, output as number],
  encoding: () => new Numbers(),
}

/** As many calls as given, each with another result: the class of an operation is the number of its row. */
function differentOperations(count: number): Transitions {
  const table = new OperationTable(LAST_RESULT, false)
  table.count = count
  table.f = new Uint8Array(count)
  table.input = new Int32Array(count)
  table.output = Int32Array.from({ length: count }, (_, row) => row)
  const transitions = new Transitions(table)
  transitions.classify(new KeyHistory(table, 0, 0, count, new Int32Array(0)))
  return transitions
}

it('steps of different operations stay apart, however many there are', LONG, () => {
  const apart = 2 ** 22
  const transitions = differentOperations(apart + 601)
  const stateAfter = (state: number, cls: number): unknown => transitions.states[transitions.next(state, cls)]
  expect(stateAfter(0, 0)).toBe(0)
  expect(stateAfter(1, 600)).toBe(600)
  expect(stateAfter(0, apart + 600)).toBe(apart + 600)
})
