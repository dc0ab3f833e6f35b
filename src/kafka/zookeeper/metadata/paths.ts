/** Where Kafka keeps what in ZooKeeper (kafka.zk.ZkData). */

export const CONTROLLER_PATH = '/controller'
export const CONTROLLER_EPOCH_PATH = '/controller_epoch'
export const BROKER_IDS_PATH = '/brokers/ids'
export const TOPICS_PATH = '/brokers/topics'
export const DELETE_TOPICS_PATH = '/admin/delete_topics'
export const REASSIGN_PARTITIONS_PATH = '/admin/reassign_partitions'
export const PREFERRED_REPLICA_ELECTION_PATH = '/admin/preferred_replica_election'
export const CONFIG_CHANGES_PATH = '/config/changes'
export const CONFIG_CHANGE_PREFIX = 'config_change_'
export const ISR_CHANGE_NOTIFICATION_PATH = '/isr_change_notification'
export const LOG_DIR_EVENT_NOTIFICATION_PATH = '/log_dir_event_notification'
export const LOG_DIR_EVENT_PREFIX = 'log_dir_event_'
export const PRODUCER_ID_BLOCK_PATH = '/latest_producer_id_block'
export const FEATURE_PATH = '/feature'
export const CLUSTER_ID_PATH = '/cluster/id'

export const CONFIG_TYPES = ['topics', 'clients', 'users', 'brokers', 'ips'] as const
export type ConfigEntityType = (typeof CONFIG_TYPES)[number]
/** The name of the entity that holds the defaults of its type. */
export const DEFAULT_ENTITY = '<default>'

export const brokerPath = (brokerId: number): string => `${BROKER_IDS_PATH}/${brokerId}`
export const topicPath = (topic: string): string => `${TOPICS_PATH}/${topic}`
export const partitionsPath = (topic: string): string => `${topicPath(topic)}/partitions`
export const partitionPath = (topic: string, partition: number): string => `${partitionsPath(topic)}/${partition}`
export const partitionStatePath = (topic: string, partition: number): string =>
  `${partitionPath(topic, partition)}/state`
export const deleteTopicPath = (topic: string): string => `${DELETE_TOPICS_PATH}/${topic}`
export const configTypePath = (type: ConfigEntityType): string => `/config/${type}`
/** `entity` is sanitized; that of a user's client is `USER/clients/CLIENT`. */
export const configPath = (type: ConfigEntityType, entity: string): string => `/config/${type}/${entity}`

/** What every broker creates at its start, unless it exists (ZkData.PersistentZkPaths). */
export const TOP_LEVEL_PATHS: readonly string[] = [
  '/consumers',
  BROKER_IDS_PATH,
  TOPICS_PATH,
  CONFIG_CHANGES_PATH,
  DELETE_TOPICS_PATH,
  '/brokers/seqid',
  ISR_CHANGE_NOTIFICATION_PATH,
  PRODUCER_ID_BLOCK_PATH,
  LOG_DIR_EVENT_NOTIFICATION_PATH,
  ...CONFIG_TYPES.map(configTypePath),
]
