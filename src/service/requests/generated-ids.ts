/**
 * Follows requests by the UUIDs that a service makes for them. Many APIs keep what the caller sent in a row, and send a
 * record that only names that row.
 */
import { idsIn, isStored, type Trace } from '../traces.ts'

const UUIDS = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi

/** Adds the id of a request to the records that have none, but a UUID that is only in the rows of that request. */
export function withGeneratedIds(traces: readonly Trace[], requests: ReadonlySet<number>): readonly Trace[] {
  if (requests.size === 0) return traces
  const ids = new Map(traces.map(trace => [trace, [...idsIn(trace.text)].filter(id => requests.has(id))]))
  const owners = new Map<string, Set<number>>()
  /** Topics whose records are known by their own ids: others there are of another kind. */
  const named = new Set<string>()
  for (const [{ place, text }, own] of ids) {
    if (own.length > 0) named.add(place)
    if (!isStored(place)) continue
    for (const uuid of text.match(UUIDS) ?? []) owners.set(uuid, new Set([...(owners.get(uuid) ?? []), ...own]))
  }
  return traces.map(trace => {
    if (!trace.place.startsWith('topic ') || named.has(trace.place)) return trace
    const own = (trace.text.match(UUIDS) ?? []).flatMap(uuid =>
      owners.get(uuid)?.size === 1 ? [...owners.get(uuid)!] : [],
    )
    return own.length === 0 ? trace : { ...trace, text: `${[...new Set(own)]} in ${trace.text}` }
  })
}
