/**
 * A run of real processes contains several experiments, but is checked only once. This file works out to which
 * experiment each finding belongs, and so gives each experiment its own verdict.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import { builtInEvidence } from '../../../../checkers/evidence/evidence.ts'
import type { RowWriter } from '../../../../checkers/sinks.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { idsIn } from '../../../service/side-effects.ts'
import { type Experiment, isSameExperiment } from '../../../plan/sweep/experiment.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'
import { type ExperimentResult, failuresOf } from './sweep-results.ts'

/** Returns the records that wrote a wrong row, or undefined if the finding is not from the comparison of the state. */
export const writersOf = (finding: Finding): readonly RowWriter[] | undefined => builtInEvidence(finding).writers

/** Whether the wrong row has no single writer: a total has many, and a row that a timer writes has none. */
export const isSharedRow = (finding: Finding): boolean => (writersOf(finding)?.length ?? 1) !== 1

/** Returns a key that is equal for findings that a sweep reports only once. */
export const failureKindOf = (finding: Finding): string => (isDuplicate(finding) ? 'handled-twice' : finding.anomaly)

/** Finds the last experiment that has this record. An uncommitted record also belongs to the following experiment. */
export const experimentIndexOfRecord = ({ finished }: ProcessRun, id: number): number =>
  finished.findLastIndex(({ ids }) => ids.includes(id))

/**
 * Returns the index of the finding's first experiment, -1 for the baseline, or undefined if the records do not tell.
 */
export function experimentIndexOf(run: ProcessRun, finding: Finding): number | undefined {
  const { stored, faultFree } = run.runState.experiments
  // A violation in the calls of an API shows at its last call, but may name a write of any earlier experiment.
  const { impossible } = builtInEvidence(finding)
  if (impossible !== undefined) return experimentIndexOfRecord(run, impossible.id)
  const writerIndices = writersOf(finding)?.map(({ id }) => experimentIndexOfRecord(run, id))
  if (writerIndices !== undefined) return new Set(writerIndices).size === 1 ? writerIndices[0] : undefined
  const named = [...stored].filter(([, { partition, offset }]) =>
    finding.records?.some(record => record.key === partition && record.offset === offset),
  )
  const ids = [...idsIn(`${finding.title} ${JSON.stringify(finding.evidence)}`), ...named.map(([id]) => id)]
  const indices = ids.map(id => experimentIndexOfRecord(run, id)).filter(at => at >= 0)
  if (indices.length > 0) return Math.min(...indices)
  return ids.some(id => faultFree.has(id)) ? -1 : undefined
}

/** Whether the anomaly is about a whole run, as an exceeded limit is. Its finding names a record only as an example. */
export const isOfWholeRun = (anomaly: string): boolean => anomaly === 'limit-exceeded'

/** Whether the result lists every finding of this anomaly. A result keeps only the first few. */
export const listsEveryFinding = (run: ProcessRun, anomaly: string): boolean =>
  run.result.results.reduce((sum, { bad }) => sum + (bad?.[anomaly] ?? 0), 0) <=
  failuresOf(run).filter(finding => finding.anomaly === anomaly).length

/**
 * Returns the outcome of each experiment of a run.
 * @param verdict the verdict of the whole run
 */
export function experimentResultsOf(
  run: ProcessRun,
  verdict: ExperimentResult['verdict'],
): readonly ExperimentResult[] {
  const located = failuresOf(run).map(finding => ({ finding, at: experimentIndexOf(run, finding) }))
  // A failure that names no experiment is shown at the last one, until `withConfirmation` knows better.
  const failureAt = (index: number): Finding | undefined =>
    located.find(({ at = run.finished.length - 1 }) => at === index)?.finding
  // The other experiments have passed if the check was complete, and each finding belongs to a single experiment.
  const areOthersValid =
    run.result.results.every(({ reason }) => reason === undefined) &&
    located.every(
      ({ finding, at }) =>
        at !== undefined && at >= 0 && !isOfWholeRun(finding.anomaly) && listsEveryFinding(run, finding.anomaly),
    )
  // An expected failure that names no experiment may belong to any.
  const expectedAt = run.result.expected?.map(({ finding }) => experimentIndexOf(run, finding)) ?? []
  const { conditions } = run.plan
  return run.finished.map(({ experiment, isInjected, isWeak, seconds }, index) => {
    const failure = failureAt(index)
    const isBesideFailure = failure === undefined && located.length > 0 && !areOthersValid
    let ownVerdict = verdict
    if (failure !== undefined) ownVerdict = 'invalid'
    else if (located.length > 0) ownVerdict = areOthersValid ? 'valid' : 'unknown'
    const isExpected = ownVerdict === 'valid' && expectedAt.some(at => (at ?? index) === index)
    // The JSON output has these fields in this order, and only those that apply.
    let result: ExperimentResult = {
      experiment,
      isInjected,
      ...(isWeak && { isWeak }),
      verdict: ownVerdict,
      ...(isBesideFailure && { isBesideFailure }),
      ...(isExpected && { isExpected }),
      seconds,
    }
    if (conditions) result = { ...result, conditions }
    if (conditions && experiment.length === 0) result = { ...result, name: Object.keys(conditions).join(', ') }
    return failure === undefined ? result : { ...result, anomaly: failure.anomaly }
  })
}

/**
 * Corrects the outcomes after a confirmation. A fault may show only in the records of a later experiment, so the
 * confirmation decides which experiment has failed. For example:
 * 1. The check finds a lost record of experiment 3, which is therefore the suspect.
 * 2. The confirmation fails again with experiment 2 alone.
 * 3. Experiment 2 becomes invalid, and experiment 3 becomes unknown.
 * @param tried the result of `experimentResultsOf` for the run that has failed
 * @param suspect the index of the experiment at which `tried` shows the failure
 * @param failing the experiments that have failed again; empty if the failure needs none, or never recurred
 * @param confirmed the anomalies that were confirmed before, and keep their experiments
 */
export function withConfirmation(
  tried: readonly ExperimentResult[],
  suspect: number,
  anomaly: string,
  failing: readonly Experiment[],
  confirmed: readonly string[] = [],
): readonly ExperimentResult[] {
  return tried.map(({ anomaly: ownAnomaly, isBesideFailure, ...one }, index) => {
    if (ownAnomaly !== undefined && ownAnomaly !== anomaly && confirmed.includes(ownAnomaly)) return tried[index]!
    const isFailing = failing.some(other => isSameExperiment(other, one.experiment))
    const isOnlyCause = failing.length === 1 && (isFailing || (tried.length === 1 && one.experiment.length === 0))
    if (isOnlyCause || (index === suspect && isFailing)) return { ...one, verdict: 'invalid', anomaly }
    const becomesUnknown = index === suspect || (one.verdict === 'valid' && isFailing)
    // If nothing has failed again, the sweep itself says why the suspect has no verdict.
    const hasNoOwnVerdict = isBesideFailure === true || (becomesUnknown && failing.length > 0)
    const result = hasNoOwnVerdict ? { ...one, isBesideFailure: true } : one
    if (becomesUnknown) return { ...result, verdict: 'unknown' }
    return ownAnomaly === undefined ? result : { ...result, anomaly: ownAnomaly }
  })
}
