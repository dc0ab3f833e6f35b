/**
 * Builds slower versions of a failing plan, to reproduce it with Kafka's default timeouts. Several factors are tried,
 * because a fault may have to outlast the broker session timeout, or the much longer request timeout.
 */
import { below, draw32 } from '../../base/random.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { GivenSettings } from '../../config/given-settings.ts'
import { changedSettingsOf, mapSettings, type PlanSetting } from '../../config/settings/plan-settings.ts'
import type { Plan } from '../plan.ts'
import { withLongRecovery } from '../recovery-time.ts'
import { type FactorOf, stretched, withLongerGaps } from '../stretch.ts'

/** After the last operation, a fault may still wait for its event, such as the first poll of a new group. */
const TRIGGER_US = msToUs(10_000)
const MAX_FACTOR = 100
/** A longer run would cost too much, and so would its report. */
const MAX_CHAOS_US = msToUs(1_200_000)
/** The largest factor that is tried when the session and request timeouts already have their defaults. */
const MAX_LAST_FACTOR = 5
/** The number of candidates in which each interval and each duration gets its own random factor. */
const MIXED_PLANS = 12
const SESSIONS = ['zookeeper.session.timeout.ms', 'broker.session.timeout.ms']
const REQUESTS = ['request.timeout.ms', 'replica.lag.time.max.ms']

/** Returns the cheapest and most promising candidates first. */
export function slowerPlans(failing: Plan, given: GivenSettings | undefined): Plan[] {
  const plan = withLossesEverywhere(failing)
  const factors = factorsOf(plan)
  if (factors.length === 0) return []
  const { operations, faults, choices, rootKey } = plan
  const longer = (factorOf: FactorOf): Plan => {
    const { part, endUs } = withLongerGaps({ operations, faults, choices }, factorOf)
    return { ...slowerBy(plan, given, factors.at(-1)!, Math.max(plan.timing.chaosUs, endUs + TRIGGER_US)), ...part }
  }
  let draws = 0
  const anyFactor = (): number => [1, ...factors][below(draw32(rootKey, 'stretch', draws++), factors.length + 1)]!
  return [
    ...factors.flatMap(factor => [longer(() => factor), longer(what => (what === 'span' ? factor : 1))]),
    ...evenlySlower(plan, given),
    ...Array.from({ length: MIXED_PLANS }, (_, nth) => ({ ...longer(anyFactor), redraw: nth })),
    ...(mayEndBeforeFault(plan) ? factors.map(factor => waitingForFaults(longer(() => factor))) : []),
  ].filter(({ timing }) => timing.chaosUs <= MAX_CHAOS_US)
}

/** The fault phase ends when the cluster is idle, even if a fault has seen its event and only waits out its delay. */
const mayEndBeforeFault = ({ timing, faults }: Plan): boolean =>
  timing.endsWhenIdle === true && faults.some(({ when }) => 'on' in when && when.after > 0)

const waitingForFaults = (plan: Plan): Plan => ({ ...plan, timing: { ...plan.timing, endsWhenIdle: false } })

/** Returns candidates whose network and disks are slowed down by the same factor, which preserves the races. */
export function evenlySlower(plan: Plan, given: GivenSettings | undefined): Plan[] {
  const { operations, faults, choices, latency, fsync, timing } = plan
  return factorsOf(plan).map(factor => ({
    ...slowerBy(plan, given, factor, factor * timing.chaosUs),
    ...stretched({ operations, faults, choices, latency, fsync }, factor),
  }))
}

export const redrawn = (plan: Plan, redraw: number): Plan => ({ ...withLossesEverywhere(plan), redraw })

function factorsOf(plan: Plan): number[] {
  const shortened = changedSettingsOf(plan).filter(({ isShortened }) => isShortened)
  const ratioOf = (names: readonly string[]): number =>
    Math.max(1, ...shortened.map(one => (names.includes(one.name) ? Number(one.standard) / Number(one.value) : 1)))
  const usual = [SESSIONS, REQUESTS].map(names => Math.min(MAX_FACTOR, ratioOf(names))).filter(ratio => ratio > 1)
  const last = [ratioOf(shortened.map(({ name }) => name))].filter(ratio => ratio > 1 && ratio <= MAX_LAST_FACTOR)
  return [...new Set((usual.length > 0 ? usual : last).map(Math.ceil))].sort((a, b) => a - b)
}

/** Copies each loss of unsynced writes to all brokers, because another broker may lead under other timeouts. */
function withLossesEverywhere(plan: Plan): Plan {
  const { choices, cluster } = plan
  if (choices.mode !== 'explicit') return plan
  const hosts = brokersOf(cluster).map(({ host }) => host)
  const fired = choices.fired.flatMap(choice => {
    const [purpose, host, ...place] = choice.key.split(':')
    if (purpose !== 'lossy' || !hosts.includes(host!)) return choice
    return hosts.map(other => ({ ...choice, key: [purpose, other, ...place].join(':') }))
  })
  return { ...plan, choices: { ...choices, fired: [...new Map(fired.map(one => [one.key, one])).values()] } }
}

/** Multiplies the shortened timeouts by `factor`, up to their defaults. */
function slowerBy(plan: Plan, given: GivenSettings | undefined, factor: number, chaosUs: Micros): Plan {
  const grown = ({ value, standard, isShortened, isGiven }: PlanSetting): unknown =>
    isShortened && !isGiven ? Math.min(Number(standard), factor * Number(value)) : value
  return withLongRecovery({ ...mapSettings(plan, grown, given), timing: { ...plan.timing, chaosUs } }, plan)
}
