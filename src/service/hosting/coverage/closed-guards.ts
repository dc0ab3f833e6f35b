/**
 * Finds the comparisons in a service's code, such as `amount > 100`, that kept a write from ever running in the run
 * without faults (the baseline). Each is returned with the values of its operands, which show what input is missing.
 */
import { pathBelow } from '../../../../workloads/user/scripts/user-place.ts'
import { isInSpan, type Span } from '../../../base/text/insertions.ts'
import { type Guard, hashOfOperand, type Operand, type OperandValue } from '../../../config/injection-point.ts'
import { credentialsIn, looksGenerated } from '../../../base/secrets/credentials.ts'
import type { CallInCode, GuardInCode, OperandInCode } from './code-outline.ts'
import { KnownWrites } from './known-writes.ts'
import type { FileCoverage, RunCoverage } from './run-coverage.ts'

/** Drivers return `numeric` and `bigint` as text. */
const DECIMAL = /^-?\d+(?:\.\d+)?$/
/** A compiler may have removed the comment that marks a file as generated. */
const GENERATED_FOLDER = /(?:^|[\\/])_*generated_*[\\/]/

/** @param hide masks the secrets of the project */
export function closedGuards(baseline: RunCoverage, folder: string, hide: (text: string) => string): readonly Guard[] {
  const { files } = baseline
  const hasMissedWrite = missedWrites(baseline)
  // A string that is not a literal in the source came from the input, a file or the environment, and may be secret.
  const isPublic = (value: OperandValue, names: readonly string[]): boolean =>
    (typeof value !== 'string' || (files.some(({ outline }) => outline.texts.has(value)) && !looksGenerated(value))) &&
    hide(String(value)) === String(value) &&
    names.every(name => credentialsIn(name, String(value)).length === 0)

  const describe = (file: FileCoverage, { line, operator, wanted, left, right }: GuardInCode): Guard => {
    const operandOf = ({ id, name }: OperandInCode): Operand => {
      const all = file
        .valuesOf(id)!
        .map(value => (/[<>]/.test(operator) && DECIMAL.test(String(value)) ? Number(value) : value))
      const values = all.filter(value => isPublic(value, [left.name ?? '', right.name ?? '']))
      const unlisted = all.filter(value => !values.includes(value)).map(hashOfOperand)
      return {
        ...(name !== undefined && { name }),
        values: [...new Set(values)],
        ...(unlisted.length > 0 && { unlisted }),
      }
    }
    const place = `${pathBelow(folder, file.outline.file)}:${line}`
    return { place, operator, outcome: !wanted, left: operandOf(left), right: operandOf(right) }
  }
  return files.flatMap(file => {
    // A generated client or decoder compares values that are no rules of the service.
    if (file.outline.isGenerated || GENERATED_FOLDER.test(pathBelow(folder, file.outline.file))) return []
    const closed = file.outline.guards.filter(guard => isClosed(file, guard) && hasMissedWrite(file, guard.branch))
    const distinct = new Map(closed.map(guard => [guard.right.id, describe(file, guard)]))
    return [...distinct.values()]
  })
}

function isClosed(file: FileCoverage, { id, wanted, left, right, branch }: GuardInCode): boolean {
  if (file.valuesOf(left.id) === undefined || file.valuesOf(right.id) === undefined) return false
  if (id !== undefined && file.valuesOf(id)?.includes(wanted) !== false) return false
  return file.counts[file.outline.counters.findIndex(({ start }) => isInSpan(start, branch))] === 0
}

/** Returns a test of whether a span of code has a write that never ran, directly or in a function that it calls. */
function missedWrites(baseline: RunCoverage): (file: FileCoverage, span: Span) => boolean {
  const known = new KnownWrites(baseline.calls)
  const writing = new Set<string | undefined>()
  const writes = (call: CallInCode): boolean => known.textOf(call) !== undefined || writing.has(call.names.at(-1))
  const has = ({ outline, counts }: FileCoverage, span: Span): boolean =>
    outline.calls.some(call => isInSpan(call.start, span) && counts[call.counter] === 0 && writes(call))
  for (let before = -1; before < writing.size;) {
    before = writing.size
    for (const file of baseline.files)
      for (const one of file.outline.functions) if (has(file, one)) writing.add(one.name)
  }
  return has
}
