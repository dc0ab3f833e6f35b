/**
 * Orders and estimates the runs that a sweep of real processes makes in addition to its experiments: those under
 * conditions (such as a backlog) and those with input variants (changed forms of the input). The runs that can fail the
 * campaign come first. The search for risks, which are violations that do not change the verdict, comes last.
 */
import type { Millis } from '../../../base/time.ts'
import { count, timeSpan } from '../../../base/text/words.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { Scheduler } from '../core/scheduler.ts'
import type { SweepConditions } from './conditions/sweep-conditions.ts'
import type { PlannedSweep } from './planned-sweep.ts'
import type { SweepOptions } from './sweep-options.ts'
import type { SweepVariants } from './variants/sweep-variants.ts'

interface SweepParts {
  readonly conditions: SweepConditions | undefined
  readonly variants: SweepVariants
  /** When the sweep began, by `performance.now`. */
  readonly startedAt: number
}

/** Estimates the rest of a sweep, whose remaining experiments and their checks take `experimentsMs`. */
export function remainingMs(
  { conditions, variants, startedAt }: SweepParts,
  { plan, costs, hasAllSingles }: PlannedSweep,
  scheduler: Scheduler<Experiment>,
  experimentsMs: Millis,
): Millis {
  const ms = experimentsMs + variants.remainingMs(plan, scheduler, costs)
  const conditionsMs = conditions?.remainingMs(performance.now() - startedAt + ms, hasAllSingles) ?? 0
  return Math.max(0, Math.min(ms + conditionsMs, scheduler.deadline - Date.now()))
}

/** Prints the result so far if a search for risks follows, and then makes that search. */
export async function searchForRisks(
  parts: SweepParts,
  planned: PlannedSweep,
  scheduler: Scheduler<Experiment>,
  { onRequiredRunsPassed }: SweepOptions,
): Promise<void> {
  const { isComplete, tried } = planned.coverage()
  const hasPassed = isComplete && scheduler.failures === 0 && scheduler.unknownReason === undefined
  const ms = hasPassed && scheduler.limit === undefined ? remainingMs(parts, planned, scheduler, 0) : 0
  if (ms > 0)
    onRequiredRunsPassed?.(
      `no failure in ${count(tried.length, 'run')}. Looking for risks takes about ${timeSpan(Math.round(ms))} ` +
        'more; --no-risks leaves that out',
    )
  if (hasPassed) await parts.variants.searchForRisks(planned.plan, scheduler)
  await parts.conditions?.searchForRisks(performance.now() - parts.startedAt, isComplete && planned.hasAllSingles)
}
