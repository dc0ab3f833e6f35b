/** Tests the checker `probe` on small histories. Times are seconds. */
import { describe, expect, it } from 'vitest'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { probeChecker } from '../../../checkers/probe/probe-checker.ts'
import type { Json, Operation, OperationType } from '../../../src/history/operation.ts'
import { STRICT } from '../history-fixture.ts'

type Step = Pick<Operation, 'process' | 'type' | 'f' | 'time' | 'value'> & { readonly drain?: true }

const at = (seconds: number): number => seconds * 1_000_000

function call(f: string, from: number, to: number, type: OperationType, values: readonly [Json, Json]): Step[] {
  const common = { process: from, f, probe: 'state-0' }
  return [
    { ...common, time: at(from), type: 'invoke', value: values[0] },
    { ...common, time: at(to), type, value: values[1] },
  ]
}

const fence = (from: number, to: number, id: number, epoch: number) => call('fence', from, to, 'ok', ['a', [id, epoch]])
const commit = (time: number, offset: number, type: OperationType = 'ok') =>
  call('commit', time, time, type, [
    ['g', offset],
    ['g', offset],
  ])
const final = (steps: readonly Step[]): Step[] => steps.map(step => ({ ...step, drain: true }))
const fetched = (offset: number | null) =>
  final(
    call('fetch', 500, 500, 'ok', [
      ['g', null],
      ['g', offset],
    ]),
  )

const fault = (from: number, to: number): Step[] =>
  (['start', 'stop'] as const).map((phase, index) => {
    return {
      process: 'nemesis',
      type: 'info',
      f: `fault-${phase}`,
      time: at([from, to][index]!),
      value: { id: 0, text: 'x' },
    }
  })

function anomalies(steps: readonly Step[][], state = 'read'): string[] {
  const read: Step = { process: 999, f: 'read-topics', time: at(600), type: 'ok', value: { state }, drain: true }
  const history = [...steps.flat().toSorted((a, b) => a.time - b.time), read].map((step, index) => ({ ...step, index }))
  const context = { guarantees: guaranteesFor(STRICT), drained: true, logStart: {} }
  return Object.keys(probeChecker.check(history as Operation[], context).counts)
}

describe('a loss in an internal topic', () => {
  it('is a final offset below an acknowledged one', () => {
    expect(anomalies([commit(1, 1), commit(2, 2), fetched(1)])).toEqual(['lost-offset-commit'])
    expect(anomalies([commit(1, 1), fetched(null)])).toEqual(['lost-offset-commit'])
    expect(anomalies([commit(1, 1), commit(2, 2, 'info'), fetched(1)])).toEqual([])
    expect(anomalies([commit(1, 1), commit(2, 2, 'info'), fetched(2)])).toEqual([])
  })

  it('is another producer id, or an epoch that does not rise', () => {
    expect(anomalies([fence(1, 1, 7, 0), fence(2, 2, 7, 2)])).toEqual([])
    expect(anomalies([fence(1, 1, 7, 1), fence(2, 2, 7, 1)])).toEqual(['lost-transaction-state'])
    expect(anomalies([fence(1, 1, 7, 0), fence(2, 2, 8, 1)])).toEqual(['lost-transaction-state'])
  })

  it('is certain if the topic is gone, and not claimed if it cannot be read', () => {
    expect(anomalies([commit(1, 1)], 'missing')).toEqual(['lost-offset-commit'])
    expect(anomalies([commit(1, 1)], 'offline')).toEqual([])
  })
})

it('reports lost records only of a topic that is gone, and so cannot be polled', () => {
  const send = call('send', 1, 1, 'ok', [[['send', 'state-0', 1]], [['send', 'state-0', [0, 1]]]])
  expect([anomalies([send], 'missing'), anomalies([send])]).toEqual([['lost-topic'], []])
})

it.each([
  ['until the end of a fault', 160, 162, ['writes-stopped']],
  ['until a failover', 160, 141, []],
  ['during a fault that is shorter than a failover', 40, 42, []],
])('writes that wait %s', (_name, end, successAt, expected) => {
  expect(anomalies([fence(1, 1, 7, 0), fault(10, end), fence(11, successAt, 7, 1)])).toEqual(expected)
})
