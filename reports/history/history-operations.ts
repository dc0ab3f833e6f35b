/**
 * Selects the operations for the HTML report of `trial check`. From a long history it takes those near the findings. An
 * imported history may have any time unit or no times, so this report uses event indices as times.
 */
import type { CheckResult } from '../../checkers/contract.ts'
import { OperationList, partsIn, type Parts } from '../page/page-operations.ts'
import { firstAtLeast } from '../page/search-sorted.ts'

/** Keeps the page below 5 MB even when every value is long and unlike the others. */
const MAX_OPERATIONS = 8_000

/** @param total number of operations in the history */
export function operationsOf(results: readonly CheckResult[], total: number): OperationList {
  const parts = withOrders(partsIn(results.flatMap(({ findings }) => findings)), results)
  return new OperationList(parts, {
    timeOf: ({ index }) => index,
    ...(total <= MAX_OPERATIONS ? {} : { isKept: nearTo(indicesIn(parts)) }),
  })
}

/**
 * Adds each operation's position in the linearization. With `--explain`, the result for a valid history contains such
 * an order, or one for each key.
 */
function withOrders(parts: Parts, results: readonly CheckResult[]): Parts {
  const order = new Map(parts.order)
  for (const { steps } of results.flatMap(({ orders = [] }) => orders))
    steps?.forEach(({ operation }, place) => {
      if (operation !== undefined) order.set(operation, place + 1)
    })
  return { ...parts, order }
}

/**
 * The indices that findings name, sorted; `[0]` if they name none. Their number is limited, and indices of operations
 * that violate something are taken first.
 */
function indicesIn({ impossible, evidence, order }: Parts): number[] {
  const indices = [...new Set([...impossible, ...evidence, ...order.keys()])].slice(0, MAX_OPERATIONS / 2)
  return (indices.length === 0 ? [0] : indices).sort((a, b) => a - b)
}

/** Keeps operations that are near one of these indices. The fewer indices there are, the farther "near" reaches. */
function nearTo(indices: readonly number[]): (invoked: number, completed: number) => boolean {
  const reach = Math.floor(MAX_OPERATIONS / indices.length)
  return (invoked, completed) => {
    const next = indices[firstAtLeast(indices, invoked - reach)]
    return next !== undefined && next <= completed + reach
  }
}
