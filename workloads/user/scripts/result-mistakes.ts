/**
 * Handles results of the wrong type. One that also occurs without faults is a mistake in the definition. One that needs
 * a fault is a violation, since the user's code then returns something that it otherwise does not.
 */
import type { Checker } from '../../../checkers/contract.ts'
import type { EvidenceByAnomaly } from '../../../checkers/evidence/evidence.ts'
import { IndependenceTest } from '../../../checkers/independent.ts'
import type { ResultTypes } from '../../../checkers/result-types.ts'
import { type WrongResult, wrongResults } from '../../../checkers/wrong-results.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { History } from '../../../src/history/operation.ts'
import { REMOTE_CHECKERS } from '../remote.ts'
import type { ExplainedFinding } from './finished-trial.ts'
import { builtInChecker, checkNamed, hasCheck, type HistoryChecker, type NamedChecker } from './history-checkers.ts'

export interface ResultMistake extends WrongResult {
  /** `index` counts in the result of `checkersOfRun`. A record cannot hold the checker, which may have functions. */
  readonly checker: { readonly name: string; readonly index: number }
  /** Names the checker and its workload. */
  readonly subject: string
}

/** @param operations those that concern the checker, without the nemesis */
export function wrongResultsFor(entry: NamedChecker | HistoryChecker, operations: History): WrongResult[] {
  const remote = REMOTE_CHECKERS.get(entry)
  if (remote !== undefined) return remote.wrongResults(operations)
  const { checker, usesKeys } = hasCheck(entry)
    ? { checker: entry as Partial<Checker>, usesKeys: false }
    : builtInChecker(entry)
  const { independent, initial = null } = hasCheck(entry) ? (checker.linearizability ?? {}) : entry
  if (checker.results === undefined) return []
  const isIndependent = independent ?? (usesKeys && hasKeys(entry, checker.results, operations))
  return wrongResults(operations, { types: checker.results, isIndependent, hasInitialValues: initial !== null })
}

function hasKeys(entry: NamedChecker, types: ResultTypes, operations: History): boolean {
  const keys = new IndependenceTest([types])
  if (!operations.every(one => keys.add(one))) return false
  if (keys.missingKey === undefined) return true
  try {
    return checkNamed(entry, operations).independent
  } catch (error) {
    // The history is wrong as that of a single object, too, so the result without its key is reported.
    if (error instanceof TrialError) return true
    throw error
  }
}

/** `shownValue` would write NaN as null. */
const shownResult = ({ completion: { value } }: WrongResult): string =>
  typeof value === 'number' ? String(value) : shownValue(value)

export function definitionError(mistake: ResultMistake): TrialError {
  const { subject, completion, expected, hint } = mistake
  const { f } = completion
  return new TrialError(
    'config',
    `${f} returned ${shownResult(mistake)} without any fault, but for ${subject} it must return ${expected}`,
    hint ?? `convert the result of ${f} in your client`,
  )
}

export function findingOfResult(mistake: ResultMistake): ExplainedFinding {
  const { checker, completion, expected } = mistake
  const { index, f, value } = completion
  const text = `The operation ${f} returned ${shownResult(mistake)}.`
  return {
    anomaly: 'wrong-result-type',
    title: text,
    because: `It must return ${expected}. Without faults, the same operations gave no such result.`,
    evidence: { f, result: value, expected } satisfies EvidenceByAnomaly['wrong-result-type'],
    explanation: { checker: { name: checker.name, isBuiltIn: true }, steps: [{ text, operation: index }] },
  }
}
