/** Tells observers what a coordinator has loaded only because it has missed tombstones (see LoadObserver). */
import type { OutdatedValue } from '../../../simulator/api/observations/coordinator.ts'
import { GROUP_TOPIC } from '../internal-topics.ts'
import type { Shard } from '../runtime/shard.ts'
import type { GroupState } from './group-state.ts'

export function observeOutdated(
  { env, partition, coordinatorEpoch, state }: Shard<GroupState>,
  values: readonly OutdatedValue[],
  without: GroupState,
): void {
  // The values of an aborted transaction have never taken effect.
  if (state.digest === without.digest) return
  const staticMembers = [...state.groups.keys()].flatMap(groupId =>
    [...(state.consumerGroup(groupId)?.members.values() ?? [])].flatMap(({ memberId, instanceId }) =>
      instanceId === null || without.consumerGroup(groupId)?.members.has(memberId) === true
        ? []
        : { groupId, memberId, instanceId },
    ),
  )
  env.observe({
    kind: 'outdated-values-loaded',
    topic: GROUP_TOPIC,
    partition,
    coordinatorEpoch,
    values,
    staticMembers,
    digest: state.digest,
    digestWithout: without.digest,
  })
}
