/** `enqueue v`; `dequeue` returns any element of the queue, or null if it is empty. */
import { canonicalText } from '../model.ts'
import { queueMonitor } from '../monitors/queue-monitor.ts'
import type { ShippedModel } from '../shipped-model.ts'
import { describeElements, elementOfQueue } from './fifo-queue.ts'
import { QUEUE_RESULTS } from '../../result-types.ts'

const FUNCTIONS = ['enqueue', 'dequeue']

export const unorderedQueue: ShippedModel<readonly string[]> = {
  name: 'unordered-queue',
  describes: 'a queue without order: enqueue, dequeue',
  functions: FUNCTIONS,
  results: QUEUE_RESULTS,
  /** Sorted texts of the elements. */
  init: [],
  step(state, call, output) {
    const [first] = unorderedQueue.branches!(state, call, output)
    return first === undefined ? [false, state] : [true, first as readonly string[]]
  },
  /** A dequeue of unknown outcome may have taken any element. */
  branches(state, { f, value }, output) {
    if (f === 'enqueue') return [[...state, canonicalText(value)].sort()]
    if (output === null) return state.length === 0 ? [state] : []
    if (output === undefined) return state.map((_, at) => state.toSpliced(at, 1))
    const at = state.indexOf(canonicalText(output))
    return at < 0 ? [] : [state.toSpliced(at, 1)]
  },
  changes: () => true,
  element: elementOfQueue,
  hash: state => state.join(' '),
  describeState: describeElements,
  withoutArgument: ['dequeue'],
  // `false`: elements may come out in any order.
  monitor: (partition, until) => queueMonitor(partition, until, false),
}
