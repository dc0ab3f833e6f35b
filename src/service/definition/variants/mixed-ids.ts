/**
 * Assigns the ranges of ids in a plan with the mixed input (see mixed-input.ts). An id alone tells which step of which
 * entity a record is, so removing one record during shrinking changes no other.
 * The ranges are, in order: the steps of entities that share a field, single records, and the steps of the variant
 * `entities`, which end at `END_OF_IDS`.
 */
import { FIRST_ID } from '../../side-effects.ts'

const FIRST_STEP = 5_000
/** The number of entities. It is a prime, so that kinds and amounts which cycle by id also cycle within an entity. */
const ENTITIES = 101
export const MAX_STEPS = 49
/** Entities with a lower number last for the whole trial. The others get a few steps at about the same time. */
export const LASTING_ENTITIES = 24
export const SHORT_ENTITIES = ENTITIES - LASTING_ENTITIES
export const SINGLE_IDS = { first: 10_000, end: 11_000 }
export const END_OF_IDS = 12_000

export interface StepPosition {
  readonly entity: number
  /** The position among the entity's steps, from 0. */
  readonly step: number
}

/** Returns the id of the operation that sends this step. The ids of an entity rise with its steps. */
export const operationIdOf = ({ entity, step }: StepPosition): number => FIRST_STEP + step * ENTITIES + entity

/** @param id the id that the service sees in a record or request */
export function entityStepOf(id: number): StepPosition | undefined {
  const at = id - FIRST_ID - FIRST_STEP
  return at < 0 || at >= MAX_STEPS * ENTITIES ? undefined : { entity: at % ENTITIES, step: Math.floor(at / ENTITIES) }
}

export const isSingle = (id: number): boolean => id - FIRST_ID >= SINGLE_IDS.first && id - FIRST_ID < SINGLE_IDS.end

export const isChained = (id: number): boolean => id - FIRST_ID >= SINGLE_IDS.end && id - FIRST_ID < END_OF_IDS
