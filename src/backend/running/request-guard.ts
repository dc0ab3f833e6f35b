/**
 * Decides which requests may reach a user's cluster. Requests for metadata and for authentication are always allowed.
 * If a prefix is set, so are those that name only topics, groups and transactional ids with this prefix. Every other
 * request is refused, whichever part of the harness has made it.
 */
import { TrialError } from '../../base/trial-error.ts'
import { apiDescription, ApiKey, apiName, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import { messageTable } from '../../kafka/protocol/codec.ts'
import { isRequest } from '../../kafka/protocol/frame-bytes.ts'
import { type FieldTable, within } from '../../kafka/protocol/schema.ts'
import { ZERO_UUID } from '../../kafka/protocol/uuid.ts'
import type { Frame } from '../../simulator/api/network.ts'

const ONLY_READ: readonly number[] = [
  ApiKey.ApiVersions,
  ApiKey.SaslHandshake,
  ApiKey.SaslAuthenticate,
  ApiKey.DescribeConfigs,
  ApiKey.DescribeQuorum,
]

/** Each of these requests affects only what it names. */
const BY_NAME: readonly number[] = [
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.Produce,
  ApiKey.Fetch,
  ApiKey.ListOffsets,
  ApiKey.OffsetForLeaderEpoch,
  ApiKey.FindCoordinator,
  ApiKey.OffsetCommit,
  ApiKey.OffsetFetch,
  ApiKey.InitProducerId,
  ApiKey.AddPartitionsToTxn,
  ApiKey.AddOffsetsToTxn,
  ApiKey.TxnOffsetCommit,
  ApiKey.EndTxn,
  ApiKey.DescribeTransactions,
]

/** The string values in these fields are not names of topics, groups or transactional ids. */
const NO_NAMES = ['configs', 'memberId', 'groupInstanceId', 'committedMetadata', 'rackId']
/** Earlier versions of Metadata cannot turn off the automatic creation of topics. */
const METADATA_WITHOUT_CREATION = 4

/** Returns the request body with `change` applied to each name and topic id, including defaults of absent fields. */
export function mapNames({ apiKey, apiVersion, body }: Frame, change: (text: string, isId: boolean) => string): object {
  const { fields, structs } = messageTable(apiDescription(apiKey).request)
  const mapValue = (value: unknown, field: FieldTable): unknown => {
    const type = field.type.replace('[]', '')
    if (value === null || value === undefined) return value
    if (Array.isArray(value)) return value.map(one => mapValue(one, field))
    if (type === 'string' || field.name === 'topicId') return change(value as string, type !== 'string')
    return type in structs ? mapStruct(value, structs[type]!) : value
  }
  const mapStruct = (struct: object, all: readonly FieldTable[]): object => {
    const sent = all.filter(({ name, versions }) => within(versions, apiVersion) && !NO_NAMES.includes(name))
    const mapped = sent.map(field => {
      const value: unknown = Reflect.get(struct, field.name)
      return [field.name, mapValue(value === undefined ? field.default : value, field)]
    })
    return { ...struct, ...Object.fromEntries(mapped) }
  }
  return mapStruct(body, fields)
}

export class RequestGuard {
  private readonly prefix: string | undefined
  private readonly topicIds = new Set([ZERO_UUID])

  /** @param prefix if absent, only read-only requests are allowed */
  constructor(prefix?: string) {
    this.prefix = prefix
  }

  /** @throws TrialError('internal') for a forbidden request, which only a bug of the harness can cause */
  check(request: Frame): void {
    if (!this.allows(request))
      throw new TrialError('internal', `a request ${apiName(request.apiKey)} was not sent: it could change the cluster`)
  }

  /** Learns the ids of the trial's topics from a response, because newer requests identify topics by id. */
  learn({ apiKey, body }: Frame): void {
    if (this.prefix === undefined || (apiKey !== ApiKey.Metadata && apiKey !== ApiKey.CreateTopics)) return
    for (const { name, topicId } of (body as ResponseOf<typeof ApiKey.Metadata | typeof ApiKey.CreateTopics>).topics)
      if (name?.startsWith(this.prefix) === true) this.topicIds.add(topicId)
  }

  private allows(request: Frame): boolean {
    const { prefix, topicIds } = this
    if (isRequest(request, ApiKey.Metadata))
      return request.apiVersion >= METADATA_WITHOUT_CREATION && request.body.allowAutoTopicCreation === false
    if (ONLY_READ.includes(request.apiKey)) return true
    if (prefix === undefined || !BY_NAME.includes(request.apiKey)) return false
    let isOwn = true
    mapNames(request, (text, isId) => {
      isOwn &&= isId ? topicIds.has(text) : text.startsWith(prefix)
      return text
    })
    return isOwn
  }
}
