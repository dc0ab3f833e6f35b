/**
 * Strings `name-index` that identify partitions in maps. They are cached, because a newly built string must be hashed
 * again and compared character by character for each look-up.
 */
const KEPT_NAMES = 4_096
const KEPT_INDEXES = 1_024
const kept = new Map<string, string[]>()

/** `name` is a topic's name or id. */
export function partitionName(name: string, index: number): string {
  if (!(index >= 0 && index < KEPT_INDEXES)) return `${name}-${index}`
  let names = kept.get(name)
  if (names === undefined) {
    if (kept.size >= KEPT_NAMES) kept.clear()
    names = []
    kept.set(name, names)
  }
  return (names[index] ??= `${name}-${index}`)
}

export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}
