/** Models as a user writes them, for histories that no built-in model fits. */
import type { Model } from '../../checkers/linearizability/model.ts'
import type { Json } from '../../src/history/operation.ts'

export const text: Model<string> = {
  name: 'text',
  describes: 'one string: get, put, append',
  functions: ['get', 'put', 'append'],
  init: '',
  step(state, { f, value }, output) {
    if (f === 'get') return [output === undefined || output === state, state]
    return [true, (f === 'append' ? state : '') + (value as string)]
  },
  changes: ({ f }) => f !== 'get',
  hash: state => state,
  leaves: ({ f, value }, output) => (f === 'get' ? output : f === 'put' ? value : undefined) as string | undefined,
}

export const stack: Model<readonly Json[]> = {
  name: 'stack',
  describes: 'last in, first out',
  functions: ['push', 'pop'],
  init: [],
  step(state, { f, value }, output) {
    if (f === 'push') return [true, [...state, value]]
    return [output === undefined || output === (state.at(-1) ?? null), state.slice(0, -1)]
  },
  element: ({ f, value }, output) => (f === 'push' ? value : output),
}

export const bank: Model<readonly number[]> = {
  name: 'bank',
  describes: 'four accounts without overdrafts: transfer [from to amount], read',
  functions: ['transfer', 'read'],
  init: [10, 10, 10, 10],
  step(state, { f, value }, output) {
    if (f === 'read')
      return [output === undefined || state.every((balance, i) => balance === (output as number[])[i]), state]
    const [from, to, amount] = value as [number, number, number]
    return [state[from]! >= amount, state.map((balance, i) => balance + (i === to ? amount : i === from ? -amount : 0))]
  },
  changes: ({ f }) => f !== 'read',
  leaves: ({ f }, output) => (f === 'read' ? (output as number[] | undefined) : undefined),
}

export function withoutHints({ leaves: _leaves, element: _element, ...model }: Model): Model {
  return model
}
