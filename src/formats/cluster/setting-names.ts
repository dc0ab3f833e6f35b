/** The names of the settings that can change an answer, and what is said about all others. */
import { closest } from '../../base/text/closest.ts'
import { BROKER_CONFIGS } from '../../config/settings/broker-configs.ts'
import { ZOOKEEPER_MODE_CONFIGS } from '../../config/settings/zookeeper-mode-configs.ts'
import type { FoundParts } from './found.ts'
import { placeText, type PlacedValue } from '../places.ts'

export const MIN_ISR = 'min.insync.replicas'
export const UNCLEAN = 'unclean.leader.election.enable'
/** A feature, which the cluster stores. Kafka does not read it from a file. */
export const ELR = 'eligible.leader.replicas.version'

/** With KRaft, the controllers read these. */
export const CONTROLLER_SETTINGS: readonly string[] = [
  'broker.session.timeout.ms',
  'controller.quorum.election.backoff.max.ms',
  'controller.quorum.election.timeout.ms',
  'controller.quorum.fetch.timeout.ms',
  'controller.quorum.request.timeout.ms',
  'controller.quorum.retry.backoff.ms',
  'unclean.leader.election.interval.ms',
]

export const KRAFT_SETTINGS: readonly string[] = ['broker.heartbeat.interval.ms', ...CONTROLLER_SETTINGS]

export const ZOOKEEPER_MODE_SETTINGS: readonly string[] = [
  'zookeeper.session.timeout.ms',
  'controller.socket.timeout.ms',
  'controlled.shutdown.max.retries',
  'controlled.shutdown.retry.backoff.ms',
]

export const COMMON_SETTINGS: readonly string[] = [
  'default.replication.factor',
  MIN_ISR,
  UNCLEAN,
  'num.partitions',
  'offsets.topic.replication.factor',
  'transaction.state.log.replication.factor',
  'transaction.state.log.min.isr',
  'controlled.shutdown.enable',
  'replica.lag.time.max.ms',
  'replica.fetch.wait.max.ms',
  'replica.fetch.backoff.ms',
  'replica.socket.timeout.ms',
  'offsets.commit.timeout.ms',
  'log.flush.interval.messages',
  'log.flush.interval.ms',
  'log.flush.scheduler.interval.ms',
]

export const BROKER_SETTINGS: readonly string[] = [...COMMON_SETTINGS, ...KRAFT_SETTINGS, ...ZOOKEEPER_MODE_SETTINGS]

/** They say which servers there are. */
export const LAYOUT_SETTINGS: readonly string[] = [
  'process.roles',
  'node.id',
  'broker.id',
  'broker.rack',
  'controller.quorum.voters',
  'controller.quorum.bootstrap.servers',
  'zookeeper.connect',
]

/** The names in zoo.cfg, with their fields. */
export const ENSEMBLE_SETTINGS = { tickTime: 'tickTimeMs', initLimit: 'initLimit', syncLimit: 'syncLimit' } as const

export const TOPIC_SETTINGS: readonly string[] = [MIN_ISR, UNCLEAN, 'flush.messages', 'flush.ms']

export const isBrokerSetting = (name: string): boolean =>
  BROKER_CONFIGS.has(name) || ZOOKEEPER_MODE_CONFIGS.brokers.has(name)

/** A line that was meant to continue a password or a key is parsed as a name, too. Such a name must not be listed. */
export const isName = (key: string, hasValue: boolean): boolean =>
  /^[a-zA-Z][a-zA-Z_-]*\d?(?:\.[\w-]+)+$/.test(key) || (hasValue && /^[a-zA-Z][a-zA-Z_-]{1,50}$/.test(key))

/** Names of topics' and producers' settings, which are often put into the file of a broker. */
const MISPLACED: Readonly<Record<string, string>> = {
  acks: 'it is a setting of producers',
  'replication.factor': "the brokers' setting is default.replication.factor",
  'flush.messages': "the brokers' setting is log.flush.interval.messages",
  'flush.ms': "the brokers' setting is log.flush.interval.ms",
  [ELR]: `it is a feature, which kafka-features.sh changes and --set ${ELR}=N states`,
}

const lettersOf = (name: string): string => name.toLowerCase().replace(/[^a-z]/g, '')
const sortedLettersOf = (name: string): string => [...lettersOf(name)].sort().join('')

/** The name among `used` that was probably meant. */
export function meantName(name: string, used: readonly string[]): string | undefined {
  // Two swapped letters count as two differences, so `closest` may prefer another name.
  const letters = sortedLettersOf(name)
  const reordered = used.find(one => sortedLettersOf(one) === letters)
  if (reordered !== undefined) return reordered
  const near = closest(name.replace(/[_-]/g, '.'), used)
  if (near === undefined) return undefined
  // `closest` allows a third of the letters to differ, as they do between many of Kafka's own names.
  const written = lettersOf(name)
  const meant = lettersOf(near)
  const differing = [...meant].filter((_, index) => !written.includes(meant.slice(index, index + 3))).length
  return Math.abs(written.length - meant.length) <= 3 && differing <= Math.min(5, meant.length / 4) ? near : undefined
}

export function noteIneffective({ place, label }: PlacedValue, why: string, found: FoundParts): void {
  // Servers that share a mistake get one sentence.
  if (!found.assumed.some(({ text }) => text.startsWith(`${label} (`)))
    found.assume('ineffective-setting', `${label} (${placeText(place)}) has no effect: ${why}.`)
}

/** Lists a setting of a server as ignored, and says so if its author probably expects an effect. */
export function ignoreServerSetting(name: string, value: PlacedValue, found: FoundParts): void {
  found.ignored.add(name)
  if (isBrokerSetting(name)) return
  const meant = meantName(name, [...BROKER_SETTINGS, ...LAYOUT_SETTINGS])
  const why = Object.hasOwn(MISPLACED, name) ? MISPLACED[name] : meant && `Kafka's name is ${meant}`
  if (why !== undefined) noteIneffective(value, why, found)
}
