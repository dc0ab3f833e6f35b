/** AlterClientQuotas and DescribeClientQuotas in ZooKeeper mode (ZkAdminManager). Every broker serves them. */
import type { Task } from '../../../../../base/task.ts'
import { isAddress, QUOTA_KEYS } from '../../../../metadata/client-quota-checks.ts'
import {
  CLIENT_ID,
  type ClientQuota,
  IP,
  quotaEntityKey,
  type QuotaEntityPart,
  USER,
} from '../../../../metadata/client-quota-image.ts'
import { SCRAM_MECHANISMS } from '../../../../metadata/scram-changes.ts'
import { ApiError } from '../../../../protocol/api-error.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { AlterClientQuotasRequestEntryData as Entry } from '../../../../protocol/generated/types.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { readAllConfigs, updateConfigs } from '../../../../zookeeper/metadata/entity-configs.ts'
import { CLIENTS, type ConfigEntity, sanitize } from '../../../../zookeeper/metadata/entity-names.ts'
import { clientQuotaOf } from '../../../../zookeeper/metadata/zk-config-manager.ts'
import { askedQuotas, checkQuotaFilter, EXACT, MATCH_TYPES } from '../../../handlers/describe-client-quotas.ts'
import { type AdminContext, failure, invalidRequest, outcomeOf } from './admin-context.ts'

const ENTITY_TYPES: readonly string[] = [USER, CLIENT_ID, IP]
/** How far a value may be from a whole number and count as one. */
const EPSILON = 1e-6
const MAX_LONG = 2n ** 63n - 1n

export function* handleAlterClientQuotas(context: AdminContext, request: RpcRequest<'AlterClientQuotas'>): Task<void> {
  const entries = new Map<string, object>()
  for (const { entity: parts, ops } of request.body.entries) {
    // Of two parts of one type the last counts, and of two entries for one entity the last is in the response.
    const entity = [...new Map(parts.map(part => [part.entityType, part])).values()]
    const result = yield* outcomeOf(alterEntity(context, { entity, ops }, request.body.validateOnly))
    entries.set(quotaEntityKey(entity), { ...result, entity })
  }
  request.respond({ entries: [...entries.values()] })
}

function* alterEntity(context: AdminContext, { entity: parts, ops }: Entry, validateOnly: boolean): Task<void> {
  const entity = configEntityOf(context, parts)
  const changes = ops.map(({ key, value, remove }) => [key, remove ? null : storedValue(entity, key, value)] as const)
  if (validateOnly) return
  // oxlint-disable-next-line require-yield -- nothing more is read
  yield* updateConfigs(context.zk, entity, function* (configs) {
    for (const [key, value] of changes) {
      if (value === null) configs.delete(key)
      else configs.set(key, value)
    }
    return configs
  })
}

/** @throws ApiError */
function configEntityOf({ zk }: AdminContext, parts: readonly QuotaEntityPart[]): ConfigEntity {
  if (parts.length === 0) throw invalidRequest('Invalid empty client quota entity')
  for (const { entityType, entityName } of parts) {
    if (!ENTITY_TYPES.includes(entityType)) throw invalidRequest(`Unhandled client quota entity type: ${entityType}`)
    if (entityName === '') throw invalidRequest(`Empty ${entityType} not supported`)
    // Sanitizing leaves these as they are, and ZooKeeper's client refuses them in a path.
    if (entityName === '.' || entityName === '..') throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
  }
  const [user, client, ip] = ENTITY_TYPES.map(type => parts.find(({ entityType }) => entityType === type))
  if (ip === undefined) {
    const names = [user, client].flatMap(part => (part === undefined ? [] : [sanitize(part.entityName)]))
    return { type: user === undefined ? 'clients' : 'users', name: names.join(CLIENTS) }
  }
  if (parts.length > 1)
    throw invalidRequest('Invalid quota entity combination, IP entity should not be used with user/client ID entity.')
  // Kafka checks the sanitized name, so it refuses IPv6 addresses.
  const name = sanitize(ip.entityName)
  if (ip.entityName !== null && !isAddress(name) && !zk.env.network.resolves(name))
    throw invalidRequest(`${name} is not a valid IP or resolvable host.`)
  return { type: 'ips', name }
}

/** Unlike KRaft, this accepts 0, and negative values of quotas that need not be whole. @throws ApiError */
function storedValue({ type }: ConfigEntity, key: string, value: number): string {
  if (type === 'users' && [...SCRAM_MECHANISMS.values()].includes(key))
    throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
  const rule = (type === 'ips' ? QUOTA_KEYS.ip : QUOTA_KEYS.userAndClient).get(key)
  if (rule === undefined) throw invalidRequest(`Invalid configuration key ${key}`)
  if (!rule.isWhole) return String(value)
  // As Java's cast: towards zero, within the range of the type, and 0 for NaN.
  const max = type === 'ips' ? rule.max : Number(MAX_LONG)
  const whole = Math.max(-max - 1, Math.min(max, Math.trunc(value + EPSILON) || 0))
  if (Math.abs(whole - value) > EPSILON) throw invalidRequest(`Configuration ${key} must be a whole number`)
  return String(whole === Number(MAX_LONG) ? MAX_LONG : BigInt(whole))
}

export function* describeClientQuotas({ zk }: AdminContext, request: RpcRequest<'DescribeClientQuotas'>): Task<void> {
  const { components: given, strict } = request.body
  try {
    if (
      given.some(({ matchType, match }) => !MATCH_TYPES.includes(matchType) || (matchType === EXACT && match === null))
    )
      throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
    const components = given.map(one => (one.matchType === EXACT ? one : { ...one, match: null }))
    // Kafka stops at the first component that it refuses.
    for (const index of components.keys())
      if (!ENTITY_TYPES.includes(components[index]!.entityType)) checkQuotaFilter(components.slice(0, index + 1))
    checkQuotaFilter(components)
    const quotas: ClientQuota[] = []
    for (const type of ['users', 'clients', 'ips'] as const)
      for (const [entity, configs] of yield* readAllConfigs(zk, type)) quotas.push(clientQuotaOf(entity, configs))
    const limited = quotas.filter(({ values }) => values.size > 0)
    request.respond({ entries: askedQuotas(limited, { components, strict }) })
  } catch (error) {
    request.respond({ ...failure(error), entries: null })
  }
}
