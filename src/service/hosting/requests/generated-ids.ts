/**
 * Links side effects to HTTP requests through the UUIDs that a service generates, so that the verdict can follow them.
 * Many APIs store what the caller sent in a row, and produce a record that has only that row's UUID, not the request's
 * id.
 */
import { GeneratedIds } from '../../../base/names/generated-ids.ts'
import { idsIn, isStored, type SideEffect } from '../../side-effects.ts'

/**
 * Adds the id of a request to each record that has no id, but has a UUID that occurs only in that request's rows.
 * @param isSystem true if further programs read these records; they know only the UUID, so their rows and calls get the
 * id too
 */
export function withGeneratedIds(
  traces: readonly SideEffect[],
  requests: ReadonlySet<number>,
  isSystem = false,
): readonly SideEffect[] {
  if (requests.size === 0) return traces
  const generated = new GeneratedIds()
  /** The sinks in which some entry has the id of a request. Entries without one are then of another kind. */
  const named = new Set<string>()
  for (const { sink, text } of traces) {
    const own = [...idsIn(text)].filter(id => requests.has(id))
    if (own.length > 0) named.add(sink)
    // A record or call for several requests does not show which UUID is whose.
    if (isStored(sink) || (isSystem && own.length === 1)) generated.learn(text, own)
  }
  const followed = traces.map(trace => {
    const isOpen = !named.has(trace.sink) && (isSystem || trace.sink.startsWith('topic '))
    const own = isOpen ? generated.idsIn(trace.text) : []
    return own.length === 0 ? trace : { ...trace, text: `${own} in ${trace.text}` }
  })
  // Each program may generate a new UUID and pass on only that, so the search repeats.
  const hasMore = isSystem && followed.some((trace, at) => trace !== traces[at])
  return hasMore ? withGeneratedIds(followed, requests, true) : followed
}
