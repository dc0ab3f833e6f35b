/**
 * A run of real processes contains several experiments, but is checked only once. This file works out to which
 * experiment each finding belongs, and so gives each experiment its own verdict.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import { builtInEvidence } from '../../../../checkers/evidence/evidence.ts'
import type { RowWriter } from '../../../../checkers/sinks.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { idsIn } from '../../../service/side-effects.ts'
import { EXPERIMENT_STATE } from '../../../service/workload/experiment-state.ts'
import { type Experiment, isSameExperiment } from '../../../plan/sweep/experiment.ts'
import type { ProcessRun } from './run-processes.ts'
import { type ExperimentResult, failuresOf } from './sweep-results.ts'

/** Returns the records that wrote the wrong row, or undefined if the finding is not from the state comparison. */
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
  const { stored, faultFree } = EXPERIMENT_STATE.in(run.outside)
  // A violation in the calls of an API shows at its last call, but may name a write of any earlier experiment.
  const { impossible } = builtInEvidence(finding)
  if (impossible !== undefined) return experimentIndexOfRecord(run, impossible.id)
  const ofWriters = writersOf(finding)?.map(({ id }) => experimentIndexOfRecord(run, id))
  if (ofWriters !== undefined) return new Set(ofWriters).size === 1 ? ofWriters[0] : undefined
  const named = [...stored].filter(([, { partition, offset }]) =>
    finding.records?.some(record => record.key === partition && record.offset === offset),
  )
  const ids = [...idsIn(`${finding.title} ${JSON.stringify(finding.evidence)}`), ...named.map(([id]) => id)]
  const found = ids.map(id => experimentIndexOfRecord(run, id)).filter(at => at >= 0)
  return found.length > 0 ? Math.min(...found) : ids.some(id => faultFree.has(id)) ? -1 : undefined
}

/** A limit applies to a whole run, so its one finding names a record only as an example. */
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
  const { conditions } = run.plan
  return run.finished.map(({ experiment, isInjected, isWeak, seconds }, index) => {
    const failure = failureAt(index)
    return {
      experiment,
      isInjected,
      ...(isWeak && { isWeak }),
      verdict: located.length === 0 ? verdict : failure ? 'invalid' : areOthersValid ? 'valid' : 'unknown',
      ...(!failure && located.length > 0 && !areOthersValid && { isBesideFailure: true }),
      seconds,
      ...(conditions && { conditions }),
      ...(conditions && experiment.length === 0 && { name: Object.keys(conditions).join(', ') }),
      ...(failure && { anomaly: failure.anomaly }),
    }
  })
}

/**
 * Corrects the outcomes after a confirmation. A fault may show only in the records of a later experiment, so the
 * confirmation decides which experiment has failed.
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
  return tried.map(({ anomaly: own, isBesideFailure, ...one }, index) => {
    if (own !== undefined && own !== anomaly && confirmed.includes(own)) return tried[index]!
    const isFailing = failing.some(other => isSameExperiment(other, one.experiment))
    const isAlone = failing.length === 1 && (isFailing || (tried.length === 1 && one.experiment.length === 0))
    if (isAlone || (index === suspect && isFailing)) return { ...one, verdict: 'invalid', anomaly }
    const isDoubtful = index === suspect || (one.verdict === 'valid' && isFailing)
    // If nothing has failed again, the sweep itself says why the suspect has no verdict.
    const beside = (isBesideFailure === true || (isDoubtful && failing.length > 0)) && { isBesideFailure: true }
    return { ...one, ...beside, ...(isDoubtful ? { verdict: 'unknown' } : own !== undefined && { anomaly: own }) }
  })
}
