/**
 * Members of a pipeline workload that change their subscription, or are busy. One member subscribes to another topic
 * for a while, which takes two rebalances. In most of these plans the other members do not poll during both, so that
 * they are assigned partitions and lose them again before they have taken them over.
 */
import fc, { type Random } from 'fast-check'
import { US_PER_MS } from '../../../base/time.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'

/** The percentage of plans in which a subscription changes, for `rebalance` and for the other pipeline workloads. */
const SHARES = { rebalance: 50, other: 12 }
/** These times are fractions of max.poll.interval.ms. A member that is busy for longer than that leaves its group. */
const BUSY = [0, 0.9, 0.9, 0.9, 0.9, 1.3]
const JOINED_AFTER = 0.3
const BUSY_BEFORE = 0.05
const ELSEWHERE = [0.05, 0.25, 0.25, 0.35]

export function drawMembers({ basis, clients, operations, chaosUs }: ScenarioBounds, random: Random): ScenarioParts {
  const percentage = basis.workload === 'rebalance' ? SHARES.rebalance : SHARES.other
  const percent = fc.integer({ min: 0, max: 99 })
  const { share, when, busy, elsewhere } = drawOne(
    fc.record({
      share: percent,
      when: percent,
      busy: fc.constantFrom(...BUSY),
      elsewhere: fc.constantFrom(...ELSEWHERE),
    }),
    random,
  )
  // The first instance runs all the time.
  const [changer, ...others] = operations.filter(operation => operation.f === 'run')
  const lifetimeOf = ({ at, forUs = Infinity }: (typeof others)[number]): number => Math.min(forUs, chaosUs - at)
  const [longest] = others.sort((a, b) => lifetimeOf(b) - lifetimeOf(a))
  const app = clients.find(({ host }) => host === changer?.client)
  if (share >= percentage || changer === undefined || longest === undefined || app?.kind !== 'app')
    return { operations }
  const part = (of: number): number => Math.round(of * app.consumer.maxPollIntervalMs! * US_PER_MS)
  const spareUs = Math.max(0, lifetimeOf(longest) - part(1))
  const at = longest.at + part(JOINED_AFTER) + Math.round((spareUs * when) / 100)
  const change = (operation: PlanOperation): PlanOperation => {
    if (operation === changer) return { ...changer, elsewhere: { at: at + part(BUSY_BEFORE), forUs: part(elsewhere) } }
    return operation.f === 'run' && busy > 0 ? { ...operation, busy: { at, forUs: part(busy) } } : operation
  }
  return {
    operations: operations.map(change),
    // By default a KIP-848 group gets one assignment a second, too few for two within the plan's max.poll.interval.ms.
    ...(busy > 0 ? { server: { groupConsumerAssignmentIntervalMs: 0 } } : {}),
    words: ['changing subscription', ...(busy > 0 ? ['busy members'] : [])],
  }
}
