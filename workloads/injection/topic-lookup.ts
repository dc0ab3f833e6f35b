/** Translates between the names and the ids of topics. A service may create a topic at any time. */
import type { LogEnd } from '../contract.ts'

export function topicLookup(ends: () => Iterable<LogEnd>) {
  const ids = new Map<string, string>()
  const names = new Map<string, string>()
  const find = (known: ReadonlyMap<string, string>, key: string): string | undefined => {
    for (const { topic, topicId } of known.has(key) ? [] : ends()) {
      ids.set(topic, topicId)
      names.set(topicId, topic)
    }
    return known.get(key)
  }
  return { nameOf: (id: string) => find(names, id), idOf: (name: string) => find(ids, name) }
}
