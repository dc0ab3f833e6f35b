/** Searches, filters and sorts the operations of a history. */
import type { PageOperation } from '../../page-data.ts'

export type OperationColumn = 'from' | 'took' | 'host' | 'f' | 'outcome'

export interface OperationQuery {
  /** All these words must occur, except those prefixed with `!`, which must not. */
  readonly search: string
  /** An outcome, `marked` for operations that the finding relies on, or empty for all. */
  readonly show: string
  readonly sortBy: OperationColumn
  readonly isDescending: boolean
}

/** The history's `ok` only says that an operation has returned, and not that a checker accepts its result. */
export const OUTCOMES = { ok: 'returned', fail: '✕ failed', info: '? unknown' } as const

const texts = new WeakMap<PageOperation, string>()

/** Returns the text that the search is matched against. */
function textOf(operation: PageOperation): string {
  let text = texts.get(operation)
  if (text === undefined) {
    const { host, process, f, outcome, value, result, source } = operation
    text = [host, process, f, outcome, OUTCOMES[outcome], value, result, source ?? ''].join(' ').toLowerCase()
    texts.set(operation, text)
  }
  return text
}

export function findOperations(operations: readonly PageOperation[], query: OperationQuery): readonly PageOperation[] {
  const words = query.search
    .toLowerCase()
    .split(/\s+/)
    .filter(word => word !== '' && word !== '!')
  const { show, sortBy, isDescending } = query
  const found = operations.filter(operation => {
    if (show === 'marked' ? operation.part === 'none' : show !== '' && operation.outcome !== show) return false
    return words.every(word =>
      word[0] === '!' ? !textOf(operation).includes(word.slice(1)) : textOf(operation).includes(word),
    )
  })
  const direction = isDescending ? -1 : 1
  return found.sort((a, b) => compare(keyOf(a, sortBy), keyOf(b, sortBy)) * direction || a.index - b.index)
}

function keyOf(operation: PageOperation, column: OperationColumn): string | number {
  return column === 'took' ? (operation.to ?? Infinity) - operation.from : operation[column]
}

const compare = (a: string | number, b: string | number): number => (a < b ? -1 : a > b ? 1 : 0)
