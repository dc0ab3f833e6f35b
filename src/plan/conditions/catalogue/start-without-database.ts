/** The service starts while one of its databases is down. It may wait for it, or exit and be started again. */
import { below, draw32 } from '../../../base/random.ts'
import { msToUs } from '../../../base/time.ts'
import { killOf } from '../../sweep/experiment-faults.ts'
import type { Condition } from '../condition.ts'
import { withFault, withGap, whyNotRestarted } from '../gaps.ts'
import { SECOND } from '../units.ts'

export const startWithoutDatabase: Condition = {
  name: 'startWithoutDatabase',
  isFault: true,
  kind: 'always',
  runtimes: ['entry', 'command'],
  scale: { unit: 'ms', least: SECOND, most: 15 * SECOND, inRealTime: { command: 3 * SECOND } },
  describe: amount => `the database is down for ${amount} at the start`,
  whyNot: service => (service.databases.length === 0 ? 'it has no database server' : whyNotRestarted(service)),
  hides: ['startWithoutKafka'],
  apply(plan, ms, { databases, restarts }) {
    if (!restarts || databases.length === 0) return plan
    const host = databases[below(draw32(plan.rootKey, 'database-at-start'), databases.length)]!
    // After one microsecond, the database has loaded its schema and initial data, and no client has connected yet.
    return withFault(withGap(plan, 0, msToUs(ms)), { when: { at: 1 }, action: killOf({ host }, msToUs(ms)) })
  },
}
