/** A condition is one definition: its values, its words, the runtimes that can do it, and what it does to a plan. */
import type { ConditionName, Conditions, ServiceFacts } from '../../config/conditions.ts'
import type { InjectionPoint, SurveyedPoints } from '../../config/injection-point.ts'
import type { Plan } from '../plan.ts'
import type { Unit } from './units.ts'

/** `client`: a library under `trial client`. */
export type ConditionRuntime = 'entry' | 'command' | 'client'

/** What a run without faults has shown. Only a simulated service has the counts and the load. */
export interface ConditionBaseline extends Pick<SurveyedPoints, 'load'> {
  readonly points: readonly (InjectionPoint & { readonly count?: number })[]
  /** The session timeouts and rebalance timeouts of real processes. */
  readonly groupTimeoutsMs?: readonly number[]
}

export interface Condition {
  readonly name: ConditionName
  /**
   * `always`: every service must survive it. `bounded`: up to the bound that its definition states. `policy`: only if
   * its definition switches it on.
   */
  readonly kind: 'always' | 'bounded' | 'policy'
  readonly runtimes: readonly ConditionRuntime[]
  /** Absent: the condition is on or off. */
  readonly scale?: Scale
  /** It would mask these conditions or multiply their cost, so no planned run has it together with one of them. */
  readonly hides?: readonly ConditionName[]
  /** A clause that follows "when", such as `calls take 120 ms`. */
  describe(amount: string): string
  /** Why the service cannot meet the condition, such as `it has no database`. */
  whyNot?(service: ServiceFacts): string | undefined
  /**
   * Adds operations, faults and time to a plan just before it runs. Reference runs get these operations, but no
   * conditions, so an effect that they must not have reads `CONDITIONS` while the trial runs.
   */
  apply?(plan: Plan, value: number, service: ServiceFacts): Plan
}

interface Scale {
  readonly unit: Unit
  /** Shrinking goes no lower. */
  readonly least: number
  /** The largest value that trials choose by themselves. */
  readonly most: number
  /** Replaces `most` where the baseline shows which value exceeds a limit of the service. */
  mostFor?(baseline: ConditionBaseline, beside?: Conditions): number
  /** Replaces both for a runtime that has no virtual time. */
  readonly inRealTime?: { readonly command?: number; readonly client?: number }
  /** The largest bound that a definition may state. Absent: `most`. */
  readonly limit?: number
  /** The bound that `trial init` writes. */
  readonly suggested?: number
}
