/** Runs the plan of one failure. Plan and result are plain data, so any thread can do it. */
import type { TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import { probe } from '../../../../workloads/probe/probe.ts'
import type { Plan } from '../../../plan/plan.ts'
import { runPlan } from '../../../trial/run-plan.ts'
import type { Digests } from '../../../plan/digests.ts'
import { answersOf } from './topic-answers.ts'

export interface ProbeResult {
  readonly answers: ReadonlyMap<string, TopicAnswer>
  readonly digests: Digests
}

export function runProbe(plan: Plan): ProbeResult {
  const result = runPlan(plan, probe, { checkers: [], coverage: false })
  return { answers: answersOf(plan, result), digests: result.digests }
}
