/**
 * Shrinks the settings of a failing plan toward Kafka's defaults. Most timeouts of a plan are short only to save time,
 * so they are restored together, while the times of its operations and faults grow with them.
 */
import { groupBy } from '../../base/group-by.ts'
import { DEFAULT_CONSUMER_CONFIG } from '../../config/client.ts'
import type { GivenSettings } from '../../config/given-settings.ts'
import { changedSettingsOf, mapSettings, type PlanSetting } from '../../config/settings/plan-settings.ts'
import type { Plan } from '../plan.ts'
import { withLongRecovery } from '../recovery-time.ts'
import { evenlySlower, redrawn, slowerPlans } from './slower-plans.ts'

/**
 * The outcome of a run with changed settings. `allowed` means that the anomaly still occurs, but the new settings
 * permit it. `spared` means that it is gone because a required fault did not fire, which says nothing about the
 * setting.
 */
export type SettingsOutcome = 'same' | 'allowed' | 'gone' | 'spared' | 'unknown'

export interface SettingsOptions {
  /** @returns undefined when no further run may be made */
  readonly outcomeOf: (candidate: Plan) => Promise<SettingsOutcome | undefined>
  /** The settings that the user has specified. They are tested, but never replaced. */
  readonly given: GivenSettings | undefined
  /** True for a user's code, whose timers cannot be scaled with the plan. */
  readonly hasOwnTimers: boolean
}

const FEW_TRIES = 2
/** Values of `Plan.redraw` that the earlier phases of shrinking have not tried. */
const OTHER_DRAWS = [1_001, 1_002, 1_003, 1_004]

/** The largest factor by which a timeout is shortened just to save time. A shorter value is itself under test. */
const MAX_SCALE = 2_000

/** This setting is lowered only to permit short session timeouts, so it is restored together with them. */
const LEAST_SESSION = 'group.min.session.timeout.ms'

const isScaled = ({ name, isShortened, value, standard }: PlanSetting): boolean =>
  isShortened && (Number(value) * MAX_SCALE >= Number(standard) || name === LEAST_SESSION)

export class ShrinkingSettings {
  /** The plan with the fewest changed settings that still fails. */
  plan: Plan
  /** True if no further run was allowed, so the plan may still have settings that the failure does not need. */
  isCutShort = false
  private readonly options: SettingsOptions
  /** True if shortened timeouts remain, and it is unknown which of them the failure needs. */
  private keepsTimeouts = false
  /** See `isFragile` in `Plan.needs`. */
  private isFragile = false
  /** Caches the outcome of each candidate plan. */
  private readonly outcomes = new Map<string, SettingsOutcome>()

  constructor(plan: Plan, options: SettingsOptions) {
    this.plan = plan
    this.options = options
  }

  async shrink(): Promise<void> {
    const { hasOwnTimers } = this.options
    // Server settings seldom matter to a failure of a user's code, and its runs are slow, so first try to reset all.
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

  /** Returns values of `Plan.redraw`, and thus other latencies, with which the plan still fails. */
  private async failingDraws(): Promise<number[]> {
    const draws: number[] = []
    for (const redraw of OTHER_DRAWS)
      if (draws.length < this.wantedDraws() && (await this.outcomeOf(redrawn(this.plan, redraw))) === 'same')
        draws.push(redraw)
    return draws
  }

  /** One is enough without random events, since only the replica placement and the retry jitter then vary. */
  private wantedDraws(): number {
    const { latency, choices } = this.plan
    return latency.kind === 'constant' && choices.mode === 'explicit' && choices.fired.length === 0 ? 1 : 2
  }

  /** If a failure depends on one exact timing, only a uniform slowdown of the whole plan can preserve it. */
  private async searchTimings(): Promise<boolean> {
    const isRobust = (await this.failingDraws()).length > 0
    return (isRobust && (await this.restoreTimeouts(Infinity))) || this.restoreSomeTimeouts()
  }

  /** Tests each setting that is left. @returns undefined if not all could be tested */
  async needs(): Promise<Omit<NonNullable<Plan['needs']>, 'anomaly'> | undefined> {
    // Resetting one setting may allow another to be reset. For example, acks=all allows idempotence.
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
      // A user's code was not run with other timings, so the setting may only have shifted the timing.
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

  /** Finds required settings that are masked by a user's setting, which stays in the plan even if it is not needed. */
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

  /** Remaining short timeouts are not tested: the faults are timed for them, so each would appear to be needed. */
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

  /** Settings with the same name, for example on several clients, are reset together. */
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
