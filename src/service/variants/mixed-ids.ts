/**
 * The ids of a plan with the mixed input. An id alone tells which step of which entity a record is, so shrinking
 * changes no other record.
 * The steps of the variant `entities` have the ids between the single records and `END_OF_IDS`.
 */
import { FIRST_ID } from '../traces.ts'

const FIRST_STEP = 5_000
/** It is a prime, so that kinds and amounts which take turns by id also take turns within an entity. */
const ENTITIES = 101
export const MAX_STEPS = 49
/** Entities with a lower number last for the whole trial. The others get a few steps at about the same time. */
export const LASTING_ENTITIES = 24
export const SHORT_ENTITIES = ENTITIES - LASTING_ENTITIES
export const SINGLE_IDS = { first: 10_000, end: 11_000 }
export const END_OF_IDS = 12_000

export interface EntityStep {
  readonly entity: number
  /** It counts from 0. */
  readonly step: number
}

/** Returns the id of the operation that sends this step. The ids of an entity rise with its steps. */
export const operationIdOf = ({ entity, step }: EntityStep): number => FIRST_STEP + step * ENTITIES + entity

/** @param id of a record or request */
export function entityStepOf(id: number): EntityStep | undefined {
  const at = id - FIRST_ID - FIRST_STEP
  return at < 0 || at >= MAX_STEPS * ENTITIES ? undefined : { entity: at % ENTITIES, step: Math.floor(at / ENTITIES) }
}

export const isSingle = (id: number): boolean => id - FIRST_ID >= SINGLE_IDS.first && id - FIRST_ID < SINGLE_IDS.end

export const isChained = (id: number): boolean => id - FIRST_ID >= SINGLE_IDS.end && id - FIRST_ID < END_OF_IDS
