/**
 * Follows requests by the UUIDs that a service makes for them. Many APIs keep what the caller sent in a row, and send a
 * record that only names that row.
 */
import { GeneratedIds } from '../../base/generated-ids.ts'
import { idsIn, isStored, type Trace } from '../traces.ts'

/**
 * Adds the id of a request to the records that have none, but a UUID that is only in the rows of that request.
 * @param isSystem the programs that read these records know only the UUID, so their rows and calls get the id, too
 */
export function withGeneratedIds(
  traces: readonly Trace[],
  requests: ReadonlySet<number>,
  isSystem = false,
): readonly Trace[] {
  if (requests.size === 0) return traces
  const generated = new GeneratedIds()
  /** Sinks whose entries are known by their own ids: others there are of another kind. */
  const named = new Set<string>()
  for (const { place, text } of traces) {
    const own = [...idsIn(text)].filter(id => requests.has(id))
    if (own.length > 0) named.add(place)
    // A record or call for several requests does not show which UUID is whose.
    if (isStored(place) || (isSystem && own.length === 1)) generated.learn(text, own)
  }
  const followed = traces.map(trace => {
    const isOpen = !named.has(trace.place) && (isSystem || trace.place.startsWith('topic '))
    const own = isOpen ? generated.idsIn(trace.text) : []
    return own.length === 0 ? trace : { ...trace, text: `${own} in ${trace.text}` }
  })
  // Each program may make a UUID of its own, and hand on only that.
  const hasMore = isSystem && followed.some((trace, at) => trace !== traces[at])
  return hasMore ? withGeneratedIds(followed, requests, true) : followed
}
