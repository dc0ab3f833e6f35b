/** ListOffsets (ReplicaManager#fetchOffset). */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { ListOffsetsRequestListOffsetsPartition } from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
  offsetForTimestamp,
} from '../replication/partition-reads.ts'
import type { Isolation } from '../replication/partition-reads.ts'

/** The replica id of a consumer, which may read only up to the high watermark or the last stable offset. */
const CONSUMER = -1
/** Allows a request to any replica, leader or not. */
const DEBUGGING_REPLICA = -2
/** Since this version clients know OFFSET_NOT_AVAILABLE. Older clients get LEADER_NOT_AVAILABLE, and retry as well. */
const OFFSET_NOT_AVAILABLE_VERSION = 5
/** The first request version that supports each special timestamp. */
const MIN_VERSION = new Map([
  [LATEST_TIMESTAMP, 1],
  [EARLIEST_TIMESTAMP, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL_TIMESTAMP, 8],
  [LATEST_TIERED_TIMESTAMP, 9],
  [EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11],
])

type Requested = ListOffsetsRequestListOffsetsPartition

interface Lookup {
  readonly isolation: Isolation
  readonly requireLeader: boolean
  readonly version: number
}

export function handleListOffsets(context: BrokerContext, request: RpcRequest<'ListOffsets'>): void {
  const { body } = request
  const isolation: Isolation =
    body.replicaId !== CONSUMER ? 'log-end' : body.isolationLevel === 1 ? 'committed' : 'high-watermark'
  const requireLeader = body.replicaId !== DEBUGGING_REPLICA
  const how = { isolation, requireLeader, version: request.apiVersion }
  const topics = new Map<string, Map<number, object>>()
  for (const { name, partitions } of body.topics) {
    for (const requested of partitions) {
      const { partitionIndex } = requested
      const answers = topics.get(name) ?? new Map<number, object>()
      const result = answers.has(partitionIndex)
        ? { partitionIndex, errorCode: ErrorCode.INVALID_REQUEST }
        : answer(context, name, requested, how)
      topics.set(name, answers.set(partitionIndex, result))
    }
  }
  request.respond({
    topics: context.controlPlane.release.listsOffsetsByEntry
      ? body.topics.map(({ name, partitions }) => ({
          name,
          partitions: partitions.map(({ partitionIndex }) => topics.get(name)!.get(partitionIndex)!),
        }))
      : [...topics].map(([name, answers]) => ({ name, partitions: [...answers.values()] })),
  })
}

function answer(context: BrokerContext, name: string, requested: Requested, how: Lookup): object {
  const { partitionIndex } = requested
  try {
    return { partitionIndex, errorCode: ErrorCode.NONE, ...find(context, name, requested, how) }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.code !== ErrorCode.OFFSET_NOT_AVAILABLE) return { partitionIndex, errorCode: error.code }
    context.env.observe({ kind: 'mark', name: 'offset-not-available' })
    if (how.isolation === 'committed') context.env.observe({ kind: 'mark', name: 'stable-offset-not-available' })
    const isTooNew = how.version < OFFSET_NOT_AVAILABLE_VERSION
    return { partitionIndex, errorCode: isTooNew ? ErrorCode.LEADER_NOT_AVAILABLE : error.code }
  }
}

function find(
  context: BrokerContext,
  name: string,
  requested: Requested,
  how: Lookup,
): { offset: number; timestamp: number; leaderEpoch: number } {
  const { timestamp, currentLeaderEpoch, partitionIndex } = requested
  if (timestamp < 0 && how.version < (MIN_VERSION.get(timestamp) ?? Infinity))
    throw new ApiError(ErrorCode.UNSUPPORTED_VERSION)
  const partition = context.replicas.requireNamed(name, partitionIndex, currentLeaderEpoch)
  return offsetForTimestamp(partition, timestamp, currentLeaderEpoch, how.isolation, how.requireLeader)
}
