import { expect, it } from 'vitest'
import { numberEqualRecords } from '../../src/history/number-equal-records.ts'
import type { Json, Operation } from '../../src/history/operation.ts'

const KEY = 'orders-0'

/** A history of sends and polls, one operation after another. */
class Recording {
  readonly operations: Operation[] = []

  /** `offset` null: without a response. */
  send(value: Json, offset: number | null, type: 'ok' | 'info' | 'fail' = offset === null ? 'info' : 'ok'): this {
    this.add('invoke', 'send', [['send', KEY, value]])
    return this.add(type, 'send', [['send', KEY, offset === null ? value : [offset, value]]])
  }

  poll(...records: readonly (readonly [number, Json])[]): this {
    this.add('invoke', 'poll', [['poll']])
    return this.add('ok', 'poll', [['poll', { [KEY]: records }]])
  }

  private add(type: Operation['type'], f: string, value: Json): this {
    const index = this.operations.length
    this.operations.push({ index, time: index, process: 0, type, f, value })
    return this
  }
}

type Polled = readonly [readonly ['poll', { readonly [key: string]: readonly (readonly [number, Json])[] }]]

/** The values of all polled records. */
const polled = ({ operations }: Recording): Json[] =>
  [...numberEqualRecords(operations)].flatMap(({ f, type, value }) =>
    f === 'poll' && type === 'ok' ? (value as unknown as Polled)[0][1][KEY]!.map(([, read]) => read) : [],
  )

it('leaves a history alone whose records differ', () => {
  const { operations } = new Recording().send('a', 0).send('b', 1).poll([0, 'a'], [1, 'b'])
  expect(numberEqualRecords(operations)).toBe(operations)
})

it('numbers equal records, and finds each where it was acknowledged', () => {
  const recording = new Recording().send('a', 0).send('b', 1).send('a', 2).poll([0, 'a'], [1, 'b'], [2, 'a'])
  expect(polled(recording)).toEqual(['a #1', 'b', 'a #2'])
  const sent = [...numberEqualRecords(recording.operations)].slice(0, 6).map(({ value }) => value)
  expect(sent[4]).toEqual([['send', KEY, 'a #2']])
  expect(sent[5]).toEqual([['send', KEY, [2, 'a #2']]])
})

it('does not hide a lost record behind its equal', () => {
  expect(polled(new Recording().send('a', 0).send('a', 1).poll([1, 'a']))).toEqual(['a #2'])
})

it('takes a record without an offset for the next one that has no response', () => {
  const recording = new Recording().send('a', 0).send('a', null).send('a', 2).send('a', null)
  expect(polled(recording.poll([0, 'a'], [1, 'a'], [2, 'a'], [3, 'a']))).toEqual(['a #1', 'a #2', 'a #3', 'a #4'])
  const second = new Recording().send('a', null).send('a', 0).send('a', null)
  // The first send comes before the acknowledged one, so the record behind that is of the last.
  expect(polled(second.poll([0, 'a'], [1, 'a']))).toEqual(['a #2', 'a #3'])
})

it('finds a second copy, of a whole batch, too', () => {
  const recording = new Recording().send('a', 2).send('a', 3).poll([0, 'a'], [1, 'a'], [2, 'a'], [3, 'a'])
  expect(polled(recording)).toEqual(['a #1', 'a #2', 'a #1', 'a #2'])
})

it('does not explain a record by a send that failed or came later', () => {
  expect(polled(new Recording().send('a', null, 'fail').send('a', 0).poll([0, 'a'], [1, 'a']))).toEqual([
    'a #2',
    'a #2',
  ])
  expect(polled(new Recording().send('a', 0).poll([0, 'a'], [1, 'a']).send('a', null))).toEqual(['a #1', 'a #1'])
})

it('tells two incarnations of an offset apart', () => {
  const recording = new Recording().send('a', 0).poll([0, 'a']).send('a', 0).poll([0, 'a'])
  expect(polled(recording)).toEqual(['a #1', 'a #2'])
})

it('keeps a text that looks like a number of ours apart', () => {
  const recording = new Recording().send('a', 0).send('a', 1).send('a #2', 2).poll([1, 'a'], [2, 'a #2'])
  expect(polled(recording)).toEqual(['a #2', 'a #2 #1'])
})
