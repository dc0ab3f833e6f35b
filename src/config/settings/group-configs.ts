/**
 * The settings that a single group can have, and those of client metrics (GroupConfig, ClientMetricsConfigs). A group
 * without a setting has that of its coordinator.
 */
import { BROKER_CONFIGS } from './broker-configs.ts'
import type { ServerConfig } from '../cluster.ts'
import { type ConfigKey, configNumber, configValueProblem } from './config-key.ts'
import type { ShareSettings } from '../share.ts'

export interface GroupConfigKey extends ConfigKey {
  /** Absent for a setting that the simulation only stores and shows. */
  readonly field?: keyof ServerConfig | keyof ShareSettings
  /** Whether brokers have a setting with the same name behind `group.`. */
  readonly isBrokerWide: boolean
}

const count = (standard: string, least: number, field?: GroupConfigKey['field']): GroupConfigKey => ({
  type: 'int',
  standard,
  least,
  isBrokerWide: true,
  ...(field === undefined ? {} : { field }),
})

export const GROUP_CONFIGS: Readonly<Record<string, GroupConfigKey>> = {
  'consumer.assignment.interval.ms': count('1000', 0, 'groupConsumerAssignmentIntervalMs'),
  'consumer.heartbeat.interval.ms': count('5000', 1, 'groupConsumerHeartbeatIntervalMs'),
  'consumer.session.timeout.ms': count('45000', 1, 'groupConsumerSessionTimeoutMs'),
  'share.assignment.interval.ms': count('1000', 0),
  'share.auto.offset.reset': { type: 'string', standard: 'latest', field: 'shareAutoOffsetReset', isBrokerWide: false },
  'share.delivery.count.limit': count('5', 2, 'groupShareDeliveryCountLimit'),
  'share.heartbeat.interval.ms': count('5000', 1, 'groupShareHeartbeatIntervalMs'),
  'share.isolation.level': {
    type: 'string',
    standard: 'read_uncommitted',
    oneOf: ['read_committed', 'read_uncommitted'],
    field: 'shareIsolationLevel',
    isBrokerWide: false,
  },
  'share.partition.max.record.locks': count('2000', 100, 'groupSharePartitionMaxRecordLocks'),
  'share.record.lock.duration.ms': count('30000', 1_000, 'groupShareRecordLockDurationMs'),
  'share.renew.acknowledge.enable': { type: 'boolean', standard: 'true', isBrokerWide: false },
  'share.session.timeout.ms': count('45000', 1, 'groupShareSessionTimeoutMs'),
  'streams.assignment.interval.ms': count('1000', 0),
  'streams.heartbeat.interval.ms': count('5000', 1),
  'streams.initial.rebalance.delay.ms': count('3000', 0),
  'streams.num.standby.replicas': count('0', 0),
  'streams.session.timeout.ms': count('45000', 1),
}

export const CLIENT_METRICS_CONFIGS: Readonly<Record<string, ConfigKey>> = {
  'interval.ms': { type: 'int', standard: '300000', least: 100, most: 3_600_000 },
  match: { type: 'list', standard: '' },
  metrics: { type: 'list', standard: '' },
}

/** `by_duration:PT1H`: a new group begins with the records of the last hour (KIP-1106). */
const DURATION = /^by_duration:P(?=\d|T)(?:(\d+)D)?(?:T(?=\d)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/

/** The duration in milliseconds; undefined for another value of share.auto.offset.reset. */
export function resetDurationMs(value: string): number | undefined {
  const parts = DURATION.exec(value)
  if (parts === null) return undefined
  const [days, hours, minutes, seconds] = parts.slice(1).map(part => Number(part ?? 0))
  return (((days! * 24 + hours!) * 60 + minutes!) * 60 + seconds!) * 1_000
}

/** Describes why a setting of a group is invalid; undefined when it is valid. */
export function groupConfigProblem(name: string, value: string): string | undefined {
  const key = GROUP_CONFIGS[name]
  if (key === undefined) return `Unknown group config name: ${name}`
  const isReset = name === 'share.auto.offset.reset'
  if (isReset && !['earliest', 'latest'].includes(value) && resetDurationMs(value) === undefined)
    return `Invalid value ${value} for configuration ${name}: it is none of latest, earliest, by_duration:PnDTnHnMn.nS`
  const problem = configValueProblem(key, value)
  if (problem !== undefined) return `Invalid value ${value} for configuration ${name}: ${problem}`
  const limit = (which: 'min' | 'max'): [name: string, value: number] | undefined => {
    const limiting = `group.${name.replace('.', `.${which}.`)}`
    const standard = key.isBrokerWide ? BROKER_CONFIGS.get(limiting)?.standard : undefined
    return standard === undefined ? undefined : [limiting, Number(standard)]
  }
  const least = limit('min')
  const most = limit('max')
  if (least !== undefined && Number(value) < least[1]) return `${name} must be greater than or equal to ${least[0]}`
  return most !== undefined && Number(value) > most[1] ? `${name} must be less than or equal to ${most[0]}` : undefined
}

/** The settings of a group: `own` overrides those of the broker. */
export function withGroupConfigs<S extends object>(settings: S, own: ReadonlyMap<string, string> | undefined): S {
  if (own === undefined) return settings
  const changed = { ...settings } as Record<string, unknown>
  for (const [name, text] of own) {
    const key = GROUP_CONFIGS[name]
    if (key?.field !== undefined) changed[key.field] = key.type === 'string' ? text : configNumber(text)
  }
  return changed as S
}
