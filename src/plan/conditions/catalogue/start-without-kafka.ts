/** The service starts while all brokers are down. It may wait for them, or exit and be started again. */
import { msToUs } from '../../../base/time.ts'
import type { Condition } from '../condition.ts'
import { outageOf, withFault, withOutageGap, whyNotRestarted } from '../gaps.ts'
import { SECOND } from '../units.ts'

export const startWithoutKafka: Condition = {
  name: 'startWithoutKafka',
  isFault: true,
  kind: 'always',
  runtimes: ['entry', 'command'],
  scale: { unit: 'ms', least: SECOND, most: 15 * SECOND, inRealTime: { command: 3 * SECOND } },
  describe: amount => `Kafka is down for ${amount} at the start`,
  whyNot: whyNotRestarted,
  apply: (plan, ms, { restarts }) =>
    restarts ? withFault(withOutageGap(plan, 0, msToUs(ms)), { when: { at: 0 }, action: outageOf(ms) }) : plan,
}
