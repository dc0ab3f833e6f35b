/**
 * Tells a service's loss from a mistake in the config that `trial init` has drafted. If equal inputs have results, no
 * change to the input could give a missing result to another one.
 */
import { groupBy } from '../base/group-by.ts'
import { sentRequests } from '../service/hosting/requests/sent-requests.ts'
import { withoutIds } from '../service/side-effects.ts'
import type { Draft, Observed, ObservedRecord } from './draft.ts'
import { hasSideEffects } from './progress.ts'

/** Whether the records of this topic differ only in their ids. */
export function hasEqualRecords({ feeds }: Draft, topic: string): boolean {
  const { kinds = [], amounts = [] } = feeds.find(feed => feed.topic === topic)?.records ?? {}
  return kinds.length <= 1 && amounts.length === 0
}

/** Returns the accepted records and requests of a try that have no result, although equal ones have. */
export function lostInputs(draft: Draft, observed: Observed): readonly ObservedRecord[] {
  const { records, runState, isStuck, failedStatements } = observed
  if (isStuck || failedStatements.length > 0) return []
  const requests = new Map(sentRequests(runState).map(request => [request.id, request]))
  // The steps of an entity depend on each other, so they are not alike just because they have one sample.
  const isOfSample = ({ sample, entity }: ObservedRecord): boolean => sample !== undefined && entity === undefined
  const kindOf = (one: ObservedRecord): string =>
    `${one.topic} ${isOfSample(one) && one.sample} ${withoutIds(requests.get(one.id)?.body ?? '')}`
  const isMissing = (one: ObservedRecord): boolean => !hasSideEffects(one) && !one.isFiltered
  const groups = [...groupBy(records, kindOf).values()].filter(equal => {
    const isRejected = equal.some(one => isMissing(one) && one.sideEffects.length > 0)
    const areEqual = isOfSample(equal[0]!) || hasEqualRecords(draft, equal[0]!.topic)
    return areEqual && !isRejected && equal.some(hasSideEffects)
  })
  // A service that finds a constant field of the input already stored rightly handles only the first one.
  const showsLoss = (equal: readonly ObservedRecord[]): boolean => {
    const missing = equal.filter(isMissing)
    const isOvertaken = equal.some(later => hasSideEffects(later) && missing.some(({ id }) => id < later.id))
    return missing.length > 0 && (2 * missing.length < equal.length || (isOvertaken && observed.process === undefined))
  }
  const lossy = new Set(groups.filter(showsLoss).map(([first]) => first!.topic))
  return groups.flat().filter(one => isMissing(one) && lossy.has(one.topic))
}
