/**
 * Sets the wall clocks of some instances, producers and databases ahead. No clock is set back, because trials begin at
 * midnight. Near the end of the input, a deploy moves the partitions from an instance whose clock is ahead to one whose
 * clock is correct.
 */
import { below, draw32 } from '../../../base/random.ts'
import { type Millis, msToUs } from '../../../base/time.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'
import type { Plan } from '../../plan.ts'
import type { Condition } from '../condition.ts'
import {
  HIDDEN_BY_RESTART,
  hostsOfPrograms,
  timeOfShare,
  withDeployAt,
  withFault,
  withGap,
  withServerSettings,
} from '../gaps.ts'
import { HOUR, MINUTE } from '../units.ts'
import { withConditions } from '../with-conditions.ts'

/** Only the records within this interval are sent together, which preserves the pauses that other conditions add. */
const GATHERED_US = msToUs(2_000)
/** Where it has no partition on a broker, kafkajs needs up to 5 s to leave, and then up to 10 s to join again. */
const TAKE_OVER_US = msToUs(16_000)
const AWAY_US = TAKE_OVER_US + msToUs(3_000)
const HANDLING_US = msToUs(200)
/** kafkajs ends its fetches before it hands a partition over, which takes five seconds where no records come. */
const BUSY = { consumerFetchMaxWaitMs: 200 }

export const clockSkew: Condition = {
  name: 'clockSkew',
  isFault: true,
  kind: 'bounded',
  runtimes: ['entry'],
  // Brokers refuse a timestamp that is more than an hour ahead.
  scale: { unit: 'ms', least: 1, most: MINUTE, limit: HOUR, defaultBound: 100 },
  describe: amount => `clocks differ by ${amount} during a deploy`,
  hides: HIDDEN_BY_RESTART,
  apply: (plan, _, { restarts }) => (restarts ? withHandover(plan) : plan),
}

/** Replaces the condition by its deploys, as ordinary faults. */
export function withDeploysOnly({ skewedHosts: _, ...plan }: Plan, service: ServiceFacts): Plan {
  const { clockSkew: skew = 0, ...conditions } = plan.conditions ?? {}
  return withConditions(clockSkew.apply!(plan, skew, service), { conditions, variant: plan.variant })
}

/**
 * Stops all instances but the first, which then owns all partitions, receives records of several keys, and is replaced.
 * Few records follow the replacement, because they would overwrite an incorrect state.
 */
function withHandover(plan: Plan): Plan {
  const at = timeOfShare(plan, 0.85)
  const from = Math.max(timeOfShare(plan, 0.6), at - GATHERED_US)
  const operations = plan.operations.map(one => (one.at > from && one.at < at ? { ...one, at } : one))
  const delayed = withGap(withGap({ ...plan, operations }, at + 1, HANDLING_US), at, TAKE_OVER_US)
  const deployed = hostsOfPrograms(plan)
    .flatMap(hosts => hosts.slice(1))
    .reduce(
      (all, host) => withFault(all, { when: { at }, action: { kind: 'deploy', target: { host }, gapUs: AWAY_US } }),
      withDeployAt(delayed, at + TAKE_OVER_US + HANDLING_US),
    )
  return plan.conditions?.idleTime === undefined ? withServerSettings(deployed, BUSY) : deployed
}

/** @param starts how often the client has started before. A replacement runs on another node, with another clock. */
export function skewOf(plan: Plan, host: string, starts: number): Millis {
  const ms = plan.conditions?.clockSkew
  if (ms === undefined || plan.skewedHosts?.includes(host) === false) return 0
  const peers = hostsOfPrograms(plan).find(hosts => hosts.includes(host))
  if (peers !== undefined) return peers[0] === host && starts % 2 === 0 ? ms : 0
  const index = plan.clients.findIndex(client => client.host === host)
  return index % 2 === below(draw32(plan.rootKey, 'clock-skew'), 2) ? ms : 0
}
