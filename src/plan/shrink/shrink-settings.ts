/**
 * Shrinks the settings of a failing plan toward Kafka's defaults. Most timeouts of a plan are short only to save time,
 * so they are restored together, while the times of its operations and faults grow with them.
 */
import { groupBy } from '../../base/group-by.ts'
import { DEFAULT_CONSUMER_CONFIG } from '../../config/client.ts'
import type { GivenSettings } from '../../config/given-settings.ts'
import { changedSettingsOf, mapSettings, type PlanSetting } from '../../config/plan-settings.ts'
import type { Plan } from '../plan.ts'
import { withLongRecovery } from '../recovery-time.ts'
import { evenlySlower, redrawn, slowerPlans } from './slower-plans.ts'

/**
 * `allowed`: the run shows the anomaly too, but its settings allow it. `spared`: the anomaly is gone, but so is a fault
 * that it needs, which says nothing about the setting.
 */
export type SettingsOutcome = 'same' | 'allowed' | 'gone' | 'spared' | 'unknown'

export interface SettingsOptions {
  /** @returns undefined when no further run may be made */
  readonly outcomeOf: (candidate: Plan) => Promise<SettingsOutcome | undefined>
  /** These are tested, but never replaced. */
  readonly given: GivenSettings | undefined
  /** A user's code has timers of its own, which do not grow with the plan. */
  readonly hasOwnTimers: boolean
}

const FEW_TRIES = 2
/** Shrinking has tried none of these. */
const OTHER_DRAWS = [1_001, 1_002, 1_003, 1_004]

/** No plan saves time by a larger factor. A time that is shorter still, such as an expiry, is there for its own sake. */
const MAX_SCALE = 2_000

/** It is only lowered to let groups have short sessions. */
const LEAST_SESSION = 'group.min.session.timeout.ms'

const isScaled = ({ name, isShortened, value, standard }: PlanSetting): boolean =>
  isShortened && (Number(value) * MAX_SCALE >= Number(standard) || name === LEAST_SESSION)

export class ShrinkingSettings {
  /** The plan with the fewest changed settings that still fails. */
  plan: Plan
  /** A run was refused, so settings may be left that the failure does not need. */
  isCutShort = false
  private readonly options: SettingsOptions
  /** Some shortened timeouts are left, of which it is not known which are needed. */
  private keepsTimeouts = false
  /** As in `Plan`. */
  private isFragile = false
  /** By plan, so that no run is repeated. */
  private readonly outcomes = new Map<string, SettingsOutcome>()

  constructor(plan: Plan, options: SettingsOptions) {
    this.plan = plan
    this.options = options
  }

  async shrink(): Promise<void> {
    const { hasOwnTimers } = this.options
    // The servers of a user's trial seldom matter, and each of its runs is slow.
    if (hasOwnTimers && (await this.reset(this.namesWhere(() => true)))) return
    await this.resetInHalves(this.namesWhere(one => !isScaled(one)))
    this.keepsTimeouts = !(await this.restoreTimeouts(FEW_TRIES)) && (hasOwnTimers || !(await this.searchTimings()))
    if (hasOwnTimers || this.namesWhere(this.isTested).length === 0) return
    // A setting may only have shifted the timing, so that another broker leads or another message comes first.
    const draws = await this.failingDraws()
    for (const name of this.namesWhere(this.isTested)) {
      if (await this.reset([name])) continue
      for (const redraw of draws) if (await this.adopt(withDefaults(redrawn(this.plan, redraw), [name]))) break
    }
    this.isFragile = draws.length === 0
  }

  /** Other draws of the latencies with which the plan fails too. */
  private async failingDraws(): Promise<number[]> {
    const draws: number[] = []
    for (const redraw of OTHER_DRAWS)
      if (draws.length < this.wantedDraws() && (await this.outcomeOf(redrawn(this.plan, redraw))) === 'same')
        draws.push(redraw)
    return draws
  }

  /** Without random events, draws differ only in the placement of replicas and in the jitter of retries. */
  private wantedDraws(): number {
    const { latency, choices } = this.plan
    return latency.kind === 'constant' && choices.mode === 'explicit' && choices.fired.length === 0 ? 1 : 2
  }

  /** A plan that fails with only one timing is lost by any change but one that slows everything down alike. */
  private async searchTimings(): Promise<boolean> {
    const isRobust = (await this.failingDraws()).length > 0
    return (isRobust && (await this.restoreTimeouts(Infinity))) || this.restoreSomeTimeouts()
  }

