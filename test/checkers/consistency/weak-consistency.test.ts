/** Compares the checks of the weaker promises with their definitions, which try every order of the writes. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ApiCall, callsIn, isOk, precedes } from '../../../checkers/consistency/calls.ts'
import { stalenessOf } from '../../../checkers/consistency/check-calls.ts'
import { KeyReads, type WeakConsistency } from '../../../checkers/consistency/weak-consistency.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import type { Json, Operation, OperationType } from '../../../src/history/operation.ts'
import { GUARD, itScaled } from '../../long.ts'

type DataType = 'register' | 'set'
type Promises = readonly WeakConsistency[]
type Event = readonly [caller: number, type: OperationType, f?: string, value?: Json]

const FINAL = { round: 1, isOverdue: true }

/** Callers from 100 on make final reads. An event is one microsecond after the one before it. */
function callsOf(events: readonly Event[]): readonly ApiCall[] {
  const open = new Map<number, Operation>()
  const history = events.map(([caller, type, f = '', value = null], index): Operation => {
    const call = { caller, f, key: 'a', value, host: 'client-1', ...(caller >= 100 && { caller: 0, final: FINAL }) }
    if (type === 'invoke')
      open.set(caller, { index, time: index, process: caller, type, f: 'request', value: null, call })
    const invoked = open.get(caller)!
    return { ...invoked, index, time: index, type, value: ['', invoked.index, ...(type === 'ok' ? [200, value] : [])] }
  })
  return callsIn(history)
}

/** Reads mostly return writes that have begun, so that few histories fail for a value that nobody wrote. */
function histories(type: DataType): fc.Arbitrary<readonly ApiCall[]> {
  const step = fc.tuple(fc.integer({ min: 1, max: 3 }), fc.nat(9), fc.noBias(fc.nat(1_000)))
  const steps = fc.noBias(fc.array(step, { minLength: 8, maxLength: 26, size: 'max' }))
  return fc.tuple(steps, fc.noBias(fc.tuple(fc.nat(1_000), fc.nat(3)))).map(([all, [last, other]]) => {
    const events: Event[] = []
    const open: Map<number, string> = new Map()
    const written: number[] = []
    const resultOf = (pick: number): Json => {
      const known = pick % 97 === 0 ? [...written, written.length + 1] : written
      if (type === 'register') return known.at(-1 - (pick % 3)) ?? null
      return known.filter((_, at) => pick % 2 === 0 || at !== pick % 7)
    }
    for (const [caller, kind, pick] of all) {
      const f = open.get(caller)
      open.delete(caller)
      if (f === 'read') events.push([caller, 'ok', f, resultOf(pick)])
      else if (f !== undefined) events.push([caller, pick % 20 === 0 ? 'fail' : kind < 2 ? 'info' : 'ok'])
      else {
        open.set(caller, kind < 5 || written.length === 5 ? 'read' : type === 'set' ? 'add' : 'write')
        const value = open.get(caller) === 'read' ? null : written.push(written.length + 1)
        events.push([caller, 'invoke', open.get(caller)!, value])
      }
    }
    for (const caller of open.keys()) events.push([caller, 'info'])
    events.push([100, 'invoke', 'read'], [101, 'invoke', 'read'])
    events.push([100, 'ok', 'read', resultOf(last)], [101, 'ok', 'read', resultOf(other === 0 ? last + 1 : last)])
    return callsOf(events)
  })
}

function* permutations<T>(items: readonly T[]): Generator<readonly T[]> {
  if (items.length === 0) yield []
  for (const [at, item] of items.entries())
    for (const rest of permutations(items.toSpliced(at, 1))) yield [item, ...rest]
}

/** Each read shows some writes: the elements of a set, or all writes up to the value of a register. */
function holdsByDefinition(calls: readonly ApiCall[], type: DataType, promised: Promises): boolean {
  const writes = calls.filter(({ f, completed }) => f !== 'read' && completed.type !== 'fail')
  const reads = calls.filter(call => call.f === 'read' && isOk(call))
  const valuesOf = ({ result }: ApiCall) => [result ?? []].flat() as Json[]
  const isWritten = (read: ApiCall) => (value: Json) =>
    writes.some(write => write.value === value && write.invoked.index < read.completed.index)
  if (!reads.every(read => valuesOf(read).every(isWritten(read)))) return false
  const finals = reads.filter(({ final }) => final)
  const ofSessions = reads.filter(({ final }) => !final)
  return [...permutations(writes)].some(order => {
    if (order.some((write, at) => order.slice(0, at).some(earlier => precedes(write, earlier)))) return false
    const shownBy = (read: ApiCall): readonly ApiCall[] =>
      type === 'set'
        ? order.filter(({ value }) => valuesOf(read).includes(value))
        : order.slice(0, order.findIndex(({ value }) => value === read.result) + 1)
    const shows = (read: ApiCall, all: readonly ApiCall[]) => all.every(write => shownBy(read).includes(write))
    const before = (read: ApiCall, all: readonly ApiCall[]) =>
      all.filter(call => call.caller === read.caller && precedes(call, read))
    return promised.every(promise =>
      promise === 'convergent'
        ? finals.every(read => shows(read, [...writes.filter(isOk), ...finals.flatMap(shownBy)]))
        : ofSessions.every(read =>
            shows(read, promise === 'read-your-writes' ? before(read, writes) : before(read, reads).flatMap(shownBy)),
          ),
    )
  })
}

