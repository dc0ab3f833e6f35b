/**
 * The part of a plan for the `nemesis` of a user's workload. The function decides its faults while the trial runs, so a
 * plan only says which of them are injected.
 */
import { type Micros, US_PER_MS } from '../base/time.ts'
import { CLUSTER_FAMILIES, type FaultFamily } from '../nemesis/fault.ts'

export interface NemesisPlan {
  /** Faults of other families are skipped. */
  readonly families: readonly FaultFamily[]
  /** The actual duration of one millisecond of the nemesis's `sleep`. It is longer on real brokers. */
  readonly millisecondUs: Micros
  /** If set, only the faults with these ids are injected. Shrinking removes ids from this list. */
  readonly only?: readonly number[]
}

/** The faults of the nemesis function are numbered in call order from this id, above those of `Plan.faults`. */
export const FIRST_NEMESIS_ID = 10_000

export const isOfNemesis = ({ id }: { readonly id: number }): boolean => id >= FIRST_NEMESIS_ID

export const describeNemesisFault = (id: number): string => `fault ${id - FIRST_NEMESIS_ID + 1} of the nemesis`

/** Undefined for a run without faults. */
export function nemesisPlanFor(allowed: readonly FaultFamily[]): NemesisPlan | undefined {
  const families = CLUSTER_FAMILIES.filter(family => allowed.includes(family))
  return families.length === 0 ? undefined : { families, millisecondUs: US_PER_MS }
}

/** Lists the faults that the function has injected, so that shrinking can remove each. The run stays the same. */
export function withListedFaults<P extends { readonly nemesis?: NemesisPlan }>(
  plan: P,
  fired: readonly { readonly id: number }[],
): P {
  if (plan.nemesis === undefined) return plan
  return { ...plan, nemesis: { ...plan.nemesis, only: fired.filter(isOfNemesis).map(({ id }) => id) } }
}
