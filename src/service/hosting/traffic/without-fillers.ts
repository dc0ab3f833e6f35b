/**
 * Removes filler records from Fetch responses before a user's client gets them. A trial writes fillers only to use up
 * offsets, so the client sees gaps between offsets, as it would in a compacted topic.
 */
import type { PlanFacts } from '../../../../workloads/contract.ts'
import { removeFillers } from '../../../kafka/protocol/records/filler.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'

interface Fetched {
  readonly responses: readonly { readonly partitions: readonly { readonly records: Uint8Array | null }[] }[]
}

const cleaned = <T extends Fetched>(response: T): T => ({
  ...response,
  responses: response.responses.map(topic => ({
    ...topic,
    partitions: topic.partitions.map(one => ({ ...one, records: one.records && removeFillers(one.records) })),
  })),
})

/** @param hasGaps the run writes fillers even without a condition */
export function withoutFillers({ conditions }: PlanFacts, hasGaps = false): Subscriber {
  // `logStartOffset` deletes its fillers, but they return if a broker crashes before it has stored the new start
  // offset.
  if ((conditions.offsetGaps ?? conditions.logStartOffset) === undefined && !hasGaps) return {}
  return {
    fetch: ({ amendResponse }) => amendResponse(cleaned),
    shareFetch: ({ amendResponse }) => amendResponse(cleaned),
  }
}
