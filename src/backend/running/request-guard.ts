/**
 * Decides which requests may reach a user's cluster: those that only read, and with a prefix also those that concern
 * only topics, groups and transactional ids with this prefix. Every other request is refused, whoever has made it.
 */
import { TrialError } from '../../base/trial-error.ts'
import { apiDescription, ApiKey, apiName, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import { messageTable } from '../../kafka/protocol/codec.ts'
import { isRequest } from '../../kafka/protocol/frame-bytes.ts'
import { type FieldTable, within } from '../../kafka/protocol/schema.ts'
import { ZERO_UUID } from '../../kafka/protocol/uuid.ts'
import type { Frame } from '../../sim-api/network.ts'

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

/** The fields of those requests whose texts are not the names of topics, groups or transactional ids. */
const NO_NAMES = ['configs', 'memberId', 'groupInstanceId', 'committedMetadata', 'rackId']
/** An earlier version may create the topics that it asks for. */
const METADATA_WITHOUT_CREATION = 4

/** The body of a request in which each name, and each topic id, is replaced. Absent fields count with their default. */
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

  /** @param prefix absent: only requests that read may pass */
  constructor(prefix?: string) {
    this.prefix = prefix
  }

  /** @throws TrialError('internal'), since no input of a user makes such a request */
  check(request: Frame): void {
    if (!this.allows(request))
      throw new TrialError('internal', `a request ${apiName(request.apiKey)} was not sent: it could change the cluster`)
  }

  /** Newer requests name a topic by its id, which only a response tells. */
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
