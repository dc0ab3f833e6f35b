/** Hosts outside and database servers respond slowly. `addedLatency` delays their responses. */
import type { Condition } from '../condition.ts'
import { SECOND } from '../units.ts'

/** A trial ends soon after the first write of its last record. With slower calls, the other writes would miss that. */
const PROMPT_MS = 200

export const latency: Condition = {
  name: 'latency',
  kind: 'bounded',
  runtimes: ['entry', 'command'],
  scale: { unit: 'ms', least: 10, most: SECOND, limit: 10 * SECOND, suggested: 50, inRealTime: { command: 50 } },
  describe: amount => `calls take ${amount}`,
  apply: (plan, ms) => ({
    ...plan,
    operations: plan.operations.map(one =>
      one.f === 'run' && one.deployment !== undefined && ms > PROMPT_MS ? { ...one, waitsLong: true } : one,
    ),
  }),
}
