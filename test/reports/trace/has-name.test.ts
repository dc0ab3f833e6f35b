import { expect, it } from 'vitest'
import { hasName } from '../../../reports/trace/timeline/causes.ts'

it('finds the id of a record within a longer word, but no other name', () => {
  expect(hasName('00000000-0000-4000-8000-f1000034ffff', '1000034')).toBe(true)
  expect(hasName('order-1000034', '1000034')).toBe(true)
  expect(hasName('10000345', '1000034')).toBe(false)
  expect(hasName('broker-12', 'broker-1')).toBe(false)
  expect(hasName('orders-3', '3')).toBe(false)
})
