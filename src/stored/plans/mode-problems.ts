/** Finds the parts of a plan from a file or a token that its metadata mode does not have. */
import { brokersOf, controllersOf, ensembleOf } from '../../config/cluster.ts'
import { zookeeperSettings } from '../../config/zookeeper.ts'
import { changesQuorum } from '../../nemesis/in-zookeeper-mode.ts'
import type { Plan } from '../../plan/plan.ts'

/** The first error, in words. */
export function modeProblem(plan: Plan): string | undefined {
  const { cluster } = plan
  if (cluster.metadata === 'zookeeper') return serversProblem(plan) ?? settingsProblem(plan) ?? usesProblem(plan)
  const index = cluster.servers.findIndex(({ roles }) => roles.includes('zookeeper'))
  if (index >= 0)
    return `plan.cluster.servers[${index}] is a ZooKeeper server; plan.cluster.metadata must be 'zookeeper'`
  const isWhole = brokersOf(cluster).length > 0 && controllersOf(cluster).length > 0
  return isWhole ? undefined : 'plan.cluster.servers has no broker or no controller'
}

function serversProblem({ cluster }: Plan): string | undefined {
  const index = cluster.servers.findIndex(({ roles }) => roles.length > 1 || roles[0] === 'controller')
  if (index >= 0) return `plan.cluster.servers[${index}].roles must be ['broker'] or ['zookeeper'] in ZooKeeper mode`
  const isWhole = brokersOf(cluster).length > 0 && ensembleOf(cluster).length > 0
  return isWhole ? undefined : 'plan.cluster.servers has no broker or no ZooKeeper server'
}

function settingsProblem({ cluster }: Plan): string | undefined {
  const { server } = cluster
  const { sessionTimeoutMs, tickTimeMs } = zookeeperSettings(server)
  const wrong = (name: string, value: string): string =>
    `plan.cluster.server.${name} must be ${value} in ZooKeeper mode`
  if (server.transactionVersion === 2) return wrong('transactionVersion', '0 or 1')
  if (server.eligibleLeaderReplicasEnable) return wrong('eligibleLeaderReplicasEnable', 'false')
  if (server.quorumKraftVersion !== 0) return wrong('quorumKraftVersion', '0')
  // The ensemble would negotiate another timeout than the one from which the times of the plan are derived.
  const isNegotiable = sessionTimeoutMs >= 2 * tickTimeMs && sessionTimeoutMs <= 20 * tickTimeMs
  return isNegotiable ? undefined : wrong('zookeeper.sessionTimeoutMs', `2 to 20 ticks of ${tickTimeMs} ms`)
}

function usesProblem({ clients, faults }: Plan): string | undefined {
  const client = clients.findIndex(
    one => one.kind === 'share' || (one.kind === 'app' && one.consumer.groupProtocol === 'consumer'),
  )
  if (client >= 0) return `plan.clients[${client}] needs a group protocol that ZooKeeper mode does not have`
  const fault = faults.findIndex(({ action }) => changesQuorum(action))
  return fault < 0 ? undefined : `plan.faults[${fault}] changes the metadata quorum, which ZooKeeper mode does not have`
}
