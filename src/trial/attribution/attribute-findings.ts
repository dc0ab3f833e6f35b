/**
 * Attributes findings to known issues of Kafka. An issue is a suspect if the run shows its harm, and the finding
 * depends on that harm (checkers/known-issues). It is the cause if the plan runs again with the fix switched on where
 * its mechanism began, equals the original until then, is drained and decided, and no longer has the anomaly. What is
 * left of the anomaly may be attributed to a second issue by the same rule. Any other violation in the run with the fix
 * is reported too, because the known issue may have hidden it.
 *
 * A recording is exempt from that report, because its clients cannot react to the fixed cluster. An issue explains a
 * monitor's rule only if it declares that rule. It explains a user's finding only if Kafka's checkers have a `known`
 * finding on the same `records`, and the fix removes both.
 */
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import {
  asKnown,
  type Suspect,
  suspectsFor,
  likeliestFirst,
  withHarm,
} from '../../../checkers/known-issues/known-issues.ts'
import { MechanismRecorder } from '../../../checkers/known-issues/mechanism-recorder.ts'
import type { Mechanisms } from '../../../checkers/known-issues/mechanisms.ts'
import { offsetsOf } from '../../../checkers/known-issues/subjects.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { backendOf } from '../../backend/backend.ts'
import type { KnownIssueId } from '../../catalogue/known-issues/known-issues.ts'
import type { LateFix, Plan } from '../../plan/plan.ts'
import { tokenOf } from '../input/resolve-token.ts'
import { furtherSubjects, withTimes } from './finding-subjects.ts'
import { LateFixes } from './late-fixes.ts'
import { runMasked } from '../users/masked-run.ts'
import { type RunOptions, runUnmasked } from '../run-plan.ts'
import { sameAnomaly, type TrialResult } from '../trial-result.ts'
import { trialVerdict } from '../../../checkers/verdict.ts'
import { hasUserCode } from '../../config/workload-kind.ts'
import { withExpectedFailures } from '../expected/expect-failures.ts'

export interface AttributedRunOptions extends RunOptions {
  /** Called after each run, including runs with fixes, with the number of its events. */
  readonly onRun?: (eventCount: number) => void
}

interface ObservedRun {
  readonly plan: Plan
  readonly result: TrialResult
  readonly seen: Mechanisms
}

interface FixedRun extends ObservedRun {
  /** The late fixes of the plan, followed by those that the attribution has added. */
  readonly fixes: readonly LateFix[]
}

/** No more known issues than this may cause a finding together. */
const MAX_FIXES = 2

/** As `runWithKnownIssues`, and takes out the expected failures. */
export async function runAttributed(
  plan: Plan,
  workload: Workload,
  options: AttributedRunOptions,
): Promise<TrialResult> {
  return withExpectedFailures(plan, workload, await runWithKnownIssues(plan, workload, options), options)
}

/**
 * Runs a plan and marks bad findings that a known issue explains as `known`.
 * Trace and observers get only the run of the original plan, not the runs with fixes.
 */
export function runWithKnownIssues(
  plan: Plan,
  workload: Workload,
  options: AttributedRunOptions,
): Promise<TrialResult> {
  const { trace: _trace, observers: _observers, ...withoutObservers } = options
  const withoutExpected = (ran: Plan, result: TrialResult) => withExpectedFailures(ran, workload, result, options)
  // Secrets are masked last, so that they cannot change what a finding is attributed to.
  return runMasked(plan, workload, options, async given =>
    attributeRun(await runObserved(plan, workload, { ...given, withoutExpected }), workload, withoutObservers),
  )
}

/** Marks the findings of a run that has ended. `seen`: what a MechanismRecorder saw in it. */
export async function attributeRun(
  run: ObservedRun,
  workload: Workload,
  options: AttributedRunOptions = {},
): Promise<TrialResult> {
  if (run.result.verdict !== 'invalid' || !backendOf(run.plan, options).isDeterministic) return run.result
  const attribution = new Attribution(workload, options)
  const findings = await attribution.attribute({ ...run, fixes: run.plan.lateFixes ?? [] })
  if (findings.some(isBad)) return { ...run.result, findings }
  const violationWithFix = await otherViolation(attribution.provingRuns, workload, options)
  const { unknownCheck, provingRuns } = attribution
  const results = run.result.results.map(one =>
    one.checker === unknownCheck?.checker && one.verdict !== 'invalid' ? unknownCheck : one,
  )
  // If the known issue has stopped the drain, only the runs with its fix could make the remaining checks.
  const checks = run.result.drained ? results : [...provingRuns].flatMap(({ result }) => result.results)
  const verdict = trialVerdict({ findings, results: unknownCheck === undefined ? checks : [unknownCheck] })
  return { ...run.result, ...(violationWithFix && { violationWithFix }), results, findings, verdict }
}

