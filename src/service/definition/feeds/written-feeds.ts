/** Merges the settings of a topic that a definition lists in both `feeds` and `writes`. */
import type { ResolvedService } from '../resolved-service.ts'

/** `feeds` wins a conflict. A value in `writes` that is not used gets a warning. */
export function mergeWrittenFeeds(given: ResolvedService): {
  definition: ResolvedService
  warnings: readonly string[]
} {
  const warnings: string[] = []
  const usable = (topic: string, written: object, fed: object = {}): object => {
    const ofFeed = new Map(Object.entries(fed))
    const entries = Object.entries(written).filter(([name, value]) => {
      if (value === undefined || value === ofFeed.get(name)) return false
      if (ofFeed.get(name) === undefined) return true
      warnings.push(`${name} of '${topic}' in \`writes\` is not used, because \`feeds\` gives another value`)
      return false
    })
    return Object.fromEntries(entries)
  }
  const feeds = given.feeds.map(fed => {
    const { partitions, replicationFactor, configs } = given.writes.find(({ name }) => name === fed.name) ?? {}
    return {
      ...fed,
      ...usable(fed.name, { partitions, replicationFactor }, fed),
      ...(configs && { configs: { ...fed.configs, ...usable(fed.name, configs, fed.configs) } }),
    }
  })
  return { definition: { ...given, feeds }, warnings }
}
