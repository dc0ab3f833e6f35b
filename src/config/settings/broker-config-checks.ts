/**
 * Whether settings can change while brokers run, and the check of their values (DynamicBrokerConfig#validateConfigs).
 */
import { BROKER_CONFIGS, type BrokerConfigKey } from './broker-configs.ts'
import { configValueProblem } from './config-key.ts'

/** Settings of one listener: `listener.name.internal.ssl.keystore.type`. */
const LISTENER_PREFIX = /^listener\.name\.[^.]*\./

/** `isForCluster`: the settings are for all brokers, not for one. */
export function brokerConfigsProblem(
  settings: ReadonlyMap<string, string>,
  isForCluster: boolean,
  keys: ReadonlyMap<string, BrokerConfigKey> = BROKER_CONFIGS,
): string | undefined {
  const named = (isWanted: (key: BrokerConfigKey) => boolean): string =>
    [...settings.keys()].filter(name => keys.has(name) && isWanted(keys.get(name)!)).join(', ')
  const fixed = named(({ scope }) => scope === undefined)
  if (fixed !== '') return `Cannot update these configs dynamically: [${fixed}]`
  const security = named(({ scope }) => scope === 'security')
  if (security !== '')
    return (
      'These security configs can be dynamically updated only per-listener using the listener prefix: ' +
      `[${security}]`
    )
  for (const [name, value] of settings) {
    const key = keys.get(name.replace(LISTENER_PREFIX, ''))
    const problem = key === undefined ? undefined : configValueProblem(key, value)
    if (problem !== undefined) return `Invalid value ${value} for configuration ${name}: ${problem}`
  }
  const single = isForCluster ? named(({ scope }) => scope === 'broker') : ''
  return single === ''
    ? undefined
    : `Cannot update these configs at default cluster level, broker id must be specified: [${single}]`
}
