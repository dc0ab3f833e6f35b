/**
 * Publishes each version of the configs of a topic or broker once. The first broker that knows of it does so, which is
 * a reader if the writer got no response.
 */
import type { Env } from '../../../simulator/api/env.ts'
import type { Stat } from '../ensemble/session.ts'
import type { ConfigEntity } from './entity-names.ts'
import { configPath, DEFAULT_ENTITY } from './paths.ts'

export function observeConfigs(env: Env, entity: ConfigEntity, own: ReadonlyMap<string, string>, stat: Stat): void {
  const { type, name } = entity
  if ((type !== 'topics' && type !== 'brokers') || (own.size === 0 && stat.version === 0)) return
  const path = configPath(type, name)
  if ((env.newestRequests.get(path) ?? -1) >= stat.mzxid) return
  env.newestRequests.set(path, stat.mzxid)
  const configs = Object.fromEntries(own)
  if (type === 'topics') env.observe({ kind: 'configs-changed', topic: name, configs })
  else if (name === DEFAULT_ENTITY) env.observe({ kind: 'configs-changed', topic: null, configs })
  else env.observe({ kind: 'configs-changed', topic: null, brokerId: Number(name), configs })
}
