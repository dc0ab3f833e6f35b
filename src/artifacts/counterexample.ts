/** What a failure of a property shows beside its story: the input that is left after shrinking, and a diff. */
import { CHECK_FAILED, type Finding } from '../../checkers/contract.ts'
import { masked } from '../base/secrets.ts'
import { hasStoredInput, inputGroups, type WorkloadInput } from '../config/input.ts'
import type { History } from '../history/operation.ts'
import type { Plan } from '../plan/plan.ts'
import type { CounterexampleSection } from '../../reports/report-model.ts'

/** More than this is no counterexample that anyone reads. The plan file has all of the input. */
const MAX_LINES = 12

/** Input without generated values is only shown if it is short, and the finding names no record of its own. */
export function counterexampleOf(
  { operations }: Plan,
  input: WorkloadInput | undefined,
  finding: Finding | undefined,
  history: History,
): CounterexampleSection | undefined {
  if (input === undefined || finding === undefined || finding.isClusterBug === true) return undefined
  const sends = history.filter(({ type, f }) => type === 'invoke' && f === 'send')
  const sent = new Set(sends.map(({ value }) => (value as readonly (readonly unknown[])[] | null)?.[0]?.[2]))
  // The plan of real processes also has the records of experiments that did not run.
  const all = inputGroups(operations)
    .filter(([first]) => first!.f === 'request' || sent.has(first!.id))
    .flat()
  const tested = all.filter(one => one.f !== 'send' || one.isBaseline !== true)
  const shown = tested.length > 0 ? tested : all
  const isWanted =
    hasStoredInput(shown) || (finding.isUsers === true && finding.records === undefined && shown.length <= MAX_LINES)
  const lines = shown.slice(0, isWanted ? MAX_LINES : 0).map(operation => input.describe(operation))
  if (isWanted && shown.length > MAX_LINES) lines.push(`... and ${shown.length - MAX_LINES} more in the plan file`)
  const evidence = finding.evidence as { readonly diff?: unknown } | null
  const diff = finding.anomaly === CHECK_FAILED && Array.isArray(evidence?.diff) ? evidence.diff.map(String) : []
  return lines.length + diff.length === 0 ? undefined : masked({ input: lines, diff })
}
