/** Runs the plan of a token, file or stored run once more, with its trace. */
import { type TracedRun, traceRun } from '../artifacts/failure-report.ts'
import { homeOf } from '../artifacts/reproduce-lines.ts'
import { findReproduction, reportedViolation, type Reproduction } from '../artifacts/reproduction.ts'
import type { KnownIssueId } from '../config/known-issues/known-issues.ts'
import { describeElement } from '../plan/shrink/describe-element.ts'
import { elementsOf, isByItself } from '../plan/shrink/elements.ts'
import type { Plan } from '../plan/plan.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'
import type { TrialConfig } from '../trial/input/load-config.ts'
import { lostTargets } from '../trial/input/plan-problems.ts'
import { sizeOf } from '../trial/shrink-failure.ts'
import type { CommonFlags } from './command-context.ts'
import { loadWorkloads } from './load-workloads.ts'
import { noteSimulated, runNamed } from './named-run.ts'
import type { CliOutput } from './output.ts'

export interface Rerun {
  readonly reproduction: Reproduction
  readonly run: TracedRun
  readonly config: TrialConfig
}

interface RerunOptions {
  readonly fixes?: readonly KnownIssueId[]
  /** Called when the run is known, before it starts. */
  readonly prepare?: () => void
}

/** @param name of the run, as users type it. @throws TrialError for a run that cannot be found or read */
export async function rerun(
  name: string,
  flags: CommonFlags & { readonly out: string },
  output: CliOutput,
  { fixes = [], prepare }: RerunOptions = {},
): Promise<Rerun> {
  const { workloads, file: configFile, config } = await loadWorkloads(flags)
  const input = runNamed(name, flags.out, config)
  const reproduction = await findReproduction(input, workloads)
  prepare?.()
  noteSimulated(reproduction, output)
  const plan = fixes.length === 0 ? reproduction.plan : { ...reproduction.plan, mends: fixes }
  // The run is not shrunk, so `before` and `after` are equal; 0: no virtual time is known yet.
  const size = sizeOf(plan, 0)
  const { workload, token, isWitness } = reproduction
  for (const { index, host } of lostTargets(plan))
    output.note(`plan.faults[${index}] aims at ${host}, which this plan does not have, so it does nothing`)
  const run = await traceRun(
    {
      plan,
      before: size,
      after: size,
      executions: 0,
      cutShort: false,
      remaining: remainingOf(plan),
      home: homeOf(workload, configFile),
      // `--fix` corrects behaviours of Kafka. The plan is then a different one, which neither token nor file names.
      ...(fixes.length > 0 ? { token: undefined } : { token, file: input }),
      // Some tokens were made to show an allowed anomaly (a witness). The report is then about this anomaly.
      choose: findings =>
        findings.find(({ anomaly }) => isWitness?.(anomaly) === true) ?? reportedViolation(reproduction, findings),
    },
    workload,
  )
  return { reproduction, run, config }
}

/**
 * The elements of a shrunk plan, for its report. Tokens and files do not record which elements the failure needs, so
 * all are 'not tested'; `trial shrink` tests them again.
 */
function remainingOf(plan: Plan): readonly RemainingElement[] {
  // Only shrinking makes the random choices of a plan explicit.
  if (plan.choices.mode !== 'explicit') return []
  return elementsOf(plan)
    .filter(element => isByItself(plan, element))
    .map(element => ({ element, text: describeElement(plan, element), without: 'not tested' }))
}
