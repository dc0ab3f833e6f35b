/** Tests final readers, the order of offsets in real time, and subscribers, with the settings that excuse each. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { compose } from '../../../checkers/compose.ts'
import { trials } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { HistoryBuilder, checkLog, KEY, type Setting, summary } from '../history-fixture.ts'

type Build = (h: HistoryBuilder) => HistoryBuilder

const FILES = {
  'split-tail.jsonl': { 'vanished-read': 2 },
  'split-prefix.jsonl': { 'vanished-read': 2 },
  'split-empty.jsonl': { 'vanished-read': 3 },
  'read-then-wiped.jsonl --drained': { 'vanished-read': 3 },
  'later-send-lower-offset.jsonl': { 'nonmonotonic-send': 1 },
  'send-below-read.jsonl': { 'nonmonotonic-send': 1 },
  'subscriber-goes-back.jsonl': {},
}

it('trial check reports split brains, offsets against real time, and a subscriber that goes back', LONG, async () => {
  const cwd = fileURLToPath(new URL('histories', import.meta.url))
  const outcomes = await trials(
    Object.keys(FILES).map(file => ({ cwd, args: ['check', ...file.split(' '), '--reporter', 'json'] })),
  )
  expect(outcomes.map(({ stdout }) => JSON.parse(stdout))).toMatchObject(
    Object.values(FILES).map(bad => ({
      verdict: Object.keys(bad).length > 0 ? 'invalid' : 'valid',
      results: [{ bad }],
    })),
  )
})

const badOf = (build: Build, setting: Setting = {}) =>
  summary(checkLog(build(new HistoryBuilder()).operations, { isRecorded: true, ...setting })).bad
const assign = (h: HistoryBuilder, process: number) => h.move(process, 'assign', KEY)
const subscribe = (h: HistoryBuilder, process: number) => h.op(process, 'subscribe', ['orders'], ['orders'])
const vanished = { 'vanished-read': 1 }

describe('a final reader', () => {
  const whole: Build = h => assign(h.sends('a b'), 8).drain('0:a 1:b', 8)
  const late: Build = h => assign(whole(h), 9).drain('1:b', 9)

  it('must get every retained record, unless the log may lose what was read', () => {
    expect(badOf(late)).toEqual(vanished)
    expect(badOf(late, { logStart: { [KEY]: 1 } })).toEqual({})
    expect(badOf(late, { config: { cleanup: 'compact' } })).toEqual({})
    expect(badOf(late, { config: { uncleanLeaderElection: true } })).toEqual({})
    expect(badOf(h => late(h).change(3, 'delete-topic', { topic: 'orders' }))).toEqual({})
  })

  it('is not checked if it read a follower', () => {
    const extra = { drain: true, replica: 2 }
    expect(badOf(h => assign(whole(h), 9).poll(9, '0:a', extra))).toEqual({})
    expect(badOf(h => assign(whole(h), 9).drain('0:a', 9))).toEqual(vanished)
  })

  it("begins with seek-to-beginning? in Jepsen's form, and may give up before another begins", () => {
    const read = (h: HistoryBuilder, process: number, records: string) =>
      h.op(process, 'assign', [KEY], [KEY], { 'seek-to-beginning?': true }).poll(process, records).poll(process, {})
    expect(badOf(h => read(read(h.sends('a b'), 8, '0:a 1:b'), 9, '0:a'), { isReadToEnd: true })).toEqual(vanished)
    expect(badOf(h => read(read(h.sends('a b'), 8, '0:a'), 9, '0:a 1:b'), { isReadToEnd: true })).toEqual({})
  })

  it('is all subscribers together', () => {
    const group = (h: HistoryBuilder, second: string) =>
      subscribe(subscribe(whole(h), 2), 3)
        .drain('0:a', 2)
        .drain(second, 3)
    expect(badOf(h => group(h, '1:b'))).toEqual({})
    expect(badOf(h => group(h, ''))).toEqual(vanished)
  })

  it('is no group that may have passed over records without a trace in its polls', () => {
    const after = (move: Build) => badOf(h => move(subscribe(whole(h), 2)).drain('1:b', 2))
    const seek = (key: string, to: string | number) => after(h => h.op(2, 'seek', { [key]: to }, null))
    expect(seek(KEY, 1)).toEqual({})
    expect(after(h => h.op(2, 'reset', { [KEY]: 0 }, null))).toEqual({})
    expect(after(h => h.op(2, 'poll', [['poll']], [['poll']]))).toEqual({})
    expect(seek(KEY, 'earliest')).toEqual(vanished)
    expect(seek('orders-7', 1)).toEqual(vanished)
  })
})

const verdictOf = (build: Build, setting: Setting = {}) =>
  compose([checkLog(build(new HistoryBuilder()).operations, { isRecorded: true, ...setting })]).verdict

describe('a subscriber that takes over', () => {
  const handover: Build = h => subscribe(subscribe(h, 2).poll(2, '0:a'), 3)

  it('need not read again what its predecessor got', () => {
    expect(verdictOf(h => handover(h.sends('a b')).drain('1:b', 3))).toBe('valid')
    expect(verdictOf(h => handover(h.compound(1, 'ok', ['a', 0], ['b', 1])).drain('1:b', 3))).toBe('valid')
  })

  it('does not excuse a reader that began at the earliest offset, nor a record that the group never got', () => {
    expect(badOf(h => handover(h.sends('a b')).move(3, 'seek', KEY).drain('1:b', 3))).toEqual(vanished)
    expect(badOf(h => handover(h.sends('a b')).move(3, 'seek', KEY).drain('0:a 1:b', 3))).toEqual({})
    expect(badOf(h => assign(handover(h.sends('a b')).drain('1:b', 3), 9).drain('1:b', 9))).toEqual(vanished)
    expect(badOf(h => subscribe(h.sends('a b').poll(2, '0:a'), 3).drain('1:b', 3))).toEqual(vanished)
  })
})

describe('a final read that may have ended early', () => {
  it.each(['fail', 'info', 'open'] as const)('proves no loss if its last poll is %s', outcome => {
    const cut: Build = h => {
      assign(h.sends('a b'), 8)
        .drain('0:a', 8)
        .invoke(8, 'poll', [['poll']], { drain: true })
      return outcome === 'open' ? h : h.complete(8, outcome)
    }
    expect(verdictOf(cut)).toBe('unknown')
    expect(badOf(cut, { isReadToEnd: true })).toEqual({ unseen: 1 })
    expect(badOf(cut, { isRecorded: false })).toEqual({ unseen: 1 })
    expect(badOf(h => assign(cut(h), 9).drain('0:a', 9))).toEqual({ unseen: 1 })
  })

  it('proves no loss of a record that was sent after it', () => {
    const early: Build = h => assign(h.sends('a'), 8).drain('0:a', 8)
    expect(verdictOf(h => early(h).send(1, 'b', 1))).toBe('unknown')
    expect(verdictOf(h => early(h).send(1, 'b', null))).toBe('unknown')
    expect(verdictOf(h => early(h).send(1, 'b', 1).poll(2, '1:b'))).toBe('valid')
    expect(badOf(h => early(h).send(1, 'b', 1).drain('', 8))).toEqual({ unseen: 1 })
  })
})

describe('a send below a known offset', () => {
  const back = { 'nonmonotonic-send': 1 }
  const belowAcknowledged: Build = h => h.send(1, 'a', 1).send(2, 'b', 0)
  const belowRead: Build = h => h.send(1, 'a', 1).poll(3, '1:a').send(2, 'b', 'info').poll(4, '0:b 1:a')

  it('is a violation if the log keeps the record at that offset', () => {
    expect(badOf(belowAcknowledged)).toEqual(back)
    expect(badOf(belowAcknowledged, { config: { idempotence: false, cleanup: 'compact' } })).toEqual(back)
    expect(badOf(belowAcknowledged, { config: { acks: 1 } })).toEqual({})
    expect(badOf(h => belowAcknowledged(h).change(3, 'delete-topic', { topic: 'orders' }))).toEqual({})
    expect(badOf(belowRead, { config: { acks: 1 } })).toEqual(back)
    expect(badOf(belowRead, { config: { uncleanLeaderElection: true } })).toEqual({})
  })

  it('is none if the sends overlap', () => {
    expect(badOf(h => h.begin(2, 'b').send(1, 'a', 1).answer(2, 0))).toEqual({})
  })
})

describe('a subscriber', () => {
  const begun: Build = h => subscribe(h.sends('a b'), 2)

  it('may go back between polls only if the history records no rebalances', () => {
    expect(badOf(h => begun(h).poll(2, '0:a 1:b').poll(2, '1:b'))).toEqual({})
    expect(badOf(h => begun(h).poll(2, '0:a 1:b', { rebalances: [] }).poll(2, '1:b'))).toEqual({
      'nonmonotonic-poll': 1,
    })
  })

  it('may not go back within a poll, nor after it was assigned partitions', () => {
    expect(badOf(h => begun(h).poll(2, '1:b 0:a'))).toEqual({ 'int-nonmonotonic-poll': 1 })
    expect(badOf(h => assign(begun(h), 2).poll(2, '0:a 1:b').poll(2, '1:b'))).toEqual({ 'nonmonotonic-poll': 1 })
  })
})
