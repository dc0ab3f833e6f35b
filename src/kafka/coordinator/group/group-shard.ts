/**
 * What operations of the group coordinator need of one state partition: the shard, settings, metadata, and state that
 * is not in records, such as live classic groups and refresh times. Exists for one leader epoch.
 */
import type { Millis } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { withGroupConfigs } from '../../../config/settings/group-configs.ts'
import type { KafkaRelease } from '../../../config/kafka-release.ts'
import { shareSettings } from '../../../config/share.ts'
import type { ShareSettings } from '../../../config/share.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { uuidFromDraws } from '../../protocol/uuid.ts'
import type { Shard } from '../runtime/shard.ts'
import { sharePartitionKey } from '../share/share-partition-key.ts'
import type { SharePartitionId } from '../share/share-partition-key.ts'
import { ClassicGroups } from './classic/classic-groups.ts'
import { MetadataRefreshes } from './consumer/metadata-refreshes.ts'
import type { TopicHashes } from './consumer/subscription-metadata.ts'
import type { GroupState } from './group-state.ts'

export type GroupShard = Pick<
  Shard<GroupState>,
  'env' | 'partition' | 'coordinatorEpoch' | 'state' | 'committed' | 'schedule' | 'cancel'
>

/** Kafka's defaults for the optional settings of a plan. */
export const GROUP_DEFAULTS = {
  groupConsumerMaxSize: 2_147_483_647,
  groupConsumerAssignmentIntervalMs: 1_000,
  offsetMetadataMaxBytes: 4_096,
}

type GroupSettings = ServerConfig & Required<Pick<ServerConfig, keyof typeof GROUP_DEFAULTS>>

export class GroupScope {
  readonly shard: GroupShard
  readonly settings: GroupSettings
  readonly share: ShareSettings
  readonly release: KafkaRelease
  /** Updated in place when metadata is published. */
  readonly image: MetadataImage
  readonly topicHashes: TopicHashes
  readonly classic: ClassicGroups
  readonly refreshes = new MetadataRefreshes()
  /** Metadata offset at which a topic was last created, or at which this shard was loaded: it missed earlier ones. */
  newestTopicOffset: number
  /** The shard was loaded with existing records, and no offset has been committed since. Only to count such cases. */
  isInherited = false
  /** Keys of the share-partitions that the share coordinator is still initializing. */
  private readonly initializing = new Set<string>()

  constructor(
    shard: GroupShard,
    settings: ServerConfig,
    image: MetadataImage,
    topicHashes: TopicHashes,
    release: KafkaRelease,
  ) {
    this.shard = shard
    this.release = release
    // A broker's own settings are complete, and change in place when an administrator changes them.
    this.settings = isComplete(settings) ? settings : { ...GROUP_DEFAULTS, ...settings }
    this.share = shareSettings(settings)
    this.image = image
    this.newestTopicOffset = image.offset
    this.topicHashes = topicHashes
    this.classic = new ClassicGroups(shard.state, groupId => ({
      errorOfUnknownMember: memberId => this.errorOfUnknownMember(groupId, memberId),
      onLeft: (memberId, isReplaced) =>
        shard.env.observe({ kind: 'member-left', groupId, memberId, protocol: 'classic', isReplaced }),
    }))
  }

  /**
   * Returns the error for an unknown member id with a known instance id. The static member may have joined at another
   * coordinator, which did not write its new id to the log. Kafka fences it like a replaced member (known issue
   * unrecorded-join).
   */
  private errorOfUnknownMember(groupId: string, memberId: string): number {
    const { env, partition, coordinatorEpoch } = this.shard
    if (env.fixes.has('unrecorded-join')) return ErrorCode.UNKNOWN_MEMBER_ID
    env.observe({ kind: 'stranger-fenced', groupId, memberId, partition, coordinatorEpoch })
    return ErrorCode.FENCED_INSTANCE_ID
  }

  /** `settings` with what is set for this group. */
  settingsOf(groupId: string): GroupSettings {
    return withGroupConfigs(this.settings, this.image.groupConfig(groupId))
  }

  /** `share` with what is set for this group. */
  shareSettingsOf(groupId: string): ShareSettings {
    return withGroupConfigs(this.share, this.image.groupConfig(groupId))
  }

  get state(): GroupState {
    return this.shard.state
  }

  nowMs(): Millis {
    return this.shard.env.wallClock()
  }

  /**
   * Never repeats, like Kafka's random UUID. The count must outlive the process: in ZooKeeper mode, a broker can
   * restart and still lead the partition in the same epoch.
   */
  drawMemberId(): string {
    const { env, partition, coordinatorEpoch } = this.shard
    const n = env.nextDrawIndex(`group-member-id ${partition}-${coordinatorEpoch}`)
    const draw = (part: number): number => env.draw('group-member-id', `${partition}-${coordinatorEpoch}-${part}`, n)
    return uuidFromDraws(draw(0), draw(1), draw(2), draw(3))
  }

  // ---- initialization of share states ----

  isInitializing(groupId: string, topicId: string, partition: number): boolean {
    return this.initializing.has(sharePartitionKey({ groupId, topicId, partition }))
  }

  beginInitializing(id: SharePartitionId): void {
    const { env, partition: coordinatorPartition, coordinatorEpoch } = this.shard
    const topic = this.image.topics.get(id.topicId)?.name ?? id.topicId
    env.observe({ kind: 'share-state-requested', ...id, topic, coordinatorPartition, coordinatorEpoch })
    this.initializing.add(sharePartitionKey(id))
  }

  endInitializing(id: SharePartitionId): void {
    this.initializing.delete(sharePartitionKey(id))
  }

  /** Informs the checkers: a later group with this id is a different group, and its generations start again. */
  noteDeletion(groupId: string, generation: number): void {
    this.shard.env.observe({ kind: 'group-deleted', groupId, generation })
  }

  mark(name: string): void {
    this.shard.env.observe({ kind: 'mark', name })
  }
}

const isComplete = (settings: ServerConfig): settings is GroupSettings =>
  Object.keys(GROUP_DEFAULTS).every(name => name in settings)
