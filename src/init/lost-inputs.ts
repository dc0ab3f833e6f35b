/**
 * Tells a service's loss from a mistake in the config that `trial init` has drafted. If equal inputs have results, no
 * change to the input could give a missing result to another one.
 */
import { groupBy } from '../base/group-by.ts'
import { sentRequests } from '../service/requests/sent-requests.ts'
import { withoutIds } from '../service/side-effects.ts'
import type { Draft, Observed, ObservedRecord } from './draft.ts'
import { hasSideEffects } from './progress.ts'

/** Whether the records of this topic differ only in their ids. */
export function hasEqualRecords({ feeds }: Draft, topic: string): boolean {
  const { kinds = [], amounts = [] } = feeds.find(feed => feed.topic === topic)?.records ?? {}
  return kinds.length <= 1 && amounts.length === 0
}

/** Returns the accepted records and requests of a try that have no result, although most equal ones have. */
export function lostInputs(draft: Draft, observed: Observed): readonly ObservedRecord[] {
  const { records, outside, isStuck, failedStatements } = observed
  if (isStuck || failedStatements.length > 0) return []
  const requests = new Map(sentRequests(outside).map(request => [request.id, request]))
  const kindOf = ({ id, topic }: ObservedRecord): string => `${topic} ${withoutIds(requests.get(id)?.body ?? '')}`
  return [...groupBy(records, kindOf).values()].flatMap(equal => {
    const missing = equal.filter(one => !hasSideEffects(one) && !one.isFiltered)
    // A service that finds a constant field of the input already stored rightly handles only the first one.
    const areFew = 2 * missing.length < equal.length
    const isRejected = missing.some(({ sideEffects }) => sideEffects.length > 0)
    return areFew && !isRejected && hasEqualRecords(draft, equal[0]!.topic) ? missing : []
  })
}
