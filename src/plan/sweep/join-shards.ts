/** Joins the parts of a sweep of real processes that several shards have run, each from a baseline of its own. */
import type { Sweep } from './sweep.ts'

export function joinShards(shards: readonly Sweep[]): Sweep {
  const union = (listOf: (shard: Sweep) => readonly string[] | undefined): readonly string[] => [
    ...new Set(shards.flatMap(shard => listOf(shard) ?? [])),
  ]
  const tried = shards.flatMap(shard => shard.tried)
  const untried = union(shard => shard.untried).filter(name => !tried.some(({ round }) => round === name))
  const isCovered = uncoveredBy(shards).length === 0
  const limitedBy = untried.length === 0 ? undefined : isCovered ? 'rounds' : 'shard'
  const cutShort = shards.find(({ isComplete }) => !isComplete)?.cutShort ?? limitedBy
  const { cutShort: _, ...first } = shards.find(({ stall }) => stall !== undefined) ?? shards[0]!
  const isSpared = (program: string): boolean => shards.every(one => one.programsWithoutFaults?.includes(program))
  return {
    ...first,
    moments: union(shard => shard.moments),
    planned: shards.reduce((sum, { planned }) => sum + planned, 0),
    tried,
    isComplete: isCovered && shards.every(({ isComplete }) => isComplete),
    untried,
    requiredOfShards: union(shard => shard.requiredOfShards),
    ...(first.programsWithoutFaults && { programsWithoutFaults: first.programsWithoutFaults.filter(isSpared) }),
    ...(cutShort && { cutShort }),
  }
}

/** The faults that the baseline of any shard requires, and that no shard has tried. */
export function uncoveredBy(shards: readonly Sweep[]): readonly string[] {
  const tried = new Set(shards.flatMap(shard => shard.tried.map(({ round }) => round)))
  return [...new Set(shards.flatMap(({ requiredOfShards = [] }) => requiredOfShards))].filter(name => !tried.has(name))
}
