/** The scheduling of librdkafka's threads and of the add-ons' calls, with bodies that call no C code. */
import { describe, expect, it } from 'vitest'
import { Events } from '../../../../../src/service/hosting/node/librdkafka/add-on/events.ts'
import { withSimulatedSecurity } from '../../../../../src/service/hosting/node/librdkafka/add-on/settings.ts'
import { ReadWriteLock, ThreadPool } from '../../../../../src/service/hosting/node/librdkafka/add-on/thread-pool.ts'
import type { Host } from '../../../../../src/service/hosting/node/librdkafka/machine/host.ts'
import { Memory } from '../../../../../src/service/hosting/node/librdkafka/machine/memory.ts'
import {
  call,
  sleep,
  type ThreadExports,
  Threads,
  waitFor,
  type Work,
} from '../../../../../src/service/hosting/node/librdkafka/machine/threads.ts'

function machine() {
  const timers = new Set<{ readonly time: number; readonly code: () => void }>()
  const state = { now: 0, held: 0, allocated: 8 }
  const fail = (...words: string[]): never => {
    throw new Error(words.join(': '))
  }
  const host = {
    poolSize: 4,
    now: () => state.now,
    timer(delay, code) {
      const timer = { time: state.now + delay, code }
      timers.add(timer)
      return { cancel: () => void timers.delete(timer) }
    },
    hold: () => (state.held++, () => void state.held--),
    context: () => code => code(),
    refuse: fail,
    abort: reason => fail('aborted', reason),
  } as Partial<Host> as Host
  const malloc = (size: number): number => (state.allocated += size) - size
  const memory = new Memory({ memory: { buffer: new ArrayBuffer(1 << 20) }, malloc, free() {} })
  const exports = { __stack_pointer: { value: 0 }, asyncify_get_state: () => 0 } as Partial<ThreadExports>
  const threads = new Threads(host, exports as ThreadExports, memory, () => {})
  function run(): void {
    while (timers.size > 0) {
      const next = [...timers].reduce((first, timer) => (timer.time < first.time ? timer : first))
      timers.delete(next)
      state.now = next.time
      next.code()
    }
  }
  return { host, threads, state, run }
}

describe('a call on the thread of JavaScript', () => {
  it('gets the help of other threads, while no time passes', () => {
    const { threads, state } = machine()
    const reply = {}
    function* asks(): Work<string> {
      threads.spawn(
        1,
        call(() => threads.wake(reply)),
      )
      yield* waitFor(reply)
      return 'answered'
    }
    expect([threads.runNow(1, 'assign', asks()), state.now]).toEqual(['answered', 0])
  })

  it('is refused with its name if it needs time', () => {
    expect(() => machine().threads.runNow(1, 'commitSync', sleep(5))).toThrow(/`commitSync` to block .*: use `commit`/)
  })

  it('ends the process if the C code traps', () => {
    const traps = (): never => {
      throw new Error('unreachable')
    }
    expect(() => machine().threads.runNow(1, 'produce', call(traps))).toThrow('aborted: unreachable')
  })
})

describe('the thread pool', () => {
  it('makes a fifth call wait for one of four, and keeps the process alive until the last has ended', () => {
    const { host, threads, state, run } = machine()
    const pool = new ThreadPool(host, threads)
    const ends: number[] = []
    for (const us of [1_000, 2_000, 3_000, 4_000, 500]) pool.run(1, sleep(us), () => ends.push(state.now))
    expect(state.held).toBe(5)
    run()
    expect([ends, state.held]).toEqual([[1_000, 1_500, 2_000, 3_000, 4_000], 0])
  })

  it('lets a disconnect wait for the calls that have begun', () => {
    const { host, threads, state, run } = machine()
    const pool = new ThreadPool(host, threads)
    const lock = new ReadWriteLock(threads)
    const ends: string[] = []
    pool.run(1, lock.reading(sleep(1_000)), () => ends.push(`consume ${state.now}`))
    pool.run(1, lock.reading(sleep(300)), () => ends.push(`metadata ${state.now}`))
    pool.run(1, lock.writing(sleep(200)), () => ends.push(`disconnect ${state.now}`))
    run()
    expect(ends).toEqual(['metadata 300', 'consume 1000', 'disconnect 1200'])
  })
})

describe('the delivery reports that a flush has served', () => {
  function orderOf(count: number, draws: number[]): unknown[] {
    const { host, threads, run } = machine()
    const events = new Events({ ...host, draw: () => draws.shift()! })
    const order: unknown[] = []
    events.configure('delivery_cb', number => order.push(number), true)
    events.activate()
    const flush = call(() => {
      for (let number = 0; number < count; number++) events.report(number)
    })
    new ThreadPool(host, threads).run(1, flush, () => {
      order.push('flushed')
      host.timer(0, () => order.push('next turn'))
    })
    run()
    return order
  }

  it.each([
    [[0, 0], '0, 1, flushed, next turn'],
    [[0, 1], '0, flushed, 1, next turn'],
    [[1, 0], 'flushed, 0, 1, next turn'],
  ])('come with the draws %j as %s', (draws, order) => {
    expect(orderOf(2, draws).join(', ')).toBe(order)
  })

  it('come a hundred in a turn', () => {
    expect(orderOf(102, [1]).slice(-4)).toEqual([99, 'next turn', 100, 101])
  })
})

it.each([
  [{ 'security.protocol': 'SSL' }, { 'security.protocol': 'plaintext' }],
  [{ 'security.protocol': 'tls' }, { 'security.protocol': 'tls' }],
  [{ 'security.protocol': 'sasl_ssl' }, { 'security.protocol': 'plaintext' }],
  [
    { 'security.protocol': 'sasl_ssl', 'sasl.mechanism': 'SCRAM-SHA-512' },
    { 'security.protocol': 'sasl_plaintext', 'sasl.mechanism': 'PLAIN' },
  ],
  [
    { 'security.protocol': 'sasl_ssl', 'sasl.mechanisms': 'OAUTHBEARER' },
    { 'security.protocol': 'sasl_plaintext', 'sasl.mechanisms': 'OAUTHBEARER' },
  ],
  [
    { 'security.protocol': 'sasl_ssl', 'sasl.mechanisms': 'OAUTHBEARER', 'sasl.oauthbearer.method': 'oidc' },
    { 'security.protocol': 'plaintext' },
  ],
])('gives librdkafka for %j the settings %j', (given, expected) => {
  expect(Object.fromEntries(withSimulatedSecurity(Object.entries(given)))).toEqual(expected)
})
