/** Tests that two sinks must go on sharing a value that differs from run to run. */
import { describe, expect, it } from 'vitest'
import { type Delivery, type Handler, type Model, worstReportOf, upTo } from '../model-service.ts'

const SIX = upTo(6)
const DOWN = SIX.map((n): Delivery => (n === 2 ? [n, 'down'] : n))

describe('a value that differs from run to run', () => {
  const vouchers = (mailed: (stored: number, fresh: number, fault: string | undefined) => number): Model => ({
    handle({ id, fault }, world) {
      const code = world.random()
      world.put('vouchers', { key: id, code })
      world.send('mails', { id, code: mailed(code, world.random(), fault) })
    },
  })
  const generatesAgain = vouchers((stored, fresh, fault) => (fault ? fresh : stored))

  it('must be equal in two sinks that share it without faults', async () => {
    expect(await worstReportOf([vouchers(stored => stored), DOWN])).toBe('nothing')
    expect(await worstReportOf([generatesAgain, DOWN])).toBe('exceeds mismatchedValues')
    expect(await worstReportOf([{ ...generatesAgain, limits: { mismatchedValues: 1 } }, DOWN])).toBe('nothing')
  })

  it('may differ between two sinks if it also does without faults, or if it is ignored', async () => {
    expect(await worstReportOf([vouchers((_, fresh) => fresh), DOWN])).toBe('nothing')
    expect(await worstReportOf([{ ...generatesAgain, sinks: { 'table vouchers': { ignore: ['code'] } } }, DOWN])).toBe(
      'nothing',
    )
  })

  it('may differ between two sinks if it belongs to the instance', async () => {
    const handle: Handler = ({ id, fault }, world) => {
      const instance = (world.memory[0] ??= world.random())
      world.put('vouchers', { key: id, instance })
      world.send('mails', { id, instance: fault ? world.random() : instance })
    }
    expect(await worstReportOf([{ handle }, DOWN])).toBe('nothing')
  })

  it.each([
    ['is that of another order', 1, 'exceeds mismatchedValues'],
    ['comes from a counter of its own', 99, 'nothing'],
  ])('is a mismatch as a generated key only if another step has it: the key %s', async (_, other, expected) => {
    const handle: Handler = ({ id, fault }, world) => {
      const first = (world.memory[0] ??= world.random() % 1_000)
      const key = first + world.memory.push(0) - 1
      world.put('orders', { key, id })
      world.put('lines', { key: id, order: fault ? first + other : key })
    }
    expect([await worstReportOf([{ handle }, SIX]), await worstReportOf([{ handle }, DOWN])]).toEqual([
      'nothing',
      expected,
    ])
  })
})