const isBad = ({ status }: Finding): boolean => status === 'bad'

/** Attributes the findings of each run with a fix as a replay of its token would, and returns the first that is left. */
async function otherViolation(
  runs: Iterable<FixedRun>,
  workload: Workload,
  options: AttributedRunOptions,
): Promise<TrialResult['violationWithFix']> {
  for (const run of runs) {
    // Recorded clients cannot react to the other responses of a fixed cluster, so their anomalies prove nothing.
    if (run.plan.served !== undefined || run.result.verdict !== 'invalid') continue
    const { fixes } = run
    const plan = { ...run.plan, lateFixes: fixes }
    const finding = (await new Attribution(workload, options).attribute({ ...run, plan })).find(isBad)
    if (finding === undefined) continue
    const token = tokenOf(plan, run.result.digests, finding)
    return { anomaly: finding.anomaly, fixes, ...(token !== undefined && { token }) }
  }
  return undefined
}

/** The fixes that the attribution has added to those of the plan. */
const addedFixes = ({ plan, fixes }: FixedRun): readonly LateFix[] => fixes.slice(plan.lateFixes?.length ?? 0)

async function runObserved(plan: Plan, workload: Workload, options: AttributedRunOptions): Promise<ObservedRun> {
  const recorder = new MechanismRecorder()
  const result = await runUnmasked(plan, workload, { ...options, observers: [...(options.observers ?? []), recorder] })
  options.onRun?.(result.digests.eventCount)
  return { plan, result, seen: recorder.seen }
}

/** A known issue that is proven to cause a finding. */
interface Proof {
  readonly suspect: Suspect
  /** The issues that cause what is left of the anomaly when the first one is fixed. */
  readonly others: readonly KnownIssueId[]
}

class Attribution {
  /** The user's check, if it could not decide even with a fix. The known issue does not explain that. */
  unknownCheck: CheckResult | undefined
  /** The runs with fixes in which an anomaly was gone. */
  readonly provingRuns = new Set<FixedRun>()
  private readonly workload: Workload
  private readonly options: AttributedRunOptions
  /** By their fixes. Undefined: the run parted from its original before the fix could act. */
  private readonly runs = new Map<string, FixedRun | undefined>()

  constructor(workload: Workload, options: AttributedRunOptions) {
    this.workload = workload
    this.options = options
  }

  async attribute(run: FixedRun): Promise<readonly Finding[]> {
    const { findings } = run.result
    const proofs = new Map<Finding, Proof | undefined>()
    for (const finding of findings) proofs.set(finding, await this.prove(finding, run, this.suspectsOf(finding, run)))
    // A user's finding follows from a known issue only through a record that Kafka's own checkers saw it harm.
    for (const finding of findings.filter(({ isUsers, status }) => isUsers === true && status === 'bad')) {
      const suspects = findings.flatMap(other => (harmsAll(other, finding) ? (proofs.get(other)?.suspect ?? []) : []))
      proofs.set(finding, await this.prove(finding, run, suspects))
    }
    return findings.map(finding => {
      const proof = proofs.get(finding)
      return proof === undefined ? finding : asKnown(finding, proof.suspect, proof.others)
    })
  }

  /** One fix that suffices comes before any pair. */
  private async prove(finding: Finding, run: FixedRun, suspects: readonly Suspect[]): Promise<Proof | undefined> {
    const tried: (readonly [Suspect, FixedRun])[] = []
    for (const suspect of likeliestFirst(suspects)) {
      const fixed = await this.runWith(suspect, run)
      if (fixed === undefined) continue
      const unknownCheck = this.unknownUserCheck(finding, fixed.result)
      const results = fixed.result.results.filter(one => one !== unknownCheck)
      if (isFreeOf(finding, { ...fixed.result, results })) {
        this.unknownCheck ??= unknownCheck
        this.provingRuns.add(fixed)
        return { suspect, others: [] }
      }
      tried.push([suspect, fixed])
    }
    for (const [suspect, fixed] of tried) {
      // A run that is free of the anomaly, but stuck, may get one more fix so that it can be drained.
      const isOnlyStuck = !fixed.result.findings.some(other => sameAnomaly(finding, other))
      if (addedFixes(fixed).length >= MAX_FIXES + Number(isOnlyStuck)) continue
      const others = await this.explainRest(finding, fixed)
      if (others !== undefined) return { suspect, others: others.filter(other => other !== suspect.issue) }
    }
    return undefined
  }

