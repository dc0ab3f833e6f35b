/** What a failure shows beside its story: the input that is left after shrinking, and a diff. */
import { isDeepStrictEqual } from 'node:util'
import { CHECK_FAILED } from '../../checkers/check-failed.ts'
import type { Finding } from '../../checkers/contract.ts'
import { callEvidenceOf, evidenceOf, stateEvidenceOf, builtInEvidence } from '../../checkers/evidence/evidence.ts'
import type { RowWriter, StateEvidence } from '../../checkers/sinks.ts'
import { partitionName } from '../base/names/partition-name.ts'
import { masked } from '../base/secrets/secrets.ts'
import { hasStoredInput, inputGroups, type WorkloadInput, type InputOperation } from '../config/input.ts'
import type { History } from '../history/operation.ts'
import type { Plan } from '../plan/plan.ts'
import type { CounterexampleSection } from '../../reports/report-model.ts'

/** More than this is no counterexample that anyone reads. The plan file has all of the input. */
const MAX_LINES = 12
const MAX_WRITERS = 5
/** So many characters remain at each end of a line with a large record. */
const END_CHARACTERS = 80

interface InputOptions {
  /** Added to the id of an operation, it gives the id that a service sees. */
  readonly firstId?: number | undefined
  /** Shrinking has shown that the failure needs all of the input, also the input of other entities. */
  readonly isShrunk?: boolean
}

export function counterexampleOf(
  plan: Plan,
  input: WorkloadInput | undefined,
  finding: Finding | undefined,
  history: History,
  options: InputOptions = {},
): CounterexampleSection | undefined {
  if (finding === undefined || finding.isClusterBug === true) return undefined
  // A secret that is cut in two could not be masked.
  const short = (all: string[]) => (plan.conditions?.recordSize === undefined ? all : masked(all).map(withoutMiddle))
  // The story of a violation in an API tells its calls.
  const lines =
    input === undefined || callEvidenceOf(finding) ? [] : short(inputLines(plan, input, finding, history, options))
  const state = stateEvidenceOf(finding)
  if (state !== undefined) {
    const diff = short([`${state.place} (- expected, + actual)`, ...state.diff])
    return masked({ input: lines, diff, writers: writerLines(state) })
  }
  const evidence = evidenceOf(finding)
  const diff = finding.anomaly === CHECK_FAILED && Array.isArray(evidence.diff) ? short(evidence.diff.map(String)) : []
  return input === undefined || lines.length + diff.length === 0 ? undefined : masked({ input: lines, diff })
}

function withoutMiddle(line: string): string {
  const cut = line.length - 2 * END_CHARACTERS
  if (cut < END_CHARACTERS) return line
  return `${line.slice(0, END_CHARACTERS)}… (${cut} characters) …${line.slice(-END_CHARACTERS)}`
}

/** Writers that were delivered more than once come first, so that they are not cut. */
function writerLines({ writers }: StateEvidence): string[] {
  const lines = writers.toSorted((a, b) => b.deliveries - a.deliveries).map(writerText)
  if (lines.length <= MAX_WRITERS) return lines
  return [...lines.slice(0, MAX_WRITERS - 1), `... and ${lines.length - MAX_WRITERS + 1} more`]
}

function writerText({ id, topic, partition, offset, deliveries }: RowWriter): string {
  if (topic === undefined || partition === undefined || offset === undefined) return `request ${id}`
  const times = deliveries === 1 ? '' : `, delivered ${deliveries} times`
  return `record ${id} at offset ${offset} of ${partitionName(topic, partition)}${times}`
}

/** Input without generated values is only shown if it is short, and the finding names no record of its own. */
function inputLines(
  { operations, served }: Plan,
  input: WorkloadInput,
  finding: Finding,
  history: History,
  { firstId = 0, isShrunk = false }: InputOptions,
) {
  const sends = history.filter(({ type, f }) => type === 'invoke' && f === 'send')
  const sent = new Set(sends.map(({ value }) => (value as readonly (readonly unknown[])[] | null)?.[0]?.[2]))
  const requested = new Set(history.flatMap(({ f, value }) => (f === 'request' ? (value as unknown[])?.[1] : [])))
  // The plan of real processes also has the records of experiments that did not run.
  const all = inputGroups(operations)
    .filter(([first]) => (first!.f === 'request' ? !served || requested.has(firstId + first!.id) : sent.has(first!.id)))
    .flat()
  const tested = all.filter(one => one.isBaseline !== true)
  const shown = tested.length > 0 ? tested : all
  const isWanted =
    hasStoredInput(shown) || (finding.isUsers === true && finding.records === undefined && shown.length <= MAX_LINES)
  if (!isWanted) return [...(input.finalLines ?? [])]
  const own = isShrunk ? shown : ofFailedEntity(shown, input, finding, firstId)
  const lines = own.slice(0, MAX_LINES).map(operation => input.describe(operation))
  if (shown.length > lines.length) lines.push(`... and ${shown.length - lines.length} more in the run folder`)
  return [...lines, ...(input.finalLines ?? [])]
}

/** Selects the input that the finding names, and the input with the same entity or key. All, if it names none. */
function ofFailedEntity(all: readonly InputOperation[], input: WorkloadInput, finding: Finding, firstId: number) {
  const { id, later, overtaken } = builtInEvidence(finding)
  const ids = [id, later?.id, overtaken?.id, ...(stateEvidenceOf(finding)?.writers ?? []).map(writer => writer.id)]
  const entityOf = (one: InputOperation): unknown =>
    one.input?.entity?.key ?? (one.f === 'send' ? input.keyOf?.(one) : undefined) ?? one
  const named = all.filter(one => ids.includes(firstId + one.id))
  const entities = named.map(entityOf)
  const isOwn = (entity: unknown): boolean => entities.some(other => isDeepStrictEqual(entity, other))
  return named.length === 0 ? all : all.filter(one => named.includes(one) || isOwn(entityOf(one)))
}
