/**
 * Returns a partition's producer state in response to FetchSnapshot; only with `--fix
 * producer-state-behind-log-start`, which corrects a known issue of Kafka.
 *
 * Kafka's brokers do not serve FetchSnapshot. Here, a replica that starts at its leader's log start offset also fetches
 * the leader's producer state. In Kafka a replica gets this state only from producer snapshots in remote storage
 * (KIP-405).
 */
import { ApiError } from '../../protocol/api-error.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  FetchSnapshotRequestPartitionSnapshot,
  FetchSnapshotResponse,
  FetchSnapshotResponsePartitionSnapshot,
} from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { requireLog } from '../replication/partition-reads.ts'

export function handleFetchProducers(context: BrokerContext, request: RpcRequest<'FetchSnapshot'>): void {
  if (!context.env.fixes.has('producer-state-behind-log-start')) return request.close()
  const { topics } = request.body
  request.respond({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(requested => snapshotOf(context, name, requested)),
    })),
  } satisfies Draft<FetchSnapshotResponse>)
}

function snapshotOf(
  context: BrokerContext,
  topic: string,
  { partition: index, currentLeaderEpoch }: FetchSnapshotRequestPartitionSnapshot,
): Draft<FetchSnapshotResponsePartitionSnapshot> {
  try {
    const partition = context.replicas.requireNamed(topic, index)
    // `true`: this broker must be the leader.
    const bytes = requireLog(partition, currentLeaderEpoch, true).producers.encode()
    return { index, errorCode: ErrorCode.NONE, size: bytes.length, unalignedRecords: bytes }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { index, errorCode: error.code }
  }
}
