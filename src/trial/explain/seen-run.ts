/** Prepares a traced run for the search for the causes of its findings, and for their stories. */
import type { Finding } from '../../../checkers/contract.ts'
import type { AskControl } from '../../../reports/causes/controls.ts'
import type { RecordedWrite } from '../../../reports/story/service/recorded-writes.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { asService } from '../../../workloads/kinds.ts'
import { applyConditions } from '../../plan/conditions/apply-conditions.ts'
import type { Plan } from '../../plan/plan.ts'
import type { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import type { TracedContinuation } from '../running-trial.ts'
import type { TrialResult } from '../trial-result.ts'
import { hasSeenNewSteps } from '../users/traced-references.ts'
import { sentInputs } from './sent-inputs.ts'

export interface RunWithTrace {
  readonly plan: Plan
  readonly result: TrialResult
  readonly trace: ColumnarTrace
  readonly writes?: readonly RecordedWrite[] | undefined
  readonly continued?: TracedContinuation | undefined
}

/** Returns a function that gives the run which a finding is about: the trial itself, or else its continuation. */
export function seenRuns({ plan, result, continued: longer, ...ofTrial }: RunWithTrace, workload: Workload) {
  const varied = inVariant(workload, plan.variant)
  const prepare = (continued: TracedContinuation | undefined) => {
    const { trace = ofTrial.trace, writes = ofTrial.writes, history = result.history } = continued ?? {}
    const timeline = buildTimeline(trace, { servers: plan.cluster.servers, faults: result.faults })
    const planned = applyConditions(plan, asService(varied)?.facts)
    const applied = continued ? { ...planned, operations: [...planned.operations, ...continued.addedSteps] } : planned
    return { plan: applied, timeline, trace, history, inputs: sentInputs(applied, varied, history), writes }
  }
  const prepared = new Map<TracedContinuation | undefined, ReturnType<typeof prepare>>()
  return (finding: Finding | undefined, control: AskControl | undefined) => {
    const continued = finding && longer && hasSeenNewSteps(finding, longer) ? longer : undefined
    if (!prepared.has(continued)) prepared.set(continued, prepare(continued))
    // A control run changes the plan, which lacks the new steps.
    return { ...prepared.get(continued)!, control: continued ? undefined : control }
  }
}
