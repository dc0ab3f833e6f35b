/** Finds the program at fault, the first difference from the reference run, and the cause of a finding. */
import type { Finding } from '../../../checkers/contract.ts'
import { chainCauses } from '../../../reports/causes/suites/chain-causes.ts'
import type { AskControl, ObservedControl } from '../../../reports/causes/controls.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import { programAtFault } from '../../../reports/causes/program-at-fault.ts'
import { suiteQuestion } from '../../../reports/chain/suite-question.ts'
import { recordsSideBySide, sideBySide } from '../../../reports/side-by-side.ts'
import { hostNamer } from '../../../reports/story/build-story.ts'
import { RunComparison } from '../../../reports/story/service/compare-runs.ts'
import { firstDifference, subjectIds } from '../../../reports/story/service/first-difference.ts'
import { programsOf } from '../../../reports/story/host-names.ts'
import { type ObservedRun, type ServiceLog, attemptLog } from '../../../reports/story/service/attempt-log.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { History } from '../../history/operation.ts'
import type { Plan } from '../../plan/plan.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { TracedReference } from '../running-trial.ts'
import { sentInputs } from './sent-inputs.ts'
import { filesIn } from './user-files.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'

export interface SeenRun extends ObservedRun {
  readonly plan: Plan
  readonly history: History
  readonly control: AskControl | undefined
  readonly references?: readonly TracedReference[] | undefined
}

export function runOfFinding(finding: Finding, { plan, ...seen }: SeenRun) {
  const names = { nameOf: hostNamer(plan), programs: programsOf(plan) }
  return { ...seen, ...names, plan, finding, isReal: plan.served !== undefined }
}

/** In a system of several programs, the story and the causes describe the program at fault. */
export function explain(finding: Finding, { references = [], ...seen }: SeenRun, workload: Workload) {
  const userCode = asUserWorkload(workload)?.userCode
  const run = runOfFinding(finding, seen)
  const textOf = userCode === undefined ? () => undefined : filesIn(userCode.folder)
  const question = finding.known === undefined ? suiteQuestion(run) : undefined
  if (question !== undefined) {
    const causes = chainCauses(question, { ...run, recheck: userCode?.recheck, textOf })
    return { program: undefined, told: finding, causes, difference: undefined, sideBySide: undefined }
  }
  const program = programAtFault(run, userCode?.hosts)
  const told = program?.ownFinding ?? finding
  const [first, second] = finding.isUsers === true ? references.map(one => logOf(one, workload)) : []
  const difference = first && second && firstDifference({ ...run, finding: told }, [first, second])
  const causes = program?.lacksId ? [] : findCauses({ ...run, finding: told, difference }, textOf)
  const compared = difference
    ? sideBySide(difference, run.nameOf)
    : first &&
      second &&
      recordsSideBySide(
        new RunComparison(attemptLog(run), [first, second]),
        subjectIds({ ...run, finding: told }),
        run.nameOf,
      )
  return { program, told, causes, difference, sideBySide: compared }
}

export function observedRun({ plan, history, trace, writes }: TracedReference, workload: Workload): ObservedControl {
  const timeline = buildTimeline(trace, { servers: plan.cluster.servers, faults: [] })
  const inputs = sentInputs(plan, workload, history)
  return { plan, history, timeline, trace, writes, programs: programsOf(plan), inputs }
}

export const logOf = (run: TracedReference, workload: Workload): ServiceLog =>
  attemptLog(observedRun(run, workload), { isSerial: true })
