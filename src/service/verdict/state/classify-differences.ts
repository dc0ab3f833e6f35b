/** Sorts the differences that no reference run explains into findings, warnings, exceptions and an unknown verdict. */
import type { StateEvidence } from '../../../../checkers/sinks.ts'
import type { SinkBehaviour } from '../acceptance/allowed-differences.ts'
import type { EntityException, StateResult } from '../comparison.ts'
import type { CachedTopic } from '../trial-references.ts'
import type { MayBeBatched } from './batches.ts'
import { entityExceptionFinder } from './entity-exceptions.ts'
import { entityLimitCheck } from './entity-limits.ts'
import type { RowDifference } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'
import { evidenceOf, shortTopics } from './state-evidence.ts'
import { type ComparedRuns, unknownText, whyUncertain } from './state-uncertainty.ts'

/** The most differences that are reported for one sink. */
const MAX_REPORTED = 20

interface DifferingSink {
  readonly sink: string
  readonly found: readonly RowDifference[]
  readonly behaviour: SinkBehaviour
  readonly mayBeBatch: MayBeBatched | undefined
}

interface Context {
  readonly comparer: SinkComparer
  readonly cachedTopics: readonly CachedTopic[]
  /** The id check has findings, from which any difference may follow. */
  readonly hasFindings: boolean
  readonly warnsOfTimes: boolean
}

export function classifyDifferences(
  all: readonly DifferingSink[],
  given: Omit<ComparedRuns, 'differences'>,
  { comparer, cachedTopics, hasFindings, warnsOfTimes }: Context,
) {
  const [differences, times]: [StateEvidence[], StateEvidence[]] = [[], []]
  const excused = new Map<number, EntityException>()
  const [ofCache] = cachedTopics.flatMap(one => one.unknown ?? [])
  let unknown: StateResult['unknown'] = ofCache === undefined ? undefined : { code: 'batch-unknown', text: ofCache }
  for (const { sink, found, behaviour, mayBeBatch } of all) {
    const runs: ComparedRuns = { ...given, differences: (one, other) => comparer.differences(sink, one, other) }
    const [uncertain, excuseOf, isWithinLimits] = [
      whyUncertain(runs),
      entityExceptionFinder(runs),
      entityLimitCheck(runs),
    ]
    const unexcused = found.filter(difference => {
      const excuse = excuseOf(difference, uncertain(difference))
      if (excuse === undefined || !isWithinLimits(difference, excuse.steps)) return true
      for (const { id } of excuse.steps) excused.set(id, excuse.exception)
      return false
    })
    for (const difference of unexcused.slice(0, MAX_REPORTED)) {
      const evidence = evidenceOf(sink, difference, behaviour, runs)
      const ofBatch = mayBeBatch?.(difference) ? 'batch-unknown' : undefined
      const code = hasFindings ? 'after-finding' : (uncertain(difference) ?? ofBatch)
      if (warnsOfTimes && difference.laterMs !== undefined) times.push(...(code === undefined ? [evidence] : []))
      else if (code === undefined) differences.push({ ...evidence, ...shortTopics(comparer, runs) })
      else unknown ??= { code, text: unknownText(code, evidence, runs.sinks) }
    }
  }
  return { differences, times, excused, unknown }
}
