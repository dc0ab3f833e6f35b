/** Fits a stored plan to the current feeds of its service. A send holds the position that its feed had in `feeds`. */
import type { Workload } from '../../../workloads/contract.ts'
import { TrialError } from '../../base/trial-error.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { PlanOperation, TopicSpec } from '../../config/workload.ts'
import type { Plan } from '../../plan/plan.ts'
import { baselinePlan } from '../users/control-runs.ts'
import { feedIndexOf, toFeed } from '../../config/input.ts'
import { isService, isSimulatedService } from '../../config/workload-kind.ts'
import { readServiceOperation } from '../../stored/plans/stored-sends.ts'

/**
 * Returns a plan with the same digests unless a feed was added or moved.
 * @throws TrialError('config') if the plan sends records to a feed that is gone
 */
export function bindFeeds(stored: Plan, workload: Workload): Plan {
  const read = isService(workload) ? stored.operations.map(readServiceOperation) : []
  const plan = read.every((one, at) => one === stored.operations[at]) ? stored : { ...stored, operations: read }
  // A recording runs none of the user's code.
  if (!isSimulatedService(workload) || plan.served !== undefined) return plan
  const { feeds } = workload.facts
  const bound = (operation: PlanOperation): PlanOperation => {
    if (operation.f !== 'send' || feeds[feedIndexOf(operation)] === operation.topic) return operation
    if (feeds.includes(operation.topic)) return { ...operation, ...toFeed(feeds.indexOf(operation.topic)) }
    throw new TrialError(
      'config',
      `the plan sends records to '${operation.topic}', which is no longer a feed of service '${workload.name}' ` +
        `(its feeds: ${feeds.join(', ') || 'none'})`,
      'replace the token with a test that names the write (`at` of runTrials), or run new trials',
    )
  }
  const operations = plan.operations.map(bound)
  const added = feeds.filter(feed => !plan.topics.some(({ name }) => name === feed))
  if (added.length === 0 && operations.every((one, at) => one === plan.operations[at])) return plan
  const topics = baselinePlan(workload, 1).topics.filter(({ name }) => added.includes(name))
  const brokers = brokersOf(plan.cluster).length
  return { ...plan, operations, topics: [...plan.topics, ...topics.map(topic => onBrokers(topic, brokers))] }
}

/** Shrinking may have left fewer brokers than the baseline has. */
function onBrokers({ replicas: _, ...topic }: TopicSpec, brokers: number): TopicSpec {
  const replicationFactor = Math.min(topic.replicationFactor, brokers)
  const minInsync = Math.min(Number(topic.configs['min.insync.replicas'] ?? 1), replicationFactor)
  return { ...topic, replicationFactor, configs: { ...topic.configs, 'min.insync.replicas': String(minInsync) } }
}
