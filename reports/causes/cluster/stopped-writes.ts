/** Explains why a partition accepted no writes, from the replicas and voters that the active faults left available. */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceFor } from '../../../checkers/evidence/evidence.ts'
import { topicOfProbe } from '../../../checkers/probe/partition-answers.ts'
import { isInternalTopic } from '../../../src/config/described-cluster.ts'
import { resolveTopicConfig } from '../../../src/config/topic.ts'
import type { FiredFault } from '../../../src/nemesis/injected-faults.ts'
import type { Plan } from '../../../src/plan/plan.ts'

interface StopReason {
  readonly code: 'no-replica-left' | 'below-min-isr' | 'quorum-lost' | 'no-in-sync-replica'
  /** A clause that can follow "because". */
  readonly text: string
}

export function stopCause(plan: Plan, fired: readonly FiredFault[], finding: Finding): Cause {
  const { code, text } = whyStopped(plan, fired, finding.key!, evidenceFor('writes-stopped', finding)!.faults)
  return causeOf(code, `${finding.key} accepts no writes, because ${text}.`, {})
}

/** @param lasting the ids of the faults that were in force */
export function whyStopped(
  plan: Plan,
  fired: readonly FiredFault[],
  key: string,
  lasting: readonly number[],
): StopReason {
  const { servers, server, metadata } = plan.cluster
  const topic = plan.topics.find(({ name }) => name === topicOfProbe(key))!
  const ids = topic.replicas?.[Number(key.slice(topic.name.length + 1))] ?? []
  const replicas = servers.filter(({ nodeId }) => ids.includes(nodeId)).map(({ host }) => host)
  const voters = servers.filter(({ roles }) => roles.some(role => role !== 'broker')).map(({ host }) => host)
  const { gone, lagging } = hostsHit(
    plan,
    voters,
    fired.filter(({ id }) => lasting.includes(id)),
  )
  const left = replicas.filter(host => !gone.includes(host))
  if (left.length === 0) return { code: 'no-replica-left', text: 'no replica is left' }
  const { minInsyncReplicas } = resolveTopicConfig(server, new Map(Object.entries(topic.configs)))
  // Only writes with acks=all need min.insync.replicas. Coordinators always write to internal topics that way.
  const isQuick = plan.clients.some(({ kind, config }) => kind === 'producer' && (config.acks ?? -1) !== -1)
  const needed = isQuick && !isInternalTopic(topic.name) ? 1 : Math.min(minInsyncReplicas, replicas.length)
  const inSync = left.some(host => lagging.includes(host)) ? 1 : left.length
  if (inSync < needed)
    return { code: 'below-min-isr', text: `the ISR has ${inSync} of ${replicas.length} replicas, and needs ${needed}` }
  const lost = voters.filter(host => gone.includes(host)).length
  const what = metadata === 'zookeeper' ? 'ZooKeeper servers' : 'voters'
  if (2 * lost >= voters.length)
    return { code: 'quorum-lost', text: `the quorum has lost ${lost} of its ${voters.length} ${what}` }
  return { code: 'no-in-sync-replica', text: 'no replica that is left may become the leader' }
}

function hostsHit({ cluster, faults }: Plan, voters: readonly string[], fired: readonly FiredFault[]) {
  const gone: string[] = []
  const lagging: string[] = []
  for (const { id, hosts, involved = hosts } of fired) {
    const kind = faults.find(fault => fault.id === id)?.action.kind
    // In a network partition, the side with the majority of the voters stays available.
    const hasMajority = 2 * voters.filter(host => involved.includes(host)).length > voters.length
    if (kind === 'stall-replication') lagging.push(...hosts)
    else if (kind !== 'partition' || !hasMajority) gone.push(...involved)
    else gone.push(...cluster.servers.map(({ host }) => host).filter(host => !involved.includes(host)))
  }
  return { gone, lagging }
}
