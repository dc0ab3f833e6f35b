/**
 * Decides the partitions of a history, each with the operations of one key, within one budget of steps. Each partition
 * first gets a small share, so that a hard partition does not hide a violation in another. Partitions without a verdict
 * are then searched again with larger shares.
 */
import { type PartitionVerdict, decidePartition, type Engine } from './decide-partition.ts'
import type { KeyHistory } from './partition.ts'
import type { LinearizabilityResult } from './result.ts'
import type { LinearizabilityLimits } from './search-result.ts'
import type { Transitions } from './transitions.ts'

/** Steps for each partition in the first round. */
const FIRST_SHARE = 20_000
/** Each round repeats the searches with this many times the steps, so the earlier rounds together waste little. */
const GROWTH = 8

export interface Decisions {
  /** By partition; undefined: the time was up before its first turn. */
  readonly decisions: readonly (PartitionVerdict | undefined)[]
  /** Of all searches together; see SearchResult. */
  readonly steps: number
  readonly configurations: number
  /** Null: every partition is decided. `budget` also if a violation made it needless to decide the rest. */
  readonly exhausted: LinearizabilityResult['exhausted']
}

export const NOTHING_DECIDED: Decisions = { decisions: [], steps: 0, configurations: 0, exhausted: null }

export function decideAll(
  partitions: readonly KeyHistory[],
  buildTransitions: () => Transitions,
  engine: Engine,
  { budget, deadline }: LinearizabilityLimits,
): Decisions {
  const decisions = partitions.map((): PartitionVerdict | undefined => undefined)
  let steps = 0
  let configurations = 0
  const answer = (exhausted: Decisions['exhausted']): Decisions => ({ decisions, steps, configurations, exhausted })
  let waiting = [...partitions.keys()]
  let share = partitions.length === 1 ? budget : Math.min(FIRST_SHARE, Math.ceil(budget / partitions.length))
  for (; ; share *= GROWTH) {
    const hard: number[] = []
    for (const place of waiting) {
      if (deadline?.() === true) return answer('time')
      // Every partition gets a first turn, even if no steps are left. Its model may have a monitor: an algorithm that
      // decides without a search, and so without steps.
      if (steps >= budget && decisions[place] !== undefined) return answer('budget')
      const decision = decidePartition(partitions[place]!, buildTransitions, engine, {
        budget: Math.min(share, budget - steps),
        ...(deadline === undefined ? {} : { deadline }),
      })
      decisions[place] = decision
      steps += decision.steps
      configurations += decision.configurations
      if (decision.exhausted === 'time') return answer('time')
      if (decision.verdict === 'unknown') hard.push(place)
    }
    waiting = hard
    if (waiting.length === 0) return answer(null)
    // With the engine `monitor`, more steps do not help.
    if (decisions[waiting[0]!]!.exhausted === 'monitor') return answer('monitor')
    // One wrong partition decides the verdict: the other partitions need no more steps.
    if (steps >= budget || decisions.some(one => one?.verdict === 'invalid')) return answer('budget')
  }
}
