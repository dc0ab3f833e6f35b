/** All Kafka servers crash just after the service has received a record. The input resumes when they are back. */
import { msToUs } from '../../../base/time.ts'
import type { Condition } from '../condition.ts'
import {
  outageOf,
  timeOfShare,
  withFault,
  withFaultsFrom,
  withOutageGap,
  withoutCleanup,
  WORK_WAIT_US,
} from '../gaps.ts'
import { HOUR, MINUTE, SECOND } from '../units.ts'

const inRealTime = { command: 15 * SECOND, client: 10 * SECOND }

export const kafkaOutage: Condition = {
  name: 'kafkaOutage',
  isFault: true,
  kind: 'bounded',
  runtimes: ['entry', 'command', 'client'],
  // Three minutes exceed the default `delivery.timeout.ms` of the Java producer, and the retries of kafkajs.
  scale: { unit: 'ms', least: SECOND, most: 3 * MINUTE, limit: HOUR, defaultBound: 5 * SECOND, inRealTime },
  describe: amount => `all brokers are down for ${amount}`,
  apply(given, ms) {
    const plan = withoutCleanup(given)
    const action = outageOf(ms)
    const sends = plan.operations.filter(({ f }) => f === 'send')
    const at = timeOfShare(sends.length === 0 ? plan : { ...plan, operations: sends }, 0.6)
    if (sends.length === 0) return withFault(withOutageGap(plan, at + 1, msToUs(ms)), { when: { at }, action })
    const when = { on: { kind: 'service-got-records' }, nth: 1, after: 0, within: WORK_WAIT_US } as const
    return withFaultsFrom(withOutageGap(plan, at + 1, WORK_WAIT_US + msToUs(ms)), at, [{ when, action }])
  },
}
