/**
 * Faults as data: when one fires, what it does, and how long it lasts. Plans hold these; the nemesis (`nemesis.ts`)
 * carries them out and heals them; `describe-fault.ts` puts them into words. Each kind is defined in `faults/`; this
 * file derives the types, checks and lists of all kinds from these definitions.
 */
import * as z from 'zod/mini'
import { count } from '../base/schema.ts'
import {
  type ActionFor,
  CLUSTER_FAMILIES,
  type Cost,
  FAMILIES,
  type FaultDefinition,
  type FaultFamily,
  type FieldSchemas,
} from './faults/define-fault.ts'
import { FAULTS } from './faults/index.ts'
import { targetSchema, type Target } from './target.ts'
import { occurrenceSchema, triggerSchema, type Occurrence, type Trigger, type TriggerEvent } from './trigger.ts'

export { CLUSTER_FAMILIES, type FaultFamily, SERVICE_FAMILIES, UNTIL_HEALED } from './faults/define-fault.ts'

export type { StallPoint } from '../simulator/api/pause-points.ts'
export type { QuotaName } from './ports.ts'
export type { Role, Target } from './target.ts'
export type { Occurrence, Trigger, TriggerEvent } from './trigger.ts'

type ActionOfDefinition<D> = D extends FaultDefinition<infer K, infer F> ? ActionFor<K, F> : never

/** What a fault does: its kind, and the fields that the definition of the kind names. */
export type FaultAction = ActionOfDefinition<(typeof FAULTS)[number]>
export type FaultKind = FaultAction['kind']
export type ActionOf<K extends FaultKind> = Extract<FaultAction, { readonly kind: K }>

export interface Fault {
  readonly id: number
  readonly when: Trigger
  readonly action: FaultAction
  /**
   * An event that ends the fault early. Occurrences count from the time at which the fault fires, or with `since`
   * from the time of that later fault.
   */
  readonly until?: Occurrence
  /**
   * Not healed, not even at the end: the remaining servers must suffice. If no replica of a partition is left to elect,
   * its replicas return after all (`Nemesis#completeCore`). Plans use this for a crash, a restart (which is then only a
   * shutdown) or a network partition.
   */
  readonly permanent?: boolean
  /**
   * The fault does nothing, but faults that refer to it by `since` still wait until it would fire. Shrinking sets
   * this if only the time of the fault matters.
   */
  readonly isMoment?: boolean
  /** Lasts for half of the duration of its action. Set by shrinking. */
  readonly isHalved?: boolean
  /** It repeats the fault of an experiment, which counts as injected even if its point does not come again. */
  readonly isRepetition?: boolean
}

/** Definitions by kind. The map cannot express which type of action belongs to which kind. */
const DEFINITIONS = new Map<string, FaultDefinition<string, FieldSchemas>>(
  FAULTS.map(definition => [definition.kind, definition as unknown as FaultDefinition<string, FieldSchemas>]),
)

export function definitionOf(kind: FaultKind): FaultDefinition<FaultKind, FieldSchemas> {
  return DEFINITIONS.get(kind) as FaultDefinition<FaultKind, FieldSchemas>
}

function kindsByFamily(): Readonly<Record<FaultFamily, readonly FaultKind[]>> {
  const kinds = Object.fromEntries(FAMILIES.map(name => [name, [] as FaultKind[]])) as Record<FaultFamily, FaultKind[]>
  for (const { family, kind } of FAULTS) kinds[family].push(kind)
  return kinds
}

/** Kinds by family, for `--faults`. */
export const FAULT_FAMILIES = kindsByFamily()
export const FAULT_KINDS: readonly FaultKind[] = Object.values(FAULT_FAMILIES).flat()
/** The kinds that need no user's service. */
export const CLUSTER_KINDS: readonly FaultKind[] = CLUSTER_FAMILIES.flatMap(family => FAULT_FAMILIES[family])

const ACTIONS = FAULT_KINDS.map(kind => z.object({ kind: z.literal(kind), ...definitionOf(kind).fields }))
export const actionSchema = z.discriminatedUnion('kind', [ACTIONS[0]!, ...ACTIONS.slice(1)])

export const faultSchema = z.object({
  id: count,
  when: triggerSchema,
  action: actionSchema,
  until: z.optional(occurrenceSchema),
  permanent: z.optional(z.boolean()),
  isMoment: z.optional(z.boolean()),
  isRepetition: z.optional(z.boolean()),
  isHalved: z.optional(z.boolean()),
})

/** Kinds that are over as soon as they have happened: there is nothing to heal. */
export const MOMENTARY_KINDS: ReadonlySet<FaultKind> = new Set(
  FAULTS.filter(({ fields }) => !('durationUs' in fields)).map(({ kind }) => kind),
)

/** The same action, aimed at other targets. */
export function retarget(action: FaultAction, change: (target: Target) => Target): FaultAction {
  const { fields } = definitionOf(action.kind)
  const changed = Object.entries(action).map(([name, value]) => [
    name,
    fields[name] === targetSchema ? change(value) : value,
  ])
  return Object.fromEntries(changed) as FaultAction
}

/** The hosts or roles that an action aims at. */
export function targetsOf(action: FaultAction): readonly Target[] {
  const targets: Target[] = []
  retarget(action, target => {
    targets.push(target)
    return target
  })
  return targets
}

/** Whether a fault acts only on the processes or clocks of its hosts, unlike one of the network or of a dependency. */
export const staysOnItsHosts = (kind: string): boolean =>
  ['crash', 'clock', 'deploy'].includes(DEFINITIONS.get(kind)?.family ?? '')

/** Data loss and crashes that an action may cause. */
export function costOf(action: FaultAction): Cost {
  return definitionOf(action.kind).cost(action)
}

/** Does the action make a machine lose written data? */
export function losesData(action: FaultAction): boolean {
  return costOf(action).losesData
}

/** How many of `brokers` may the action stop without a controlled shutdown, as the controller sees it (KIP-966)? */
export function uncleanStops(action: FaultAction, brokers: number): number {
  return { none: 0, one: 1, all: brokers }[costOf(action).uncleanStops]
}

/** The events that the fault waits for, to fire or to end. */
export function eventsOf({ when, until }: Fault): readonly TriggerEvent[] {
  return [...('at' in when ? [] : [when.on]), ...(until === undefined ? [] : [until.on])]
}

/** The action, with its actual duration. */
export function actionOf({ action, isHalved }: Fault): FaultAction {
  if (isHalved !== true || !('durationUs' in action)) return action
  return { ...action, durationUs: Math.ceil(action.durationUs / 2) }
}
