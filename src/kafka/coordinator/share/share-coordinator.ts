/**
 * The share coordinator of a broker (ShareCoordinatorService). It stores the delivery state of each share-partition for
 * the leader of that topic partition. The leader writes acknowledgements here before it responds to clients. Each
 * request becomes operations on the state partitions that hold the named states.
 *
 * Unlike Kafka, it never removes records that a newer snapshot has made redundant
 * (share.coordinator.state.topic.prune.interval.ms).
 */
import { partitionForId } from '../../../base/java-hash.ts'
import type { Future } from '../../../base/task.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { shareSettings } from '../../../config/share.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataDelta } from '../../metadata/metadata-delta.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { ElectedCoordinator } from '../elected-coordinator.ts'
import { SHARE_GROUP_TOPIC } from '../internal-topics.ts'
import { CoordinatorRuntime } from '../runtime/coordinator-runtime.ts'
import type { Shard } from '../runtime/shard.ts'
import type { StateLogs } from '../state-logs.ts'
import {
  deleteState,
  initializeState,
  isLateInitialization,
  readState,
  summarize,
  writeState,
} from './share-operations.ts'
import type { Decided, ReadState, ShareContext, StateToWrite } from './share-operations.ts'
import { sharePartitionKey } from './share-partition-key.ts'
import type { SharePartitionId } from './share-partition-key.ts'
import { ShareState } from './share-state.ts'

function requireValidIndex({ partition }: SharePartitionId): void {
  if (partition < 0) throw new ApiError(ErrorCode.INVALID_REQUEST, 'A partition index must not be negative.')
}

export class ShareCoordinator implements ElectedCoordinator {
  readonly topic = SHARE_GROUP_TOPIC
  readonly runtime: CoordinatorRuntime<ShareState>
  private readonly env: Env
  private readonly image: MetadataImage
  private readonly partitions: number
  private readonly updatesPerSnapshot: number

  constructor(env: Env, o: { readonly server: ServerConfig; readonly image: MetadataImage; readonly logs: StateLogs }) {
    const settings = shareSettings(o.server)
    this.env = env
    this.image = o.image
    this.partitions = settings.shareCoordinatorStateTopicNumPartitions
    this.updatesPerSnapshot = settings.shareCoordinatorSnapshotUpdateRecordsPerSnapshot
    this.runtime = new CoordinatorRuntime(env, {
      topic: SHARE_GROUP_TOPIC,
      partitions: this.partitions,
      logs: o.logs,
      writeTimeoutMs: settings.shareCoordinatorWriteTimeoutMs,
      loadMs: o.server.coordinatorLoadMs,
      createState: () => new ShareState(),
      onCommitted: ({ partition, coordinatorEpoch }, { digest }, offset) =>
        env.observe({
          kind: 'coordinator-state',
          topic: SHARE_GROUP_TOPIC,
          partition,
          coordinatorEpoch,
          offset,
          digest,
        }),
    })
  }

  onElection(partition: number, leaderEpoch: number): void {
    this.runtime.onElection(partition, leaderEpoch)
  }

  onResignation(partition: number, leaderEpoch: number | undefined): void {
    this.runtime.onResignation(partition, leaderEpoch)
  }

  onMetadata(image: MetadataImage, delta: MetadataDelta): void {
    this.runtime.onMetadata(image, delta)
  }

  /**
   * Known issue late-initialization-resets: a late copy of the request empties the state again.
   * `--fix late-initialization-resets` ignores the copy.
   */
  initialize(id: SharePartitionId, stateEpoch: number, startOffset: number): Future<undefined> {
    const { env, image } = this
    return this.write(id, 'share-initialize', context => {
      if (isLateInitialization(context.state, id, stateEpoch, startOffset)) {
        if (env.fixes.has('late-initialization-resets')) return { records: [], response: undefined }
        env.observe({ kind: 'share-state-emptied', ...id, topic: image.topics.get(id.topicId)?.name ?? id.topicId })
      }
      return initializeState(context, id, stateEpoch, startOffset)
    })
  }

  /**
   * Returns the latest appended state once it is committed: a new leader must not miss its predecessor's writes. Also
   * stores the leader epoch, so that later requests of older leaders are rejected.
   */
  readAndFence(id: SharePartitionId, leaderEpoch: number): Future<ReadState> {
    return this.write(id, 'share-read', context => readState(context, id, leaderEpoch))
  }

  writeState(id: SharePartitionId, state: StateToWrite): Future<undefined> {
    return this.write(id, 'share-write', context => writeState(context, id, state))
  }

  deleteState(id: SharePartitionId): Future<undefined> {
    return this.write(id, 'share-delete', context => deleteState(context, id))
  }

  /** @throws ApiError */
  summary(id: SharePartitionId): ReturnType<typeof summarize> {
    return this.runtime.read(this.partitionFor(id), shard => {
      requireValidIndex(id)
      this.requirePartition(id)
      return summarize(shard.committed(), id)
    })
  }

  private partitionFor(id: SharePartitionId): number {
    return partitionForId(sharePartitionKey(id), this.partitions)
  }

  private write<T>(id: SharePartitionId, name: string, decide: (context: ShareContext) => Decided<T>): Future<T> {
    return this.runtime.write(this.partitionFor(id), name, shard => {
      requireValidIndex(id)
      // Missing states and old epochs are reported before unknown partitions.
      const decided = decide(this.context(shard))
      // Kafka drops the states of a topic when it is deleted. Here they stay until a request deletes them.
      const isLeftOver = name === 'share-delete' && decided.records.length > 0
      if (!isLeftOver) this.requirePartition(id)
      return decided
    })
  }

  private requirePartition({ topicId, partition }: SharePartitionId): void {
    if (this.image.topics.get(topicId)?.partitions.has(partition) !== true)
      throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  }

  private context(shard: Shard<ShareState>): ShareContext {
    return { state: shard.state, nowMs: shard.env.wallClock(), updatesPerSnapshot: this.updatesPerSnapshot }
  }
}
