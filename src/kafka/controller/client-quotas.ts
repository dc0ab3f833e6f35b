/**
 * AlterClientQuotas (Kafka: ClientQuotaControlManager, KIP-546). Brokers enforce byte rates and request_percentage, the
 * active controller controller_mutation_rate, and all servers connection_creation_rate.
 */
import { isAddress, QUOTA_KEYS, type QuotaKey } from '../metadata/client-quota-checks.ts'
import { CLIENT_ID, IP, quotaEntityKey, USER } from '../metadata/client-quota-image.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  AlterClientQuotasRequest,
  AlterClientQuotasRequestEntryData,
  AlterClientQuotasResponse,
} from '../protocol/generated/types.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type { ConfigError } from './configs.ts'
import type { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'

const OK: ConfigError = { errorCode: ErrorCode.NONE, errorMessage: null }

export function alterClientQuotas(
  state: ControllerState,
  context: ControllerContext,
  request: AlterClientQuotasRequest,
): Decision<AlterClientQuotasResponse> {
  const records: MetadataRecord[] = []
  // An entity that is repeated gets one response, an error, although its first entry takes effect.
  const results = new Map<string, AlterClientQuotasResponse['entries'][number]>()
  for (const entry of request.entries) {
    const key = quotaEntityKey(entry.entity)
    const result = results.has(key) ? invalid('Ignoring duplicate entity') : alterEntity(state, context, entry, records)
    results.set(key, { ...result, entity: entry.entity })
  }
  const entries = [...results.values()]
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, entries } }
}

function alterEntity(
  state: ControllerState,
  context: ControllerContext,
  { entity, ops }: AlterClientQuotasRequestEntryData,
  records: MetadataRecord[],
): ConfigError {
  if (new Set(ops.map(({ key }) => key)).size !== ops.length) return invalid('Duplicate quota key')
  const types = entity.map(({ entityType }) => entityType)
  if (types.length === 0) return invalid('Invalid empty client quota entity')
  if (new Set(types).size !== types.length) return invalid('Invalid client quota entity, duplicate entity entry')
  const unknown = types.find(type => ![USER, CLIENT_ID, IP].includes(type))
  if (unknown !== undefined) return invalid(`Unhandled client quota entity type: ${unknown}`)
  if (entity.some(({ entityName }) => entityName === '')) return invalid('Empty name of a client quota entity')
  const isIp = types.includes(IP)
  if (isIp && types.length > 1)
    return invalid('Invalid quota entity combination, IP entity should not be combined with User or ClientId')
  const address = isIp ? entity[0]!.entityName : null
  if (address !== null && !isAddress(address) && !context.resolves(address))
    return invalid(`${address} is neither an IP address nor a known host`)
  const current = state.image.quotas.get(quotaEntityKey(entity))?.values
  const drafted: MetadataRecord[] = []
  for (const { key, value, remove } of ops) {
    if (remove) {
      if (current?.has(key) === true)
        drafted.push(metadataRecord('ClientQuotaRecord', { entity, key, value: 0, remove: true }))
      continue
    }
    const problem = valueProblem((isIp ? QUOTA_KEYS.ip : QUOTA_KEYS.userAndClient).get(key), key, value)
    if (problem !== undefined) return invalid(problem)
    if (current?.get(key) !== value)
      drafted.push(metadataRecord('ClientQuotaRecord', { entity, key, value, remove: false }))
  }
  records.push(...drafted)
  return OK
}

function valueProblem(rule: QuotaKey | undefined, key: string, value: number): string | undefined {
  if (rule === undefined) return `Invalid configuration key ${key}`
  if (!(value > 0)) return `Quota ${key} must be greater than 0`
  if (value > rule.max) return `Proposed value for ${key} is too large`
  return rule.isWhole && !Number.isInteger(value) ? `${key} cannot be a fractional value.` : undefined
}

function invalid(errorMessage: string): ConfigError {
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}
