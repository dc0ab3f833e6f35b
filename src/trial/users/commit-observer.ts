/** Tells the scripts' activity of consumers' commits. Automatic commits pass through no call of a script. */
import type { Outside } from '../../../workloads/outside.ts'
import { SCRIPT_ACTIVITY } from '../../../workloads/user/scripts/script-activity.ts'
import type { Observer } from '../../simulator/api/observation.ts'

export const commitObserver = (outside: Outside): Observer => ({
  wants: kind => kind === 'client-committed',
  observe(event) {
    if (event.kind === 'client-committed') SCRIPT_ACTIVITY.of(outside).commits(event.groupId, event.offsets)
  },
})
