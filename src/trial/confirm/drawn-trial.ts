/**
 * Runs a generated plan on real servers. A rehearsal tells where replicas lie, and when faults of hidden events fire.
 */
import type { Finding } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { fitToKafka } from '../../backend/kafka/fit-plan.ts'
import type { Plan } from '../../plan/plan.ts'
import { runAttributed } from '../attribution/attribute-findings.ts'
import { rehearsalBackend } from '../../backend/kafka/rehearsal.ts'
import { rehearse } from './rehearse.ts'
import { type KafkaRun, type KafkaRunOptions, runOnKafka } from './run-on-kafka.ts'
import { findIn } from './same-finding.ts'
import { withVisibleTriggers } from './visible-triggers.ts'

export async function runDrawnPlan(
  drawn: Plan,
  workload: Workload,
  options: Omit<KafkaRunOptions, 'placement'>,
): Promise<KafkaRun> {
  const fitted = fitToKafka(drawn)
  const rehearsal = await rehearse(fitted, workload, 0, true)
  return runOnKafka(withVisibleTriggers(fitted, rehearsal), workload, { ...options, placement: rehearsal.placement })
}

/**
 * What the simulation makes of a plan that has failed on real servers. Only a hint: no run of real Kafka with a fix
 * proves that a known issue is the cause.
 */
export async function secondOpinion(plan: Plan, workload: Workload, finding: Finding): Promise<string> {
  const simulated = await runAttributed(plan, workload, { backend: rehearsalBackend(0), checkers: ['black-box'] })
  const same = findIn(simulated, finding)
  if (same === undefined) return 'The simulation of the same plan does not show it.'
  const cause = same.known === undefined ? '' : `, where the known issue ${same.known.fix} causes it`
  return `The simulation of the same plan shows it, too${cause}.`
}
