/** Finds the durations that outlast what can expire in the surroundings of a service: records, offsets and tokens. */
import type { Millis } from '../../base/time.ts'
import { type ConditionName, type Conditions, LONGEST_PAUSE_MS, type ServiceFacts } from '../../config/conditions.ts'
import type { Plan } from '../plan.ts'
import type { Experiment } from '../sweep/experiment.ts'
import { downtime } from './catalogue/downtime.ts'
import type { ConditionBaseline } from './condition.ts'
import { limitOf } from './named-conditions.ts'
import { DAY, HOUR, MINUTE, SECOND } from './units.ts'

/** A pause is simulated in full. For a token that lasts longer, the probe with status 401 stands for its expiry. */
const LONGEST_TOKEN_MS = HOUR

/** The next whole day, hour or minute that is not beyond the `next` lifetime too. */
function justBeyond(ms: Millis, next = Infinity): Millis {
  const units = [DAY, HOUR, MINUTE].filter(unit => unit <= Math.max(ms, MINUTE))
  return units.map(unit => unit * (Math.floor(ms / unit) + 1)).find(one => one < next) ?? ms + SECOND
}

/** @returns undefined if the usual pause outlasts the tokens */
function pauseFor({ tokenLifetimesMs = [] }: ConditionBaseline): Millis | undefined {
  const longest = Math.max(0, ...tokenLifetimesMs.filter(ms => ms <= LONGEST_TOKEN_MS))
  return longest < LONGEST_PAUSE_MS ? undefined : MINUTE * (Math.floor(longest / MINUTE) + 1)
}

/**
 * Lists the durations that need runs beside those at the default maximum. A longer downtime does not stand for a
 * shorter one: a group whose offset is out of range may skip records, and read them all once that offset has expired.
 */
export function beyondLifetimes(
  { retentionsMs = [] }: Pick<ServiceFacts, 'retentionsMs'>,
  baseline: ConditionBaseline,
): readonly (readonly [ConditionName, Millis])[] {
  const rising = [...new Set(retentionsMs)].sort((a, b) => a - b)
  const outlastedByDefault = rising.findLast(ms => ms < downtime.scale!.most)
  const downtimes = rising.flatMap((ms, at) => (ms === outlastedByDefault ? [] : justBeyond(ms, rising[at + 1])))
  const pauseMs = pauseFor(baseline)
  return [
    ...downtimes.filter(ms => ms <= limitOf(downtime)).map(ms => ['downtime', ms] as const),
    ...(pauseMs === undefined ? [] : [['idleTime', pauseMs] as const]),
  ]
}

/** The fields of a plan that let credentials expire. Plans in which none can do so stay without them. */
export function expiryFields(
  { idleTime = 0 }: Conditions = {},
  scenario: Experiment,
  baseline: ConditionBaseline,
): Pick<Plan, 'refusesOldCredentials' | 'longestPauseMs'> {
  const mayExpire = baseline.tokenLifetimesMs?.some(ms => ms < idleTime) === true
  const isRevoked = scenario.some(({ response }) => response?.status === 401)
  const longestPauseMs = mayExpire ? pauseFor(baseline) : undefined
  return {
    ...((mayExpire || isRevoked) && { refusesOldCredentials: true }),
    ...(longestPauseMs !== undefined && { longestPauseMs }),
  }
}
