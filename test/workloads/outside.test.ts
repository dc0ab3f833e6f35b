/** Typed keys to the state that outlives clients' processes. */
import { expect, it } from 'vitest'
import { type Outside, OutsideKey } from '../../workloads/outside.ts'

const newKey = (): OutsideKey<number[]> => new OutsideKey<number[]>('ids', () => [])

it('keeps an entry for writers, but not for readers', () => {
  const outside: Outside = new Map()
  const key = newKey()
  key.in(outside).push(1)
  expect(outside.size).toBe(0)
  key.of(outside).push(2)
  key.of(outside).push(3)
  expect(key.in(outside)).toEqual([2, 3])
})

it('finds what the same key of a second copy of the package has given', () => {
  expect(newKey().in(newKey().given([7]))).toEqual([7])
})
