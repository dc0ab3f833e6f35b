/**
 * ShareFetch (KafkaApis#handleShareFetchRequest): acknowledges records, and acquires new records. The share session
 * determines the partitions.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { Future } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import { limit } from '../../../simulator/api/limit.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { frameSize } from '../../protocol/frame-codec.ts'
import type { ShareFetchRequest } from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { currentLeader, nodeEndpoints } from '../broker-context.ts'
import type { BrokerContext } from '../broker-context.ts'
import { NO_RECORDS } from '../replication/partition-reads.ts'
import { fetchThrottleTimeMs } from '../request-quotas.ts'
import { acknowledgeShares, partitionsIn } from '../share/acknowledge-shares.ts'
import { endShareSession } from '../share/close-share-session.ts'
import { acquireTargets, DelayedShareFetch } from '../share/share-fetch-read.ts'
import type { ShareFetchParams, ShareFetchResult, ShareTarget } from '../share/share-fetch-read.ts'
import { watchKey } from '../share/share-partitions.ts'
import { FINAL_EPOCH, isValidMemberId, OPENING_EPOCH } from '../share/share-sessions.ts'
import type { ShareSession } from '../share/share-sessions.ts'

/** fetch.max.bytes of the broker */
const MAX_BYTES = 57_671_680
/** ShareAcquireMode RECORD_LIMIT (KIP-1206): `maxRecords` is a strict limit. */
const RECORD_LIMIT_MODE = 1

const NOTHING: ShareFetchResult = { errorCode: ErrorCode.NONE, records: NO_RECORDS, acquired: [] }
const UNEXPECTED_FAILURE = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, responses: [] }

export function* handleShareFetch(context: BrokerContext, request: RpcRequest<'ShareFetch'>): Task<void> {
  const { body } = request
  const { env } = context
  const { groupId, memberId } = body
  const named = partitionsIn(body)
  const acknowledged = named.some(({ batches }) => batches.length > 0) ? named : []
  let session: ShareSession
  try {
    if (
      groupId === null ||
      !isValidMemberId(memberId) ||
      (body.shareSessionEpoch === OPENING_EPOCH && acknowledged.length > 0)
    )
      throw new ApiError(ErrorCode.INVALID_REQUEST)
    // A fetch that renews locks must not wait, or the locks could expire again before the response (KIP-1222).
    if (body.isRenewAck && [body.maxBytes, body.minBytes, body.maxRecords, body.maxWaitMs].some(limit => limit !== 0))
      throw new ApiError(ErrorCode.INVALID_REQUEST)
    session =
      body.shareSessionEpoch === OPENING_EPOCH
        ? context.shareSessions.open(groupId, memberId, request.connectionId)
        : context.shareSessions.next(groupId, memberId, body.shareSessionEpoch)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    env.observe({ kind: 'mark', name: 'share-session-error' })
    // The wait keeps a client that gets no session from asking again at once.
    // Unreached: plans keep Kafka's limit, since checkers demand progress of every member.
    if (error.code === ErrorCode.SHARE_SESSION_LIMIT_REACHED)
      yield* env.sleep(msToUs(Math.max(0, body.maxWaitMs))).wait()
    request.respond({ errorCode: error.code, responses: [] })
    return
  }
  yield* env.pause('share-fetch')
  const acknowledgements = acknowledgeShares(context, session, acknowledged, body.isRenewAck)
  const isFinal = body.shareSessionEpoch === FINAL_EPOCH
  if (!isFinal) updateSession(session, body)
  if (acknowledgements === undefined) return request.respond(UNEXPECTED_FAILURE)
  let targets: ShareTarget[] = []
  let results: readonly ShareFetchResult[] = []
  if (!isFinal) {
    const maxBytes = Math.min(
      body.maxBytes,
      limit(env, MAX_BYTES, 1_024),
      context.fetchQuotas.mostBytes(request.clientId),
    )
    if (body.maxRecords > 0 && maxBytes > 0) targets = openShares(context, session, body.shareSessionEpoch)
    results = yield* acquired(
      context,
      {
        memberId: memberId!,
        maxWaitMs: body.maxWaitMs,
        minBytes: body.minBytes,
        maxBytes,
        maxRecords: body.maxRecords,
        batchSize: body.batchSize,
        isStrict: body.shareAcquireMode === RECORD_LIMIT_MODE,
      },
      groupId!,
      targets,
    )
  }
  const errors = new Map<string, number>()
  for (const [name, errorCode] of acknowledgements) errors.set(name, yield* errorCode.wait())
  if (isFinal) yield* endShareSession(context, session)
  const reported = toReport(session, targets, results, body.shareSessionEpoch === OPENING_EPOCH)
  // Kafka fails when it counts the bytes of a topic without a name, after it has acknowledged and acquired records.
  if (reported.some(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_ID)) request.respond(UNEXPECTED_FAILURE)
  else respondWith(context, request, reported, errors)
}

interface Reported extends ShareFetchResult {
  readonly topicId: string
  readonly partition: number
}

/** Leaves out partitions that have nothing new for the session (CachedSharePartition#maybeUpdateResponseData). */
function toReport(
  { partitions }: ShareSession,
  targets: readonly ShareTarget[],
  results: readonly ShareFetchResult[],
  isOpening: boolean,
): Reported[] {
  return targets.flatMap(({ topicId, partition, share }, index) => {
    const result = results[index]!
    const hasError = result.errorCode !== ErrorCode.NONE
    const hasNews = hasError || result.acquired.length > 0
    // A share-partition that is loading or full was not read.
    if (!hasNews && typeof share !== 'number' && !share.hasRoom) return []
    const cached = partitions.get(partitionName(topicId, partition))
    if (!hasNews && cached?.mustReport !== true) return []
    if (cached !== undefined) cached.mustReport = hasError && !isOpening
    return [{ topicId, partition, ...result }]
  })
}

