/**
 * Measures in the baseline (the run without faults) how long a service takes for one input record or request, and how
 * many records a fetch returns. The condition `backlog` derives its size from these numbers.
 */
import { US_PER_MS } from '../../../base/time.ts'
import type { SurveyedPoints } from '../../../config/injection-point.ts'
import { timingOf } from '../../verdict/baseline/reference-runs.ts'
import type { RunObservation } from '../../verdict/observation/observation.ts'

export function loadOf(baseline: RunObservation): NonNullable<SurveyedPoints['load']> {
  const { steps, fetchBytes = Number.MAX_SAFE_INTEGER } = baseline
  const sizes = steps.flatMap(({ record }) => record?.value?.length ?? [])
  const meanBytes = sizes.reduce((sum, size) => sum + size, 0) / sizes.length || 1
  return {
    steps: Math.max(1, steps.length),
    stepMs: timingOf(baseline).stepUs / US_PER_MS,
    recordsPerFetch: Math.ceil(fetchBytes / meanBytes),
  }
}
