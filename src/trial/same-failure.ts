/**
 * Decides whether a smaller plan fails for the same reason. For Kafka's own anomalies the name and the guarantee
 * decide. An anomaly of users' code has a name of their choice and many possible causes, so three more conditions
 * apply: the finding has the same sentence apart from numbers and the same place in the code, no anomaly appears that
 * the original run did not have, and a failure that needs a fault still needs one. Otherwise shrinking could remove a
 * record that a script expects, and mistake the resulting finding for the original failure.
 */
import { shapeOf } from '../base/text/text-shape.ts'
import { CHECK_FAILED } from '../../checkers/check-failed.ts'
import type { Finding } from '../../checkers/contract.ts'
import { builtInEvidence, evidenceOf, stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import type { Plan } from '../plan/plan.ts'
import type { Element } from '../plan/shrink/elements.ts'
import { DISTURBANCES } from '../plan/shrink/shrink.ts'
import { sameAnomaly, type TrialResult } from './trial-result.ts'
import { hasStoredInput, storedInputOf } from '../config/input.ts'

/** True for findings that depend on the user's code: those of the workload's own check, and errors of its clients. */
const isOfUser = (workload: string, { checker, anomaly }: Finding): boolean =>
  checker === workload || anomaly === 'client-error'

/**
 * The title of a failed assertion, a wrong state or a built-in checker quotes values, and any title may quote generated
 * ones.
 */
function ownReason(finding: Finding, hasGeneratedValues = false): string {
  const isOfState = stateEvidenceOf(finding) !== undefined
  const { historyChecker } = finding
  if (historyChecker?.isBuiltIn === true) return JSON.stringify([finding.checker, historyChecker.name])
  const title = hasGeneratedValues || isOfState || finding.anomaly === CHECK_FAILED ? '' : shapeOf(finding.title)
  return JSON.stringify([finding.checker, title, evidenceOf(finding).place ?? null])
}

export function sameReason(workload: string, a: Finding, b: Finding, hasGeneratedValues = false): boolean {
  if (!sameAnomaly(a, b) || a.known?.fix !== b.known?.fix || a.isClusterBug !== b.isClusterBug) return false
  return !isOfUser(workload, a) || ownReason(a, hasGeneratedValues) === ownReason(b, hasGeneratedValues)
}

/**
 * Whether a smaller plan still shows the failure that was found. One sink can be wrong in several ways, so the same
 * column must differ in the same direction. A number may change, but a word, such as a status, says what went wrong,
 * and stays unless the user's arbitrary has shrunk the input.
 * @param hasGeneratedValues as for `sameReason`
 */
export function keepsFailure(
  { workload, operations }: Pick<Plan, 'workload' | 'operations'>,
  found: Finding,
  other: Finding,
  hasGeneratedValues = hasStoredInput(operations),
): boolean {
  if (!sameReason(workload, found, other, hasGeneratedValues)) return false
  const before = stateEvidenceOf(found)
  const after = stateEvidenceOf(other)
  if (before === undefined || after === undefined) return true
  if (before.difference !== after.difference) return false
  if (before.drift !== undefined && after.drift !== undefined && before.drift !== after.drift) return false
  const [was] = before.values
  const [is] = after.values
  if (before.difference !== 'changed' || was === undefined) return true
  if (was.column !== is?.column) return false
  if (operations.some(operation => storedInputOf(operation)?.path?.length)) return true
  return (['actual', 'expected'] as const).every(side => !WORD.test(was[side] ?? '') || was[side] === is[side])
}

const WORD = /^[\p{L}_-]+$/u

/** True if `reason` is `general` itself, or the same with a cause. */
export const includesReason = (reason: string, general: string): boolean =>
  reason === general || reason.startsWith(`${general} by `)

/** The reason of a failure as a text. Campaigns treat failures with equal texts as one failure. */
export function reasonOf(workload: string, finding: Finding, cause?: string): string {
  const { anomaly, guarantee, status } = finding
  // A total that is too high has another cause than one that is too low.
  const { drift } = builtInEvidence(finding)
  // The title of a stall lists its partitions. Numbers do not tell failures apart, but titles write one as a word.
  const title = finding.isBuiltIn && anomaly === 'no-progress' ? '' : finding.title.replace(/\b\d+ times\b/g, 'twice')
  return [
    workload,
    anomaly,
    guarantee ?? '-',
    status,
    ...(finding.isClusterBug === true ? ['cluster'] : []),
    ...(isOfUser(workload, finding) ? [ownReason({ ...finding, title })] : []),
    ...(drift === undefined ? [] : [drift]),
    ...(cause === undefined ? [] : ['by', cause]),
  ].join(' ')
}

/** The plan without faults and other disturbances. */
export function withoutFaults({ nemesis: _, ...plan }: Plan): Plan {
  return { ...plan, faults: [], choices: { mode: 'explicit', fired: [] } }
}

const hasFaults = ({ faults, choices, nemesis }: Plan): boolean =>
  faults.length > 0 ||
  (nemesis !== undefined && nemesis.only?.length !== 0) ||
  choices.mode === 'drawn' ||
  choices.fired.length > 0

/** Why a smaller plan was rejected. `unclear`: its run has ended with an error, or has the finding all the same. */
export type Rejection = 'gone' | 'no verdict' | 'unclear'

export const rejectionOf = (run: TrialResult | undefined, same: Finding | undefined): Rejection =>
  run === undefined || same !== undefined ? 'unclear' : run.verdict === 'unknown' ? 'no verdict' : 'gone'

/** Whether the failure is shown to need the removed element. Without an operation, nothing may be left to check. */
export const showsNeed = (rejection: Rejection | undefined, { kind }: Element): boolean =>
  rejection === 'gone' || (rejection === 'no verdict' && !DISTURBANCES.includes(kind))

type Run = (plan: Plan) => Promise<TrialResult | undefined>

/** Checks the smaller plans of one failure of users' code. */
export class SameFailure {
  private readonly finding: Finding
  private readonly first: TrialResult
  private readonly run: Run
  /** The runs without faults, by plan. */
  private readonly calm = new Map<string, TrialResult | undefined>()
  /** The original plan does not fail without faults, so smaller plans must not either. */
  needsFaults = false

  constructor(finding: Finding, first: TrialResult, run: Run) {
    this.finding = finding
    this.first = first
    this.run = run
  }

  /** Sets `needsFaults`: runs the original plan without its faults. */
  async begin(plan: Plan): Promise<void> {
    this.needsFaults = hasFaults(plan) && !(await this.failsCalmly(plan))
  }

  /**
   * True when the run of a smaller plan shows the same failure.
   * @param isDeferred true: the caller asks `stillNeedsFaults` itself, only for its last plan
   */
  async isShownBy(plan: Plan, result: TrialResult, isDeferred = false): Promise<boolean> {
    if (this.findIn(plan, result) === undefined) return false
    const isNew = (other: Finding): boolean =>
      other.status === 'bad' &&
      !this.first.findings.some(known => known.anomaly === other.anomaly && known.isClusterBug === other.isClusterBug)
    if (result.findings.some(isNew)) return false
    return (isDeferred && hasFaults(plan)) || this.stillNeedsFaults(plan)
  }

  /** Needs no further run after `begin` with this plan. */
  async isShownWithoutFaults(plan: Plan): Promise<boolean> {
    const result = hasFaults(plan) && !this.needsFaults ? await this.runCalmly(plan) : undefined
    return result !== undefined && this.isShownBy(withoutFaults(plan), result)
  }

  /** True if the plan need not run, because it has lost all faults of a failure that needs some. */
  lacksFaults(plan: Plan): boolean {
    return this.needsFaults && !hasFaults(plan)
  }

  async stillNeedsFaults(plan: Plan): Promise<boolean> {
    return !this.needsFaults || (hasFaults(plan) && !(await this.failsCalmly(plan)))
  }

  findIn(plan: Plan, result: TrialResult): Finding | undefined {
    return result.findings.find(other => keepsFailure(plan, this.finding, other))
  }

  /** True when the plan also fails without its faults. A run that ends with an error counts as failing. */
  private async failsCalmly(plan: Plan): Promise<boolean> {
    const result = await this.runCalmly(plan)
    // Compare the anomaly, but not the title: if the anomaly appears without faults at all, it does not need them.
    return result === undefined || result.findings.some(other => sameAnomaly(this.finding, other))
  }

  private async runCalmly(plan: Plan): Promise<TrialResult | undefined> {
    const calm = withoutFaults(plan)
    const key = JSON.stringify(calm)
    if (!this.calm.has(key)) this.calm.set(key, await this.run(calm))
    return this.calm.get(key)
  }
}
