/**
 * The pattern of the ids by which a trial follows its input records and requests. Seven digits that begin with 1 rarely
 * occur in data by coincidence.
 */

/** Also matches within a longer number. */
export const ID_DIGITS = /1\d{6}/
export const RECORD_ID = new RegExp(String.raw`(?<!\d)${ID_DIGITS.source}(?!\d)`)
export const RECORD_IDS = new RegExp(RECORD_ID, 'g')
export const WHOLE_ID = new RegExp(`^${ID_DIGITS.source}$`)
