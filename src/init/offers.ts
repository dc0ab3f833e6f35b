/**
 * Chooses the optional settings ("offers") that `trial init` writes into the config as commented-out lines, and names
 * in its output. They are off by default, because only the user knows what the service promises.
 */
import type { Draft, Offer } from './draft.ts'

/** Each function returns the offers that fit a draft. Learners put offers that depend on a run into `Draft.offers`. */
const OFFERINGS: readonly ((draft: Draft) => readonly Offer[])[] = [
  ({ offers = [] }) => offers,
  ofFeeds,
  () => [
    {
      field: 'allowed',
      code: "['handled-twice']",
      does: 'hides all duplicates: only if a repeated row, record or call does no harm',
    },
  ],
]

/** A service with a `command` gets only these offers. The other offers need the simulation. */
const COMMAND_OFFERS = ['ordered', 'allowed']

function ofFeeds({ feeds, command }: Draft): readonly Offer[] {
  if (feeds.length === 0) return []
  // A key that is made from the id differs in each record.
  const repeatsKeys = feeds.some(({ fields }) => !fields['key']?.startsWith('id =>'))
  return [
    // The trials of a simulated service check the order by themselves, and report a risk.
    ...(repeatsKeys && command !== undefined
      ? [{ field: 'ordered', code: 'true', does: 'the records of a key must take effect in order' }]
      : []),
    { field: 'limits', code: '{ waitMs: 20_000, crashes: 0 }', does: 'a stall or a crash without any fault fails' },
    { field: 'instances', code: '1', does: 'no second instance takes over from one that has stalled, and hides that' },
  ]
}

/** Returns at most one offer for each field that the draft has not set. */
export function offersOf(draft: Draft): readonly Offer[] {
  const all = OFFERINGS.flatMap(offering => offering(draft)).filter(
    ({ field }) => draft.command === undefined || COMMAND_OFFERS.includes(field),
  )
  return all.filter(
    ({ field }, index) => !(field in draft.fields) && all.findIndex(one => one.field === field) === index,
  )
}

export const offerComments = (draft: Draft): readonly string[] =>
  offersOf(draft).map(({ field, code, does }) => `// ${field}: ${code}, // ${does}`)
