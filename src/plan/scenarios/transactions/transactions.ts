/**
 * Draws the transaction protocol: TV2 (KIP-890), as in new clusters, in two of three plans, otherwise TV1. Also draws
 * how many producer ids a broker gets at a time: three or two. These draws have their own random stream, so that all
 * other draws of a seed stay unchanged (`scenario.ts`).
 */
import fc, { type Random } from 'fast-check'
import type { ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export function drawTransactions(random: Random, pinned?: 1 | 2): ScenarioParts {
  const transactionVersion = pinned ?? drawOne(fc.constantFrom(2 as const, 2 as const, 1 as const), random)
  const producerIdBlockSize = drawOne(fc.constantFrom(3, 3, 2), random)
  return { server: { transactionVersion, producerIdBlockSize }, words: transactionVersion === 2 ? [] : ['TV1'] }
}
