/** The settings of a broker, of which an administrator can change some while it runs (DynamicBrokerConfig). */
import type { ClusterConfig, ServerConfig, ServerSpec } from '../../config/cluster.ts'
import { liveSettings, serverProperties } from '../../config/settings/server-properties.ts'
import { GROUP_DEFAULTS } from '../coordinator/group/group-shard.ts'
import { CLUSTER_DEFAULT } from '../metadata/effective-config.ts'
import { BROKER_RESOURCE, type MetadataImage, resourceKey } from '../metadata/metadata-image.ts'

export class LiveSettings {
  /** Its `server` changes in place. */
  readonly cluster: ClusterConfig
  private readonly configured: ClusterConfig
  private readonly spec: ServerSpec
  /** The settings without changes. */
  private readonly initial: ServerConfig
  /** What `apply` has changed last. */
  private changed: Partial<ServerConfig> = {}

  constructor(configured: ClusterConfig, spec: ServerSpec) {
    this.configured = configured
    this.spec = spec
    // Copies of one object are fast, whereas merging two takes a step for each of about a hundred settings.
    const server = { ...configured.server }
    for (const name of Object.keys(GROUP_DEFAULTS) as (keyof typeof GROUP_DEFAULTS)[])
      server[name] ??= GROUP_DEFAULTS[name]
    this.initial = { ...server }
    this.cluster = { ...configured, server }
  }

  /** Applies what administrators have changed. Changes for this broker count before those for all brokers. */
  apply(image: MetadataImage): void {
    const next: Partial<ServerConfig> = {}
    for (const name of [CLUSTER_DEFAULT, String(this.spec.nodeId)])
      Object.assign(next, liveSettings(image.configs.get(resourceKey(BROKER_RESOURCE, name)) ?? new Map()))
    const { server } = this.cluster
    for (const name of Object.keys(this.changed) as (keyof ServerConfig)[]) {
      if (name in this.initial) Reflect.set(server, name, this.initial[name])
      else Reflect.deleteProperty(server, name)
    }
    Object.assign(server, next)
    this.changed = next
  }

  /** As in server.properties. */
  properties(logDirs: readonly string[]): Map<string, string> {
    return serverProperties(this.configured, this.spec, logDirs)
  }
}
