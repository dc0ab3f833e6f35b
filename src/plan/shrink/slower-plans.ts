/**
 * The plans in which a failure is tried with Kafka's own timeouts. No single factor fits all of them: a fault may have
 * to outlast the session of a broker, or also a request, which Kafka lets wait much longer.
 */
import { below, draw32 } from '../../base/random.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { GivenSettings } from '../../config/given-settings.ts'
import { changedSettingsOf, mapSettings, type PlanSetting } from '../../config/plan-settings.ts'
import type { Plan } from '../plan.ts'
import { withLongRecovery } from '../recovery-time.ts'
import { type FactorOf, stretched, withLongerGaps } from '../stretch.ts'

/** After the last operation, a fault may still wait for its event, such as the first poll of a new group. */
const TRIGGER_US = msToUs(10_000)
const MAX_FACTOR = 100
/** A longer run would cost too much, and so would its report. */
const MAX_CHAOS_US = msToUs(1_200_000)
/** For timeouts that are left when those of sessions and requests have their defaults. */
const MAX_LAST_FACTOR = 5
/** So many plans have a factor of their own for each gap and span. */
const MIXED_PLANS = 12
const SESSIONS = ['zookeeper.session.timeout.ms', 'broker.session.timeout.ms']
const REQUESTS = ['request.timeout.ms', 'replica.lag.time.max.ms']

/** The cheapest and likeliest come first. */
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
  ].filter(({ timing }) => timing.chaosUs <= MAX_CHAOS_US)
}

/** In these the network and the disks are slower too, which keeps the races of the plan as they are. */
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

/** With other timeouts another broker may lead, and a power failure must then take the same writes from that one. */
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

/** The shortened times grow up to their defaults. */
function slowerBy(plan: Plan, given: GivenSettings | undefined, factor: number, chaosUs: Micros): Plan {
  const grown = ({ value, standard, isShortened, isGiven }: PlanSetting): unknown =>
    isShortened && !isGiven ? Math.min(Number(standard), factor * Number(value)) : value
  return withLongRecovery({ ...mapSettings(plan, grown, given), timing: { ...plan.timing, chaosUs } }, plan)
}
