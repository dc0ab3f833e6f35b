/**
 * The functions of a feed choose a sample by the record's id. A model id asks them for one particular sample instead,
 * with the amounts of an ordinary id. It has seven digits too, and is replaced before the record is sent.
 */
import { FIRST_ID } from '../../../side-effects.ts'

const FIRST_MODEL = 2_000_000
/** More than the ids of any trial. */
const IDS_PER_SAMPLE = 21_000
/** With more samples, model ids would reach the numbers of entities. */
export const MAX_MODELS = 250

/** @param index the position among the samples of the feed that are steps of entities */
export const modelId = (index: number, id: number): number =>
  FIRST_MODEL + index * IDS_PER_SAMPLE + ((id - FIRST_ID) % IDS_PER_SAMPLE)

export const isModelId = (id: number): boolean => id >= FIRST_MODEL && id < modelId(MAX_MODELS, FIRST_ID)

export const indexOfModel = (model: number): number => Math.floor((model - FIRST_MODEL) / IDS_PER_SAMPLE)

/** The models of all steps of an entity have the same ordinary id, so their amounts and variants agree. */
export const ordinaryId = (id: number): number =>
  isModelId(id) ? FIRST_ID + ((id - FIRST_MODEL) % IDS_PER_SAMPLE) : id
