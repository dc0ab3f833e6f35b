/**
 * Learns from the baseline (the run without faults) which sinks must get the id of each step (input record or request).
 * Each sink is required separately, so that a row in a table of processed events does not hide a lost result.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { LocatedStep } from '../observation/locate-steps.ts'

type StepWithResults = Pick<LocatedStep, 'source' | 'kind' | 'results' | 'times'>

/** Each step of `group` must reach `sink`, or one of its alternatives. */
export interface RequiredSink {
  /** A topic or route, or one kind of its steps. */
  readonly group: string
  readonly sink: string
  /** The table, if `sink` is a column of its seeded rows. */
  readonly table?: string | undefined
  /** The sinks that steps of the group reached in the baseline, but never together with `sink`. */
  readonly alternatives: readonly string[]
}

const groupsOf = ({ source, kind }: StepWithResults): readonly string[] =>
  kind === undefined ? [source] : [source, `${source} ${kind}`]

/** A sink that only some steps reach is not required. Steps without any result are ignored here, and reported later. */
export function requiredSinks(baseline: readonly StepWithResults[]): readonly RequiredSink[] {
  const handled = baseline.filter(({ results }) => results.size > 0)
  const members = handled.flatMap(step => groupsOf(step).map(group => ({ group, results: step.results })))
  return [...groupBy(members, ({ group }) => group)].flatMap(([group, steps]) => {
    const effects = new Map(steps.flatMap(({ results }) => [...results]))
    const all = [...effects.keys()].sort()
    return all
      .map(sink => {
        const together = new Set(steps.flatMap(({ results }) => (results.has(sink) ? [...results.keys()] : [])))
        const table = effects.get(sink)![0]?.seeded?.sink
        return { group, sink, table, alternatives: all.filter(other => !together.has(other)) }
      })
      .filter(required => steps.every(({ results }) => isMet(required, sink => results.has(sink))))
  })
}

const isMet = ({ sink, alternatives }: RequiredSink, has: (sink: string) => boolean): boolean =>
  has(sink) || alternatives.some(has)

export function missedSinks(required: readonly RequiredSink[], step: StepWithResults): readonly string[] {
  const has = (sink: string): boolean => (step.results.get(sink)?.length ?? 0) >= (step.times[sink] ?? 1)
  const missed = required.filter(one => groupsOf(step).includes(one.group) && !isMet(one, has))
  return [...new Set(missed.map(({ sink }) => sink))]
}
