/**
 * Writes the configs of topics, brokers, users, clients and addresses, and tells all brokers (AdminZkClient,
 * KafkaZkClient#setOrCreateEntityConfigs). All throw KeeperError, and ApiError while there is no controller.
 */
import type { Task } from '../../../base/task.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { ANY_VERSION, type Check, type Stat } from '../ensemble/session.ts'
import { CLIENTS, type ConfigEntity } from './entity-names.ts'
import type { KafkaZkClient } from './kafka-zk-client.ts'
import { observeConfigs } from './observe-configs.ts'
import { CONFIG_CHANGE_PREFIX, CONFIG_CHANGES_PATH, CONTROLLER_PATH, configPath, configTypePath } from './paths.ts'
import { ConfigChangeZNode, ConfigEntityZNode } from './zk-data.ts'
import { orThrow } from './zookeeper-client.ts'

export type Configs = ReadonlyMap<string, string>

/** The version of a znode that does not exist. */
const NO_ZNODE = -2

/**
 * Reads the configs of an entity, and writes what `modify` makes of them, unless that is undefined.
 *
 * Known issue unconditional-znode-write: Kafka writes at any version, so it overwrites what another request has written
 * in between. With the fix, the write names the version that was read, and after a conflict all begins again.
 */
export function* updateConfigs(
  zk: KafkaZkClient,
  entity: ConfigEntity,
  modify: (current: Map<string, string>) => Task<Configs | undefined>,
): Task<void> {
  const { env } = zk
  const path = configPath(entity.type, entity.name)
  for (;;) {
    const began = env.now()
    const read = yield* zk.getData(path)
    const configs = yield* modify(ConfigEntityZNode.decode(read?.data))
    if (configs === undefined) return
    yield* env.pause('znode-update')
    const version = read?.stat.version ?? NO_ZNODE
    const expected = (): number => (env.fixes.has('unconditional-znode-write') ? version : ANY_VERSION)
    if (yield* isLeftEmpty(zk, entity, configs)) {
      if (yield* deleteEntity(zk, entity, expected())) break
      continue
    }
    const written = yield* writeConfigs(zk, entity, configs, expected)
    if (written === undefined) continue
    const topic = entity.type === 'topics' ? { topic: entity.name } : {}
    if (written.version !== (read === undefined ? 0 : version + 1))
      env.observe({ kind: 'zk-update-overwritten', path, ...topic, ageUs: env.now() - began })
    break
  }
  yield* notifyBrokers(zk, entity)
}

/** Replaces all configs of a topic or broker. */
export function* replaceConfigs(zk: KafkaZkClient, entity: ConfigEntity, configs: Configs): Task<void> {
  yield* writeConfigs(zk, entity, configs)
  yield* notifyBrokers(zk, entity)
}

/**
 * Sets or creates the znode, without a notification. `expected` is asked just before the write. Returns undefined if
 * the znode has another version.
 */
export function* writeConfigs(
  zk: KafkaZkClient,
  entity: ConfigEntity,
  configs: Configs,
  expected: () => number = () => ANY_VERSION,
): Task<Stat | undefined> {
  const path = configPath(entity.type, entity.name)
  const data = ConfigEntityZNode.encode(configs)
  const check = yield* controllerCheck(zk)
  const version = expected()
  const set = { op: 'multi', operations: [check, { op: 'setData', path, data, version }] } as const
  let response = version === NO_ZNODE ? undefined : yield* zk.client.request(set)
  if (response === undefined || (response.code === 'NONODE' && version === ANY_VERSION)) {
    response = yield* zk.createRecursive(path, data)
    if (response.code === 'NODEEXISTS' && expected() === ANY_VERSION) response = yield* zk.client.request(set)
    else if (response.code === 'NODEEXISTS') return undefined
  }
  if (version !== ANY_VERSION && (response.code === 'BADVERSION' || response.code === 'NONODE')) return undefined
  const stat = (orThrow(response, path).results?.[1] ?? response).stat!
  observeConfigs(zk.env, entity, configs, stat)
  return stat
}

/** Kafka writes configs only under a controller, because one of a migration to KRaft would not see them. */
export function* controllerCheck(zk: KafkaZkClient): Task<Check> {
  const controller = yield* zk.getData(CONTROLLER_PATH)
  if (controller === undefined)
    throw new ApiError(ErrorCode.STALE_CONTROLLER_EPOCH, 'Cannot set entity configs when there is no controller.')
  return { op: 'check', path: CONTROLLER_PATH, version: controller.stat.version }
}

/** If the broker fails before this, the others go on with the old configs until they next read them. */
function* notifyBrokers(zk: KafkaZkClient, { type, name }: ConfigEntity): Task<void> {
  yield* zk.env.pause('config-notification')
  yield* zk.createRecursive(CONFIG_CHANGES_PATH)
  const data = ConfigChangeZNode.encode(`${type}/${name}`)
  yield* zk.createSequential(`${CONFIG_CHANGES_PATH}/${CONFIG_CHANGE_PREFIX}`, data)
}

/** The znode of a user, client or address goes with its last config (AdminZkClient#tryCleanQuotaNodes). */
function* isLeftEmpty(zk: KafkaZkClient, { type, name }: ConfigEntity, configs: Configs): Task<boolean> {
  if (configs.size > 0 || type === 'topics' || type === 'brokers') return false
  return (yield* zk.getChildren(configPath(type, name))).length === 0
}

/** Also deletes the znodes of a user that are left empty. Returns false if the entity has changed. */
function* deleteEntity(zk: KafkaZkClient, { type, name }: ConfigEntity, version: number): Task<boolean> {
  function* tryDelete(path: string, at: number): Task<boolean> {
    const response = yield* zk.client.request({ op: 'delete', path, version: at })
    if (response.code === 'BADVERSION' || response.code === 'NOTEMPTY') return false
    if (response.code !== 'NONODE') orThrow(response, path)
    return true
  }
  if (version === NO_ZNODE) return true
  if (!(yield* tryDelete(configPath(type, name), version))) return false
  if (!name.includes(CLIENTS)) return true
  const userPath = `${configTypePath(type)}/${name.split(CLIENTS)[0]}`
  const user = (yield* tryDelete(`${userPath}/clients`, ANY_VERSION)) ? yield* zk.getData(userPath) : undefined
  if (user !== undefined && ConfigEntityZNode.decode(user.data).size === 0)
    yield* tryDelete(userPath, user.stat.version)
  return true
}

/** All entities of a type with their configs; those of `users` include the clients of users. */
export function* readAllConfigs(zk: KafkaZkClient, type: ConfigEntity['type']): Task<[ConfigEntity, Configs][]> {
  const all: [ConfigEntity, Configs][] = []
  for (const entity of yield* listEntities(zk, type)) all.push([entity, yield* zk.getEntityConfigs(type, entity.name)])
  return all
}

export function* listEntities(zk: KafkaZkClient, type: ConfigEntity['type']): Task<ConfigEntity[]> {
  const parents = yield* zk.getChildren(configTypePath(type))
  const names = [...parents]
  if (type === 'users')
    for (const user of parents)
      for (const client of yield* zk.getChildren(configPath(type, `${user}/clients`)))
        names.push(`${user}${CLIENTS}${client}`)
  return names.map(name => ({ type, name }))
}
