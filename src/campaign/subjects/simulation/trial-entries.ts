/**
 * Finds the entries of `expectedFailures` with which a failing trial passes. A trial ends at its first failing run, so
 * it runs again here, and goes on as it will with these entries: to its other inputs, probes and error paths.
 */
import { RunList } from '../../../plan/conditions/run-list.ts'
import type { Plan } from '../../../plan/plan.ts'
import type { MarkCounts } from '../../../trial/coverage/coverage.ts'
import { neededMarks } from '../../../trial/expected/expected-marks.ts'
import { marksOfFailedSearch, NeededEntries } from '../../../trial/expected/needed-entries.ts'
import { runInputs } from './experiment-inputs.ts'
import type { Scheduled } from './scheduled-run.ts'
import { type InvalidOutcome, isOfService, type Runner, type TrialContext } from './trial-context.ts'
import { TrialProbes } from './trial-probes.ts'
import { TrialStages } from './trial-stages.ts'

const ENDED_EARLY = neededMarks([], ['the campaign has ended before the entries of all failing trials were found'])

export async function entriesOfTrial(
  { run, failure }: InvalidOutcome,
  scheduled: Scheduled,
  context: TrialContext,
  mustEnd: () => boolean,
): Promise<MarkCounts> {
  const { workload, checkOptions } = context
  const needed = NeededEntries.of(workload, run.plan, checkOptions)
  if (needed === undefined || failure.finding.isClusterBug === true || failure.finding.status !== 'bad') return {}
  if (mustEnd()) return ENDED_EARLY
  try {
    // The next campaign replays the shrunk plan first. It also shows the cause most clearly.
    await needed.accept(failure.plan)
    await needed.accept(run.plan)
    // The probes run with the entries that were known before them, and end at their first failure.
    for (let known = -1; known < needed.count && !mustEnd();) {
      known = needed.count
      await runAgain(needed, scheduled, context)
    }
    return { ...needed.marks, ...(mustEnd() && ENDED_EARLY) }
  } catch (error) {
    return marksOfFailedSearch(error)
  }
}

async function runAgain(needed: NeededEntries, scheduled: Scheduled, original: TrialContext): Promise<void> {
  const context: TrialContext = {
    ...original,
    checkOptions: { ...original.checkOptions, ...needed.options },
    // The campaign has heard of this trial already.
    host: { onFailure: async () => false, onExecution() {} },
    list: isOfService(original) ? new RunList(original.workload.facts.conditions) : undefined,
  }
  const stages = new TrialStages(context)
  const probes = isOfService(context) ? new TrialProbes(scheduled, context) : undefined
  const accepted = async (plan: Plan) => ({ plan, workload: context.workload, result: await needed.accept(plan) })
  const runOnce: Runner = async run => {
    const plan = await stages.generate(run)
    const checked = await stages.check(run, plan, await accepted(plan), scheduled)
    probes?.noteErrorPaths(checked)
    return checked
  }
  // A risk changes no verdict, so an input that can only give risks needs no entry.
  const own = await runInputs(scheduled, { ...context, options: { ...context.options, skipsRisks: true } }, runOnce)
  if (own !== undefined) await probes?.runAfter(own, runOnce)
}
