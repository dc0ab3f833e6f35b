/** Where shrinking starts for a failure of a user's code: at the records, or the key, that its finding names. */
import { isDeepStrictEqual } from 'node:util'
import type { Finding } from '../../checkers/contract.ts'
import { builtInEvidence, callEvidenceOf, evidenceOf, serviceEvidence } from '../../checkers/evidence/evidence.ts'
import type { Workload } from '../../workloads/contract.ts'
import { invocationOf } from '../../workloads/user/operations/generate.ts'
import { describeFault } from '../nemesis/describe-fault.ts'
import { withoutHolds } from '../nemesis/holds.ts'
import type { PlanOperation } from '../config/workload.ts'
import { withExplicitChoices } from '../plan/explicit-choices.ts'
import type { Plan } from '../plan/plan.ts'
import { focusedPlans } from '../plan/shrink/focused-plans.ts'
import { laggingPlans } from '../plan/shrink/lagging-plans.ts'
import type { TrialResult } from './trial-result.ts'
import { isService } from '../config/workload-kind.ts'

interface Failure {
  readonly workload: Workload
  readonly result: TrialResult
  readonly finding: Finding
}

/** The plan with a list of the random choices that fired, from which starting plans are made. */
export const explicitPlanOf = ({ plan, result }: { readonly plan: Plan; readonly result: TrialResult }): Plan =>
  plan.choices.mode === 'explicit' ? plan : withExplicitChoices(plan, result.choicesFired, 'constant')

/** Plans with the record of the finding, and then with all records that have written its row. */
export function startingPlans(plan: Plan, { workload, result, finding }: Failure): Plan[] {
  // The scripts of other workloads may wait for any record.
  if (!isService(workload)) return []
  const { firstId } = workload.userCode
  const { later, writers = [], against = [] } = builtInEvidence(finding)
  const named = [serviceEvidence(finding).id, later?.id, ...idsOf(against)].filter(id => typeof id === 'number')
  const others = idsOf(writers).filter(id => !named.includes(id))
  return (others.length === 0 ? [named] : [named, [...named, ...others]]).flatMap(ids =>
    focusedPlans(plan, {
      operations: ids.map(id => id - firstId),
      firedFaults: idsOf(result.faults),
      skippedFaults: idsOf(result.skippedFaults),
    }),
  )
}

/** The faults that a starting plan has left out, in words. */
export const omittedFaults = ({ faults }: Plan, start: Plan): string[] =>
  withoutHolds(faults)
    .filter(one => !one.isMoment && !start.faults.some(({ id, isMoment }) => id === one.id && !isMoment))
    .map(fault => describeFault(fault, faults))

/** The keys of a history are checked independently, so a violation on one key seldom needs the operations on others. */
export function isOfOtherKey(finding: Finding): (operation: PlanOperation) => boolean {
  const { key = null, impossible } = finding.historyChecker?.isBuiltIn === true ? evidenceOf(finding) : {}
  return operation => {
    if (key === null || impossible === undefined || operation.f !== 'request') return false
    const value: unknown = Object(invocationOf(operation)).value
    return Array.isArray(value) && value.length === 2 && !isDeepStrictEqual(value[0], key)
  }
}

const idsOf = (all: readonly { readonly id: number }[]): number[] => all.map(({ id }) => id)

/** Only for a violation in the calls of an API. Each has a fault, even if the failure needs none. */
export function plansWithLag(plan: Plan, { workload, finding }: Failure): Plan[] {
  const evidence = callEvidenceOf(finding)
  if (evidence === undefined || !isService(workload)) return []
  const calls = [...evidence.against, evidence.impossible].sort((a, b) => a.index - b.index)
  return laggingPlans(
    plan,
    idsOf(calls).map(id => id - workload.userCode.firstId),
  )
}
