/**
 * Admin calls that describe and change client quotas (KafkaAdminClient#describeClientQuotas, #alterClientQuotas,
 * KIP-546).
 */
import { ApiKey } from '../../protocol/api-keys.ts'
import type { AdminCall } from './admin-call.ts'
import { NO_RETRY } from './admin-retries.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'

/**
 * The clients that a quota limits, by `user`, `client-id` or `ip`; null is the default for clients without a quota of
 * their own.
 */
type QuotaEntity = Readonly<Record<string, string | null>>

export interface QuotaAlteration {
  readonly entity: QuotaEntity
  /** By key (`producer_byte_rate`, ...); null removes the quota. */
  readonly values: Readonly<Record<string, number | null>>
}

/**
 * Matches entities that have all these parts. null matches only the default; `undefined` matches any name and the
 * default. `strict`: the entity must have no other parts.
 */
export interface QuotaFilter {
  readonly parts: Readonly<Record<string, string | null | undefined>>
  readonly strict: boolean
}

export interface DescribedQuota {
  readonly entity: QuotaEntity
  readonly values: ReadonlyMap<string, number>
}

/** Match types of a filter component: an entity with this name, the default entity, or any entity of this type. */
const EXACT = 0
const DEFAULT = 1
const SPECIFIED = 2

const partsOf = (entity: QuotaEntity): { entityType: string; entityName: string | null }[] =>
  Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName }))
const entityOf = (parts: readonly { readonly entityType: string; readonly entityName: string | null }[]): QuotaEntity =>
  Object.fromEntries(parts.map(({ entityType, entityName }) => [entityType, entityName]))
const nameOf = (entity: QuotaEntity): string =>
  JSON.stringify(Object.entries(entity).sort(([a], [b]) => (a < b ? -1 : 1)))

export function alterClientQuotasCall(
  metadata: ClusterMetadata,
): AdminCall<'AlterClientQuotas', QuotaAlteration, null> {
  return {
    apiKey: ApiKey.AlterClientQuotas,
    isChange: true,
    retries: NO_RETRY,
    nameOf: ({ entity }) => nameOf(entity),
    node: () => metadata.leastLoadedNode(),
    request: items => ({
      validateOnly: false,
      entries: items.map(({ entity, values }) => ({
        entity: partsOf(entity),
        ops: Object.entries(values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
      })),
    }),
    *itemResults({ entries }) {
      for (const { entity, errorCode } of entries) yield { name: nameOf(entityOf(entity)), errorCode, value: null }
    },
  }
}

export function describeClientQuotasCall(
  metadata: ClusterMetadata,
): AdminCall<'DescribeClientQuotas', QuotaFilter, readonly DescribedQuota[]> {
  return {
    apiKey: ApiKey.DescribeClientQuotas,
    isChange: false,
    retries: NO_RETRY,
    nameOf: () => 'quotas',
    node: () => metadata.leastLoadedNode(),
    request: ([filter]) => ({
      strict: filter!.strict,
      components: Object.entries(filter!.parts).map(([entityType, match]) => ({
        entityType,
        matchType: match === undefined ? SPECIFIED : match === null ? DEFAULT : EXACT,
        match: match ?? null,
      })),
    }),
    overallError: ({ errorCode }) => errorCode,
    *itemResults({ entries }) {
      yield {
        name: 'quotas',
        errorCode: 0,
        value: (entries ?? []).map(({ entity, values }) => ({
          entity: entityOf(entity),
          values: new Map(values.map(({ key, value }) => [key, value])),
        })),
      }
    },
  }
}
