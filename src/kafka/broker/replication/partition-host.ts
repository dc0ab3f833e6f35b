/** The interfaces through which a partition uses its broker and its log. */
import type { ServerConfig } from '../../../config/cluster.ts'
import type { TopicConfig } from '../../../config/topic.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Log } from '../../storage/log.ts'
import type { Purgatory } from '../purgatory.ts'
import type { IsrChange, IsrChangeReply } from './alter-partition-sender.ts'

/** The parts of a broker that a partition uses. */
export interface PartitionHost {
  readonly env: Env
  readonly brokerId: number
  readonly server: ServerConfig
  readonly image: MetadataImage
  readonly delayedProduce: Purgatory
  readonly delayedFetch: Purgatory
  readonly delayedDeleteRecords: Purgatory
  brokerEpoch(): number
  topicConfig(topic: string): TopicConfig
  submitIsrChange(change: IsrChange, onReply: (reply: IsrChangeReply) => void): void
}

/** The parts of a log that a partition and its readers use. */
export type HostedLog = Pick<
  Log,
  | 'env'
  | 'logStartOffset'
  | 'logEndOffset'
  | 'highWatermark'
  | 'lastStableOffset'
  | 'lastStableOffsetFor'
  | 'latestEpoch'
  | 'appendAsLeader'
  | 'appendAsFollower'
  | 'read'
  | 'segmentsBetween'
  | 'abortedTransactions'
  | 'endOffsetForEpoch'
  | 'assignEpochStart'
  | 'truncateTo'
  | 'truncateFullyAndStartAt'
  | 'updateHighWatermark'
  | 'maybeIncrementLogStartOffset'
  | 'offsetForTimestamp'
  | 'offsetOfMaxTimestamp'
  | 'epochAt'
  | 'producers'
>