  /** A checker of Kafka can decide although the user's check cannot, for example because the clients did nothing. */
  private unknownUserCheck(finding: Finding, { results }: TrialResult): CheckResult | undefined {
    const { name } = this.workload
    const isCheckedByOther = finding.checker !== name && results.some(({ checker }) => checker === finding.checker)
    if (!hasUserCode(this.workload) || !isCheckedByOther) return undefined
    return results.find(({ checker, verdict }) => checker === name && verdict === 'unknown')
  }

  /** The known issues by which the run with one fix still has the anomaly, or is stuck. Undefined: there are others. */
  private async explainRest(finding: Finding, fixed: FixedRun): Promise<readonly KnownIssueId[] | undefined> {
    const { findings, drained } = fixed.result
    const same = findings.filter(other => sameAnomaly(finding, other))
    const stuck = findings.filter(({ status, anomaly }) => !drained && status === 'bad' && anomaly === 'no-progress')
    // A proof ends with a drained run, so it covers both.
    const rest = same.length > 0 ? same : stuck
    const others = new Set<KnownIssueId>()
    for (const other of rest) {
      const proof = await this.prove(finding, fixed, this.suspectsOf(other, fixed))
      if (proof === undefined) return undefined
      others.add(proof.suspect.issue)
    }
    return rest.length === 0 ? undefined : [...others]
  }

  /** All instances of an anomaly must disappear, so each fix begins at the first mechanism behind any of them. */
  private suspectsOf(finding: Finding, run: FixedRun): readonly Suspect[] {
    const { plan, result, seen, fixes } = run
    const { findings } = result
    const { workload } = this
    const of = (one: Finding): readonly Suspect[] =>
      suspectsFor(one, seen, {
        metadata: plan.cluster.metadata,
        after: addedFixes(run).at(-1)?.id,
        subjects: furtherSubjects(one, { plan, workload, findings, coordinators: seen.coordinators }),
      })
    const own = of(finding)
      .filter(({ issue }) => !plan.fixes.includes(issue))
      .flatMap(suspect => withHarm(suspect, withTimes(finding, result), seen) ?? [])
    const all = own.length === 0 ? [] : findings.filter(other => sameAnomaly(finding, other)).flatMap(of)
    return own
      .map(suspect => {
        const since = Math.min(...all.filter(({ issue }) => issue === suspect.issue).map(other => other.since))
        return { ...suspect, since }
      })
      .filter(({ issue, since }) => !fixes.some(fix => fix.id === issue && fix.since <= since))
  }

  private async runWith({ issue, since }: Suspect, original: FixedRun): Promise<FixedRun | undefined> {
    // From `since` on the run takes another course, in which the earlier issues may occur sooner.
    const earlier = original.fixes.map(fix => ({ ...fix, since: Math.min(fix.since, since) }))
    const fixes = [...earlier, { id: issue, since }]
    const key = JSON.stringify(fixes)
    if (!this.runs.has(key)) {
      const lateFixes = new LateFixes(fixes)
      const run = await runObserved(original.plan, this.workload, { ...this.options, lateFixes })
      this.runs.set(key, lateFixes.agreesWith(original.result, run.result) ? { ...run, fixes } : undefined)
    }
    return this.runs.get(key)
  }
}

/** A run proves the absence of an anomaly only if it was read back to the end, and its checkers could decide. */
function isFreeOf(finding: Finding, { drained, results, findings }: TrialResult): boolean {
  const isDecided = results.every(({ verdict, checker, reason }) =>
    checker === finding.checker ? reason === undefined : verdict !== 'unknown',
  )
  return drained && isDecided && !findings.some(other => sameAnomaly(finding, other))
}

/** Whether a finding about Kafka names every record that a user's finding is about. */
function harmsAll(ofKafka: Finding, { records = [] }: Finding): boolean {
  const offsets = offsetsOf(ofKafka)
  return records.length > 0 && records.every(({ key, offset }) => key === ofKafka.key && offsets.includes(offset))
}
