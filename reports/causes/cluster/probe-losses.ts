/**
 * Explains lost writes in a test of a user's cluster configuration. Each such plan simulates a single failure, so the
 * cause follows from the hosts that its faults hit.
 */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { topicOfProbe } from '../../../checkers/probe/partition-answers.ts'
import { listed } from '../../../src/base/text/words.ts'
import { controllersOf, ensembleOf } from '../../../src/config/cluster.ts'
import type { FaultAction } from '../../../src/nemesis/fault.ts'
import type { FiredFault } from '../../../src/nemesis/injected-faults.ts'
import type { Plan } from '../../../src/plan/plan.ts'

const emptiesDisk = (action: FaultAction): boolean =>
  action.kind === 'replace-disk' || ('emptiesDisk' in action && action.emptiesDisk === true)

const cutsPower = (action: FaultAction): boolean => 'machine' in action && action.machine

/** @param ofSettings the causes that were already found in `acks` and in unclean leader elections */
export function probeLossCauses(plan: Plan, fired: readonly FiredFault[], key: string, ofSettings: Cause[]): Cause[] {
  const { cluster, faults, topics } = plan
  const topic = topics.find(({ name }) => name === topicOfProbe(key))
  const ids = topic?.replicas?.[Number(key.slice(topic.name.length + 1))]
  if (topic === undefined || ids === undefined) return ofSettings
  const hitBy = (does: (action: FaultAction) => boolean): string[] =>
    fired.filter(({ id }) => faults.some(fault => fault.id === id && does(fault.action))).flatMap(({ hosts }) => hosts)
  const emptied = hitBy(emptiesDisk)
  const withoutPower = hitBy(cutsPower)
  const replicas = cluster.servers.filter(({ nodeId }) => ids.includes(nodeId)).map(({ host }) => host)
  const voters = [...controllersOf(cluster), ...ensembleOf(cluster)].map(({ host }) => host)
  if (voters.every(host => emptied.includes(host)))
    return [causeOf('metadata-lost', `The metadata was only on the lost disks of ${listed(voters)}.`, {})]
  if (replicas.length === 1 && [...emptied, ...withoutPower].includes(replicas[0]!)) {
    const loss = emptied.length > 0 ? 'its disk' : 'its unsynced writes'
    const text = `${replicas[0]} had the only replica of ${key}, and lost ${loss}.`
    return [causeOf('too-few-copies', text, { minInsyncReplicas: 1, replicationFactor: 1 })]
  }
  if (replicas.every(host => withoutPower.includes(host))) {
    const text = `All replicas of ${key} lost power together. Kafka acknowledges a write before it is on any disk.`
    return [causeOf('replicas-fail-together', text, {})]
  }
  const last = replicas.findLast(host => emptied.includes(host))
  if (ofSettings.length > 0 || last === undefined) return ofSettings
  const text = `${last} was the last in-sync replica of ${key}. It returned with an empty disk, and became the leader.`
  return [causeOf('last-replica-emptied', text, {})]
}
