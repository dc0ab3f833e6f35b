/**
 * Tests a suspected cause with the checker that has reported the failure. Each cause predicts that the history is valid
 * once it is corrected in a certain way: for example, if an addition whose record was stored twice counts twice.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Finding } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import type { History, Operation } from '../../../src/history/operation.ts'
import type { FindingQuestion } from '../../chain/chain.ts'
import { namedValue, operationOf, type SuiteRun } from '../../chain/suite-question.ts'
import type { Trail } from '../../chain/trails.ts'

/** Runs a checker of the workload. It returns undefined if the checker cannot decide. */
type Recheck = (checker: string, history: History) => readonly Pick<Finding, 'anomaly' | 'evidence'>[] | undefined

export type RecheckedRun = SuiteRun & { readonly recheck?: Recheck | undefined }

export type Correction =
  /** The operation may have taken effect at any time after it began, or not at all. */
  | { readonly kind: 'unknown-outcome'; readonly trail: Trail }
  /** It may have taken effect a second time. */
  | { readonly kind: 'repeated'; readonly trail: Trail }
  /** It ended only at this event. */
  | { readonly kind: 'ends-later'; readonly trail: Trail; readonly at: number }
  /** Its result is as old as this event. */
  | { readonly kind: 'begins-earlier'; readonly trail: Trail; readonly at: number }
  | { readonly kind: 'omitted'; readonly trail: Trail }

/** Returns whether the finding is gone after these corrections, or undefined if that cannot be decided. */
export function isGoneAfter(
  corrections: readonly Correction[],
  question: FindingQuestion,
  run: RecheckedRun,
): boolean | undefined {
  const { finding, recheck } = run
  const name = finding.historyChecker?.name
  const found = name === undefined ? undefined : recheck?.(name, correctedHistory(corrections, question, run))
  const subjectOf = (one: Pick<Finding, 'evidence'>) => [namedValue(one), evidenceOf(one).key]
  return found?.every(one => one.anomaly !== finding.anomaly || !isDeepStrictEqual(subjectOf(one), subjectOf(finding)))
}

function correctedHistory(
  corrections: readonly Correction[],
  { trails, readers }: FindingQuestion,
  { history, timeline }: SuiteRun,
): History {
  let lastProcess = Math.max(...trails.map(trail => Number(operationOf(trail).invoked.process)))
  const reader = readers.at(-1) && operationOf(readers.at(-1)!)
  const entries = trails.flatMap(trail => {
    const { invoked, completed, begin, until } = operationOf(trail)
    const own = corrections.filter(one => one.trail === trail)
    const has = (kind: Correction['kind']): boolean => own.some(one => one.kind === kind)
    if (has('omitted')) return []
    const from = Math.min(begin.index, ...own.flatMap(one => (one.kind === 'begins-earlier' ? one.at - 0.5 : [])))
    const to = Math.max(until, ...own.flatMap(one => (one.kind === 'ends-later' ? one.at + 0.5 : [])))
    const unknown: Operation = { ...invoked, type: 'info' }
    // A corrected operation may overlap the next one of its client, so it needs a process of its own.
    const entriesOf = (end: Operation | undefined, process = own.length > 0 ? ++lastProcess : invoked.process) => [
      { at: from, operation: { ...invoked, process } },
      ...(end === undefined ? [] : [{ at: to, operation: { ...end, process } }]),
    ]
    return [
      ...entriesOf(has('unknown-outcome') ? unknown : completed),
      ...own.flatMap(({ kind }) => (kind === 'repeated' ? entriesOf(unknown) : [])),
    ]
  })
  // Some models depend on faults, and on the ends of processes.
  const events = history
    .filter(({ process }) => process === 'nemesis')
    .map(operation => ({ at: timeline.events.findLastIndex(({ time }) => time <= operation.time) + 0.25, operation }))
  // A later result may be wrong for a further reason, which says nothing about the cause of this one.
  const earlier = [...entries, ...events].filter(({ at }) => at <= (reader?.until ?? Infinity))
  return earlier.sort((a, b) => a.at - b.at).map(({ operation }, index) => ({ ...operation, index, time: index }))
}
