/** The clusters that scenes are played on. Scenes that name the same object share its JVMs. */
import type { Settings } from '../../../src/backend/kafka/jvm/kafka-server.ts'

export type { Settings }

export interface Shape {
  /** Node ids. A server that is in both lists has both roles. */
  readonly brokers: readonly number[]
  readonly controllers: readonly number[]
  /** Added to those of every server. */
  readonly settings: Settings
}

/** Each internal topic has one partition, so one broker coordinates everything of its kind. */
function internalTopics(replicas: number): Settings {
  const names = ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic']
  return {
    ...Object.fromEntries(names.map(name => [`${name}.num.partitions`, 1])),
    ...Object.fromEntries(names.map(name => [`${name}.replication.factor`, replicas])),
    'transaction.state.log.min.isr': Math.min(2, replicas),
    'share.coordinator.state.topic.min.isr': Math.min(2, replicas),
  }
}

/** Periodic work comes often, so that scenes need not wait for it. Nothing is created or elected unasked. */
const PROMPT: Settings = {
  'auto.create.topics.enable': false,
  'auto.leader.rebalance.enable': false,
  'initial.broker.registration.timeout.ms': 300_000,
  'broker.heartbeat.interval.ms': 500,
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.heartbeat.interval.ms': 500,
  'group.consumer.min.heartbeat.interval.ms': 500,
  'group.consumer.min.session.timeout.ms': 5_000,
  'group.share.heartbeat.interval.ms': 500,
  'group.share.min.heartbeat.interval.ms': 500,
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
  'producer.id.expiration.check.interval.ms': 500,
  'log.cleaner.backoff.ms': 500,
}

export const ONE_BROKER: Shape = {
  brokers: [1],
  controllers: [1],
  settings: { ...PROMPT, ...internalTopics(1), 'group.consumer.max.size': 2, 'broker.session.timeout.ms': 60_000 },
}

/** Broker 3 is also the controller, so scenes inject their faults into brokers 1 and 2. */
export const THREE_BROKERS: Shape = {
  brokers: [1, 2, 3],
  controllers: [3],
  settings: { ...PROMPT, ...internalTopics(3), 'broker.session.timeout.ms': 8_000, 'replica.lag.time.max.ms': 8_000 },
}
