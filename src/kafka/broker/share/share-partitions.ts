/**
 * The share-partitions of this broker (Kafka: SharePartitionManager). A share-partition is created at its first fetch,
 * and again in each leader epoch.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { withGroupConfigs } from '../../../config/settings/group-configs.ts'
import type { ShareSettings } from '../../../config/share.ts'
import type { SharePersister } from '../../coordinator/share/share-persister.ts'
import { sharePartitionKey } from '../../coordinator/share/share-partition-key.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { Purgatory } from '../purgatory.ts'
import { requireLog } from '../replication/partition-reads.ts'
import type { Replicas } from '../replication/replicas.ts'
import { SharePartition } from './share-partition.ts'
import type { SharePartitionHost } from './share-partition.ts'

export class SharePartitions {
  private readonly settings: ShareSettings
  private readonly image: MetadataImage
  private readonly replicas: Pick<Replicas, 'require'>
  private readonly host: Omit<SharePartitionHost, 'settings' | 'isRenewEnabled'>
  private readonly shares = new Map<string, SharePartition>()

  constructor(o: {
    readonly env: Env
    readonly settings: ShareSettings
    readonly image: MetadataImage
    readonly persister: SharePersister
    readonly replicas: Pick<Replicas, 'require'>
    readonly delayedFetch: Purgatory
  }) {
    this.settings = o.settings
    this.image = o.image
    this.replicas = o.replicas
    this.host = {
      env: o.env,
      persister: o.persister,
      onAvailable: ({ id }) => void o.delayedFetch.checkAndComplete(watchKey(id.groupId, id.topicId, id.partition)),
    }
  }

  /** The settings of a group: its own, then those of the broker. */
  settingsOf(groupId: string): ShareSettings {
    return withGroupConfigs(this.settings, this.image.groupConfig(groupId))
  }

  /**
   * Returns the share-partition for the current leader epoch; it may still be initializing. @throws ApiError when this
   * broker is not the leader
   */
  open(groupId: string, topicId: string, partition: number): SharePartition {
    const led = this.replicas.require(topicId, partition)
    // -1: no leader epoch to compare; true: throws unless this broker is the leader.
    requireLog(led, -1, true)
    const key = sharePartitionKey({ groupId, topicId, partition })
    const existing = this.shares.get(key)
    if (existing?.isCurrent === true) return existing
    existing?.fence()
    const share = new SharePartition(this.hostOf(groupId), groupId, led)
    this.shares.set(key, share)
    share.initialized.onSettled(() => {
      // SharePartitionManager#handleInitializationException
      if (share.initialized.result() !== ErrorCode.NONE && this.shares.get(key) === share) this.shares.delete(key)
    })
    share.initialize()
    return share
  }

  /**
   * Drops the share-partitions of a group without members on this broker. The next member loads the persisted state,
   * which an admin client may have changed.
   */
  forget(groupId: string): void {
    for (const [key, share] of this.shares) {
      if (share.id.groupId !== groupId) continue
      share.fence()
      this.shares.delete(key)
    }
  }

  /**
   * Returns an active share-partition. @throws ApiError if there is none: then no member holds records here
   */
  find(groupId: string, topicId: string, partition: number): SharePartition {
    const existing = this.shares.get(sharePartitionKey({ groupId, topicId, partition }))
    if (existing === undefined) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    // As in `open`: throws unless this broker is the leader.
    requireLog(this.replicas.require(topicId, partition), -1, true)
    if (!existing.isActive) throw new ApiError(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    return existing
  }

  private hostOf(groupId: string): SharePartitionHost {
    const { image } = this
    const settingsNow = (): ShareSettings => this.settingsOf(groupId)
    return {
      ...this.host,
      get settings() {
        return settingsNow()
      },
      get isRenewEnabled() {
        return image.groupConfig(groupId)?.get('share.renew.acknowledge.enable')?.trim().toLowerCase() !== 'false'
      },
    }
  }
}

/** Key in the purgatory of fetches, which also contains keys of partitions. */
export function watchKey(groupId: string, topicId: string, partition: number): string {
  return `share ${groupId} ${partitionName(topicId, partition)}`
}
