/**
 * Matches each finding of a traced run, by its own evidence, with the entries of `expectedFailures`.
 *
 * For example, an entry names `never-handled` in `orders` with the cause `commit-before-work`, and a run loses
 * two records.
 * 1. The offset of record 7 was committed, and its process was killed before the write. That finding is expected.
 * 2. The write of record 9 failed, and its offset was committed afterwards. That finding fails the trial.
 */
import type { Cause } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { coded, unknownResult, withTrialVerdict } from '../../../checkers/verdict.ts'
import type { AskControl } from '../../../reports/causes/controls.ts'
import { causesAmong } from '../../../reports/causes/suites/chain-causes.ts'
import { impossibleOperation } from '../../../reports/history/cycle-story.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'
import { type ExpectedFailure, type FailureEvidence, matches } from '../../config/expected-failure.ts'
import { type MadeControls, withControls } from '../explain/cause-controls.ts'
import { runOfFinding, type SeenRun } from '../explain/explain-finding.ts'
import { type RunWithTrace, seenRuns } from '../explain/seen-run.ts'
import type { ExpectedFinding, TrialResult } from '../trial-result.ts'
import { evidenceIn, statedEvidence, withCause } from './failure-evidence.ts'
import { findingsWithout, subjectOf } from './hidden-findings.ts'

export interface Expectations {
  /** The entries that are in force. `add` may extend them. */
  readonly entries: readonly ExpectedFailure[]
  /** Whether an entry has this anomaly, or may get it. */
  mayAccept(anomaly: string): boolean
  /** Only while entries are sought: gets the evidence that no entry matches. */
  readonly add?: ((evidence: FailureEvidence) => void) | undefined
}

export const isFailure = ({ status, isClusterBug }: Finding): boolean => status === 'bad' && isClusterBug !== true

/**
 * @param needsFault whether the trial has an anomaly only with its faults
 * @returns the result without the findings that entries match
 */
export async function matchFindings(
  observed: RunWithTrace,
  workload: Workload,
  expectations: Expectations,
  needsFault: (anomaly: string) => boolean,
): Promise<TrialResult> {
  const { plan, result } = observed
  const varied = inVariant(workload, plan.variant)
  const { userCode } = asUserWorkload(varied)!
  const seenFor = seenRuns(observed, workload)
  const findings = [...result.findings]
  const expected: ExpectedFinding[] = []
  const excused: number[] = []
  const rechecked = new Set<string>()
  const results = [...result.results]
  const controls: MadeControls = new Map()
  // This loop also gets the findings that it appends.
  for (const finding of findings) {
    if (!isFailure(finding) || isCut(finding, result) || !expectations.mayAccept(finding.anomaly)) continue
    const known = { excused, needsFault: needsFault(finding.anomaly) }
    const describe = (control: AskControl) =>
      decidingEvidence(finding, seenFor(finding, control), varied, { ...expectations, ...known })
    const evidence = await withControls({ plan, result }, workload, describe, controls)
    const entriesFor = (one: FailureEvidence) => expectations.entries.filter(entry => matches(entry, one))
    for (const one of evidence) if (entriesFor(one).length === 0) expectations.add?.(one)
    const met = evidence.map(entriesFor)
    if (met.some(({ length }) => length === 0)) continue
    expected.push({ finding, entries: [...new Set(met.flat())] })
    const { historyChecker } = finding
    if (historyChecker?.isBuiltIn !== true) continue
    const operation = impossibleOperation(finding)
    if (operation !== undefined) excused.push(operation)
    else if (rechecked.has(historyChecker.name)) continue
    rechecked.add(historyChecker.name)
    const left = findingsWithout(excused, finding, result, userCode)
    const subjects = new Set(findings.map(subjectOf))
    if (left !== undefined) findings.push(...left.filter(one => !subjects.has(subjectOf(one))))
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

interface Known extends Expectations {
  /** The operations of a suite that have failed as expected so far. */
  readonly excused: readonly number[]
  readonly needsFault: boolean
}

/**
 * The evidence that entries must match, all of it. One wrong result of a suite may follow from several causes, none of
 * which explains it alone. Their entries accept it together.
 */
function decidingEvidence(finding: Finding, seen: SeenRun, workload: Workload, known: Known) {
  const { entries, excused, needsFault } = known
  const complete = (one: FailureEvidence): FailureEvidence => ({ ...one, needsFault })
  const hasEntry = (one: FailureEvidence): boolean => entries.some(entry => matches(entry, one))
  const stated = statedEvidence(finding, seen.history)
  const evidenceOf = (cause: Cause) => stated.map(one => complete(withCause(one, cause)))
  const run = { ...runOfFinding(finding, seen), recheck: asUserWorkload(workload)!.userCode.recheck }
  const isAccepted = (cause: Cause): boolean => evidenceOf(cause).every(hasEntry)
  const accepted = causesAmong(isAccepted, run, excused)
  if (accepted.length > 0) return accepted.flatMap(evidenceOf)
  const own = evidenceIn(finding, seen, workload).map(complete)
  if (known.add === undefined || own.every(one => one.cause !== undefined || hasEntry(one))) return own
  // An entry without a cause accepts far more, so it is the last choice.
  const keyOf = (cause: Cause): string => JSON.stringify(evidenceOf(cause))
  let needed = causesAmong(() => true, run, excused)
  for (const key of new Set(needed.filter(cause => !isAccepted(cause)).map(keyOf))) {
    const kept = new Set(needed.map(keyOf))
    const fewer = causesAmong(cause => keyOf(cause) !== key && kept.has(keyOf(cause)), run, excused)
    if (fewer.length > 0) needed = fewer
  }
  return needed.length > 0 ? needed.flatMap(evidenceOf) : own
}
