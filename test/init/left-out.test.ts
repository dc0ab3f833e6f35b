import { expect, it } from 'vitest'
import { isLeftOut, topicsLeftOut } from '../../src/init/left-out.ts'

it('names each topic without records, and accepts those whose names suggest that errors fill them', () => {
  const facts = topicsLeftOut(['orders', 'orders-retry'], undefined, 'no sample')
  expect(facts.filter(isLeftOut)).toEqual(['left out  orders: no sample'])
  expect(facts[1]).toMatch(/^unchecked orders-retry: /)
})
