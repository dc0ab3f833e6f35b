/** Joins the settings of all servers into those of the simulated cluster, with the defaults of the release. */
import { TrialError } from '../../base/trial-error.ts'
import { DEFAULT_SERVER_CONFIG, type MetadataMode, type ServerConfig } from '../../config/cluster.ts'
import { type ConfigKey, configValueProblem, shownConfigValue } from '../../config/settings/config-key.ts'
import { BROKER_CONFIGS } from '../../config/settings/broker-configs.ts'
import { MODE_NAMES } from '../../config/metadata-modes.ts'
import { withSetting } from '../../config/settings/server-settings.ts'
import { zookeeperSettings, type ZooKeeperSettings } from '../../config/zookeeper.ts'
import { ZOOKEEPER_MODE_CONFIGS } from '../../config/settings/zookeeper-mode-configs.ts'
import type { FoundParts, FoundServer } from './found.ts'
import { type ClusterNode, isBroker, isController } from './nodes.ts'
import { errorAt, type FilePlace, invalidValue, type PlacedValue, placeText, SET_FLAG, textOf } from '../places.ts'
import { isProvided, isReference } from './provided-values.ts'
import { isBefore, releaseIn } from './releases.ts'
import { COMMON_SETTINGS, CONTROLLER_SETTINGS, ELR, KRAFT_SETTINGS, ZOOKEEPER_MODE_SETTINGS } from './setting-names.ts'

export interface ClusterBasis {
  readonly metadata: MetadataMode
  readonly release: string | undefined
  readonly nodes: readonly ClusterNode[]
}

/** A valid value as Kafka shows it. */
export interface AgreedValue {
  readonly text: string
  readonly place: FilePlace
}

/** Changed by KIP-537 and KIP-106. */
const OLDER_DEFAULTS: Readonly<Record<string, readonly [before: string, text: string]>> = {
  'replica.lag.time.max.ms': ['2.5', '10000'],
  'zookeeper.session.timeout.ms': ['2.5', '6000'],
  'unclean.leader.election.enable': ['0.11', 'true'],
}

/** Kafka hides unclean.leader.election.interval.ms, so the tables lack it. */
const ELECTION_INTERVAL: ConfigKey = { type: 'long', standard: '300000' }

const keyOf = (name: string): ConfigKey =>
  BROKER_CONFIGS.get(name) ?? ZOOKEEPER_MODE_CONFIGS.brokers.get(name) ?? ELECTION_INTERVAL
const isNever = (name: string, text: string): boolean =>
  name.startsWith('log.flush.') && Number(text) >= Number.MAX_SAFE_INTEGER

function defaultOf(name: string, release: string | undefined): string {
  const [before, text] = OLDER_DEFAULTS[name] ?? []
  return before !== undefined && isBefore(release, before) ? text! : (keyOf(name).standard ?? '9223372036854775807')
}

const withValue = (server: Partial<ServerConfig>, name: string, text: string): Partial<ServerConfig> =>
  isNever(name, text)
    ? server
    : withSetting(server, name, Number(text) > Number.MAX_SAFE_INTEGER ? String(Number.MAX_SAFE_INTEGER) : text)

function checkedText(name: string, value: PlacedValue): string {
  const { type } = keyOf(name)
  if (configValueProblem({ type, standard: null }, value.text()) !== undefined)
    throw invalidValue(value, type === 'boolean' ? 'true or false' : `a whole number of the type ${type}`)
  const text = shownConfigValue(keyOf(name), value.text())
  try {
    withValue({}, name, text)
  } catch (error) {
    throw error instanceof TrialError ? invalidValue(value, error.hint!.replace('it takes ', '')) : error
  }
  return text
}

export const serversOf = (nodes: readonly ClusterNode[]): FoundServer[] => nodes.flatMap(node => node.described ?? [])

/** What a server has for a setting. Undefined: a config provider supplies it. */
export function effectiveText(server: FoundServer, name: string, release: string | undefined): string | undefined {
  const value = server.settings.get(name)
  if (value === undefined) return defaultOf(name, release)
  return isReference(value) ? undefined : checkedText(name, value)
}

function agreedValue(name: string, { nodes, release }: ClusterBasis, found: FoundParts): AgreedValue | undefined {
  const set = found.setByFlag.get(name)
  if (set !== undefined) return { text: checkedText(name, set), place: SET_FLAG }
  const controllers = CONTROLLER_SETTINGS.includes(name) ? serversOf(nodes.filter(isController)) : []
  const servers = controllers.length > 0 ? controllers : serversOf(nodes.filter(isBroker))
  const values = servers.flatMap(({ settings }) => settings.get(name) ?? [])
  if (values.length === 0 || values.some(value => isProvided(name, value, found))) return undefined
  const text = checkedText(name, values[0]!)
  const { place } = values[0]!
  const other = servers.find(server => effectiveText(server, name, release) !== text)
  if (other === undefined) return { text, place }
  const own = other.settings.get(name)
  const theirs = `${effectiveText(other, name, release)} ${own === undefined ? 'by default' : 'here'}`
  throw errorAt(
    own?.place ?? other.place,
    `${name} is ${theirs}, but ${text} in ${placeText(place)}`,
    `all simulated servers have the same settings: choose with --set ${name}=VALUE`,
  )
}

