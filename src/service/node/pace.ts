/**
 * Programs may poll with timers of a millisecond or less, each of which starts the next; kafkajs does so for every
 * connection. Virtual time would hardly advance, so such timers come later the longer the chain is, as on a busy
 * machine and, by their specification, in browsers.
 */
import { type Micros, US_PER_MS } from '../../base/time.ts'

/** So many timers of a chain come at once. */
const PROMPT = 5
const LONGEST_US = 50 * US_PER_MS
/** So many immediates of a chain take no time. */
const FREE_IMMEDIATES = 1_000

/** @param polls number of such timers that led to this one, one after another */
export const shortTimer = (polls: number): Micros =>
  Math.min(LONGEST_US, US_PER_MS * 2 ** Math.min(10, Math.max(0, polls - PROMPT)))

export const immediate = (polls: number): Micros => (polls < FREE_IMMEDIATES ? 0 : US_PER_MS)