function updateSession({ partitions }: ShareSession, { topics, forgottenTopicsData }: ShareFetchRequest): void {
  for (const { topicId, partitions: requested } of topics)
    for (const { partitionIndex: partition } of requested) {
      const name = partitionName(topicId, partition)
      if (!partitions.has(name)) partitions.set(name, { topicId, partition, mustReport: true })
    }
  // Last, because a request may name a partition for its final acknowledgements and also forget it.
  for (const { topicId, partitions: indexes } of forgottenTopicsData)
    for (const partition of indexes) partitions.delete(partitionName(topicId, partition))
}

/** Creates share-partitions at their first fetch, and begins to load their state from the share coordinator. */
function openShares(
  { image, sharePartitions }: BrokerContext,
  { groupId, partitions }: ShareSession,
  epoch: number,
): ShareTarget[] {
  const targets = [...partitions.values()].map(({ topicId, partition }) => {
    try {
      if (!image.topics.has(topicId)) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_ID)
      return { topicId, partition, share: sharePartitions.open(groupId, topicId, partition) }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { topicId, partition, share: error.code }
    }
  })
  // Each request starts with a different partition, so that all partitions get records (PartitionRotateStrategy).
  const first = targets.length === 0 ? 0 : epoch % targets.length
  return [...targets.slice(first), ...targets.slice(0, first)]
}

/**
 * Acquires records, or waits for them up to `maxWaitMs`. Each partition is watched under two keys: the first is checked
 * when records are appended or committed, the second when records of the group are released.
 */
function* acquired(
  context: BrokerContext,
  params: ShareFetchParams,
  groupId: string,
  targets: readonly ShareTarget[],
): Task<readonly ShareFetchResult[]> {
  if (targets.length === 0) return []
  yield* context.env.pause('share-fetch-read')
  const results = new Future<readonly ShareFetchResult[]>()
  const keys = targets.flatMap(({ topicId, partition }) => [
    partitionName(topicId, partition),
    watchKey(groupId, topicId, partition),
  ])
  context.delayedFetch.completeElseWatch(
    new DelayedShareFetch(params, targets, () => results.complete(acquireTargets(params, targets))),
    keys,
    params.maxWaitMs,
  )
  const found = yield* results.wait()
  // Kafka's leader delivers records without this check (known issue deposed-leader-delivers). `confirmLeadership`
  // can return an error only with `--fix deposed-leader-delivers`, which corrects this.
  const confirmed: ShareFetchResult[] = []
  for (const [index, result] of found.entries()) {
    const { share } = targets[index]!
    const errorCode =
      typeof share === 'number' || result.acquired.length === 0
        ? ErrorCode.NONE
        : yield* share.confirmLeadership().wait()
    confirmed.push(
      errorCode === ErrorCode.NONE
        ? result
        : { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, records: NO_RECORDS, acquired: [] },
    )
  }
  return confirmed
}

/**
 * A member above its quota gets a response without records. The records that were acquired for it stay acquired until
 * their locks expire (KafkaApis#processShareFetchResponse).
 */
function respondWith(
  context: BrokerContext,
  request: RpcRequest<'ShareFetch'>,
  reported: readonly Reported[],
  acknowledgeErrors: ReadonlyMap<string, number>,
): void {
  const { apiKey, apiVersion } = request
  const body = bodyOf(context, request, reported, acknowledgeErrors)
  const throttleTimeMs = context.fetchQuotas.isEnabled
    ? fetchThrottleTimeMs(context, request, frameSize({ apiKey, apiVersion, isResponse: true, clientId: null, body }))
    : 0
  if (throttleTimeMs === 0) request.respond(body)
  else
    request.respond(
      {
        ...bodyOf(context, request, [], acknowledgeErrors),
        throttleTimeMs,
      },
      throttleTimeMs,
    )
}

function bodyOf(
  context: BrokerContext,
  request: RpcRequest<'ShareFetch'>,
  reported: readonly Reported[],
  acknowledgeErrors: ReadonlyMap<string, number>,
): object {
  const topics = new Map<string, object[]>()
  const leaders: number[] = []
  const unreported = new Map(acknowledgeErrors)
  const addResponse = (
    topicId: string,
    partition: number,
    { errorCode, records, acquired: ranges }: ShareFetchResult,
  ): void => {
    const name = partitionName(topicId, partition)
    const acknowledgeErrorCode = unreported.get(name) ?? ErrorCode.NONE
    unreported.delete(name)
    const isElsewhere = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH
    const leader = isElsewhere ? currentLeader(context.image, topicId, partition) : undefined
    if (leader !== undefined) leaders.push(leader.leaderId)
    const response = {
      partitionIndex: partition,
      errorCode,
      acknowledgeErrorCode,
      currentLeader: leader,
      records,
      acquiredRecords: ranges.map(range => ({ ...range })),
    }
    const partitions = topics.get(topicId)
    if (partitions === undefined) topics.set(topicId, [response])
    else partitions.push(response)
  }
  for (const one of reported) addResponse(one.topicId, one.partition, one)
  // Partitions that were acknowledged but have nothing else to report.
  for (const { topicId, partition } of partitionsIn(request.body))
    if (unreported.has(partitionName(topicId, partition))) addResponse(topicId, partition, NOTHING)
  return {
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: context.sharePartitions.settingsOf(request.body.groupId!).groupShareRecordLockDurationMs,
    responses: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
    nodeEndpoints: nodeEndpoints(context.image, leaders),
  }
}
