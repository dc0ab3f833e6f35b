/**
 * Client quotas of the metadata log (Kafka: ClientQuotasImage), and the rules for which quota applies to a client (the
 * default callback of ClientQuotaManager). An entity is a user, a client id, both, or an address. A null name is the
 * default for all without a quota of their own.
 */
import type { ClientQuotaRecord } from '../protocol/generated/types.ts'

export const USER = 'user'
export const CLIENT_ID = 'client-id'
export const IP = 'ip'
/** The user of every client, because there is no authentication. */
export const ANONYMOUS = 'ANONYMOUS'

export interface QuotaEntityPart {
  readonly entityType: string
  readonly entityName: string | null
}

export interface ClientQuota {
  readonly entity: readonly QuotaEntityPart[]
  /** By name of a quota, such as `producer_byte_rate`: its limit. */
  readonly values: ReadonlyMap<string, number>
}

export type ClientQuotasImage = ReadonlyMap<string, ClientQuota>

/** Key of an entity in `ClientQuotasImage`, independent of the order of its parts. */
export function quotaEntityKey(entity: readonly QuotaEntityPart[]): string {
  return JSON.stringify(
    [...entity]
      .sort((a, b) => (a.entityType < b.entityType ? -1 : 1))
      .map(({ entityType, entityName }) => [entityType, entityName]),
  )
}

/** Returns the quotas after a record, without changing `before`. */
export function withQuotaRecord(
  before: ClientQuotasImage,
  { entity, key, value, remove }: ClientQuotaRecord,
): ClientQuotasImage {
  const quotas = new Map(before)
  const id = quotaEntityKey(entity)
  const values = new Map(quotas.get(id)?.values)
  if (remove) values.delete(key)
  else values.set(key, value)
  if (values.size === 0) quotas.delete(id)
  else quotas.set(id, { entity, values })
  return quotas
}

export interface AppliedQuota {
  readonly limit: number
  /** Key of the clients that share this quota. Each key has its own rate. */
  readonly sharedBy: string
}

/** Allowed connections per second from an address; undefined: unlimited. */
export function connectionRateOf(quotas: ClientQuotasImage, address: string): number | undefined {
  if (quotas.size === 0) return undefined
  const limitOf = (entityName: string | null): number | undefined =>
    quotas.get(quotaEntityKey([{ entityType: IP, entityName }]))?.values.get('connection_creation_rate')
  return limitOf(address) ?? limitOf(null)
}

/**
 * Most specific entity first. `own`: the entity names this user or client id; `default`: it has a null name; undefined:
 * it has no such part.
 */
const PRECEDENCE: readonly {
  readonly user: 'own' | 'default' | undefined
  readonly client: 'own' | 'default' | undefined
}[] = [
  { user: 'own', client: 'own' },
  { user: 'own', client: 'default' },
  { user: 'own', client: undefined },
  { user: 'default', client: 'own' },
  { user: 'default', client: 'default' },
  { user: 'default', client: undefined },
  { user: undefined, client: 'own' },
  { user: undefined, client: 'default' },
]

/**
 * The quota that applies to a user's client. If it is defined for users without a client id, all clients of the user
 * share it. Any other quota applies to each client id separately.
 */
export function quotaFor(
  quotas: ClientQuotasImage,
  key: string,
  user: string,
  clientId: string,
): AppliedQuota | undefined {
  for (const level of PRECEDENCE) {
    const entity: QuotaEntityPart[] = []
    if (level.user !== undefined) entity.push({ entityType: USER, entityName: level.user === 'own' ? user : null })
    if (level.client !== undefined)
      entity.push({ entityType: CLIENT_ID, entityName: level.client === 'own' ? clientId : null })
    const limit = quotas.get(quotaEntityKey(entity))?.values.get(key)
    if (limit !== undefined)
      return {
        limit,
        sharedBy: JSON.stringify([level.user === undefined ? '' : user, level.client === undefined ? '' : clientId]),
      }
  }
  return undefined
}

/**
 * The key under which a client without a quota is measured, so that a later quota counts its earlier traffic; undefined
 * if no quota of this kind exists, and nothing is measured. The key names the same parts as the existing quotas if
 * they all agree in that, and otherwise the client id (DefaultQuotaCallback#quotaMetricTags).
 */
export function unlimitedKeyFor(
  quotas: ClientQuotasImage,
  key: string,
  user: string,
  clientId: string,
): string | undefined {
  const entities = [...quotas.values()].filter(({ values }) => values.has(key)).map(({ entity }) => entity)
  if (entities.length === 0) return undefined
  const naming = (type: string): number =>
    entities.filter(entity => entity.some(({ entityType }) => entityType === type)).length
  if (naming(CLIENT_ID) === 0) return JSON.stringify([user, ''])
  const allNameBoth = naming(USER) === entities.length && naming(CLIENT_ID) === entities.length
  return JSON.stringify([allNameBoth ? user : '', clientId])
}
