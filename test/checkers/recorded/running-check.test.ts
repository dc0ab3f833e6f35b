/**
 * Tests checkers that receive operations while the history is being read. Results must equal those for the whole
 * history, both when all values are `[key, value]` tuples and when the last operation shows that they are not.
 * Histories are kept in memory only where necessary.
 */
import { describe, expect, it } from 'vitest'
import type { CheckContext } from '../../../checkers/contract.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { IndependenceTest } from '../../../checkers/independent.ts'
import { linearizabilityChecker } from '../../../checkers/linearizability/linearizability-checker.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { findChecker } from '../../../checkers/index.ts'
import { beginCheck } from '../../../checkers/recorded/running-check.ts'
import type { SelectedChecker } from '../../../checkers/recorded/select-checkers.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { GUARD } from '../../long.ts'
import { generateHistory } from '../kafka-log/generated-history.ts'

const CONTEXT: CheckContext = {
  guarantees: guaranteesFor({
    acks: -1,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
    idempotence: true,
    retries: true,
    maxInFlight: 5,
    isolation: 'read_committed',
    followerReads: false,
    lossyCrashes: 0,
    cleanup: 'delete',
  }),
  drained: true,
  logStart: {},
}
const REGISTER: SelectedChecker = {
  keys: 'own',
  make: independent => linearizabilityChecker(MODELS['register']!, { independent }),
}
const named = (name: string): SelectedChecker => ({ keys: 'none', make: () => findChecker(name) })

const apart = (name: string): SelectedChecker => ({ keys: 'apart', make: () => findChecker(name) })

function streamed(selected: SelectedChecker, history: readonly Operation[], independent?: boolean) {
  const check = beginCheck(selected, CONTEXT, independent)
  const keys = new IndependenceTest([])
  for (const operation of history) check.add(operation, keys.add(operation))
  return { needsHistory: check.needsHistory, result: check.finish(independent ?? keys.holds, history) }
}

function operations(...pairs: readonly (readonly [f: string, asked: Json, answered: Json])[]): Operation[] {
  return pairs.flatMap(([f, asked, answered], at): Operation[] => [
    { index: 2 * at, time: 2 * at, process: 0, type: 'invoke', f, value: asked },
    { index: 2 * at + 1, time: 2 * at + 1, process: 0, type: 'ok', f, value: answered },
  ])
}

/** Valid when each key is a register, invalid when all operations belong to a single register. */
const KEYED = operations(['write', ['x', 1], ['x', 1]], ['write', ['y', 2], ['y', 2]], ['read', ['x', null], ['x', 1]])
/**
 * The opposite: the tuples are plain values of a single register. The last read fits only this register, not the
 * register of key `x`.
 */
const PLAIN = operations(
  ['write', ['x', 1], ['x', 1]],
  ['write', ['x', 2], ['x', 2]],
  ['write', ['x', 3], ['x', 3]],
  ['read', null, ['x', 3]],
)

function isIndependent(history: readonly Operation[]): boolean {
  const test = new IndependenceTest([])
  return history.every(operation => test.add(operation)) && test.holds
}

describe('a register whose values may be tuples', () => {
  it('is checked key by key where all of them are', () => {
    expect(isIndependent(KEYED)).toBe(true)
    expect(streamed(REGISTER, KEYED).result).toEqual(
      linearizabilityChecker(MODELS['register']!, { independent: true }).check(KEYED, CONTEXT),
    )
    expect(streamed(REGISTER, KEYED).result.verdict).toBe('valid')
    expect(streamed(REGISTER, KEYED, true).result.verdict).toBe('valid')
    const stale = operations(
      ['write', ['x', 1], ['x', 1]],
      ['write', ['y', 2], ['y', 2]],
      ['write', ['x', 3], ['x', 3]],
      ['read', ['x', null], ['x', 1]],
    )
    expect(streamed(REGISTER, stale).result).toEqual(
      linearizabilityChecker(MODELS['register']!, { independent: true }).check(stale, CONTEXT),
    )
    expect(streamed(REGISTER, stale).result.verdict).toBe('invalid')
  })

  it('is one register where the last operation shows that they are not', () => {
    expect(isIndependent(PLAIN)).toBe(false)
    expect(streamed(REGISTER, PLAIN).result.verdict).toBe('valid')
    const wrong = [...PLAIN.slice(0, -1), { ...PLAIN.at(-1)!, value: ['x', 1] }]
    expect(streamed(REGISTER, wrong).result).toEqual(linearizabilityChecker(MODELS['register']!).check(wrong, CONTEXT))
    expect(streamed(REGISTER, wrong).result.verdict).toBe('invalid')
  })

  it('refuses only what it cannot understand the way in which it is checked', () => {
    expect(() => streamed(REGISTER, operations(['cas', ['x', 1], ['x', 1]]), true)).toThrow(/no operation 'cas'/)
    expect(() => streamed(REGISTER, operations(['write', 1, 1]), true)).toThrow(/no \[key value\] tuple/)
    expect(streamed(REGISTER, operations(['write', 1, 1])).result.verdict).toBe('valid')
  })

  it('holds no history', () => {
    expect(streamed(REGISTER, KEYED).needsHistory).toBe(false)
    for (const name of ['kafka-log', 'list-append', 'rw-register'])
      expect(beginCheck(named(name), CONTEXT, undefined).needsHistory).toBe(false)
    for (const name of ['set', 'set-full', 'bank', 'total-queue', 'unique-ids', 'counter'])
      expect(beginCheck(apart(name), CONTEXT, undefined).needsHistory).toBe(false)
    expect(beginCheck(named('groups'), CONTEXT, undefined).needsHistory).toBe(true)
  })
})

describe('a set whose values may be tuples', () => {
  const SET = apart('set-full')
  const keyed = operations(
    ['add', ['x', 1], ['x', 1]],
    ['add', ['y', 2], ['y', 2]],
    ['read', ['x', null], ['x', [1]]],
    ['read', ['y', null], ['y', []]],
  )

  it('is checked key by key where all of them are', () => {
    expect(streamed(SET, keyed).result).toMatchObject({ verdict: 'invalid', counts: { 'lost-element': 1 } })
    expect(streamed(SET, keyed).result.findings[0]!.title).toBe('Key y: Element 2 was lost.')
    expect(streamed(SET, keyed, true).result).toEqual(streamed(SET, keyed).result)
  })

  it('is one set where the last operation shows that they are not', () => {
    const plain = operations(['add', ['x', 1], ['x', 1]], ['add', ['x', 2], ['x', 2]], ['read', null, [['x', 1]]])
    expect(streamed(SET, plain).result).toEqual(findChecker('set-full').check(plain, CONTEXT))
    expect(streamed(SET, plain).result).toMatchObject({ verdict: 'invalid', counts: { 'lost-element': 1 } })
  })
})

it('a Kafka log gets the same findings', GUARD, () => {
  const { operations: history } = generateHistory(3, 2_000)
  const bent = history.map((one, at): Operation =>
    one.f === 'poll' && one.type === 'ok' && at % 7 === 0 ? { ...one, value: [['poll', {}]] } : one,
  )
  expect(findChecker('kafka-log').check(bent, CONTEXT).verdict).toBe('invalid')
  for (const one of [history, bent])
    expect(streamed(named('kafka-log'), one).result).toEqual(findChecker('kafka-log').check(one, CONTEXT))
})
