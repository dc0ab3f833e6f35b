/** The releases of Apache Kafka that the simulated cluster is compared with, and the settings of their servers. */
import { KAFKA_VERSION } from '../../src/backend/kafka/jvm/kafka-install.ts'
import type { MetadataMode, ServerSpec } from '../../src/config/cluster.ts'
import { CONTROLLER, PLAN } from './cluster.ts'

export const LOOPBACK = '127.0.0.1'

type Settings = Readonly<Record<string, string | number>>

interface Placement {
  readonly spec: ServerSpec
  readonly port: number
  /** That of the controller, or of ZooKeeper. */
  readonly metadataPort: number
  readonly folder: string
}

export interface Program {
  readonly mainClass: string
  readonly settings: Settings
  /** A class and its arguments, but for the file of settings, that must run once before. */
  readonly format?: readonly string[]
}

export interface Release {
  readonly version: string
  /** `shared`: the settings that the simulated servers have too. */
  programOf(placement: Placement, shared: Settings): Program
}

/** With these Kafka needs less of the machine. */
const SMALL = { 'log.cleaner.dedupe.buffer.size': '4194304' }
/** Settings that the simulation does not have, and with which Kafka responds at once. */
const PROMPT = {
  'group.consumer.assignor.offload.enable': 'false',
  'group.share.assignor.offload.enable': 'false',
  'group.share.assignment.interval.ms': '0',
  'group.coordinator.append.linger.ms': '0',
  'share.coordinator.append.linger.ms': '0',
}
/** As in the simulated cluster. */
const WITHOUT_STREAMS = ['--feature', 'streams.version=0']

const KAFKA_4_3: Release = {
  version: KAFKA_VERSION,
  programOf({ spec: { nodeId, roles }, port, metadataPort, folder }, shared) {
    const controller = `${LOOPBACK}:${metadataPort}`
    const listeners: Record<string, string> = {
      broker: `PLAINTEXT://${LOOPBACK}:${port}`,
      controller: `CONTROLLER://${controller}`,
    }
    const settings = {
      ...shared,
      ...SMALL,
      ...PROMPT,
      'node.id': nodeId,
      'process.roles': roles.join(','),
      listeners: roles.map(role => listeners[role]).join(','),
      // A lone controller gets one request after another, and would linger for each.
      ...(roles.includes('broker')
        ? { 'advertised.listeners': listeners.broker! }
        : { 'controller.quorum.append.linger.ms': 0 }),
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': `${CONTROLLER}@${controller}`,
      'log.dirs': folder,
    }
    const format = ['kafka.tools.StorageTool', 'format', '--cluster-id', PLAN.cluster.clusterId, ...WITHOUT_STREAMS]
    return { mainClass: 'kafka.Kafka', settings, format: [...format, '--config'] }
  },
}

const KAFKA_3_9: Release = {
  version: '3.9.1',
  programOf({ spec: { nodeId, roles }, port, metadataPort, folder }, shared) {
    if (roles.includes('zookeeper')) {
      const settings = {
        dataDir: folder,
        clientPort: port,
        clientPortAddress: LOOPBACK,
        'admin.enableServer': 'false',
        forceSync: 'no',
      }
      return { mainClass: 'org.apache.zookeeper.server.ZooKeeperServerMain', settings }
    }
    const listener = `PLAINTEXT://${LOOPBACK}:${port}`
    const settings = {
      ...shared,
      ...SMALL,
      'broker.id': nodeId,
      listeners: listener,
      'advertised.listeners': listener,
      'zookeeper.connect': `${LOOPBACK}:${metadataPort}`,
      'log.dirs': folder,
    }
    return { mainClass: 'kafka.Kafka', settings }
  },
}

export const RELEASES: Readonly<Record<MetadataMode, Release>> = { kraft: KAFKA_4_3, zookeeper: KAFKA_3_9 }
