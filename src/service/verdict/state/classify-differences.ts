/**
 * Sorts the differences between a trial's final state and its reference runs, after all harmless explanations have been
 * tried. Each becomes a finding, a warning about a time, an exception for an entity, or a reason for an unknown
 * verdict.
 */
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

/** At most this many differences are reported for one sink. */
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
  /** A differing time from the clock is only a warning. */
  readonly warnsOfTimes: boolean
}

export function classifyDifferences(
  all: readonly DifferingSink[],
  referenceRuns: Omit<ComparedRuns, 'differences'>,
  { comparer, cachedTopics, hasFindings, warnsOfTimes }: Context,
) {
  const [differences, times]: [StateEvidence[], StateEvidence[]] = [[], []]
  const excused = new Map<number, EntityException>()
  const [cacheReason] = cachedTopics.flatMap(one => one.unknown ?? [])
  let unknown: StateResult['unknown'] =
    cacheReason === undefined ? undefined : { code: 'batch-unknown', text: cacheReason }
  for (const { sink, found, behaviour, mayBeBatch } of all) {
    const runs: ComparedRuns = { ...referenceRuns, differences: (one, other) => comparer.differences(sink, one, other) }
    const [whyUnknown, exceptionOf, isWithinLimits] = [
      whyUncertain(runs),
      entityExceptionFinder(runs),
      entityLimitCheck(runs),
    ]
    const unexcused = found.filter(difference => {
      const granted = exceptionOf(difference, whyUnknown(difference))
      if (granted === undefined || !isWithinLimits(difference, granted.steps)) return true
      for (const { id } of granted.steps) excused.set(id, granted.exception)
      return false
    })
    for (const difference of unexcused.slice(0, MAX_REPORTED)) {
      const evidence = evidenceOf(sink, difference, behaviour, runs)
      const batchCode = mayBeBatch?.(difference) ? 'batch-unknown' : undefined
      const code = hasFindings ? 'after-finding' : (whyUnknown(difference) ?? batchCode)
      const isOnlyWarning = warnsOfTimes && difference.laterMs !== undefined
      if (isOnlyWarning) {
        if (code === undefined) times.push(evidence)
      } else if (code === undefined) differences.push({ ...evidence, ...shortTopics(comparer, runs) })
      else unknown ??= { code, text: unknownText(code, evidence, runs.sinks) }
    }
  }
  return { differences, times, excused, unknown }
}
