/** How an action is drawn: by the definition of its kind, or with fields that a caller gives. */
import fc, { type Arbitrary } from 'fast-check'
import type { Micros } from '../base/time.ts'
import { type FieldBounds, FieldSources, type Focus } from './draw-fields.ts'
import { type ActionOf, definitionOf, type Fault, type FaultAction, type FaultKind } from './fault.ts'
import type { Role } from './target.ts'

export { type Focus, micros } from './draw-fields.ts'

/** The partitions in which coordinators keep the state of the clients of a trial. */
export interface Coordinators {
  readonly transactions: readonly Focus[]
  readonly groups: readonly Focus[]
}

export const NO_COORDINATORS: Coordinators = { transactions: [], groups: [] }

export interface FaultBounds extends FieldBounds {
  readonly kinds: readonly FaultKind[]
  /** Length of the fault phase. */
  readonly chaosUs: Micros
  readonly minFaults: number
  readonly maxFaults: number
  readonly coordinators: Coordinators
  /** Number of voting controllers. A quorum of one cannot be divided. */
  readonly voters: number
  /** Runs: chains of faults that belong together (draw-runs.ts). */
  readonly runs: {
    /** Least and greatest number of faults in a run. */
    readonly shortest: number
    readonly longest: number
    /** How many of ten groups of faults are runs; the others are single faults. */
    readonly share: number
    readonly mostGroups: number
    /** Do half of the runs follow an attack pattern (attack-patterns.ts)? Runs around a coordinator never do. */
    readonly hasPatterns?: boolean
  }
  /** One of these hosts is stopped permanently; the remaining servers suffice. Empty: none is. */
  readonly expendable: readonly string[]
  /**
   * Hosts that run users' code. That code has to survive crashes, so these hosts get crashes and pauses of their own.
   */
  readonly underTest: readonly string[]
}

/** A fault without its id. */
export type FaultDraft = Omit<Fault, 'id'>

/** `focus`: the partition that roles refer to. `roles`: replaces the usual roles of targets. */
export function drawAction(
  kind: FaultKind,
  bounds: FieldBounds,
  focus?: Focus,
  roles?: readonly Role[],
): Arbitrary<FaultAction> {
  const fields = definitionOf(kind).draw(new FieldSources(bounds, focus, roles))
  return fc.record({ kind: fc.constant(kind), ...fields }) as Arbitrary<FaultAction>
}

/** The fields of an action of a kind. */
export type DrawnAction<K extends FaultKind> = {
  readonly [N in keyof Omit<ActionOf<K>, 'kind'>]: Arbitrary<ActionOf<K>[N]>
}

/** An action of a kind with these fields. */
export function actionWith<K extends FaultKind>(kind: K, fields: DrawnAction<K>): Arbitrary<FaultAction> {
  return fc.record<object>({ kind: fc.constant(kind), ...fields }) as Arbitrary<FaultAction>
}

export function focusOf({ topics }: FieldBounds): Arbitrary<Focus> {
  return fc
    .constantFrom(...topics)
    .chain(({ name, partitions }) =>
      fc.integer({ min: 0, max: partitions - 1 }).map(partition => ({ topic: name, partition })),
    )
}
