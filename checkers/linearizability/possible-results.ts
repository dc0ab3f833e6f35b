/**
 * Finds all results that a wrong read could have had, if it reads the whole state, as that of a register or a counter
 * does. The search cannot tell: it skips orders that do not bring it further. This tries every order, and so gives up
 * on all but short histories.
 */
import type { Json } from '../../src/history/operation.ts'
import type { KeyHistory } from './partition.ts'

const MAX_OPERATIONS = 200
const MAX_ORDERS = 2_000

/** The beginning of an order of operations. */
interface Order {
  readonly state: Json
  /** The operations that have been called, and have not taken effect yet. */
  readonly open: readonly number[]
  /** The state that the read has seen, once it has taken effect. */
  readonly seen?: Json
}

export function possibleResults({ table, rows }: KeyHistory, read: number): readonly Json[] | undefined {
  const { model, calls, returns } = table
  const call = table.callOf(read)
  const until = returns[read]!
  const isOwnResult = (state: Json): boolean =>
    (state === null || typeof state === 'number' || typeof state === 'string') && model.step(state, call, state)[0]
  if (rows.length > MAX_OPERATIONS || model.branches !== undefined || model.changes?.(call) !== false) return undefined
  if (!isOwnResult(model.init)) return undefined
  const events = [...rows]
    .flatMap(row => [
      { row, at: calls[row]!, isCall: true },
      { row, at: returns[row]!, isCall: false },
    ])
    .filter(({ at }) => at <= until)
    .sort((a, b) => a.at - b.at)
  let orders: readonly Order[] = [{ state: model.init, open: [] }]
  for (const { row, isCall } of events) {
    if (isCall) {
      orders = orders.map(order => ({ ...order, open: [...order.open, row] }))
      continue
    }
    // A map also visits the entries that are added while it is read.
    const all = new Map(orders.map(order => [JSON.stringify(order), order]))
    for (const order of all.values())
      for (const next of order.open) {
        // What an operation returns after the read says nothing about the time before.
        const output = returns[next]! < until ? table.outputOf(next) : undefined
        const [isLegal, state] =
          next === read ? [true, order.state] : model.step(order.state, table.callOf(next), output)
        if (!isLegal) continue
        if (!isOwnResult(state) || all.size > MAX_ORDERS) return undefined
        const longer = {
          ...order,
          state,
          open: order.open.filter(one => one !== next),
          ...(next === read && { seen: state }),
        }
        all.set(JSON.stringify(longer), longer)
      }
    orders = [...all.values()].filter(({ open }) => !open.includes(row))
  }
  return orders.length === 0 ? undefined : [...new Set(orders.map(({ seen }) => seen!))]
}
