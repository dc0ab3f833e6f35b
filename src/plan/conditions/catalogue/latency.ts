/** External hosts and database servers respond slowly. `addedLatency` delays their responses. */
import type { Condition } from '../condition.ts'
import { SECOND } from '../units.ts'

/**
 * A trial normally ends soon after the first write for its last record. Above this latency it must wait longer, or it
 * would miss the remaining writes.
 */
const PROMPT_MS = 200

export const latency: Condition = {
  name: 'latency',
  kind: 'bounded',
  runtimes: ['entry', 'command'],
  scale: { unit: 'ms', least: 10, most: SECOND, limit: 10 * SECOND, defaultBound: 50, inRealTime: { command: 50 } },
  describe: amount => `calls take ${amount}`,
  apply: (plan, ms) => ({
    ...plan,
    operations: plan.operations.map(one =>
      one.f === 'run' && one.deployment !== undefined && ms > PROMPT_MS ? { ...one, waitsLong: true } : one,
    ),
  }),
}
