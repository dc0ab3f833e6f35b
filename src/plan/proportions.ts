/**
 * Keeps the timeouts of a plan in Kafka's proportions. Plans that search for bugs shorten some far more than others, so
 * that, for example, a producer expires while its request is still on its way. No cluster with defaults does that.
 */
import { US_PER_MS } from '../base/time.ts'
import { type ClusterConfig, DEFAULT_SERVER_CONFIG } from '../config/cluster.ts'
import { changedSettingsOf, type Configured, mapSettings } from '../config/plan-settings.ts'
import { DEFAULT_ZOOKEEPER_SETTINGS } from '../config/zookeeper.ts'
import type { Plan } from './plan.ts'

/** The share of its default that the session of a broker has. */
export const timeScaleOf = ({ server: { zookeeper, brokerSessionTimeoutMs } }: ClusterConfig): number =>
  zookeeper?.sessionTimeoutMs === undefined
    ? brokerSessionTimeoutMs / DEFAULT_SERVER_CONFIG.brokerSessionTimeoutMs
    : zookeeper.sessionTimeoutMs / DEFAULT_ZOOKEEPER_SETTINGS.sessionTimeoutMs

/** Raises each time to at least that share of its default. */
export function inProportion<P extends Configured>(plan: P): P {
  const scale = timeScaleOf(plan.cluster)
  return mapSettings(plan, ({ value, standard, isShortened }) =>
    isShortened ? Math.max(Number(value), Math.round(scale * Number(standard))) : value,
  )
}

/** These may have to expire, after the faults, before the clients can finish. */
const AWAITED = ['session.timeout.ms', 'max.poll.interval.ms', 'transaction.timeout.ms', 'metadata.max.age.ms']

/** For a whole plan, whose scenarios may have shortened further times. */
export function planInProportion(drawn: Plan): Plan {
  const plan = inProportion(drawn)
  const settings = changedSettingsOf(plan)
  const longestOf = (name: string): number =>
    Math.max(0, ...settings.map(one => (one.name === name ? Number(one.value) : 0)))
  const awaitedMs = AWAITED.reduce((sum, name) => sum + longestOf(name), 0)
  return { ...plan, timing: { ...plan.timing, settleUs: plan.timing.settleUs + 2 * awaitedMs * US_PER_MS } }
}
