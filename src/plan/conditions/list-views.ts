/** Derives from the list of runs what a campaign stores and prints. Earlier releases had all keys but `gaps`. */
import { maskedSentences } from '../../base/secrets/secrets.ts'
import { conditionEntries, hasConditions } from '../../config/conditions.ts'
import { describeVariant } from '../../config/variants.ts'
import { experimentText } from '../sweep/experiment.ts'
import type { ConditionResults, Gap } from './condition-results.ts'
import { describeConditions } from './describe-conditions.ts'
import { countsAs, type ListedRun, type RunResult } from './run-list.ts'

export function viewsOf(entries: readonly ListedRun[]): Omit<ConditionResults, 'risks'> {
  const select = (kind: ListedRun['kind'], ...results: RunResult[]) =>
    results.flatMap(result => entries.filter(one => one.kind === kind && one.result === result))
  const reasons = (runs: readonly ListedRun[]) =>
    maskedSentences(Object.fromEntries(runs.map(one => [nameOf(one), one.reason ?? ''])))
  // A later entry replaces an earlier one, so a pass replaces a missed fault, but never an unknown result.
  const paths = select('error-path', 'not-run', 'missed', 'valid', 'invalid', 'unknown')
  const untried = select('variant', 'not-run')
  const unsent = select('variant', 'not-sent')
  const gaps = entries.filter(one => countsAs(one) === 'gap').map(gapOf)
  return {
    runs: [...select('conditions', 'valid', 'invalid'), ...select('variant', 'valid', 'invalid')]
      .filter(({ choice }) => hasConditions(choice.conditions) || choice.variant !== undefined)
      .map(({ choice: { conditions = {}, variant }, result }) => ({
        conditions,
        ...(variant !== undefined && { variant }),
        isValid: result === 'valid',
      })),
    undecided: maskedSentences(reasonsByCondition(select('conditions', 'missed', 'unknown'))),
    droppedVariants: reasons(select('variant', 'missed', 'unknown', 'dropped')),
    ...(paths.length > 0 && { errorPaths: reasons(paths) }),
    ...(untried.length > 0 && { untriedVariants: untried.map(nameOf) }),
    ...(unsent.length > 0 && { unstatedUpdates: unsent.map(nameOf) }),
    ...(gaps.length > 0 && { gaps: maskedSentences(gaps) }),
  }
}

export const reasonsByCondition = (runs: readonly ListedRun[]): NonNullable<ConditionResults['undecided']> =>
  Object.fromEntries(
    runs.flatMap(({ choice, reason = '' }) => conditionEntries(choice.conditions).map(([name]) => [name, reason])),
  )

function gapOf(run: ListedRun): Gap {
  const { kind, result, unstated, reason, command } = run
  return { kind, name: nameOf(run), result, unstated, ...(reason && { reason }), ...(command && { command }) }
}

function nameOf({ kind, name, choice: { scenario = [], conditions, variant } }: ListedRun): string {
  if (name !== undefined) return name
  if (kind === 'variant') return variant!
  if (kind === 'error-path') return experimentText(scenario.slice(-1))
  const when = [describeConditions(conditions), variant && describeVariant(variant)].filter(Boolean).join(', and ')
  return when === '' ? experimentText(scenario) : `${experimentText(scenario)} when ${when}`
}
