/**
 * What a valid trial has relied on without being able to test it, because the trial only models the other system. A
 * guarantee that a server gives with its default settings, such as a durable commit of PostgreSQL, is not listed.
 */
import { groupBy } from '../src/base/group-by.ts'

/** Each text follows the name of the system. */
const ASSUMPTIONS = {
  'idempotency-key': 'honours idempotency keys',
  'idempotent-method': 'keeps only the last PUT or DELETE of a URL',
  'failed-call': 'applies no call that it answers with a 5xx',
  'discarded-copies': 'has consumers that discard copies',
  'synced-writes': 'syncs every write (`appendfsync always`)',
  'no-rollback': 'rolls back no write that lacks a majority',
  'current-secondaries': 'has no secondary that lags',
} as const

export const ASSUMPTION_CODES = Object.keys(ASSUMPTIONS) as readonly (keyof typeof ASSUMPTIONS)[]

export interface Assumption {
  readonly code: keyof typeof ASSUMPTIONS
  /** The system: `host pay.example`, `topic bills` or `Redis`. */
  readonly subject: string
}

/** Each assumption once. The result does not depend on the order in which trials end. */
export const mergeAssumptions = (...lists: readonly (readonly Assumption[] | undefined)[]): Assumption[] =>
  [
    ...groupBy(
      lists.flatMap((list = []) => list),
      ({ code, subject }) => `${code} ${subject}`,
    ),
  ]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, [first]]) => first!)

export const assumptionsIn = (results: readonly { readonly assumptions?: readonly Assumption[] }[]): Assumption[] =>
  mergeAssumptions(...results.map(({ assumptions }) => assumptions))

export const assumptionText = ({ code, subject }: Assumption): string => `${subject} ${ASSUMPTIONS[code]}`

/** One text for all, or none if there are none. */
export const assumedTexts = (assumptions: readonly Assumption[] = []): string[] =>
  assumptions.length === 0 ? [] : [assumptions.map(assumptionText).join('; ')]
