/**
 * Provides model services whose entities are members with two steps each. The record 2k creates a member, and the
 * record 2k + 1, which lies in the other partition, adds their device.
 */
import { type Handler, idOf, type Model } from './model-service.ts'

/** Returns the number of the entity to which record `n` belongs. */
export const memberOf = (n: number): number => 8_050_000 + (n >> 1)

export const memberService = (handle: Handler, isUnnamed = true): Model => ({
  handle,
  origin: n => ({ entity: memberOf(n), ...(isUnnamed && { isUnnamed }), ...(n % 2 === 1 && { follows: idOf(n - 1) }) }),
})

/** Ignores the device of a member that it does not know yet. */
export const needsMember: Handler = ({ n }, world) => {
  const row = world.get('members', memberOf(n))
  if (n % 2 === 0) world.put('members', { ...row, key: memberOf(n), plan: 'basic' })
  else if (row !== undefined) world.put('members', { ...row, device: 'phone' })
}

/** In this order of deliveries, the device of the second member (3) arrives before that member (2). */
export const OVERTAKEN = [0, 1, 3, 2, 4, 5]
