/**
 * AlterReplicaLogDirs (KIP-113; KafkaApis#handleAlterReplicaLogDirsRequest, ReplicaManager#alterReplicaLogDirs): moves
 * replicas of this broker to other log directories. For a partition that this broker does not host, the response is
 * REPLICA_NOT_AVAILABLE, or UNKNOWN_TOPIC_OR_PARTITION if it does not exist at all. The directory is remembered, and
 * used if the partition is created here later.
 */
import type { Task } from '../../../base/task.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

/** Kafka names the folder of a copy `TOPIC-PARTITION.ID-future`, with an id of 32 digits, in at most 255 characters. */
const MAX_PARTITION_NAME_LENGTH = 255 - '.-future'.length - 32

export function* handleAlterReplicaLogDirs(
  context: BrokerContext,
  request: RpcRequest<'AlterReplicaLogDirs'>,
): Task<void> {
  const { dirs } = request.body
  const results = new Map<string, { partitionIndex: number; errorCode: number }[]>()
  for (const { path, topics } of dirs) {
    for (const { name, partitions } of topics) {
      let of = results.get(name)
      if (of === undefined) results.set(name, (of = []))
      for (const partitionIndex of partitions)
        of.push({ partitionIndex, errorCode: yield* alterOne(context, path, name, partitionIndex) })
    }
  }
  request.respond({ results: [...results].map(([topicName, partitions]) => ({ topicName, partitions })) })
}

function* alterOne(context: BrokerContext, path: string, topic: string, partition: number): Task<number> {
  if (`${topic}-${partition}`.length > MAX_PARTITION_NAME_LENGTH) return ErrorCode.INVALID_TOPIC_EXCEPTION
  try {
    // The path of a simulated log directory is a slash and its id.
    const directory = context.logs.directories.find(({ id }) => `/${id}` === path)
    if (directory === undefined) return ErrorCode.LOG_DIR_NOT_FOUND
    if (!directory.isOnline) return ErrorCode.KAFKA_STORAGE_ERROR
    yield* context.env.pause('alter-log-dirs')
    context.replicas.moveTo(directory, topic, partition)
    return ErrorCode.NONE
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return error.code === ErrorCode.NOT_LEADER_OR_FOLLOWER ? ErrorCode.REPLICA_NOT_AVAILABLE : error.code
  }
}
