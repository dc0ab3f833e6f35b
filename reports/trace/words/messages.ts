/** Requests and responses in words, each with what it carries. */
import { CHUNK, type Chunk, type Frame } from '../../../src/simulator/api/network.ts'
import { databaseOn } from '../../../src/config/databases.ts'
import { ApiKey, apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type {
  BrokerHeartbeatRequest,
  CreateTopicsRequest,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  IncrementalAlterConfigsRequest,
  InitProducerIdRequest,
  LeaveGroupRequest,
  WriteTxnMarkersRequest,
} from '../../../src/kafka/protocol/generated/types.ts'
import { isZkKey } from '../../../src/kafka/protocol/zookeeper/keys.ts'
import type { ZkFrame } from '../../../src/kafka/protocol/zookeeper/messages.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import type { EventWords, Names, Weight } from './event-words.ts'
import { contentOf, type MessageContent } from './message-content.ts'
import { partitionDetail } from './partition-details.ts'
import { label, shown } from './phrases.ts'
import { ROUTINE_ZK_KEYS, zkFrameDetails, zkFrameErrors } from './zookeeper-messages.ts'

type FrameEvent = Extract<TraceEvent, { readonly type: 'frame' }>

const MAX_PARTITIONS = 6

/** Sent all the time: such a message is worth reading only if it carries an error or records, or is late or lost. */
const ROUTINE: ReadonlySet<number> = new Set<number>([
  ApiKey.Fetch,
  ApiKey.ShareFetch,
  ApiKey.Metadata,
  ApiKey.ApiVersions,
  ApiKey.Heartbeat,
  ApiKey.ConsumerGroupHeartbeat,
  ApiKey.ShareGroupHeartbeat,
  ApiKey.BrokerHeartbeat,
  ApiKey.FindCoordinator,
  ApiKey.ControllerRegistration,
  ...ROUTINE_ZK_KEYS,
])

/** What requests carry besides partitions. '' : nothing to say. */
const REQUESTS: Readonly<Record<number, (body: never, names: Names) => string>> = {
  [ApiKey.EndTxn]: ({ committed }: { readonly committed: boolean }) => (committed ? 'commit' : 'abort'),
  [ApiKey.InitProducerId]: ({ transactionalId, producerEpoch }: InitProducerIdRequest) =>
    `${transactionalId === null ? 'without a transactional id' : ''}${producerEpoch < 0 ? '' : ` next epoch after ${producerEpoch}`}`.trim(),
  [ApiKey.LeaveGroup]: ({ members, memberId }: LeaveGroupRequest, names) =>
    members.length === 0
      ? names.member(memberId)
      : members
          .map(one => `${names.member(one.memberId)}${one.reason === null ? '' : ` (${shown(one.reason)})`}`)
          .join(', '),
  [ApiKey.WriteTxnMarkers]: ({ markers }: WriteTxnMarkersRequest, names) =>
    markers
      .map(
        ({ producerId, transactionResult }) =>
          `${transactionResult ? 'commit' : 'abort'} ${names.producer(producerId)}`,
      )
      .join(', '),
  [ApiKey.FindCoordinator]: ({ key, coordinatorKeys }: FindCoordinatorRequest) =>
    (coordinatorKeys.length === 0 ? [key] : coordinatorKeys).map(shown).join(', '),
  [ApiKey.CreateTopics]: ({ topics }: CreateTopicsRequest) => topics.map(({ name }) => shown(name)).join(', '),
  [ApiKey.BrokerHeartbeat]: ({ wantShutDown, wantFence }: BrokerHeartbeatRequest) =>
    wantShutDown ? 'wants to shut down' : wantFence ? 'wants to stay fenced' : '',
  [ApiKey.IncrementalAlterConfigs]: ({ resources }: IncrementalAlterConfigsRequest) =>
    resources
      .map(
        one =>
          `${shown(one.resourceName)} ${one.configs.map(({ name, value }) => `${name}=${value ?? ''}`).join(', ')}`,
      )
      .join('; '),
  [ApiKey.JoinGroup]: generation,
  [ApiKey.SyncGroup]: generation,
  [ApiKey.Heartbeat]: generation,
  [ApiKey.ConsumerGroupHeartbeat]: memberEpoch,
  [ApiKey.ShareGroupHeartbeat]: memberEpoch,
  [CHUNK]: ({ text }: Chunk) => text ?? '',
}

const RESPONSES: Readonly<Record<number, (body: never, names: Names) => string>> = {
  [ApiKey.FindCoordinator]: ({ coordinators, nodeId }: FindCoordinatorResponse, names) =>
    (coordinators.length === 0 ? [nodeId] : coordinators.map(one => one.nodeId))
      .map(id => (id < 0 ? '' : names.host(id)))
      .filter(host => host !== '')
      .join(', '),
  [ApiKey.BrokerHeartbeat]: ({ isFenced }: { readonly isFenced: boolean }) => (isFenced ? 'still fenced' : ''),
  [ApiKey.JoinGroup]: generation,
  [ApiKey.ConsumerGroupHeartbeat]: memberEpoch,
  [ApiKey.ShareGroupHeartbeat]: memberEpoch,
}

function generation({ generationId }: { readonly generationId?: number }): string {
  return generationId === undefined || generationId < 0 ? '' : `generation ${generationId}`
}

function memberEpoch({ memberEpoch: epoch }: { readonly memberEpoch: number }): string {
  return epoch < 0 ? 'leaves' : epoch === 0 ? 'joins' : `member epoch ${epoch}`
}

export function describeFrame(event: FrameEvent, names: Names): EventWords {
  const { frame } = event
  const database = databaseOn(event.from) ?? databaseOn(event.to)
  const api = database === undefined ? apiName(frame.apiKey) : `${database} message`
  const zk = isZkKey(frame.apiKey) ? (frame as ZkFrame) : undefined
  const content = contentOf(zk === undefined ? frame : { ...frame, body: {} }, names)
  const errors = zk === undefined ? errorsOf(content) : zkFrameErrors(zk)
  const text = zk === undefined ? detailsOf(frame, content, names) : zkFrameDetails(zk)
  return {
    kind: errors.length > 0 ? 'failed' : 'note',
    weight: weightOf(event, errors.length > 0, text),
    text: `${whatHappens(event, api)}${text === '' ? '' : `: ${text}`}`,
    label: messageLabel(event, api, errors, content),
    about: [...content.ids, ...new Set(content.partitions.map(({ place }) => place))],
  }
}

function weightOf({ kind, frame }: FrameEvent, hasFailed: boolean, text: string): Weight {
  if (kind === 'delivered') return 0
  if (kind !== 'sent' || hasFailed) return 1
  const isFetch = frame.apiKey === ApiKey.Fetch || frame.apiKey === ApiKey.ShareFetch
  // Responses without details only confirm their requests; those to a fetch have details when they carry records.
  if (frame.isResponse) return text !== '' && (isFetch || !ROUTINE.has(frame.apiKey)) ? 1 : 0
  return ROUTINE.has(frame.apiKey) ? 0 : 1
}

/** Continues a sentence that begins with the name of a host: of the receiver for `delivered`, else of the sender. */
function whatHappens({ kind, frame, from, to }: FrameEvent, api: string): string {
  const sent = frame.isResponse ? `response to ${api}` : api
  switch (kind) {
    case 'sent':
      return frame.isResponse ? `responds to ${api} of ${to}` : `sends ${api} to ${to}`
    case 'delivered':
      return frame.isResponse ? `gets the response to ${api} from ${from}` : `gets ${api} from ${from}`
    case 'held':
      return `does not reach ${to} yet with its ${sent}, which a fault holds back`
    case 'dropped':
      return `does not reach ${to} with its ${sent}, which is lost`
  }
}

function errorsOf({ errors, partitions }: MessageContent): string[] {
  const codes = partitions.filter(({ errorCode }) => errorCode !== 0).map(({ errorCode }) => errorName(errorCode))
  return [...new Set([...errors, ...codes])]
}

/** What the message says as a whole, then what it says of each partition: `billing, commit; orders-0 (offset 4)`. */
function detailsOf({ apiKey, isResponse, body }: Frame, content: MessageContent, names: Names): string {
  const hasFailed = content.errors.size > 0
  const whole = hasFailed ? '' : ((isResponse ? RESPONSES : REQUESTS)[apiKey]?.(body as never, names) ?? '')
  const ids = apiKey === ApiKey.FindCoordinator ? [] : [...content.ids].map(shown)
  const head = [...ids, ...(whole === '' ? [] : [whole]), ...content.errors].join(', ')
  const partitions = content.partitions.flatMap(({ place, fields, errorCode }) => {
    const detail = errorCode === 0 ? partitionDetail(apiKey, isResponse, fields, names) : errorName(errorCode)
    if (detail !== '') return [`${place} (${detail})`]
    // In a request, the name alone tells something. Responses also list partitions of which they have nothing to say.
    return isResponse ? [] : [place]
  })
  const more = partitions.length - MAX_PARTITIONS
  const tail = [...partitions.slice(0, MAX_PARTITIONS), ...(more > 0 ? [`and ${more} more`] : [])].join(', ')
  return [head, tail].filter(text => text !== '').join('; ')
}

function messageLabel(
  { kind, frame }: FrameEvent,
  api: string,
  errors: readonly string[],
  { partitions }: MessageContent,
): string {
  if (kind === 'held') return label(`${api} is held`, 'message is held')
  if (kind === 'dropped') return label(`${api} is lost`, 'message is lost')
  const [error] = errors
  if (error !== undefined) return label(error)
  const [first] = partitions
  const name = frame.isResponse ? `${api} reply` : api
  return label(...(first === undefined ? [] : [`${name} ${first.place}`]), name, api)
}
