/** `enqueue v`; `dequeue` returns the oldest element, or null if the queue is empty. */
import { type Call, canonicalText, type Output } from '../model.ts'
import { queueMonitor } from '../monitors/queue-monitor.ts'
import type { ShippedModel } from '../shipped-model.ts'
import type { Json } from '../../../src/history/operation.ts'
import { QUEUE_RESULTS } from '../../result-types.ts'

const FUNCTIONS = ['enqueue', 'dequeue']

export const fifoQueue: ShippedModel<readonly string[]> = {
  name: 'fifo-queue',
  describes: 'a first-in, first-out queue: enqueue, dequeue',
  functions: FUNCTIONS,
  results: QUEUE_RESULTS,
  /** Texts of the elements, oldest first. */
  init: [],
  step(state, { f, value }, output) {
    if (f === 'enqueue') return [true, [...state, canonicalText(value)]]
    const isRight =
      output === undefined || (output === null ? state.length === 0 : state[0] === canonicalText(output as Json))
    return [isRight, state.slice(1)]
  },
  changes: () => true,
  element: elementOfQueue,
  hash: state => state.join(' '),
  describeState: describeElements,
  withoutArgument: ['dequeue'],
  // `true`: elements must come out in the order in which they went in.
  monitor: (partition, until) => queueMonitor(partition, until, true),
}

/** The result "empty" counts as the element null: it stays right if the other elements are left out. */
export function elementOfQueue({ f, value }: Call, output: Output): Json | undefined {
  return f === 'enqueue' ? value : output
}

export function describeElements(state: readonly string[]): string {
  return `[${state.slice(0, 20).join(' ')}${state.length > 20 ? ` ... ${state.length} elements` : ''}]`
}
