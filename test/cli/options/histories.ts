/** Histories whose verdict depends on a flag of `trial check`. */
import { did, jsonl, STALE } from '../histories.ts'

const send = (offset: number, value: number) =>
  did(0, 'send', [['send', 'x-0', value]], [['send', 'x-0', [offset, value]]])
const poll = (...values: number[]) => did(1, 'poll', [['poll']], [['poll', { 'x-0': [...values.entries()] }]])
const txn = (process: number, f: string, value: number) =>
  did(process, 'txn', [[f, 'x', f === 'r' ? null : value]], [[f, 'x', value]])
const exchange = (process: number, to: string, from: string) =>
  did(
    process,
    'txn',
    [['send', to, 1], ['poll']],
    [
      ['send', to, [0, 1]],
      ['poll', { [from]: [[0, 1]] }],
    ],
  )
const aborted = [['send', 'x-0', 1]]

export const HISTORIES = {
  stale: STALE,
  written: jsonl(...did(0, 'write', 1, 1), ...did(1, 'read', null, 1)),
  unwritten: jsonl(...did(1, 'read', null, 5)),
  backwards: STALE.replace('"time":3', '"time":0'),
  keyed: jsonl(...did(0, 'write', ['k', 1], ['k', 1]), ...did(1, 'read', ['k', null], ['k', 1])),
  unread: jsonl(...send(0, 1), ...send(1, 2), ...poll(1)),
  equal: jsonl(...send(0, 1), ...send(1, 1), ...poll(1, 1)),
  aborted: jsonl([0, 'invoke', 'txn', aborted], [0, 'fail', 'txn', aborted], ...poll(1)),
  cycle: jsonl(...exchange(0, 'x-0', 'y-0'), ...exchange(1, 'y-0', 'x-0')),
  registers: jsonl(...txn(0, 'w', 1), ...txn(0, 'w', 2), ...txn(1, 'r', 2), ...txn(1, 'r', 1)),
  set: jsonl(...did(0, 'add', 1, 1), ...did(1, 'read', null, []), ...did(1, 'read', null, [1])),
  queue: jsonl(...did(0, 'enqueue', 1, 1), ...did(1, 'dequeue', null, 1), ...did(1, 'dequeue', null, 1)),
  pipeline: jsonl(...did(0, 'input', ['x', 0], ['x', 0]), ...did(1, 'read-outputs', null, [])),
  bank: jsonl(...did(0, 'read', null, { a: -40, b: 140 })),
}
