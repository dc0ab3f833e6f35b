/**
 * Checks an order by the definition of linearizability. It calls the model itself, and uses no cache, hint or numbered
 * state. So neither a fault of the search nor a `hash` that confuses two states can make a history valid.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import { type Call, describeCall, type Model, type Output } from './model.ts'
import { MODELS } from './models.ts'
import type { KeyHistory } from './partition.ts'
import type { ShippedModel } from './shipped-model.ts'

/**
 * @param explained so many of the operations that return first must be in the order
 * @param choose returns the place of one of several states after the operation at this index of the order
 * @returns the state after the order
 * @throws TrialError('usage') if the model refuses a step
 */
export function replay(
  partition: KeyHistory,
  order: Int32Array,
  explained: number,
  choose: (states: readonly unknown[], index: number) => number = () => 0,
): unknown {
  const { model } = partition.table
  let state: unknown = model.init
  checkOrder(partition, order, explained, (call, output, index) => {
    if (model.branches === undefined) {
      const result = model.step(state, call, output)
      state = result[1]
      return result[0]
    }
    const states = model.branches(state, call, output)
    state = states[states.length > 1 ? choose(states, index) : 0]
    return states.length > 0
  })
  return state
}

export function replayMonitorsOrder(partition: KeyHistory, order: Int32Array, explained: number): void {
  const { runInPlace } = partition.table.model as ShippedModel
  if (runInPlace === undefined) replay(partition, order, explained)
  else checkOrder(partition, order, explained, runInPlace())
}

function checkOrder(
  { table, first, end, returned }: KeyHistory,
  order: Int32Array,
  explained: number,
  step: (call: Call, output: Output, index: number) => boolean,
): void {
  const { model, calls, returns } = table
  const isPlaced = new Uint8Array(end - first)
  let lastCall = -1
  for (let i = 0; i < order.length; i++) {
    const row = order[i]!
    if (isPlaced[row - first] !== 0 || returns[row]! < lastCall)
      throw new Error(`the order has operation ${table.indexOf(row)} twice, or too late`)
    isPlaced[row - first] = 1
    lastCall = Math.max(lastCall, calls[row]!)
    const call = table.callOf(row)
    const output = table.outputOf(row)
    if (!step(call, output, i))
      throw inconsistent(model, `"${describeCall(model, call, output)}" was legal in the search, but is not`)
  }
  for (let i = 0; i < explained; i++)
    if (isPlaced[returned[i]! - first] === 0)
      throw new Error(`the order lacks operation ${table.indexOf(returned[i]!)}`)
}

/** @param hint the user's hint that may be the cause */
export function inconsistent(model: Model, what: string, hint?: string): Error {
  if (MODELS[model.name] === model) return new Error(`the checker contradicts the model ${model.name}: ${what}`)
  return new TrialError(
    'usage',
    `The model ${model.name} contradicts itself: ${what} when the same order is replayed.`,
    hint === undefined
      ? '`step` must depend only on its arguments, and not change the state in place. `hash` must tell different ' +
          'states apart.'
      : `The refutation rests on \`${hint}\`. Correct it, or remove it: it only makes the search faster.`,
  )
}
