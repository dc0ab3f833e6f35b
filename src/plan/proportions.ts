/**
 * Keeps the ratios between the timeouts of a plan close to those of Kafka's defaults. Plans that search for bugs
 * shorten some timeouts far more than others, so that, for example, a producer id expires while its request is still in
 * flight. That cannot happen with default settings.
 */
import { type ClusterConfig, DEFAULT_SERVER_CONFIG } from '../config/cluster.ts'
import { type Configured, mapSettings } from '../config/settings/plan-settings.ts'
import { DEFAULT_ZOOKEEPER_SETTINGS } from '../config/zookeeper.ts'

/** Returns the broker session timeout as a fraction of its default. */
export const timeScaleOf = ({ server: { zookeeper, brokerSessionTimeoutMs } }: ClusterConfig): number =>
  zookeeper?.sessionTimeoutMs === undefined
    ? brokerSessionTimeoutMs / DEFAULT_SERVER_CONFIG.brokerSessionTimeoutMs
    : zookeeper.sessionTimeoutMs / DEFAULT_ZOOKEEPER_SETTINGS.sessionTimeoutMs

/** Raises each shortened timeout to at least `timeScaleOf` times its default. */
export function inProportion<P extends Configured>(plan: P): P {
  const scale = timeScaleOf(plan.cluster)
  return mapSettings(plan, ({ value, standard, isShortened }) =>
    isShortened ? Math.max(Number(value), Math.round(scale * Number(standard))) : value,
  )
}
