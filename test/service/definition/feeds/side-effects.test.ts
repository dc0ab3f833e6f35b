/** Tests where the ids of records are recognised, and what counts as a change of a seeded row. */
import { describe, expect, it } from 'vitest'
import { withoutDecoySinks, withoutSeeds } from '../../../../src/service/definition/feeds/seeded-rows.ts'
import { uuidOf } from '../../../../src/service/definition/feeds/uuid-of.ts'
import {
  idsIn,
  type SideEffect,
  sideEffectOfCall,
  sideEffectOfRow,
  withEncodedIds,
} from '../../../../src/service/side-effects.ts'
import { missedSinks, requiredSinks } from '../../../../src/service/verdict/baseline/required-sinks.ts'
import { stepIn } from '../../verdict/model-service.ts'

const ID = 1_000_001
const KNOWN = new Set(Array.from({ length: 20 }, (_, index) => ID + index))
const hex = (text: string): Buffer => Buffer.from(text.replace(/[ -]/g, ''), 'hex')
const idsOf = (traces: readonly SideEffect[]): number[][] =>
  withEncodedIds(traces, KNOWN).map(({ text }) => [...idsIn(text)])
const blobs = (...values: readonly Buffer[]): SideEffect[] => values.map(data => sideEffectOfRow('table t', { data }))

describe('an id', () => {
  it.each([
    ['a varint of protobuf', hex('08 c1843d')],
    ['a long of Avro', hex('82897a')],
    ['big endian', hex('ff 000f4241')],
    ['little endian', hex('41420f00 ff')],
    ['a double', hex('412e848200000000')],
    ['the bytes of a UUID', hex(uuidOf(ID))],
    ['digits before a number that looks like one', Buffer.from('\x0e10000010\x01')],
    ['text', Buffer.from(`order ${ID}`)],
  ])('is found in %s', (_, bytes) => expect(idsOf(blobs(bytes))).toEqual([[ID]]))

  it('is found in a varint that is also valid text', () => {
    expect(withEncodedIds(blobs(hex('d0897a')), new Set([1_000_040]))[0]!.text).toContain('1000040')
  })

  it('is not taken from bytes that have it by coincidence', () => {
    expect(idsOf(blobs(hex('c1843d'), ...Array(9).fill(hex('ff'))))[0]).toEqual([])
    expect(idsOf(blobs(hex('c1843d'), hex('c2843d ff c1843d')))).toEqual([[ID], [ID + 1]])
  })

  it('is found in a UUID, with dashes or without', () => {
    expect(uuidOf(ID, 7)).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
    expect([...idsIn(`1${uuidOf(ID, 7).replaceAll('-', '')}`)]).toEqual([ID])
  })

  it('is found behind an escape in a URL, and in a binary body', () => {
    const call = { method: 'PUT', headers: {}, body: '', time: 0, host: '', incarnation: 0 }
    const traces = [{ url: `http://a/x%20${ID}` }, { url: 'http://a/y', bytes: hex('08c1843d') }].map(one =>
      sideEffectOfCall({ ...call, ...one }),
    )
    expect(idsOf(traces)).toEqual([[ID], [ID]])
    expect(traces[0]!.sink).toBe('PUT http://a/x {id}')
  })
})

describe('a seeded row', () => {
  const OPEN = { id: ID, state: 'open', paid: 10, log: '{a}' }
  const rows = (list: readonly Record<string, unknown>[]) => list.map(row => sideEffectOfRow('table t', row))
  const effects = (before: Record<string, unknown>[], after: Record<string, unknown>[]) =>
    withoutSeeds(rows(before), rows(after), KNOWN)
  const places = (...given: Parameters<typeof effects>) => effects(...given).map(({ sink }) => sink)

  it('is a side effect only by its changes', () => {
    expect(places([OPEN], [OPEN])).toEqual([])
    expect(places([OPEN], [])).toEqual(['table t (deleted)'])
    expect(places([OPEN], [OPEN, { id: ID }])).toEqual(['table t'])
    expect(places([OPEN], [{ ...OPEN, state: 'done', paid: 3 }])).toEqual(['table t.state=done', 'table t.paid'])
    expect(places([OPEN, OPEN], [])).toEqual(['table t (deleted)', 'table t (row 2) (deleted)'])
  })

  it('has missed its result if it stays claimed', () => {
    const record = (state: string) => stepIn(places([OPEN], [{ ...OPEN, state }]))
    const required = requiredSinks([record('done')])
    expect(missedSinks(required, record('processing'))).toEqual(['table t.state=done'])
  })

  it('does not count where a decoy has changed, too', () => {
    const decoy = { ...OPEN, id: ID + 1 }
    const changed = effects(
      [OPEN, decoy],
      [
        { ...OPEN, paid: 0, state: 'done' },
        { ...decoy, paid: 0 },
      ],
    )
    expect(withoutDecoySinks(changed, new Set([ID + 1])).map(({ sink }) => sink)).toEqual(['table t.state=done'])
  })
})
