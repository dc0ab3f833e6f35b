/**
 * A kind of fault is one definition: its fields, its words, how it is drawn, what it does to the world and what it
 * costs. Whatever else needs to know the kinds (types, `--faults`, `trial list faults`, the check of plan files,
 * schedules) is derived from the list of definitions in `index.ts`. A new kind is a new file here and a line in that
 * list.
 */
import type { Arbitrary } from 'fast-check'
import type * as z from 'zod/mini'
import type { Schema } from '../../base/schema.ts'
import type { Micros } from '../../base/time.ts'
import type { FieldSources } from '../draw-fields.ts'
import type { Capability } from '../ports.ts'
import type { Target } from '../target.ts'
import type { FaultOutcome, InjectionContext } from './injection.ts'

/** Groups of kinds, for `--faults`. What a seed draws depends on the order: add at the end only. */
export const CLUSTER_FAMILIES = [
  'partition',
  'network',
  'crash',
  'disk',
  'clock',
  'membership',
  'rolling',
  'config',
] as const
/** Only plans of users' services have these. Their kinds are drawn `apart`, so other plans do not depend on them. */
export const SERVICE_FAMILIES = ['deploy', 'dependency'] as const
export const FAMILIES = [...CLUSTER_FAMILIES, ...SERVICE_FAMILIES] as const
export type FaultFamily = (typeof FAMILIES)[number]

/** The fields of an action beside its kind, each with its schema. */
export type FieldSchemas = Readonly<Record<string, Schema>>

type OptionalNames<F extends FieldSchemas> = {
  [N in keyof F]: undefined extends z.infer<F[N]> ? N : never
}[keyof F]

/** An action of a plan, as its definition describes it. */
export type ActionFor<K extends string, F extends FieldSchemas> = Flat<
  { readonly kind: K } & { readonly [N in Exclude<keyof F, OptionalNames<F>>]: z.infer<F[N]> } & {
    readonly [N in OptionalNames<F>]?: Exclude<z.infer<F[N]>, undefined>
  }
>
/** The same type as a single object type: editors and compiler errors then list its fields, not an intersection. */
type Flat<T> = { [N in keyof T]: T[N] }

/** A generator for each field of an action. */
type DrawnFields<F extends FieldSchemas> = {
  readonly [N in Exclude<keyof F, OptionalNames<F>>]: Arbitrary<z.infer<F[N]>>
} & { readonly [N in OptionalNames<F>]?: Arbitrary<Exclude<z.infer<F[N]>, undefined>> }

interface Words {
  /** Name of the part that was hit; undefined while the fault is only planned. */
  readonly affected?: string
  /**
   * `affected`, or the target of the plan. May end in `, which had just ...,`, so it must not come before a comma or at
   * the end of the sentence.
   */
  readonly target: string
  /** `the response to ...`: the message of the injection point at which the fault has fired. */
  readonly message?: string | undefined
  /** For actions with several targets. */
  readonly nameOf: (target: Target) => string
  /** `for 2.1 s`, or `permanently`. */
  readonly lasting: string
  /** `and restarts after 2.1 s`, or `and never restarts`. */
  readonly restart: string
}

export interface Cost {
  /** Does a machine lose data that was written to its disk? */
  readonly losesData: boolean
  /** Brokers that may stop without a controlled shutdown. */
  readonly uncleanStops: 'none' | 'one' | 'all'
}

interface Rules<K extends string, F extends FieldSchemas, C extends Capability = Capability> {
  readonly family: FaultFamily
  /** What a backend must be capable of. The fault gets the ports of these capabilities, and no others. */
  readonly needs: readonly C[]
  /** Names the fault, for `trial list faults` and `trial explain`. */
  readonly summary: string
  /** What the fault does, as a clause that follows `at 1.5 s,`. */
  describe(action: ActionFor<K, F>, words: Words): string
  /**
   * `general`: part of the general schedule of faults (src/plan/swarm.ts). `apart`: the cluster must be prepared for
   * the fault, so a file in src/plan/scenarios draws the fault together with the configuration that it needs. A new
   * kind in the general schedule changes what every seed draws.
   */
  readonly schedule: 'general' | 'apart'
  /** How often the kind is drawn, relative to other kinds. */
  readonly weight: number
  /**
   * Draws the fields of an action. Seeds depend on their order, and on how they are drawn. Plans do not use this for
   * kinds that are drawn `apart`.
   */
  draw(sources: FieldSources): DrawnFields<F>
  /** Applies the fault to the world, and returns how to undo it. */
  inject(context: InjectionContext<NoInfer<C>>, action: ActionFor<K, F>): FaultOutcome
  cost(action: ActionFor<K, F>): Cost
}

export interface FaultDefinition<K extends string, F extends FieldSchemas> extends Rules<K, F> {
  readonly kind: K
  readonly fields: F
}

/** The type of the actions follows from the fields. */
export function defineFault<const K extends string, F extends FieldSchemas, C extends Capability>(
  kind: K,
  fields: F,
  rules: Rules<K, F, C>,
): FaultDefinition<K, F> {
  return { kind, fields, ...rules }
}

/** Duration of an action that lasts until it is healed on request, or the session ends. */
export const UNTIL_HEALED: Micros = 2 ** 42

export const HARMLESS: Cost = { losesData: false, uncleanStops: 'none' }
/** A broker stops without a controlled shutdown, but keeps its data. */
export const ONE_CRASH: Cost = { losesData: false, uncleanStops: 'one' }
/** A broker stops without a controlled shutdown and loses data. */
export const ONE_LOSS: Cost = { losesData: true, uncleanStops: 'one' }
