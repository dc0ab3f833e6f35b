/**
 * Fetch by consumers and followers (KafkaApis#handleFetchRequest). The fetch session determines which partitions are
 * read, and which of them the response contains (see fetch-context.ts).
 */
import type { Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { limit } from '../../../simulator/api/limit.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { frameSize } from '../../protocol/frame-codec.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { isExact, namedTopic, nodeEndpoints } from '../broker-context.ts'
import type { BrokerContext } from '../broker-context.ts'
import { newFetchContext } from '../fetch-context.ts'
import type { RequestedPartition, FetchSelection, FetchContext } from '../fetch-context.ts'
import { DelayedFetch, failedFetch, mustRespondNow, readAndRecord } from '../fetch-read.ts'
import type { FetchParams, FetchResult, FetchTarget } from '../fetch-read.ts'
import { readAtSend } from '../fetch-send.ts'
import { forcedFetch } from '../forced-fetch.ts'
import { fetchThrottleTimeMs } from '../request-quotas.ts'

/** The version of Fetch that introduced each feature. */
const FOLLOWER_READ_VERSION = 11
const TOPIC_IDS_VERSION = 13
const REPLICA_STATE_VERSION = 15
const ZSTD_VERSION = 10
const LEADER_DISCOVERY_VERSION = 16
/** fetch.max.bytes of the broker */
const MAX_BYTES = 57_671_680

export function* handleFetch(context: BrokerContext, request: RpcRequest<'Fetch'>): Task<void> {
  const { body } = request
  const { env } = context
  const requestedParams = paramsOf(context, request)
  const session = newFetchContext(context.fetchSessions, body, request.apiVersion, requestedParams.replicaId >= 0, () =>
    env.wallClock(),
  )
  if (session.errorCode !== ErrorCode.NONE) {
    env.observe({ kind: 'mark', name: 'fetch-session-error' })
    request.respond({ errorCode: session.errorCode, sessionId: 0, responses: [] })
    return
  }
  // Some plans force rare responses (`buggify`): with a single batch, or before there is enough data.
  const params = forcedFetch(env, requestedParams, session.requested)
  yield* env.pause('fetch')
  const { targets, unknown } = resolveTopics(context, session.requested, request.apiVersion)
  const results = yield* readAndRecord(context, params, targets)
  // Older clients cannot read the records of a zstd topic (KIP-110).
  const isUnreadable = (target: FetchTarget): boolean => context.topicConfig(target.topic).compressionType === 'zstd'
  const respond = (final: readonly FetchResult[]): void => {
    const readable =
      request.apiVersion >= ZSTD_VERSION
        ? final
        : final.map((result, index) =>
            isUnreadable(targets[index]!) ? failedFetch(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE) : result,
          )
    respondWith(context, request, session, unknown, readable)
  }
  if (mustRespondNow(params, results)) {
    respond(results)
    return
  }
  yield* context.env.pause('fetch-park')
  const keys = targets.map(target => partitionName(target.topicId, target.fetch.partition))
  context.delayedFetch.completeElseWatch(new DelayedFetch(context, params, targets, respond), keys, params.maxWaitMs)
}

function paramsOf(context: BrokerContext, request: RpcRequest<'Fetch'>): FetchParams {
  const { body } = request
  const version = request.apiVersion
  const replicaId = version >= REPLICA_STATE_VERSION ? body.replicaState.replicaId : body.replicaId
  const isFollower = replicaId >= 0
  const { consumerFetchMaxWaitMs = Infinity } = context.cluster.server
  const clientRack = !isFollower && version >= FOLLOWER_READ_VERSION ? body.rackId : undefined
  // A response larger than the consumer's quota would be throttled every time. Throttled responses contain no records,
  // so the consumer would never get any. Therefore the quota limits the size.
  const maxBytes = Math.min(
    body.maxBytes,
    limit(context.env, MAX_BYTES, 1_024),
    isFollower ? MAX_BYTES : context.fetchQuotas.mostBytes(request.clientId),
  )
  return {
    replicaId,
    replicaEpoch: version >= REPLICA_STATE_VERSION ? body.replicaState.replicaEpoch : -1,
    maxWaitMs: isFollower ? body.maxWaitMs : Math.min(body.maxWaitMs, consumerFetchMaxWaitMs),
    minBytes: Math.min(body.minBytes, maxBytes),
    maxBytes,
    isolation: isFollower ? 'log-end' : body.isolationLevel === 1 ? 'committed' : 'high-watermark',
    // Before version 11 a leader cannot refer a consumer to a follower, so such consumers read only from leaders
    // (KIP-392).
    requireLeader: isFollower || clientRack === undefined,
    clientRack,
  }
}

/**
 * Looks up the topics of the requested partitions. `unknown`: error codes of partitions of topics that this broker does
 * not know, by index in `requested`.
 */
function resolveTopics(
  context: BrokerContext,
  requested: readonly RequestedPartition[],
  version: number,
): { targets: FetchTarget[]; unknown: Map<number, number> } {
  const targets: FetchTarget[] = []
  const unknown = new Map<number, number>()
  requested.forEach((partition, index) => {
    const topicImage = namedTopic(context.image, partition.topicId, partition.topic)
    if (topicImage === undefined) {
      unknown.set(index, unknownTopicError(context, partition, version))
      return
    }
    partition.resolvedName = topicImage.name
    const { fetch } = partition
    const topicId = context.controlPlane.replicaTopicId(topicImage, fetch.partition, version < TOPIC_IDS_VERSION)
    if (topicId === undefined) unknown.set(index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    else targets.push({ topicId, topic: topicImage.name, fetch })
  })
  return { targets, unknown }
}

/** If the session still knows the name of a deleted topic, Kafka looks for the partition by that name. */
function unknownTopicError(
  context: BrokerContext,
  { resolvedName, fetch }: RequestedPartition,
  version: number,
): number {
  if (version < TOPIC_IDS_VERSION) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  if (resolvedName === undefined || !isExact(context)) return ErrorCode.UNKNOWN_TOPIC_ID
  const successor = context.image.topicByName(resolvedName)
  if (successor === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  return context.replicas.find(successor.id, fetch.partition) === undefined
    ? context.replicas.absence(successor.id, fetch.partition)
    : ErrorCode.INCONSISTENT_TOPIC_ID
}

/** `found`: the results of the partitions with a known topic, in the order of the request. */
function respondWith(
  context: BrokerContext,
  request: RpcRequest<'Fetch'>,
  session: FetchContext,
  unknown: ReadonlyMap<number, number>,
  found: readonly FetchResult[],
): void {
  let next = 0
  const results =
    unknown.size === 0
      ? found
      : session.requested.map((_, index) => (unknown.has(index) ? failedFetch(unknown.get(index)!) : found[next++]!))
  const throttleTimeMs = throttleTimeOf(context, request, session, results)
  const selection = throttleTimeMs > 0 ? session.throttled() : session.updateAndSelect(results)
  if (selection.errorCode !== ErrorCode.NONE) context.env.observe({ kind: 'mark', name: 'fetch-session-error' })
  const send = (sent: readonly FetchResult[] | undefined): void => {
    if (sent === undefined) return request.close()
    const body = bodyOf(context, request, session, sent, selection)
    body.throttleTimeMs = throttleTimeMs
    request.respond(body, throttleTimeMs)
  }
  if (throttleTimeMs === 0 && results.some(({ slice }) => slice !== undefined))
    context.env.spawn('fetch-send', sendLate(context, results, send))
  else send(results)
}

function* sendLate(
  { env }: BrokerContext,
  results: readonly FetchResult[],
  send: (sent: readonly FetchResult[] | undefined) => void,
): Task<void> {
  send(yield* readAtSend(env, results))
}

/**
 * Throttle time for consumers; followers are exempt. Unlike Kafka, partitions with neither records nor an error do not
 * count towards the size.
 */
function throttleTimeOf(
  context: BrokerContext,
  request: RpcRequest<'Fetch'>,
  session: FetchContext,
  results: readonly FetchResult[],
): Millis {
  const { apiKey, apiVersion } = request
  if (!context.fetchQuotas.isEnabled || paramsOf(context, request).replicaId >= 0) return 0
  const included = [...results.keys()].filter(
    index => results[index]!.records.length > 0 || results[index]!.errorCode !== ErrorCode.NONE,
  )
  const size = frameSize({
    apiKey,
    apiVersion,
    isResponse: true,
    clientId: null,
    body: bodyOf(context, request, session, results, { errorCode: ErrorCode.NONE, sessionId: 0, included }),
  })
  return fetchThrottleTimeMs(context, request, size)
}

function bodyOf(
  context: BrokerContext,
  request: RpcRequest<'Fetch'>,
  session: FetchContext,
  results: readonly FetchResult[],
  selection: FetchSelection,
): { throttleTimeMs: Millis; readonly [field: string]: unknown } {
  const topics: { topicId: string; topic: string; partitions: object[] }[] = []
  const leaders: number[] = []
  const isCommitted = request.body.isolationLevel === 1
  for (const index of selection.included) {
    const { topicId, topic: name, fetch } = session.requested[index]!
    const result = results[index]!
    // Search from the end: a request normally lists all partitions of a topic together.
    let topic = topics.findLast(one => one.topicId === topicId && one.topic === name)
    if (topic === undefined) topics.push((topic = { topicId, topic: name, partitions: [] }))
    const { errorCode } = result
    const isElsewhere = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH
    const leader =
      isElsewhere && request.apiVersion >= LEADER_DISCOVERY_VERSION
        ? context.controlPlane.currentLeader(namedTopic(context.image, topicId, name)?.id ?? topicId, fetch.partition)
        : undefined
    if (leader !== undefined) leaders.push(leader.leaderId)
    topic.partitions.push({
      partitionIndex: fetch.partition,
      errorCode,
      highWatermark: result.highWatermark,
      lastStableOffset: result.lastStableOffset,
      logStartOffset: result.logStartOffset,
      records: result.records,
      abortedTransactions: abortedOf(result, isCommitted),
      preferredReadReplica: result.preferredReadReplica ?? -1,
      divergingEpoch: result.divergingEpoch,
      currentLeader: leader,
    })
  }
  return {
    throttleTimeMs: 0,
    errorCode: selection.errorCode,
    sessionId: selection.sessionId,
    responses: topics,
    nodeEndpoints: nodeEndpoints(context.image, leaders),
  }
}

/**
 * null unless the log was read with read_committed. For a partition that is not in the metadata Kafka does not set the
 * field, so it has its default: an empty list.
 */
function abortedOf(result: FetchResult, isCommitted: boolean): FetchResult['aborted'] | null {
  const { errorCode, divergingEpoch, preferredReadReplica } = result
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_ID || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return []
  const wasRead = errorCode === ErrorCode.NONE && divergingEpoch === undefined && preferredReadReplica === undefined
  return isCommitted && wasRead ? (result.aborted ?? []) : null
}
