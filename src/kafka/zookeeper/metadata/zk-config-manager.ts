/**
 * Keeps the configs and quotas in a broker's metadata image up to date (ZkConfigManager and its ConfigHandlers). A
 * notification names only the entity, whose current configs are then read. They arrive in no order with the
 * controller's requests.
 */
import type { Task } from '../../../base/task.ts'
import { QUOTA_KEYS } from '../../metadata/client-quota-checks.ts'
import { type ClientQuota, quotaEntityKey } from '../../metadata/client-quota-image.ts'
import { CLUSTER_DEFAULT } from '../../metadata/effective-config.ts'
import { BROKER_RESOURCE, type MetadataImage, resourceKey, TOPIC_RESOURCE } from '../../metadata/metadata-image.ts'
import { type Configs, listEntities } from './entity-configs.ts'
import { type ConfigEntity, quotaEntityOf } from './entity-names.ts'
import type { KafkaZkClient } from './kafka-zk-client.ts'
import { NotificationListener } from './notification-listener.ts'
import { CONFIG_CHANGES_PATH, CONFIG_TYPES, type ConfigEntityType, configTypePath, DEFAULT_ENTITY } from './paths.ts'
import { ConfigChangeZNode } from './zk-data.ts'

/** Called after the image has the entity's configs, also if they are as before. */
export type OnConfigChange = (type: ConfigEntityType, entity: string) => void

export class ZkConfigManager {
  private readonly zk: KafkaZkClient
  private readonly image: MetadataImage
  private readonly onChange: OnConfigChange
  private readonly listener: NotificationListener

  constructor(zk: KafkaZkClient, image: MetadataImage, onChange: OnConfigChange) {
    this.zk = zk
    this.image = image
    this.onChange = onChange
    this.listener = new NotificationListener(zk, CONFIG_CHANGES_PATH, data => {
      const [type, ...name] = ConfigChangeZNode.decode(data).split('/')
      return this.load({ type: type as ConfigEntityType, name: name.join('/') })
    })
  }

  /** The dynamic settings that a broker starts with (DynamicBrokerConfig#initialize). @throws KeeperError */
  *loadBrokerConfigs(brokerId: number): Task<void> {
    for (const name of [DEFAULT_ENTITY, String(brokerId)]) yield* this.load({ type: 'brokers', name })
  }

  /**
   * For logs that are about to be opened (LogManager#fetchLogConfig): no notification tells of the configs
   * with which a topic was created.
   * @throws KeeperError
   */
  *loadTopicConfigs(topics: Iterable<string>): Task<void> {
    for (const name of topics) yield* this.load({ type: 'topics', name })
  }

  /**
   * As `loadTopicConfigs`, for logs that the controller asks for.
   *
   * Known issue stale-topic-config: the broker's server may lag behind the controller's, and lack the znode. With the
   * fix, the broker reads again after a write, which its server answers only when it has caught up.
   * @throws KeeperError
   */
  *loadConfigsOfNewLogs(topics: Iterable<string>): Task<void> {
    const { zk } = this
    for (const name of topics) {
      const entity = { type: 'topics', name } as const
      let configs = yield* zk.findEntityConfigs('topics', name)
      if (configs === undefined && zk.env.fixes.has('stale-topic-config')) {
        yield* zk.createRecursive(configTypePath('topics'))
        configs = yield* zk.findEntityConfigs('topics', name)
      } else if (configs === undefined) zk.env.observe({ kind: 'zk-topic-config-missed', topic: name })
      this.apply(entity, configs ?? new Map())
    }
  }

  /** Follows the notifications from now on, and loads all entities. @throws KeeperError */
  *start(): Task<void> {
    this.listener.start()
    for (const type of CONFIG_TYPES) for (const entity of yield* listEntities(this.zk, type)) yield* this.load(entity)
  }

  close(): void {
    this.listener.close()
  }

  /** Applies a response at once, so that an older one never replaces a newer one. */
  private *load(entity: ConfigEntity): Task<void> {
    this.apply(entity, yield* this.zk.getEntityConfigs(entity.type, entity.name))
  }

  private apply(entity: ConfigEntity, configs: Configs): void {
    const { type, name } = entity
    if (type === 'topics') this.setConfigs(resourceKey(TOPIC_RESOURCE, name), configs)
    else if (type !== 'brokers') this.setQuota(clientQuotaOf(entity, configs))
    else this.setConfigs(resourceKey(BROKER_RESOURCE, name === DEFAULT_ENTITY ? CLUSTER_DEFAULT : name), configs)
    this.onChange(type, name)
  }

  private setConfigs(key: string, configs: Configs): void {
    if (configs.size === 0) this.image.configs.delete(key)
    else this.image.configs.set(key, configs)
  }

  private setQuota({ entity, values }: ClientQuota): void {
    // Kafka 3.9 stores limits of 0 and below, from which no throttle time follows. They are not enforced.
    const limits = new Map([...values].filter(([, limit]) => limit > 0))
    const quotas = new Map(this.image.quotas)
    if (limits.size === 0) quotas.delete(quotaEntityKey(entity))
    else quotas.set(quotaEntityKey(entity), { entity, values: limits })
    this.image.quotas = quotas
  }
}

/** The quotas among the configs of a user, client or address. */
export function clientQuotaOf(entity: ConfigEntity, configs: Configs): ClientQuota {
  const keys = entity.type === 'ips' ? QUOTA_KEYS.ip : QUOTA_KEYS.userAndClient
  const values = [...configs].filter(([key]) => keys.has(key)).map(([key, text]) => [key, Number(text)] as const)
  return { entity: quotaEntityOf(entity), values: new Map(values) }
}
