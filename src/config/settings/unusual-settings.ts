/**
 * The timeouts and limits to which a plan gives unusual values (setting-ranges.ts). The plan lists them with their
 * former values, so that shrinking can tell which of them a failure needs.
 */
import type { ClusterConfig } from '../cluster.ts'
import type { ClientSpec } from '../workload.ts'

export interface UnusualSetting {
  /** The host of a client, or `server`. */
  readonly of: string
  /** The field that holds the setting, such as `producer`; absent: it is at the top. */
  readonly part?: string
  readonly name: string
  /** Absent: the setting had its default. */
  readonly former?: number
}

interface Configured {
  readonly cluster: ClusterConfig
  readonly clients: readonly ClientSpec[]
  readonly unusual?: readonly UnusualSetting[]
}

type Fields = { readonly [name: string]: unknown }

const SERVER = 'server'

/** Settings that are generated to fit another one. They stay or go with that. */
const FOLLOWS: Readonly<Record<string, string>> = {
  replicaFetchMinBytes: 'replicaFetchWaitMaxMs',
  lingerMs: 'requestTimeoutMs',
  deliveryTimeoutMs: 'requestTimeoutMs',
  groupConsumerSessionTimeoutMs: 'sessionTimeoutMs',
  groupSessionTimeoutMs: 'sessionTimeoutMs',
}

/** Shrinking keeps or restores a setting for all servers and clients at once, by this name. */
export const groupOfSetting = ({ name }: Pick<UnusualSetting, 'name'>): string => FOLLOWS[name] ?? name

/** The numbers in which `varied` differs from `usual`. */
export function differences(usual: object, varied: object, of = SERVER, part?: string): UnusualSetting[] {
  return Object.entries(varied).flatMap(([name, value]: [string, unknown]) => {
    const former = (usual as Fields)[name]
    if (value === former) return []
    if (typeof value === 'object' && value !== null) return differences(former ?? {}, value, of, name)
    return [{ of, ...(part !== undefined && { part }), name, ...(typeof former === 'number' && { former }) }]
  })
}

/** Gives all unusual settings their former values, but those of these groups. */
export function keepUnusual<P extends Configured>(plan: P, groups: ReadonlySet<string>): P {
  return withUsual(plan, setting => !groups.has(groupOfSetting(setting)))
}

/** Gives the chosen unusual settings their former values. */
export function withUsual<P extends Configured>(plan: P, isChosen: (setting: UnusualSetting) => boolean): P {
  if (plan.unusual === undefined) return plan
  const { unusual: all, ...rest } = plan
  const unusual = all.filter(setting => !isChosen(setting))
  const restore = <C extends object>(config: C, of: string): C =>
    all.filter(setting => setting.of === of && !unusual.includes(setting)).reduce(restored, config as Fields) as C
  return {
    ...rest,
    ...(unusual.length > 0 && { unusual }),
    cluster: { ...plan.cluster, server: restore(plan.cluster.server, SERVER) },
    clients: plan.clients.map(client => restore(client, client.host)),
  } as unknown as P
}

function restored(config: Fields, { part, ...setting }: UnusualSetting): Fields {
  if (part !== undefined) return { ...config, [part]: restored((config[part] ?? {}) as Fields, setting) }
  const { [setting.name]: _, ...others } = config
  return setting.former === undefined ? others : { ...config, [setting.name]: setting.former }
}

/** Such as `replica.fetch.min.bytes=200 on the servers`. */
export function describeUnusual({ cluster, clients, unusual = [] }: Configured, group: string): string {
  const texts = unusual
    .filter(setting => groupOfSetting(setting) === group)
    .flatMap(({ of, part, name }) => {
      const config = (of === SERVER ? cluster.server : clients.find(({ host }) => host === of)) as Fields | undefined
      const value = ((part === undefined ? config : config?.[part]) as Fields | undefined)?.[name]
      const dotted = name.replace(/[A-Z]/g, letter => `.${letter.toLowerCase()}`)
      return value === undefined ? [] : [`${dotted}=${String(value)} on ${of === SERVER ? 'the servers' : of}`]
    })
  return texts.join(', ') || group
}
