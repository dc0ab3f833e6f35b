/**
 * Keeps the timeouts of a plan in Kafka's proportions. Plans that search for bugs shorten some far more than others, so
 * that, for example, a producer expires while its request is still on its way. No cluster with defaults does that.
 */
import { type ClusterConfig, DEFAULT_SERVER_CONFIG } from '../config/cluster.ts'
import { type Configured, mapSettings } from '../config/plan-settings.ts'
import { DEFAULT_ZOOKEEPER_SETTINGS } from '../config/zookeeper.ts'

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
