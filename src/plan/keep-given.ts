/**
 * Puts the settings of a user's definition back into a generated plan. It runs after all scenarios, so that a scenario
 * which varies a setting of topics or clients need not know whether it was given.
 */
import { type GivenSettings, isGivenFor } from '../config/given-settings.ts'
import { resolveTopicConfig, TOPIC_CONFIGS } from '../config/topic.ts'
import { groupOfSetting, type UnusualSetting, withUsual } from '../config/unusual-settings.ts'
import type { ClientSpec, TopicSpec } from '../config/workload.ts'
import type { Plan } from './plan.ts'

export function keepGiven(generated: Plan, given: GivenSettings | undefined): Plan {
  if (given === undefined) return generated
  // Settings of a group were generated to fit each other, so they are all restored if one of them is given.
  const varied = withUsual(generated, setting =>
    Object.keys(givenBeside(setting, given) ?? {}).some(name => groupOfSetting({ name }) === groupOfSetting(setting)),
  )
  // The usual value of a server's setting is a generated one, and the plan has the given one already.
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

/** The given settings of the client, or the part of the servers' configuration, that has this setting. */
function givenBeside({ of, part }: UnusualSetting, { server, clients }: GivenSettings): object | undefined {
  if (of !== 'server') return clients?.[of]
  return part === 'share' || part === 'zookeeper' ? server?.[part] : server
}

/** A topic's setting wins over the brokers' default, so a generated one is removed if it would hide a given default. */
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
