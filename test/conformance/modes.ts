/** The cluster and the APIs of each metadata mode. */
import { SERVED_VERSIONS } from '../../src/kafka/broker/control-plane/zookeeper/zookeeper-apis.ts'
import { type ApiRange, rangesOf } from '../../src/kafka/broker/handlers/api-versions.ts'
import type { MetadataMode } from '../../src/config/cluster.ts'
import { ALL_API_KEYS, apiVersions } from '../../src/kafka/protocol/api-keys.ts'
import { type Setup, THREE_BROKERS } from './cluster.ts'
import { WITH_ZOOKEEPER } from './zookeeper/three-brokers.ts'

export const MODES: Readonly<Record<MetadataMode, { readonly setup: Setup; readonly apis: readonly ApiRange[] }>> = {
  kraft: { setup: THREE_BROKERS, apis: rangesOf(ALL_API_KEYS, apiVersions) },
  zookeeper: { setup: WITH_ZOOKEEPER, apis: SERVED_VERSIONS },
}