export function brokerSettingsOf(basis: ClusterBasis, ensemble: Partial<ZooKeeperSettings>, found: FoundParts) {
  const { metadata, release } = basis
  const [own, foreign] =
    metadata === 'kraft' ? [KRAFT_SETTINGS, ZOOKEEPER_MODE_SETTINGS] : [ZOOKEEPER_MODE_SETTINGS, KRAFT_SETTINGS]
  const misplaced = foreign.find(name => found.setByFlag.has(name))
  if (misplaced !== undefined) throw errorAt(SET_FLAG, `${MODE_NAMES[metadata]} has no ${misplaced}`, 'leave it out')
  const used = new Map<string, AgreedValue>()
  let server: Partial<ServerConfig> = metadata === 'zookeeper' ? { zookeeper: ensemble } : {}
  for (const name of [...COMMON_SETTINGS, ...own]) {
    const value = agreedValue(name, basis, found)
    if (value !== undefined) used.set(name, value)
    const text = value?.text ?? defaultOf(name, release)
    if (value !== undefined || text !== defaultOf(name, undefined)) server = withValue(server, name, text)
  }
  const { replicaFetchWaitMaxMs, replicaLagTimeMaxMs } = { ...DEFAULT_SERVER_CONFIG, ...server }
  if (replicaFetchWaitMaxMs > replicaLagTimeMaxMs)
    throw errorAt(
      (used.get('replica.lag.time.max.ms') ?? used.get('replica.fetch.wait.max.ms'))!.place,
      'a broker does not start with replica.fetch.wait.max.ms above replica.lag.time.max.ms',
      'change one of the two',
    )
  server = {
    ...server,
    ...(metadata === 'zookeeper' && { zookeeper: negotiated(server, found) }),
    transactionVersion: isBefore(release, '4.0') || (found.features['transaction.version'] ?? 2) < 2 ? 1 : 2,
    eligibleLeaderReplicasEnable: hasElr(basis, found),
  }
  if (found.setByFlag.has(ELR)) used.set(ELR, { text: textOf(found.setByFlag.get(ELR))!, place: SET_FLAG })
  const changed = Object.entries(server).filter(([field, value]) => DEFAULT_SERVER_CONFIG[field as never] !== value)
  return { server: Object.fromEntries(changed) as Partial<ServerConfig>, used }
}

/** ZooKeeper grants a session of 2 to 20 ticks, whatever a client asks for. */
function negotiated(server: Partial<ServerConfig>, found: FoundParts): Partial<ZooKeeperSettings> {
  const { sessionTimeoutMs: wanted, tickTimeMs } = zookeeperSettings(server)
  const sessionTimeoutMs = Math.min(Math.max(wanted, 2 * tickTimeMs), 20 * tickTimeMs)
  if (sessionTimeoutMs === wanted) return server.zookeeper!
  const text = `ZooKeeper grants sessions of 2 to 20 ticks, so they last ${sessionTimeoutMs} ms and not ${wanted} ms.`
  found.assume('session-timeout', `${text} Use --set tickTime=MS.`)
  return { ...server.zookeeper, sessionTimeoutMs }
}

function hasElr({ metadata, release }: ClusterBasis, found: FoundParts): boolean {
  const set = found.setByFlag.get(ELR)
  if (set !== undefined) {
    if (!/^[01]$/.test(textOf(set) ?? '')) throw invalidValue(set, '0 or 1')
    if (textOf(set) === '1' && (metadata === 'zookeeper' || (release !== undefined && isBefore(release, '4.0'))))
      throw errorAt(SET_FLAG, 'eligible leader replicas need KRaft and Kafka 4.0 or newer', `leave out ${ELR}`)
    return textOf(set) === '1'
  }
  if (ELR in found.features) return found.features[ELR]! > 0
  const format = releaseIn(textOf(found.metadataVersion) ?? '') ?? release
  if (isBefore(release, '4.1') || isBefore(format, '4.1')) return false
  found.assume(
    'elr',
    `Eligible leader replicas are on, as in a cluster that was created with Kafka ${release}. ` +
      `One that was upgraded from before 4.1 has them off: say so with --set ${ELR}=0.`,
  )
  return true
}
