/**
 * Draws how long brokers take to recover a log after an unclean shutdown: no time, or long enough for a crash during
 * recovery. Own random stream; other draws stay unchanged (`additions.ts`).
 */
import fc, { type Random } from 'fast-check'
import type { Addition } from '../../additions.ts'
import { drawOne } from '../../seed-random.ts'

export function drawRecovery(random: Random): Addition {
  const logRecoveryMs = drawOne(fc.constantFrom(0, 0, 0, 20, 120), random)
  return logRecoveryMs === 0 ? { server: {}, words: [] } : { server: { logRecoveryMs }, words: ['slow recovery'] }
}
