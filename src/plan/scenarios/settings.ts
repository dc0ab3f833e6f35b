/** Settings of servers and clients that no fault or operation depends on. */
import fc, { type Random } from 'fast-check'
import * as RANGES from '../../config/settings/setting-ranges.ts'
import { differences } from '../../config/settings/unusual-settings.ts'
import type { ClientSpec } from '../../config/workload.ts'
import { drawOne } from '../seed-random.ts'
import { statePartitions } from './cluster/absence.ts'
import { FaultChain } from './fault-chain.ts'
import type { ScenarioBounds, ScenarioParts } from './scenario.ts'

/** The percentage of plans with unusual settings, and the possible percentages of settings that such a plan varies. */
const SHARE = 35
const SHARES_OF_SETTINGS = [10, 10, 30]

/** Each timeout and limit may get a value from its range, unless another scenario has set it. */
export function drawUnusualSettings(bounds: ScenarioBounds, random: Random): ScenarioParts {
  const dice = new FaultChain(bounds, random)
  if (!dice.isDrawn(SHARE)) return {}
  const share = dice.oneOf(SHARES_OF_SETTINGS)
  const changes = <C extends object>(usual: C, ranges: Readonly<Record<string, RANGES.SettingRange>>): Partial<C> => {
    const entries = Object.entries(ranges).flatMap(([name, range]) => {
      if (typeof range === 'string' || !dice.isDrawn(share)) return []
      if (!('percent' in range)) return [[name, dice.oneOf(range)]]
      const percent = drawOne(fc.integer({ min: range.percent[0], max: range.percent[1] }), random)
      return name in usual ? [[name, Math.ceil((Number(usual[name as keyof C]) * percent) / 100)]] : []
    })
    return Object.fromEntries(entries) as Partial<C>
  }
  const varied = <C extends object>(usual: C, ranges: Parameters<typeof changes>[1]): C => ({
    ...usual,
    ...changes(usual, ranges),
  })
  const taken = [...bounds.earlier.values()].reduce((all, parts) => ({ ...all, ...parts.server }), {})
  const { share: shares = {}, zookeeper, ...now } = { ...bounds.server, ...taken }
  const server = {
    ...changes(now, RANGES.SERVER_RANGES),
    ...(statePartitions(bounds).length === 0 ? changes(now, RANGES.RANGES_WITHOUT_COORDINATORS) : {}),
    ...taken,
    ...(zookeeper === undefined
      ? { share: varied(shares, RANGES.SHARE_RANGES) }
      : { zookeeper: varied(zookeeper, RANGES.ZOOKEEPER_RANGES) }),
  }
  // With replica.fetch.min.bytes above 1, each replicated write takes the full fetch wait. The wait is shortened so
  // that a transaction with eight writes fits into the client timeouts. A rolling restart would override that wait.
  const { replicaFetchMinBytes, replicaFetchWaitMaxMs } = { ...now, ...server }
  if (bounds.others.some(({ action }) => action.kind === 'rolling-restart')) delete server.replicaFetchMinBytes
  else if (replicaFetchMinBytes > 1) server.replicaFetchWaitMaxMs = Math.ceil(replicaFetchWaitMaxMs / 8)
  const clients = bounds.clients.map((client): ClientSpec => {
    const producer = <C extends object>(usual: C): C => RANGES.withRoomToLinger(varied(usual, RANGES.PRODUCER_RANGES))
    if (client.kind === 'producer') return { ...client, config: producer(client.config) }
    if (client.kind === 'consumer') return { ...client, config: varied(client.config, RANGES.CONSUMER_RANGES) }
    if (client.kind === 'admin') return { ...client, config: varied(client.config, RANGES.ADMIN_RANGES) }
    if (client.kind === 'share') return { ...client, config: varied(client.config, RANGES.SHARE_CONSUMER_RANGES) }
    const consumer = varied(client.consumer, RANGES.CONSUMER_RANGES)
    const app = { ...client, consumer, producer: producer(client.producer) }
    const sessionMs =
      consumer.groupProtocol === 'consumer' ? server.groupConsumerSessionTimeoutMs : consumer.sessionTimeoutMs
    return app.groupSessionTimeoutMs && sessionMs ? { ...app, groupSessionTimeoutMs: sessionMs } : app
  })
  const unusual = [
    ...differences({ ...bounds.server, ...taken }, server),
    ...clients.flatMap((client, index) => differences(bounds.clients[index]!, client, client.host)),
  ].filter(({ of, name }) => of !== 'server' || !(name in (bounds.basis.draft.server ?? {})))
  return { server, clients, unusual, buggify: dice.isDrawn(50) ? ['small-limits'] : [], words: ['unusual settings'] }
}

/** Makes log recovery after an unclean shutdown either instant, or slow enough for a crash to interrupt it. */
export function drawRecovery(_: ScenarioBounds, random: Random): ScenarioParts {
  const logRecoveryMs = drawOne(fc.constantFrom(0, 0, 0, 20, 120), random)
  return logRecoveryMs === 0 ? {} : { server: { logRecoveryMs }, words: ['slow recovery'] }
}

/** Two of three plans use transaction version 2 (KIP-890), as new clusters do. Producer id blocks are tiny. */
export function drawTransactions({ basis }: ScenarioBounds, random: Random): ScenarioParts {
  const transactionVersion = basis.pinned.transactionVersion ?? drawOne(fc.constantFrom<1 | 2>(2, 2, 1), random)
  const producerIdBlockSize = drawOne(fc.constantFrom(3, 3, 2), random)
  return { server: { transactionVersion, producerIdBlockSize }, words: transactionVersion === 2 ? [] : ['TV1'] }
}

/** Coordinators may look for unused groups so often that they delete one that is briefly empty and without offsets. */
export function drawGroups({ coordinators }: ScenarioBounds, random: Random): ScenarioParts {
  const checkMs = coordinators.groups.length > 0 ? drawOne(fc.constantFrom(0, 0, 300, 1_500), random) : 0
  return checkMs === 0 ? {} : { server: { offsetsRetentionCheckIntervalMs: checkMs }, words: ['groups deleted'] }
}

/** In half of the plans with several possible controllers, servers keep using the controller that they have cached. */
export function drawCachedController({ servers, cluster }: ScenarioBounds, random: Random): ScenarioParts {
  const role = cluster.metadata === 'zookeeper' ? 'broker' : 'controller'
  const hasChoice = servers.filter(({ roles }) => roles.includes(role)).length > 1
  return hasChoice && drawOne(fc.boolean(), random) ? { buggify: ['cached-controller'] } : {}
}
