/**
 * DescribeLogDirs (KafkaApis#handleDescribeLogDirsRequest, ReplicaManager#describeLogDirs): lists the logs in each log
 * directory of this broker with their sizes, including future logs: unfinished copies of replicas that move to another
 * directory (KIP-113). For an offline directory, returns only the error.
 */
import { ErrorCode } from '../../protocol/errors.ts'
import type { DescribeLogDirsRequest } from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { LogDirectory } from '../../storage/directories/log-directory.ts'
import type { BrokerContext } from '../broker-context.ts'

const UNKNOWN_BYTES = -1

export function handleDescribeLogDirs(context: BrokerContext, request: RpcRequest<'DescribeLogDirs'>): void {
  const { topics } = request.body
  const results = context.logs.directories.map(directory => ({
    errorCode: directory.isOnline ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR,
    logDir: `/${directory.id}`,
    topics: directory.isOnline ? storedIn(context, directory, topics) : [],
    totalBytes: UNKNOWN_BYTES,
    usableBytes: UNKNOWN_BYTES,
  }))
  request.respond({ errorCode: ErrorCode.NONE, results })
}

function storedIn(
  context: BrokerContext,
  directory: LogDirectory,
  requested: DescribeLogDirsRequest['topics'],
): object[] {
  const topics = new Map<string, object[]>()
  const copies = [...context.logs.futures.all()].filter(copy => copy.env === directory.env)
  for (const log of [...context.logs.logsIn(directory), ...copies]) {
    if (
      requested !== null &&
      !requested.some(({ topic, partitions }) => topic === log.topic && partitions.includes(log.partition))
    )
      continue
    const isFutureKey = copies.includes(log)
    // The lag of a future log is its distance to the end of the current log. The lag of any other log is its distance
    // to the high watermark.
    const aim = isFutureKey
      ? (context.replicas.find(log.topicId, log.partition)?.log.logEndOffset ?? log.logEndOffset)
      : log.highWatermark
    const partition = {
      partitionIndex: log.partition,
      partitionSize: log.sizeInBytes,
      offsetLag: Math.max(0, aim - log.logEndOffset),
      isFutureKey,
    }
    const partitions = topics.get(log.topic)
    if (partitions === undefined) topics.set(log.topic, [partition])
    else partitions.push(partition)
  }
  return [...topics].map(([name, partitions]) => ({ name, partitions }))
}
