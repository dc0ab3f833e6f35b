/**
 * The partitions of one fetch request, with or without a session, and which results its response must contain (Kafka:
 * FetchManager, FetchContext).
 *
 *   session id | epoch | context
 *   -----------|-------|------------------------------------------------------------------------------------------
 *   any        | -1    | sessionless; closes the session in the request
 *   any        | 0     | full: closes the session in the request, opens a new session if the cache has room
 *   known      | next  | incremental: all partitions of the session, after applying the request's changes; a session
 *              |       | without partitions is closed
 *   known      | next  | FETCH_SESSION_TOPIC_ID_ERROR if the request switches between topic names and topic ids
 *   known      | other | INVALID_FETCH_SESSION_EPOCH
 *   unknown    | > 0   | FETCH_SESSION_ID_NOT_FOUND
 *
 * If a client repeats a request on another connection while the first request waits in the purgatory, the session epoch
 * advances. The first request then gets INVALID_FETCH_SESSION_EPOCH instead of data.
 */
import type { Millis } from '../../base/time.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { FetchRequest, FetchRequestFetchPartition } from '../protocol/generated/types.ts'
import type { FetchResult } from './fetch-read.ts'
import { cachedPartitionKey, nextSessionEpoch } from './fetch-session-cache.ts'
import type { CachedPartition, FetchSession, FetchSessionCache } from './fetch-session-cache.ts'

const NO_SESSION = 0
const INITIAL_EPOCH = 0
const FINAL_EPOCH = -1
const TOPIC_IDS_VERSION = 13

export interface RequestedPartition {
  readonly topicId: string
  readonly topic: string
  readonly fetch: FetchRequestFetchPartition
  /** The name that the handler found for the topic id. A session keeps it, even after the topic is deleted. */
  resolvedName?: string | undefined
}

export interface FetchSelection {
  readonly errorCode: number
  readonly sessionId: number
  /** Indexes of the requested partitions that the response contains. */
  readonly included: readonly number[]
}

export interface FetchContext {
  readonly requested: readonly RequestedPartition[]
  /** If not NONE, the response contains only this error. */
  readonly errorCode: number
  /**
   * Called once, with a result for each requested partition. Updates the session as if the client had received these
   * results.
   */
  updateAndSelect(results: readonly FetchResult[]): FetchSelection
  /**
   * Called instead of `updateAndSelect` when the client is throttled and gets an empty response (KIP-219). The session
   * keeps the offsets of the last response, so the next response contains what this response leaves out.
   */
  throttled(): FetchSelection
}

export function newFetchContext(
  cache: FetchSessionCache,
  body: FetchRequest,
  version: number,
  isFollower: boolean,
  clock: () => Millis,
): FetchContext {
  const { sessionId, sessionEpoch } = body
  const usesTopicIds = version >= TOPIC_IDS_VERSION
  if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
    if (sessionId !== NO_SESSION) cache.remove(sessionId)
    const requested = partitionsOf(body)
    if (sessionEpoch === FINAL_EPOCH) return sessionlessContext(requested)
    return fullContext(cache, requested, isFollower, usesTopicIds, clock)
  }
  const session = cache.get(sessionId)
  if (session === undefined) return sessionErrorContext(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
  if (session.epoch !== sessionEpoch) return sessionErrorContext(ErrorCode.INVALID_FETCH_SESSION_EPOCH)
  if (session.usesTopicIds !== usesTopicIds) return sessionErrorContext(ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR)
  updateSession(session, body)
  if (session.partitions.size === 0) {
    cache.remove(session.id)
    return sessionlessContext(partitionsOf(body))
  }
  session.lastUsedAt = clock()
  session.epoch = nextSessionEpoch(session.epoch)
  return incrementalContext(session)
}

const emptySelection = (): FetchSelection => ({ errorCode: ErrorCode.NONE, sessionId: NO_SESSION, included: [] })

function sessionErrorContext(errorCode: number): FetchContext {
  return {
    requested: [],
    errorCode,
    updateAndSelect: () => ({ errorCode, sessionId: NO_SESSION, included: [] }),
    throttled: emptySelection,
  }
}

function sessionlessContext(requested: readonly RequestedPartition[]): FetchContext {
  return {
    requested,
    errorCode: ErrorCode.NONE,
    updateAndSelect: results => ({ errorCode: ErrorCode.NONE, sessionId: NO_SESSION, included: [...results.keys()] }),
    throttled: emptySelection,
  }
}

