/** Tests what the checkers let expire: each kind of state at its time, but neither earlier nor while it is in use. */
import { describe, expect, it } from 'vitest'
import { transactionalIdsChecker } from '../../../checkers/collections/transactional-ids-checker.ts'
import type { Checker, Expiry } from '../../../checkers/contract.ts'
import { expiryChecker } from '../../../checkers/expiry/expiry-checker.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { committedOffsetsChecker } from '../../../checkers/linearizability/committed-offsets-checker.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { guaranteeConfigOf } from '../../../src/backend/plan-guarantees.ts'
import { offsets } from '../../../workloads/offsets.ts'

/** An operation that succeeds at once. */
type Step = readonly [ms: number, f: string, value: Json, result?: Json, fields?: object]

const SECOND: Expiry = { offsetsMs: 1_000, producerIdMs: 1_000, transactionalIdMs: 1_000 }
const SAFE = guaranteeConfigOf(
  generatePlan('safe', { ...DEFAULT_GENERATE_OPTIONS, profile: 'acks-all-min-2', families: [] }, offsets),
)

function anomalies(checker: Checker, steps: readonly Step[], expiry = SECOND, clocksDisagree = false): string[] {
  const history = steps
    .flatMap(([ms, f, value, result = value, fields]) => [
      { time: ms * 1_000, process: 0, f, type: 'invoke', value, ...fields },
      { time: ms * 1_000, process: 0, f, type: 'ok', value: result },
    ])
    .map((operation, index) => ({ ...operation, index }) as Operation)
  const guarantees = guaranteesFor({ ...SAFE, clocksDisagree })
  const { findings } = checker.check(history, { guarantees, drained: true, logStart: {}, expiry })
  return findings.filter(({ status }) => status === 'bad').map(({ anomaly }) => anomaly)
}

describe('a producer id', () => {
  const described = (ms: number, known: number[]): Step[] => [
    [ms, 'describe-producers', { partition: 'a-0', broker: 'b', written: [[7, 4, 100]], known, wallClock: ms }],
  ]

  it('may be gone only when its last batch is old enough', () => {
    expect(anomalies(expiryChecker, described(1_000, [7]))).toEqual([])
    expect(anomalies(expiryChecker, described(1_098, [8]))).toEqual(['forgotten-producer'])
    expect(anomalies(expiryChecker, described(1_100, [8]))).toEqual([])
  })

  it('stays if nothing expires, and may go at any time if clocks jump', () => {
    expect(anomalies(expiryChecker, described(9_000, []), {})).toEqual(['forgotten-producer'])
    expect(anomalies(expiryChecker, described(200, []), SECOND, true)).toEqual([])
  })
})

describe('an offset of a group with members', () => {
  const member = (generation: number) => ({ group: 'g', member: 'm', generation })
  const assign = (ms: number, generation: number): Step => [ms, 'assign', { ...member(generation), partitions: [] }]
  const commit = (ms: number, generation: number, partition: string): Step => [
    ms,
    'commit',
    { ...member(generation), offsets: { [partition]: 5 } },
  ]
  const gone = (ms: number, protocol = 'consumer'): Step => [
    ms,
    'list-group-offsets',
    { group: 'g', protocol, offsets: { 'a-1': 5 } },
  ]
  const after = (...steps: Step[]) => anomalies(expiryChecker, [assign(0, 1), commit(100, 1, 'a-0'), ...steps])

  it('may be gone only when its commit is old enough', () => {
    expect(after(gone(1_050))).toEqual(['vanished-offset'])
    expect(after(gone(1_100))).toEqual([])
  })

  it('stays while a member stays in its generation', () => {
    expect(after(gone(2_000), commit(2_100, 1, 'a-1'))).toEqual(['vanished-offset'])
    expect(after(gone(2_000), commit(2_100, 2, 'a-1'))).toEqual([])
    // The group was deleted, and its successor has the same generation.
    expect(after(gone(2_000), assign(2_050, 1), commit(2_100, 1, 'a-1'))).toEqual([])
  })

  it('stays in a classic group until the group has been empty for that long', () => {
    expect(after(commit(900, 1, 'a-1'), gone(1_500, 'classic'))).toEqual(['vanished-offset'])
    expect(after(commit(900, 1, 'a-1'), gone(1_900, 'classic'))).toEqual([])
    expect(after(commit(900, 1, 'a-1'), gone(1_500))).toEqual([])
  })
})

describe('an offset of a group without members', () => {
  const commit = (ms: number, offset: number): Step => [ms, 'commit', ['g/a-0', offset]]
  const fetch = (ms: number, offset: number | null): Step => [ms, 'fetch', ['g/a-0', null], ['g/a-0', offset]]
  const after = (...steps: Step[]) => anomalies(committedOffsetsChecker, [commit(0, 1), ...steps])

  it('may be gone only when the last commit is old enough', () => {
    expect(after(fetch(1_000, 1), fetch(1_100, null))).toEqual([])
    expect(after(fetch(900, null))).toEqual(['nonlinearizable'])
    expect(after(commit(500, 2), fetch(1_100, null))).toEqual(['nonlinearizable'])
  })

  it('does not return', () => {
    expect(after(fetch(1_100, null), fetch(1_200, 1))).toEqual(['nonlinearizable'])
  })
})

describe('a transactional id', () => {
  const own = { transactionalId: 't', producer: 'p' }
  const committed = (ms: number, sends: Json): Step => [ms, 'txn', sends, sends, { producer: 'p' }]
  const lostAt = (ms: number, ...steps: Step[]) =>
    anomalies(transactionalIdsChecker, [
      [0, 'init-transactions', { ...own, timeoutMs: 60_000 }],
      ...steps,
      [ms, 'fenced', own],
    ])

  it('may be gone only when its last transaction with records is old enough', () => {
    expect(lostAt(900)).toEqual(['fenced-living-producer'])
    expect(lostAt(1_100)).toEqual([])
    expect(lostAt(1_100, committed(500, [['send', 'a-0', 1]]))).toEqual(['fenced-living-producer'])
    expect(lostAt(1_100, committed(500, []))).toEqual([])
  })
})
