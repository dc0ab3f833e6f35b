/**
 * Sorts the differences between a trial's final state and its reference runs, after all harmless explanations have been
 * tried. Each becomes a finding, an exemption for an entity, or a reason for an unknown verdict.
 */
import type { StateEvidence } from '../../../../checkers/sinks.ts'
import type { SinkBehaviour } from '../acceptance/allowed-differences.ts'
import type { EntityExemption, StateResult } from '../comparison.ts'
import type { CachedTopic } from '../trial-references.ts'
import type { MayBeBatched } from './batches.ts'
import { entityExemptionFinder } from './entity-exemptions.ts'
import { entityLimitCheck } from './entity-limits.ts'
import type { RowDifference } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'
import { evidenceOf, shortTopicsEvidence } from './state-evidence.ts'
import { type ComparedRuns, unknownText, whyUncertain } from './state-uncertainty.ts'

/** At most this many differences are reported for one sink, unless expected failures could hide the rest. */
const MAX_REPORTED = 20

interface DifferingSink {
  readonly sink: string
  readonly rowDifferences: readonly RowDifference[]
  readonly behaviour: SinkBehaviour
  readonly mayBeBatched: MayBeBatched | undefined
  /** The sink is as in a reference run without a failed step, although that step has written it (known-writers.ts). */
  readonly hasDoubtfulExplanation: boolean
}

interface Context {
  readonly comparer: SinkComparer
  readonly cachedTopics: readonly CachedTopic[]
  /** The search for ids (check-ids.ts) has found a loss or a repeat, from which any difference may follow. */
  readonly hasFindings: boolean
}

export function classifyDifferences(
  differingSinks: readonly DifferingSink[],
  referenceRuns: Omit<ComparedRuns, 'differences'>,
  { comparer, cachedTopics, hasFindings }: Context,
) {
  const differences: StateEvidence[] = []
  const excusedSteps = new Map<number, EntityExemption>()
  // A cache, like a batch, makes the output depend on timing. Both therefore share the code `batch-unknown`.
  const [cacheReason] = cachedTopics.flatMap(topic => topic.unknown ?? [])
  let unknown: StateResult['unknown'] =
    cacheReason === undefined ? undefined : { code: 'batch-unknown', text: cacheReason }
  for (const { sink, rowDifferences, behaviour, mayBeBatched, hasDoubtfulExplanation } of differingSinks) {
    const runs: ComparedRuns = { ...referenceRuns, differences: (one, other) => comparer.differences(sink, one, other) }
    const whyUnknown = whyUncertain(runs)
    const exemptionOf = entityExemptionFinder(runs)
    const isWithinLimits = entityLimitCheck(runs)
    const unexcused = rowDifferences.filter(difference => {
      const granted = exemptionOf(difference, whyUnknown(difference))
      if (granted === undefined || !isWithinLimits(difference, granted.steps)) return true
      for (const { id } of granted.steps) excusedSteps.set(id, granted.exemption)
      return false
    })
    for (const difference of unexcused.slice(0, runs.sinks.expectsFailures ? Infinity : MAX_REPORTED)) {
      const evidence = evidenceOf(sink, difference, behaviour, runs)
      const batchCode = mayBeBatched?.(difference) ? 'batch-unknown' : undefined
      const failedStepCode = hasDoubtfulExplanation ? 'indeterminate-step' : undefined
      const code = hasFindings ? 'after-finding' : (whyUnknown(difference) ?? failedStepCode ?? batchCode)
      if (code === undefined) differences.push({ ...evidence, ...shortTopicsEvidence(comparer, runs) })
      else unknown ??= { code, text: unknownText(code, evidence, runs.sinks) }
    }
  }
  return { differences, excusedSteps, unknown }
}