function fullContext(
  cache: FetchSessionCache,
  requested: readonly RequestedPartition[],
  isPrivileged: boolean,
  usesTopicIds: boolean,
  clock: () => Millis,
): FetchContext {
  const updateAndSelect = (results: readonly FetchResult[]): FetchSelection => {
    const partitions = new Map<string, CachedPartition>()
    requested.forEach(({ topicId, topic, fetch, resolvedName }, index) => {
      const { highWatermark, logStartOffset } = results[index]!
      partitions.set(cachedPartitionKey(topicId, topic, fetch.partition), {
        topicId,
        topic,
        resolvedName,
        fetch,
        highWatermark,
        logStartOffset,
      })
    })
    const session = cache.create(clock(), { isPrivileged, usesTopicIds, partitions })
    return { errorCode: ErrorCode.NONE, sessionId: session?.id ?? NO_SESSION, included: [...results.keys()] }
  }
  return { requested, errorCode: ErrorCode.NONE, updateAndSelect, throttled: emptySelection }
}

function incrementalContext(session: FetchSession): FetchContext {
  const expected = session.epoch
  const cached = [...session.partitions.values()]
  // Copies, because a later request of the session may change the cached partitions while this request waits in the
  // purgatory.
  const requested = cached.map(({ topicId, topic, fetch, resolvedName }): RequestedPartition => ({
    topicId,
    topic,
    fetch,
    resolvedName,
  }))
  const wrongEpoch: FetchSelection = {
    errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH,
    sessionId: session.id,
    included: [],
  }
  const updateAndSelect = (results: readonly FetchResult[]): FetchSelection => {
    if (session.epoch !== expected) return wrongEpoch
    const included: number[] = []
    for (let index = 0; index < cached.length; index++) {
      const partition = cached[index]!
      const result = results[index]!
      partition.resolvedName = requested[index]!.resolvedName
      if (!mustRespond(partition, result)) continue
      included.push(index)
      // -1 after an error: the next result without an error then differs, so the response contains it (mustRespond).
      partition.highWatermark = result.errorCode === ErrorCode.NONE ? result.highWatermark : -1
      partition.logStartOffset = result.logStartOffset
      if (result.records.length === 0) continue
      // Move the partition to the end, so that partitions with much data do not use up the size limit in every
      // response.
      const key = cachedPartitionKey(partition.topicId, partition.topic, partition.fetch.partition)
      session.partitions.delete(key)
      session.partitions.set(key, partition)
    }
    return { errorCode: ErrorCode.NONE, sessionId: session.id, included }
  }
  const throttled = (): FetchSelection =>
    session.epoch === expected ? { errorCode: ErrorCode.NONE, sessionId: session.id, included: [] } : wrongEpoch
  return { requested, errorCode: ErrorCode.NONE, updateAndSelect, throttled }
}

/**
 * An incremental response leaves out partitions without news for the client
 * (FetchSession.CachedPartition#maybeUpdateResponseData).
 */
function mustRespond(partition: CachedPartition, result: FetchResult): boolean {
  return (
    result.records.length > 0 ||
    result.highWatermark !== partition.highWatermark ||
    result.logStartOffset !== partition.logStartOffset ||
    result.errorCode !== ErrorCode.NONE ||
    result.preferredReadReplica !== undefined ||
    result.divergingEpoch !== undefined
  )
}

function partitionsOf(body: FetchRequest): RequestedPartition[] {
  return body.topics.flatMap(({ topicId, topic, partitions }) => partitions.map(fetch => ({ topicId, topic, fetch })))
}

function updateSession(session: FetchSession, body: FetchRequest): void {
  for (const { topicId, topic, partitions } of body.topics) {
    for (const fetch of partitions) {
      const key = cachedPartitionKey(topicId, topic, fetch.partition)
      const cached = session.partitions.get(key)
      if (cached === undefined)
        session.partitions.set(key, { topicId, topic, fetch, highWatermark: -1, logStartOffset: -1 })
      else cached.fetch = fetch
    }
  }
  for (const { topicId, topic, partitions } of body.forgottenTopicsData) {
    for (const partition of partitions) session.partitions.delete(cachedPartitionKey(topicId, topic, partition))
  }
}
