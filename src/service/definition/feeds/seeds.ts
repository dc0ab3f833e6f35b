/**
 * Collects the seed of a trial: the SQL and rows with which its databases begin. They come from `seed` of the service,
 * and from `seed` of each feed or request for every id in the plan.
 */
import { TrialError } from '../../../base/trial-error.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { ServiceDefinition } from '../definition.ts'
import { routeNames } from '../../hosting/requests/http-messages.ts'
import { type StoreName, storesOf } from '../stores.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { Seed, SeedRow } from './definition.ts'
import { usesDefaultCheck } from '../resolve-service.ts'
import type { FieldValue } from './samples/sample-fields.ts'

/** SQL, or one row. `source` names the field of the definition, for error messages. */
export type SeedStep = { readonly source: string } & (
  | { readonly sql: string }
  | { readonly table: string; readonly row: SeedRow }
)

/** The first id for `decoys`. It is far above the ids of sends. */
const FIRST_DECOY = 1_987_000

export interface Seeds {
  /** For PostgreSQL and SQLite. */
  readonly steps: readonly SeedStep[]
  readonly ofStores: { readonly [Name in StoreName]?: readonly SeedStep[] }
  /** Ids that have rows, but no record. What happens to these rows does not show that a record was handled. */
  readonly decoys: ReadonlySet<number>
  /** All ids that have seeded rows, including the decoys. */
  readonly ids: ReadonlySet<number>
}

/** What the trial has done to a record or request of the definition. */
export interface StepOrigin {
  /** The step belongs to an input variant, so production may never send it. */
  readonly isVaried?: true
  /** The number that the step has in common with the other steps of its entity. */
  readonly entity?: number
  /** That number has replaced the step's id in all fields, so no side effect can have the id. */
  readonly isUnnamed?: true
  /** The further numbers of its entity, if the samples share several values in one field. */
  readonly otherNumbers?: readonly number[]
  /** The position of its sample in the file. */
  readonly sample?: number | undefined
  /** For a step of `entities`, the id of the step before it. */
  readonly follows?: number
}

export interface SeededDefinition extends ServiceDefinition {
  /** @param source the topic or route */
  originOf?(source: string, id: number): StepOrigin | undefined
  /** Returns the rows that the records of a plan share. Only the definition of an input variant has this. */
  seedsOfEntities?(plan: readonly PlanOperation[]): readonly Seed[]
  /**
   * Whether the injection points of this record or request trigger no fault. Only the mixed input
   * (variants/mixed-input.ts) has this, so that an experiment's fault hits a step of an entity after the long-lived
   * entities have begun.
   * @param source the topic or route
   */
  isSpared?(source: string, id: number): boolean
  /** Returns the entity of a request that must wait for that entity's previous response. Only for the mixed input. */
  orderedEntityOf?(source: string, id: number): number | undefined
  /** Changes a field of the step with this id. Only the variant `sequences` has this. */
  inventedValue?(topic: string, path: string, field: FieldValue, id: number): FieldValue
}

const stepsOf = (seed: Seed, source: string): readonly SeedStep[] =>
  typeof seed === 'string'
    ? [{ source, sql: seed }]
    : Object.entries(seed).flatMap(([table, rows]) => [rows].flat().map(row => ({ source, table, row })))

export const inputOf = (operation: PlanOperation): string | undefined =>
  operation.f === 'send' ? operation.topic : operation.f === 'request' ? operation.route : undefined

/** @returns undefined if the definition has no seed */
export function seedsOf(
  definition: SeededDefinition,
  plan: readonly PlanOperation[],
  ofSamples: readonly Seed[] = [],
): Seeds | undefined {
  const { seed, feeds, requests = [] } = definition
  const inputs = [...feeds, ...routeNames(requests).map((name, at) => ({ name, seed: requests[at]!.seed }))]
  if (seed === undefined && inputs.every(feed => feed.seed === undefined)) return undefined
  const steps = [seed ?? {}, ...(definition.seedsOfEntities?.(plan) ?? []), ...ofSamples].flatMap(one =>
    stepsOf(one, '`seed`'),
  )
  const ids = new Set<number>()
  const decoys = new Set<number>()
  for (const [index, { name, seed: rowsOf }] of inputs.entries()) {
    if (rowsOf === undefined) continue
    const own = plan.flatMap(one => (inputOf(one) === name ? [FIRST_ID + one.id] : []))
    // Only the default check needs a decoy.
    if (usesDefaultCheck(definition)) decoys.add((own[own.length] = FIRST_DECOY + index))
    for (const id of own) {
      ids.add(id)
      steps.push(...stepsOf(rowsOf(id), `the seed of ${index < feeds.length ? 'topic' : 'request'} '${name}'`))
    }
  }
  return { ...byDatabase(definition, steps), decoys, ids }
}

/** A table or a text may begin with its store: `redis:user:7`. Others go to the service's main database. */
function byDatabase(definition: ServiceDefinition, all: readonly SeedStep[]): Pick<Seeds, 'steps' | 'ofStores'> {
  const stores = storesOf(definition)
  const main = definition.postgres !== undefined || typeof definition.sqlite === 'object' ? undefined : stores[0]
  const steps: SeedStep[] = []
  const ofStores: { [Name in StoreName]?: SeedStep[] } = {}
  for (const step of all) {
    const text = 'sql' in step ? step.sql : step.table
    const named = stores.find(name => text.startsWith(`${name}:`))
    const store = named ?? main
    const rest = named === undefined ? text : text.slice(named.length + 1)
    if (store === undefined) steps.push(step)
    else (ofStores[store] ??= []).push('sql' in step ? { ...step, sql: rest } : { ...step, table: rest })
  }
  return { steps, ofStores }
}

/** `billing.Invoice` -> `"billing"."Invoice"` */
export const quotedTable = (table: string): string =>
  table.includes('"') ? table : table.replace(/[^.]+/g, name => `"${name}"`)

export const columnsOf = (row: SeedRow): readonly string[] => Object.keys(row).filter(name => row[name] !== undefined)

export const refusedSeed = (database: string, { source }: SeedStep, message: string): TrialError =>
  new TrialError(
    'config',
    `${database} refused ${source}: ${message}`,
    'tables are filled in the given order; rows that all records share belong in `seed` of the service',
  )