  /** Tests each setting that is left. @returns undefined if not all could be tested */
  async needs(): Promise<Omit<NonNullable<Plan['needs']>, 'anomaly'> | undefined> {
    // A setting may become free when another one is reset, as idempotence does with acks=all.
    for (let before: Plan | undefined; before !== this.plan;) {
      before = this.plan
      for (const name of this.namesWhere(this.isTested)) await this.reset([name])
    }
    const settings: string[] = []
    const left = changedSettingsOf(this.plan, this.options.given).filter(this.isTested)
    for (const name of new Set(left.map(one => one.name))) {
      const outcome = await this.outcomeOf(withDefaults(this.plan, [name]))
      if (outcome === 'same') settings.push(...(await this.neededBehind(name, left)))
      if (outcome !== 'gone' && outcome !== 'unknown') continue
      settings.push(name)
      // The other timings of a user's code were not tried.
      const isDoubtful = this.options.hasOwnTimers && !left.some(one => one.name === name && one.isGiven)
      this.isFragile ||= isDoubtful || outcome === 'unknown'
    }
    if (this.isCutShort) return undefined
    const isFragile = this.isFragile && settings.length > 0
    return {
      settings: [...new Set(settings)],
      ...(this.keepsTimeouts && { hasShortTimeouts: true }),
      ...(isFragile && { isFragile }),
    }
  }

  /** A given setting stays in the plan although the failure does not need it, and may hide one that it does need. */
  private async neededBehind(name: string, known: readonly PlanSetting[]): Promise<string[]> {
    const freed = withDefaults(this.plan, [name])
    const names = changedSettingsOf(freed, this.options.given)
      .filter(one => this.isTested(one) && !known.some(other => other.name === one.name))
      .map(one => one.name)
    const needed: string[] = []
    for (const hidden of new Set(names))
      if ((await this.outcomeOf(withDefaults(freed, [hidden]))) === 'gone') needed.push(hidden)
    return needed
  }

  /** In a plan that is timed for short timeouts, each of them would seem to be needed. */
  private readonly isTested = (setting: PlanSetting): boolean =>
    !this.keepsTimeouts || !isScaled(setting) || setting.isGiven

  /** @returns false if the failure is lost as soon as the plan is slower */
  private async restoreSomeTimeouts(): Promise<boolean> {
    const { plan, options } = this
    const [slowest] = evenlySlower(plan, options.given).slice(-1)
    if (slowest !== undefined && !(await this.adopt(slowest))) return false
    await this.resetInHalves(this.namesWhere(isScaled))
    await this.restoreTimeouts(FEW_TRIES)
    return true
  }

  /** Settings of one name stay or go together. */
  private namesWhere(isWanted: (setting: PlanSetting) => boolean): string[] {
    return [...groupBy(changedSettingsOf(this.plan, this.options.given), ({ name }) => name)]
      .filter(([, same]) => isWanted(same[0]!) && !same.some(({ isGiven }) => isGiven))
      .map(([name]) => name)
  }

  private async resetInHalves(names: readonly string[]): Promise<void> {
    if (names.length === 0 || (await this.reset(names)) || names.length === 1) return
    const half = Math.ceil(names.length / 2)
    await this.resetInHalves(names.slice(0, half))
    await this.resetInHalves(names.slice(half))
  }

  private async restoreTimeouts(tries: number): Promise<boolean> {
    const names = this.namesWhere(isScaled)
    if (names.length === 0) return true
    for (const plan of [this.plan, ...slowerPlans(this.plan, this.options.given).slice(0, tries)])
      if (await this.adopt(withDefaults(plan, names))) return true
    return false
  }

  private reset(names: readonly string[]): Promise<boolean> {
    return this.adopt(withDefaults(this.plan, names))
  }

  private async adopt(candidate: Plan): Promise<boolean> {
    const isSame = (await this.outcomeOf(candidate)) === 'same'
    if (isSame) this.plan = candidate
    return isSame
  }

  private async outcomeOf(candidate: Plan): Promise<SettingsOutcome | undefined> {
    const key = JSON.stringify(candidate)
    const outcome = this.outcomes.get(key) ?? (this.isCutShort ? undefined : await this.options.outcomeOf(candidate))
    if (outcome === undefined) this.isCutShort = true
    else this.outcomes.set(key, outcome)
    return outcome
  }
}

export function withDefaults({ unusual: _, ...plan }: Plan, names: readonly string[]): Plan {
  const isSlower = changedSettingsOf(plan).some(one => isScaled(one) && names.includes(one.name))
  const reset = mapSettings(plan, ({ name, value, standard }) => (names.includes(name) ? standard : value))
  if (names.includes('group.protocol')) return withLongRecovery(withClassicGroups(reset), plan)
  return isSlower ? withLongRecovery(reset, plan) : reset
}

/** The checkers learn the protocol of a group and its session timeout from these fields. */
const withClassicGroups = (plan: Plan): Plan => ({
  ...plan,
  clients: plan.clients.map(client =>
    client.kind === 'app' && client.groupSessionTimeoutMs !== undefined
      ? { ...client, groupSessionTimeoutMs: { ...DEFAULT_CONSUMER_CONFIG, ...client.consumer }.sessionTimeoutMs }
      : client,
  ),
  operations: plan.operations.map(one => (one.f === 'watch-offsets' ? { ...one, protocol: 'classic' } : one)),
})
