/**
 * Buggify (FoundationDB): sites in the simulated cluster and clients that force a legal but rare choice. Events that
 * take years in a loaded production cluster then happen within seconds. A plan enables sites. A correct build must pass
 * with all of them enabled. Rare choices that are plain configuration (tiny segments, blocks of three producer ids) are
 * drawn as configuration instead.
 */
import { INTERMITTENT_SITE_IDS, INTERMITTENT_SITES, type IntermittentSite } from './intermittent-sites.ts'

export interface Site {
  readonly id: string
  readonly describes: string
  /** An addition draws the site (src/plan/scenarios). Any other new site changes what every seed draws. */
  readonly isDrawnApart?: boolean
}

const sites = [
  {
    id: 'short-fetch',
    describes: 'a broker returns only one batch to every fourth fetch, and a controller to every second fetch',
  },
  { id: 'early-fetch-answer', describes: 'a fetch that waits for data often returns almost at once, without records' },
  { id: 'slow-publisher', describes: 'a broker often takes up to 200 ms to apply committed metadata' },
  { id: 'index-every-batch', describes: 'every batch gets an entry in the offset and time indexes' },
  {
    id: 'stalled-threads',
    describes:
      'when the scheduler interrupts a task, the interruption lasts up to ten times as long: longer than a message takes',
  },
  { id: 'few-epochs', describes: 'producer epochs end at 6 instead of 32 767, so producers need new producer ids' },
  {
    id: 'cached-controller',
    describes: 'a server sends to the controller that it knows until a request is disconnected or gets NOT_CONTROLLER',
    isDrawnApart: true,
  },
  {
    id: 'small-limits',
    describes: 'limits of servers that a trial would never reach are small: buffers, sizes of responses, long waits',
    isDrawnApart: true,
  },
] as const satisfies readonly Site[]

export type BuggifySite = (typeof sites)[number]['id'] | IntermittentSite
export const BUGGIFY_SITES: readonly Site[] = [
  ...sites,
  ...INTERMITTENT_SITE_IDS.map(id => ({ id, describes: INTERMITTENT_SITES[id].describes, isDrawnApart: true })),
]
export type Buggify = ReadonlySet<BuggifySite>
export const NO_BUGGIFY: Buggify = new Set()
