/** Tells the scripts' activity of consumers' commits. Automatic commits pass through no call of a script. */
import type { Observer } from '../../simulator/api/observation.ts'
import type { UserState } from '../../../workloads/user/user-state.ts'

export const commitObserver = (runState: UserState): Observer => ({
  wants: kind => kind === 'client-committed',
  observe(event) {
    if (event.kind === 'client-committed') runState.scriptActivity.commits(event.groupId, event.offsets)
  },
})
