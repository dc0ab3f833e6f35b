/**
 * A condition is an ordinary situation in production, such as a backlog, that must not change the result of a service.
 * Its definition gives its range of values, its description, the runtimes that support it, and its effect on a plan.
 */
import type { ConditionName, Conditions, ServiceFacts } from '../../config/conditions.ts'
import type { InjectionPoint, SurveyedPoints } from '../../config/injection-point.ts'
import type { Plan } from '../plan.ts'
import type { Unit } from './units.ts'

/** `entry` is a simulated service, `command` a real process, and `client` a library tested by `trial client`. */
export type ConditionRuntime = 'entry' | 'command' | 'client'

/** What a run without faults has shown. Only a simulated service has the counts and the load. */
export interface ConditionBaseline extends Pick<SurveyedPoints, 'load' | 'tokenLifetimesMs'> {
  readonly points: readonly (InjectionPoint & { readonly count?: number })[]
  /** The session timeouts and rebalance timeouts of real processes. */
  readonly groupTimeoutsMs?: readonly number[]
}

export interface Condition {
  readonly name: ConditionName
  /**
   * Every service must tolerate an `always` condition. It must tolerate a `bounded` one up to the bound in its
   * definition, and a `policy` one only if its definition enables it.
   */
  readonly kind: 'always' | 'bounded' | 'policy'
  readonly runtimes: readonly ConditionRuntime[]
  /** The range of values. A condition without a scale is either on or off. */
  readonly scale?: Scale
  /** It stops processes or servers, so a failure under it is not shown to occur without faults. */
  readonly isFault?: true
  /** It would mask these conditions or multiply their cost, so no planned run has it together with one of them. */
  readonly hides?: readonly ConditionName[]
  /** A clause that follows "when", such as `calls take 120 ms`. */
  describe(amount: string): string
  /** Explains why the condition does not apply to the service, such as `it has no database`. */
  whyNot?(service: ServiceFacts): string | undefined
  /**
   * Adds operations, faults and time to a plan just before it runs. The fault-free reference runs also get these
   * operations. An effect that must not reach them is therefore implemented by reading `PlanFacts` at run time.
   */
  apply?(plan: Plan, value: number, service: ServiceFacts): Plan
}

interface Scale {
  readonly unit: Unit
  /** The smallest value that shrinking tries. */
  readonly least: number
  /** The largest value that trials choose by themselves. */
  readonly most: number
  /** Replaces `most` where the baseline shows which value exceeds a limit of the service. */
  mostFor?(baseline: ConditionBaseline, beside?: Conditions): number
  /** Replaces `most` and `mostFor` for the runtimes that run in real time. */
  readonly inRealTime?: { readonly command?: number; readonly client?: number }
  /** The largest bound that a service definition may state. It defaults to `most`. */
  readonly limit?: number
  /** The bound of a service whose definition states none. */
  readonly defaultBound?: number
}
