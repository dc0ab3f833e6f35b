/** Builds the server.properties and feature flags of a real server, from a plan that fit-plan.ts has adapted. */
import { BROKER_PORT, type ClusterConfig, CONTROLLER_PORT, type ServerSpec } from '../../config/cluster.ts'
import { changedSettings } from '../../config/settings/server-properties.ts'
import { LOOPBACK } from './jvm/jvm-group.ts'
import type { Settings } from './jvm/kafka-server.ts'

export interface Listener {
  readonly name: 'PLAINTEXT' | 'CONTROLLER'
  /** The port of this listener in the simulated network. */
  readonly usualPort: number
  /** The harness listens on this port, so that other JVMs reach the server through the simulated network. */
  readonly advertisedPort: number
  /** The port on which the JVM itself listens. */
  readonly boundPort: number
}

/** @param ports two for each role */
export const listenersOf = ({ roles }: ServerSpec, ports: readonly number[]): Listener[] =>
  roles.map((role, index) => ({
    ...(role === 'broker'
      ? { name: 'PLAINTEXT', usualPort: BROKER_PORT }
      : { name: 'CONTROLLER', usualPort: CONTROLLER_PORT }),
    advertisedPort: ports[2 * index]!,
    boundPort: ports[2 * index + 1]!,
  }))

/** Kafka refuses less than 1 MiB, so each topic gets its size as it is created (topic-creation.ts). */
const SET_FOR_EACH_TOPIC = ['log.segment.bytes']

const MAX_INT = 2 ** 31 - 1

const ALWAYS: Settings = {
  // Plans have shorter and longer timeouts than Kafka lets groups have by default.
  'group.consumer.max.session.timeout.ms': MAX_INT,
  'group.consumer.max.heartbeat.interval.ms': MAX_INT,
  'group.consumer.min.session.timeout.ms': 1,
  'group.consumer.min.heartbeat.interval.ms': 1,
  'group.share.max.session.timeout.ms': MAX_INT,
  'group.share.max.heartbeat.interval.ms': MAX_INT,
  'group.share.min.session.timeout.ms': 1,
  'group.share.min.heartbeat.interval.ms': 1,
  'group.share.min.record.lock.duration.ms': 1_000,
  'group.share.max.record.lock.duration.ms': 3_600_000,
  'group.share.assignment.interval.ms': 0,
  // By default, retention and checkpoints begin only 30 s after each start.
  'log.initial.task.delay.ms': 1_000,
  // With the default, a broker that restarts during a network partition would give up and exit.
  'initial.broker.registration.timeout.ms': 3_600_000,
}

export function settingsOf(
  { servers, server }: ClusterConfig,
  { nodeId, host, roles, rack }: ServerSpec,
  listenersAt: (host: string) => readonly Listener[],
): Settings {
  const voters = servers.flatMap(voter =>
    listenersAt(voter.host)
      .filter(({ name }) => name === 'CONTROLLER')
      .map(({ advertisedPort }) => `${voter.nodeId}@${voter.host}:${advertisedPort}`),
  )
  const listeners = listenersAt(host)
  return {
    ...Object.fromEntries([...changedSettings(server)].filter(([name]) => !SET_FOR_EACH_TOPIC.includes(name))),
    ...ALWAYS,
    'producer.id.expiration.check.interval.ms': server.producerIdExpirationCheckIntervalMs,
    'unclean.leader.election.interval.ms': server.uncleanLeaderElectionIntervalMs,
    'node.id': nodeId,
    'process.roles': roles.join(),
    listeners: listeners.map(({ name, boundPort }) => `${name}://${LOOPBACK}:${boundPort}`).join(),
    'advertised.listeners': listeners.map(({ name, advertisedPort }) => `${name}://${host}:${advertisedPort}`).join(),
    'controller.quorum.voters': voters.join(),
    ...(rack !== null && { 'broker.rack': rack }),
    ...(server.rackAwareReplicaSelector && {
      'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
    }),
  }
}

export const formatFlagsOf = ({ server }: ClusterConfig): string[] =>
  [
    `transaction.version=${server.transactionVersion}`,
    `eligible.leader.replicas.version=${Number(server.eligibleLeaderReplicasEnable)}`,
  ].flatMap(feature => ['--feature', feature])
