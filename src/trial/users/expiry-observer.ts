/** Notes what retention removes in a run of a service, and lets its input expire during a downtime. */
import { RETENTION_HOST } from '../../backend/reserved-hosts.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import { brokersOf } from '../../config/cluster.ts'
import { SESSIONS_END_US } from '../../nemesis/faults/downtime.ts'
import type { Observer } from '../../simulator/api/observation.ts'
import type { World } from '../../backend/simulated/world.ts'
import type { Plan } from '../../plan/plan.ts'
import type { ServiceWorkload } from '../../../workloads/kinds.ts'
import type { UserState } from '../../../workloads/user/user-state.ts'

interface ObservedTrial {
  readonly plan: Plan
  readonly runState: UserState
  readonly world: World
}

export const expiryObserver = (trial: ObservedTrial, service: ServiceWorkload): Observer => ({
  wants: kind => kind === 'log-start' || kind === 'fault',
  observe(event) {
    if (event.kind === 'fault' && event.fault === 'downtime' && event.phase === 'start')
      startExpiry(trial, service, event.id)
    if (event.kind !== 'log-start' || event.reason !== 'retention-time') return
    const log = { partition: partitionName(event.topic, event.partition), retentionMs: event.retentionMs }
    for (const segment of event.removed) trial.runState.expiredSegments.push({ ...segment, ...log })
  },
})

function startExpiry({ plan, runState, world }: ObservedTrial, service: ServiceWorkload, faultId: number): void {
  const { action } = plan.faults.find(({ id }) => id === faultId) ?? {}
  if (action?.kind !== 'downtime' || action.skippedMs === 0) return
  const bootstrapServers = brokersOf(plan.cluster).map(({ host }) => host)
  const context = { runState, bootstrapServers, topics: plan.topics }
  world.schedule(SESSIONS_END_US, () => {
    world.simulation.addMachine(RETENTION_HOST)
    world.runClient(RETENTION_HOST, env =>
      service.expireInput({ ...context, env }, action.skippedMs, plan.cluster.server),
    )
  })
  // Other faults may hold it up, and it must change nothing once the service is back.
  world.schedule(action.durationUs, () => world.machine(RETENTION_HOST).stop())
}
