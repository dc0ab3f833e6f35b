/**
 * Takes the findings that a definition's `expectedFailures` names out of the result of a run. Each finding is matched by
 * its own evidence, for which the plan runs again with a trace.
 *
 * For example, an entry names `never-handled` in `orders` with the cause `commit-before-work`, and a run loses two records.
 * 1. The offset of record 7 was committed, and its process was killed before the write. That finding is expected.
 * 2. The write of record 9 failed, and its offset was committed afterwards. That finding fails the trial.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { coded, unknownResult, withTrialVerdict } from '../../../checkers/verdict.ts'
import { causesAmong } from '../../../reports/causes/suites/chain-causes.ts'
import { impossibleOperation } from '../../../reports/history/cycle-story.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'
import { backendOf } from '../../backend/backend.ts'
import { type ExpectedFailure, type FailureEvidence, hasExpired, matches } from '../../config/expected-failure.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { withControls } from '../explain/cause-controls.ts'
import { runOfFinding, type SeenRun } from '../explain/explain-finding.ts'
import { type RunWithTrace, seenRuns } from '../explain/seen-run.ts'
import { type RunOptions, runTrial } from '../run-plan.ts'
import type { ExpectedFinding, TrialResult } from '../trial-result.ts'
import { expectedMarks, today } from './expected-marks.ts'
import { evidenceIn, statedEvidence } from './failure-evidence.ts'
import { findingsWithout, subjectOf } from './hidden-findings.ts'

const isFailure = ({ status, isClusterBug }: Finding): boolean => status === 'bad' && isClusterBug !== true

export async function withExpectedFailures(
  plan: Plan,
  workload: Workload,
  result: TrialResult,
  options: RunOptions = {},
): Promise<TrialResult> {
  const all = asUserWorkload(workload)?.expectedFailures ?? []
  if (all.length === 0) return result
  const entries = all.filter(entry => !hasExpired(entry, today()))
  const mayMatch = result.findings.some(one => isFailure(one) && entries.some(({ anomaly }) => anomaly === one.anomaly))
  // The checks of a run that was not drained have not run, so nothing shows that it has no other failure.
  const observed = mayMatch && result.drained ? await traceAgain(plan, workload, result, options) : undefined
  const sorted = observed ? await sortFindings(observed, workload, entries) : result
  const met = sorted.expected?.flatMap(one => one.entries) ?? []
  return { ...sorted, marks: { ...sorted.marks, ...expectedMarks(all, met) } }
}

/** @returns undefined if the run cannot be repeated, so that no trace shows its causes */
async function traceAgain(plan: Plan, workload: Workload, result: TrialResult, options: RunOptions) {
  const { backend, checkers } = options
  if (!backendOf(plan, options).isDeterministic) return undefined
  let observed: RunWithTrace = { plan, result, trace: new ColumnarTrace() }
  const { digests } = await runTrial(plan, workload, {
    trace: observed.trace,
    backend,
    ...(checkers && { checkers }),
    onWrites: writes => void (observed = { ...observed, writes }),
    onContinued: continued => void (observed = { ...observed, continued }),
  })
  return digests.events === result.digests.events ? observed : undefined
}

async function sortFindings(observed: RunWithTrace, workload: Workload, entries: readonly ExpectedFailure[]) {
  const { plan, result } = observed
  const varied = inVariant(workload, plan.variant)
  const { userCode } = asUserWorkload(varied)!
  const seenFor = seenRuns(observed, workload)
  const findings = [...result.findings]
  const expected: ExpectedFinding[] = []
  const excused: number[] = []
  const rechecked = new Set<string>()
  const results = [...result.results]
  // This loop also gets the findings that it appends.
  for (const finding of findings) {
    if (!isFailure(finding) || isCut(finding, result) || !entries.some(one => one.anomaly === finding.anomaly)) continue
    const met = await withControls({ plan, result }, workload, control =>
      entriesFor(finding, seenFor(finding, control), varied, { entries, excused }),
    )
    if (met === undefined) continue
    expected.push({ finding, entries: met })
    const { historyChecker } = finding
    if (historyChecker?.isBuiltIn !== true) continue
    const operation = impossibleOperation(finding)
    if (operation !== undefined) excused.push(operation)
    else if (rechecked.has(historyChecker.name)) continue
    rechecked.add(historyChecker.name)
    const left = findingsWithout(excused, finding, result, userCode)
    const known = new Set(findings.map(subjectOf))
    if (left !== undefined) findings.push(...left.filter(one => !known.has(subjectOf(one))))
    else results.push(unknownResult(finding.checker, whyUndecided(historyChecker.name)))
  }
  if (expected.length === 0) return result
  const others = findings.filter(one => !expected.some(({ finding }) => finding === one))
  const badFirst = others.toSorted((a, b) => Number(b.status === 'bad') - Number(a.status === 'bad'))
  return withTrialVerdict({ ...result, results, findings: badFirst, expected })
}

const whyUndecided = (checker: string) =>
  coded('nothing-checked', `checker '${checker}' could not decide on the operations beside an expected failure`)

/** Whether its checker has counted more findings of this anomaly than it lists. Those have no evidence to match. */
const isCut = ({ checker, anomaly }: Finding, { results }: TrialResult): boolean =>
  results.some(
    one =>
      one.checker === checker &&
      (one.bad?.[anomaly] ?? 0) > one.findings.filter(other => other.anomaly === anomaly).length,
  )

interface Expectations {
  readonly entries: readonly ExpectedFailure[]
  /** The operations of a suite that have failed as expected so far. */
  readonly excused: readonly number[]
}

/** @returns undefined unless entries match all the evidence of the finding */
function entriesFor(finding: Finding, seen: SeenRun, workload: Workload, { entries, excused }: Expectations) {
  const matching = (evidence: readonly FailureEvidence[]): readonly ExpectedFailure[] | undefined => {
    const met = evidence.map(one => entries.filter(entry => matches(entry, one)))
    return met.every(({ length }) => length > 0) ? met.flat() : undefined
  }
  // One wrong result of a suite may follow from several expected causes, none of which explains it alone.
  const stated = statedEvidence(finding, seen.history)
  const withCause = (cause: string) => matching(stated.map(one => ({ ...one, cause })))
  const run = { ...runOfFinding(finding, seen), recheck: asUserWorkload(workload)!.userCode.recheck }
  const causes = causesAmong(code => withCause(code) !== undefined, run, excused)
  return causes.length > 0 ? causes.flatMap(code => withCause(code)!) : matching(evidenceIn(finding, seen, workload))
}

/** The evidence of the failures of a traced run, from which their entries are printed. */
export async function evidenceOfFailures(
  observed: RunWithTrace,
  workload: Workload,
): Promise<readonly FailureEvidence[]> {
  const { plan, result } = observed
  if (asUserWorkload(workload) === undefined || !result.drained) return []
  const seenFor = seenRuns(observed, workload)
  const varied = inVariant(workload, plan.variant)
  // Once the definition has an entry, its own checks list all their findings.
  const failures = result.findings.filter(one => isFailure(one) && (one.isUsers === true || !isCut(one, result)))
  return withControls({ plan, result }, workload, control =>
    failures.flatMap(finding => evidenceIn(finding, seenFor(finding, control), varied)),
  )
}
