/** From a run that a user names to the question for real Kafka, or to the reason why there can be none. */
import type { Finding } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { leftOutOf } from '../../backend/kafka/fit-plan.ts'
import { listed } from '../../base/text/words.ts'
import type { Plan } from '../../plan/plan.ts'
import { type Hardened, harden } from './harden.ts'
import { rehearse } from './rehearse.ts'
import { isOfMonitor, type WantedFinding } from './same-finding.ts'

export type Prepared = Hardened | { readonly obstacle: string }

/** @returns the finding that clients can see: `chosen` if they can, or else the gravest such one */
export function findingToConfirm(findings: readonly Finding[], chosen: Finding | undefined): Finding | undefined {
  const first = chosen ?? findings[0]
  if (first === undefined || !isOfMonitor(first)) return first
  return findings.find(other => other.status === first.status && !isOfMonitor(other)) ?? first
}

/** Needs no run. @returns undefined if nothing is in the way */
export function obstacleOf(plan: Plan, finding: Finding): string | undefined {
  if (plan.served !== undefined)
    return 'the run is a recording of real clients, who would respond otherwise to other brokers'
  if (plan.cluster.metadata === 'zookeeper') return 'real brokers run with KRaft only, and this plan has ZooKeeper'
  return isOfMonitor(finding) ? `only the monitor ${finding.checker} sees it, inside simulated servers` : undefined
}

export async function prepare(
  plan: Plan,
  workload: Workload,
  wanted: WantedFinding,
  onRun: () => Promise<void>,
): Promise<Prepared> {
  const hardened = await harden(plan, workload, wanted, onRun)
  if (hardened.failures > 0) return hardened
  const lost = leftOutOf(plan)
  return {
    obstacle:
      lost.length > 0
        ? `no plan was found that fails without ${listed(lost)}, which real brokers cannot be given`
        : 'no plan was found that fails with the timing and the settings of real brokers',
  }
}

/** For a plan that has run on real servers before. */
export async function asItIs(plan: Plan, workload: Workload): Promise<Omit<Hardened, 'failures'>> {
  const { placement, result } = await rehearse(plan, workload)
  const faults = result.faults.map(({ id }) => id)
  return { plan, placement, faults, needsFaults: faults.length + result.choicesFired.length > 0 }
}
