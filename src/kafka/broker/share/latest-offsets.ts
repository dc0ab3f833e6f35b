/**
 * Fetches the end offsets of partitions, as consumers see them, to compute the lag of share groups
 * (NetworkPartitionMetadataClient). The request goes to the leader in the metadata. After an error it is sent again
 * with a backoff, at most `MAX_ATTEMPTS` times in all, unless the partition is unknown.
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { RpcClient } from '../../rpc/rpc-client.ts'
import { LATEST_TIMESTAMP } from '../replication/partition-reads.ts'

const RECONNECT_BACKOFF_MS = 50
const FIRST_BACKOFF_MS = 50
const MAX_ATTEMPTS = 6
/** The replica id of a consumer: the broker then returns the high watermark instead of the log end. */
const CONSUMER = -1

export interface LatestOffset {
  readonly errorCode: number
  readonly offset: number
}

export class LatestOffsets {
  private readonly env: Env
  private readonly image: MetadataImage
  private readonly client: RpcClient

  constructor(env: Env, o: { readonly image: MetadataImage; readonly server: ServerConfig }) {
    this.env = env
    this.image = o.image
    this.client = new RpcClient(env, {
      clientId: `${env.node}-latest-offsets`,
      requestTimeoutMs: o.server.replicaSocketTimeoutMs,
      connectionSetupTimeoutMs: o.server.socketConnectionSetupTimeoutMs,
      maxInFlight: 1,
      reconnectBackoffMs: RECONNECT_BACKOFF_MS,
      reconnectBackoffMaxMs: RECONNECT_BACKOFF_MS,
    })
  }

  *find(topic: string, partition: number): Task<LatestOffset> {
    for (let attempt = 1; ; attempt++) {
      const found = yield* this.listOffset(topic, partition)
      const isOver = found.errorCode === ErrorCode.NONE || found.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      if (isOver || attempt === MAX_ATTEMPTS) return found
      yield* this.env.sleep(msToUs(FIRST_BACKOFF_MS * 2 ** (attempt - 1))).wait()
    }
  }

  private *listOffset(topic: string, partition: number): Task<LatestOffset> {
    const led = this.image.topicByName(topic)?.partitions.get(partition)
    if (led === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, offset: -1 }
    const broker = this.image.brokers.get(led.leader)
    if (broker === undefined) return { errorCode: ErrorCode.LEADER_NOT_AVAILABLE, offset: -1 }
    const body = {
      replicaId: CONSUMER,
      isolationLevel: 0,
      topics: [
        {
          name: topic,
          partitions: [{ partitionIndex: partition, currentLeaderEpoch: -1, timestamp: LATEST_TIMESTAMP }],
        },
      ],
    }
    const result = yield* this.client.send(broker.host, broker.port, ApiKey.ListOffsets, body).wait()
    if (!result.ok) return { errorCode: ErrorCode.NETWORK_EXCEPTION, offset: -1 }
    const listed = result.body.topics[0]?.partitions[0]
    return listed === undefined
      ? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, offset: -1 }
      : { errorCode: listed.errorCode, offset: listed.offset }
  }
}
