/**
 * Restores the settings that a user's definition specifies (the "given" settings) in a generated plan. This runs after
 * all scenarios, so a scenario can vary a topic or client setting without checking whether the user has set it.
 */
import { type GivenSettings, isGivenFor } from '../config/given-settings.ts'
import { resolveTopicConfig, TOPIC_CONFIGS } from '../config/topic.ts'
import { groupOfSetting, type UnusualSetting, withUsual } from '../config/settings/unusual-settings.ts'
import type { ClientSpec, TopicSpec } from '../config/workload.ts'
import type { Plan } from './plan.ts'

export function keepGiven(generated: Plan, given: GivenSettings | undefined): Plan {
  if (given === undefined) return generated
  // Related settings are varied together, so the whole variation is undone if the user has set any of them.
  const varied = withUsual(generated, setting =>
    Object.keys(givenBeside(setting, given) ?? {}).some(name => groupOfSetting({ name }) === groupOfSetting(setting)),
  )
  // Undoing a variation restores generated values, which must not overwrite the user's server settings.
  const server = { ...varied.cluster.server, ...pick(generated.cluster.server, Object.keys(given.server ?? {})) }
  const plan = { ...varied, cluster: { ...varied.cluster, server } }
  return {
    ...plan,
    topics: plan.topics.map(topic => topicAsGiven(topic, plan, given)),
    clients: plan.clients.map(
      client => ({ ...client, config: { ...client.config, ...given.clients?.[client.host] } }) as ClientSpec,
    ),
  }
}

const pick = (from: object, names: readonly string[]): object =>
  Object.fromEntries(Object.entries(from).filter(([name]) => names.includes(name)))

/** Returns the user's settings for the client, or the section of the server config, that this setting belongs to. */
function givenBeside({ of, part }: UnusualSetting, { server, clients }: GivenSettings): object | undefined {
  if (of !== 'server') return clients?.[of]
  return part === 'share' || part === 'zookeeper' ? server?.[part] : server
}

/** Topic configs override broker defaults, so a generated one is removed if it would override the user's default. */
function topicAsGiven(topic: TopicSpec, { cluster }: Plan, given: GivenSettings): TopicSpec {
  const defaults = resolveTopicConfig(cluster.server, new Map())
  const kept = Object.entries(topic.configs).filter(
    ([name, value]) =>
      !isGivenFor({ ...given, topics: [] }, topic.name, name) ||
      value === String(defaults[TOPIC_CONFIGS[name]!.field!]),
  )
  const own = given.topics?.find(({ name }) => name === topic.name)?.configs
  return { ...topic, configs: { ...Object.fromEntries(kept), ...own } }
}