const violationsIn = (calls: readonly ApiCall[], type: DataType, ...promised: Promises) =>
  new KeyReads(calls, type).findViolations(promised, () => true)

describe.each(['register', 'set'] as const)('a %s', type => {
  describe.each([
    ['read-your-writes', 'own-write-not-read'],
    ['monotonic-reads', 'nonmonotonic-read'],
    ['convergent', 'not-converged'],
  ] as const)('that promises %s', GUARD, (promise, anomaly) =>
    itScaled('is checked as the definition says', 5_000, numRuns => {
      const seen: string[] = []
      const agrees = fc.property(histories(type), calls => {
        const [violation] = violationsIn(calls, type, promise)
        seen.push(violation?.anomaly ?? 'valid')
        expect(violation === undefined).toBe(holdsByDefinition(calls, type, [promise]))
      })
      fc.assert(agrees, { numRuns })
      expect(new Set(seen)).toEqual(new Set(['valid', anomaly, 'unwritten-value']))
    }),
  )
})

itScaled('checks several promises against one order of the writes', 5_000, numRuns => {
  const promises = fc.subarray<WeakConsistency>(['read-your-writes', 'monotonic-reads', 'convergent'], { minLength: 2 })
  const agrees = fc.property(histories('register'), promises, (calls, promised) => {
    expect(violationsIn(calls, 'register', ...promised).length === 0).toBe(
      holdsByDefinition(calls, 'register', promised),
    )
  })
  fc.assert(agrees, { numRuns })
})

const CONCURRENT_WRITES: readonly Event[] = [
  [1, 'invoke', 'write', 1],
  [2, 'invoke', 'write', 2],
  [1, 'ok'],
  [2, 'ok'],
]
const reading = (caller: number, ...results: readonly Json[]): readonly Event[] =>
  results.flatMap((result): Event[] => [
    [caller, 'invoke', 'read'],
    [caller, 'ok', 'read', result],
  ])

it('lets concurrent writes take either order, but the same one for all callers', () => {
  const readsOf = (...events: Event[]) =>
    violationsIn(callsOf([...CONCURRENT_WRITES, ...events]), 'register', 'monotonic-reads')
  expect(readsOf(...reading(1, 1, 2))).toEqual([])
  expect(readsOf(...reading(1, 2, 1))).toEqual([])
  expect(readsOf(...reading(1, 1, 2), ...reading(2, 2, 1))).toMatchObject([
    { anomaly: 'nonmonotonic-read', read: { caller: 2, result: 1 } },
  ])
})

it('finds reads that keep each promise alone, but not two together', () => {
  const calls = callsOf([...CONCURRENT_WRITES, ...reading(1, 2, 1), ...reading(100, 2)])
  expect(violationsIn(calls, 'register', 'read-your-writes', 'convergent')).toEqual([])
  expect(violationsIn(calls, 'register', 'read-your-writes', 'monotonic-reads')).toMatchObject([
    { anomaly: 'nonmonotonic-read' },
  ])
  expect(violationsIn(calls, 'register', 'monotonic-reads', 'convergent')).toMatchObject([{ anomaly: 'not-converged' }])
})

it('checks the promises also after a value that nobody wrote', () => {
  const calls = callsOf([[1, 'invoke', 'add', 1], [1, 'ok'], ...reading(1, [7])])
  expect(violationsIn(calls, 'set', 'read-your-writes')).toMatchObject([
    { anomaly: 'unwritten-value' },
    { anomaly: 'own-write-not-read' },
  ])
})

it('reports an element that a set has twice', () => {
  const calls = callsOf([[1, 'invoke', 'add', 1], [1, 'ok'], ...reading(1, [1, 1])])
  expect(violationsIn(calls, 'set', 'convergent')).toMatchObject([{ anomaly: 'unwritten-value' }])
})

it('counts a read as stale from the acknowledgement of the first write that it misses', () => {
  const calls = callsOf([...CONCURRENT_WRITES, ...reading(3, 1, null, 2)])
  const promise = { model: MODELS['register']!, functions: ['write', 'read'], consistency: [] }
  expect(stalenessOf(calls, promise)).toEqual({ reads: 3, staleReads: 1, maxStaleUs: 4 })
})
