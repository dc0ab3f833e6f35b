/**
 * Tests the recorder: process numbers, operations that a crash of the client leaves open, and that the result is a
 * valid history.
 */
import { describe, expect, it } from 'vitest'
import { InvariantError } from '../../src/base/assert.ts'
import type { Operation } from '../../src/history/operation.ts'
import { HistoryRecorder } from '../../src/history/history-recorder.ts'
import { validateHistory } from '../../src/history/validate.ts'
import { LONG } from '../long.ts'

function recording() {
  let now = 0
  const recorder = new HistoryRecorder(() => now)
  return {
    recorder,
    at: (time: number) => {
      now = time
    },
    told: () =>
      recorder.history.operations.map(({ time, process, type, f, value, error, node }) => [
        time,
        process,
        type,
        f,
        value,
        error,
        node,
      ]),
  }
}

describe('a recorder', () => {
  it('writes both ends of an operation, with time, node and what else was given', () => {
    const { recorder, at, told } = recording()
    const operation = recorder.client('a').invoke('send', ['x'], { producer: 'p' })
    at(7)
    operation.ok(['x', 4])
    expect(told()).toEqual([
      [0, 0, 'invoke', 'send', ['x'], undefined, 'a'],
      [7, 0, 'ok', 'send', ['x', 4], undefined, 'a'],
    ])
    expect(recorder.history.operations.map(({ index, ...rest }) => [index, rest['producer']])).toEqual([
      [0, 'p'],
      [1, 'p'],
    ])
    expect(recorder.history.operations.every(operation => !Object.hasOwn(operation, 'error'))).toBe(true)
  })

  it('repeats the invocation when an operation fails', () => {
    const { recorder, told } = recording()
    recorder.client('a').invoke('send', ['x']).fail('TOO_LARGE')
    recorder.client('a').invoke('poll', null).info('TIMED_OUT')
    expect(told().slice(1)).toEqual([
      [0, 0, 'fail', 'send', ['x'], 'TOO_LARGE', 'a'],
      [0, 0, 'invoke', 'poll', null, undefined, 'a'],
      [0, 0, 'info', 'poll', null, 'TIMED_OUT', 'a'],
    ])
  })

  it('gives open operations processes of their own, and uses them again after a response', () => {
    const { recorder } = recording()
    const a = recorder.client('a')
    const first = a.invoke('send', 1)
    const second = a.invoke('send', 2)
    expect([first.process, second.process]).toEqual([0, 1])
    expect(recorder.openCount).toBe(2)
    first.ok(1)
    expect(a.invoke('send', 3).process).toBe(0)
    second.fail('no')
    expect(a.invoke('send', 4).process).toBe(1)
    expect(recorder.client('b').invoke('poll', null).process).toBe(2)
    validateHistory(recorder.history.operations)
  })

  it('never uses a process again after an unknown fate', () => {
    const { recorder } = recording()
    const a = recorder.client('a')
    a.invoke('send', 1).info('TIMED_OUT')
    expect(a.invoke('send', 2).process).toBe(1)
    validateHistory(recorder.history.operations)
  })

  it('keeps the processes of machines apart', () => {
    const { recorder } = recording()
    recorder.client('a').invoke('send', 1).ok(1)
    expect(recorder.client('b').invoke('send', 2).process).toBe(1)
    expect(recorder.client('a')).toBe(recorder.client('a'))
  })

  it('refuses a second completion', () => {
    const operation = recording().recorder.client('a').invoke('send', 1)
    operation.ok(1)
    expect(() => operation.ok(1)).toThrow(InvariantError)
    expect(() => operation.info('late')).toThrow(/send of process 0 completed twice/)
  })

  it('leaves what a dead client had open of unknown fate, and ignores what comes after', () => {
    const { recorder, told } = recording()
    const dead = recorder.client('a').invoke('send', 1)
    const other = recorder.client('b').invoke('send', 2)
    recorder.abandon('a', 'crashed')
    dead.ok(1)
    dead.info('again')
    expect(told().slice(2)).toEqual([[0, 0, 'info', 'send', 1, 'crashed', 'a']])
    expect(recorder.openCount).toBe(1)
    recorder.abandon('nobody', 'crashed')
    other.ok(2)
    expect(recorder.client('a').invoke('poll', null).process).toBe(2)
    validateHistory(recorder.history.operations)
  })

  it('leaves everything of unknown fate at the end', () => {
    const { recorder } = recording()
    recorder.client('a').invoke('send', 1).ok(1)
    recorder.client('a').invoke('send', 2)
    recorder.client('b').invoke('send', 3)
    recorder.abandonAll('the end')
    expect(recorder.openCount).toBe(0)
    expect(recorder.history.operations.slice(4).map(({ process, type, error }) => [process, type, error])).toEqual([
      [0, 'info', 'the end'],
      [1, 'info', 'the end'],
    ])
    const invoked = recorder.history.operations.filter(({ type }) => type === 'invoke')
    expect(invoked.map(({ process }) => process)).toEqual([0, 0, 1])
    validateHistory(recorder.history.operations)
  })

  it('writes faults as the nemesis does', () => {
    const { recorder, told } = recording()
    recorder.fault('start', 4, 'broker 1 dies')
    recorder.fault('stop', 4, 'broker 1 is back')
    expect(told()).toEqual([
      [0, 'nemesis', 'info', 'fault-start', { id: 4, text: 'broker 1 dies' }, undefined, undefined],
      [0, 'nemesis', 'info', 'fault-stop', { id: 4, text: 'broker 1 is back' }, undefined, undefined],
    ])
  })

  it('keeps a long history as it was told, also when it is read on the way', LONG, () => {
    let now = 0
    const recorder = new HistoryRecorder(() => now)
    const node = recorder.client('client-1')
    const expected: Operation[] = []
    for (let n = 0; n < 45_000; n++) {
      now = n * 100_000
      const invoked = node.invoke('send', [['send', 'orders', n]], { producer: 'p' })
      invoked.ok([['send', 'orders', [null, n]]])
      const common = { time: now, process: 0, f: 'send', node: 'client-1', producer: 'p' }
      expected.push(
        { index: 2 * n, type: 'invoke', value: [['send', 'orders', n]], ...common },
        { index: 2 * n + 1, type: 'ok', value: [['send', 'orders', [null, n]]], ...common },
      )
      if (n === 25_000) expect(recorder.history.operations).toEqual(expected)
    }
    expect(recorder.history.operations).toEqual(expected)
  })
})
