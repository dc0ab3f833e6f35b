/**
 * Draws how long brokers take to recover a log after an unclean shutdown: no time, or long enough for a crash during
 * recovery. Own random stream; other draws stay unchanged (`scenario.ts`).
 */
import fc, { type Random } from 'fast-check'
import type { ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

export function drawRecovery(random: Random): ScenarioParts {
  const logRecoveryMs = drawOne(fc.constantFrom(0, 0, 0, 20, 120), random)
  return logRecoveryMs === 0 ? { server: {}, words: [] } : { server: { logRecoveryMs }, words: ['slow recovery'] }
}
