/**
 * Tests histories recorded elsewhere. Only the history itself shows what was tested. Where it leaves something open,
 * the verdict must be neither valid nor invalid. Values are unique within each partition, as in Jepsen's Kafka
 * workload.
 */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { checkHistory } from '../../../checkers/recorded/check-history.ts'
import type { Json } from '../../../src/history/operation.ts'
import { HistoryBuilder, checkLog, KEY, type Setting, summary } from '../history-fixture.ts'

type Build = (h: HistoryBuilder) => HistoryBuilder

interface RecordedCase extends Setting {
  readonly history: Build
  /** Counts of bad findings. */
  readonly bad?: { readonly [anomaly: string]: number }
  /** Expected reason for the verdict `unknown`. */
  readonly reason?: RegExp
}

const unread: Build = h => h.sends('a b c d').op(2, 'poll', [['poll']], [['poll', {}]])
/** Three records are acknowledged, but readers receive only the last. */
const late =
  (move: Build): Build =>
  h =>
    move(h.sends('a b c')).poll(2, '2:c')
const told = (where: Json): Build => late(h => h.op(2, 'assign', { [KEY]: where }, null))
const committed = { isolation: 'read_committed' } as const
const uncommitted = { isolation: 'read_uncommitted' } as const
/**
 * A transaction with an unknown outcome. One of its records was read; in the other partition, only a later record was
 * read.
 */
const half =
  (f: string): Build =>
  h =>
    h
      .invoke(1, f, [
        ['send', KEY, 'a'],
        ['send', 'orders-1', 'b'],
      ])
      .complete(1, 'info')
      .send(3, 'c', 'info', 'orders-1')
      .poll(2, '0:a')
      .poll(4, { 'orders-1': '1:c' })

const LOSS: { readonly [name: string]: RecordedCase } = {
  'acknowledged and never read': {
    history: unread,
    reason:
      /^The checker cannot rule out the loss of 4 acknowledged records, first a at offset 0 of orders-0: no poll returned them.*--drained.*"drain": true/,
  },
  'the same without any poll': {
    history: h => h.sends('a'),
    reason: /^The checker cannot rule out the loss of record a at offset 0 of orders-0: no poll returned it/,
  },
  'the same when the polls are said to have read everything': {
    history: unread,
    isReadToEnd: true,
    bad: { unseen: 4 },
  },
  'the same when the last poll is marked': { history: h => h.sends('a b c d').drain({}), bad: { unseen: 4 } },
  'the same when the marks are said to be wrong': {
    history: h => h.sends('a b c d').drain({}),
    drained: false,
    reason: /^The checker cannot rule out the loss of 4/,
  },
  'the same where it may be lost': { history: unread, config: { acks: 1 } },
  'the same in a compacted topic': { history: unread, config: { cleanup: 'compact' } },
  'the same in a topic that was deleted': { history: h => unread(h).change(3, 'delete-topic', { topic: 'orders' }) },
  'the same below the log start': { history: unread, logStart: { [KEY]: 4 } },
  'a tail that nobody read': { history: h => h.sends('a b c').poll(2, '0:a 1:b'), reason: /record c at offset 2/ },
  'everything was read by somebody': { history: h => h.sends('a b c').poll(2, '0:a').poll(3, '1:b 2:c') },
  'a reader passed over it: lost, whatever else is open': {
    history: h => h.sends('a b c d').poll(2, '0:a 2:c'),
    bad: { 'lost-write': 1 },
    reason: /record d at offset 3/,
  },
  'a reader that began later says nothing of what was before': {
    history: late(h => h),
    reason: /2 acknowledged records, first a/,
  },
  'a reader that began at the end says nothing either': { history: told('latest'), reason: /2 acknowledged records/ },
  'a reader that was told to begin at the start passed over it': {
    history: told('earliest'),
    bad: { 'lost-write': 2 },
  },
  'a reader that was told an offset passed over what lies behind': {
    history: told(1),
    bad: { 'lost-write': 1 },
    reason: /record a at offset 0/,
  },
  'a reader that sought the start': { history: late(h => h.move(2, 'seek', KEY)), bad: { 'lost-write': 2 } },
  "the same in Jepsen's form": {
    history: late(h => h.op(2, 'assign', [KEY], [KEY], { 'seek-to-beginning?': true })),
    bad: { 'lost-write': 2 },
  },
  'assigned, nobody knows from where': {
    history: late(h => h.op(2, 'assign', [KEY], [KEY])),
    reason: /2 acknowledged records/,
  },
  'its position was reset during that poll': {
    history: h => told('earliest')(h).move(2, 'reset', KEY),
    reason: /2 acknowledged records/,
  },
  'the partition came back by a rebalance': {
    history: h =>
      h
        .sends('a b c')
        .op(2, 'assign', { [KEY]: 'earliest' }, null)
        .poll(2, {}, { rebalances: [{ keys: [KEY] }] })
        .poll(2, '2:c'),
    reason: /2 acknowledged records/,
  },
  'read to the end: what lies below the last record is lost, what lies above was never seen': {
    history: h => h.sends('a b c d').poll(2, '2:c'),
    isReadToEnd: true,
    bad: { 'lost-write': 2, unseen: 1 },
  },
  'acknowledged without an offset': { history: h => h.send(1, 'a', null), reason: /record a in orders-0/ },
  'acknowledged without an offset, and not there': { history: h => h.send(1, 'a', null).drain({}), bad: { unseen: 1 } },
  'acknowledged without an offset, and there': { history: h => h.send(1, 'a', null).poll(2, '0:a') },
  'acks=0 guarantees nothing': { history: h => h.send(1, 'a', null).drain({}), config: { acks: 0 } },
  'half of a transaction was read': { history: half('txn'), config: committed, reason: /record b in orders-1/ },
  'half of a transaction is there': {
    history: half('txn'),
    config: committed,
    isReadToEnd: true,
    bad: { 'torn-transaction': 1 },
  },
  'half of one that may never have ended': { history: half('txn'), config: uncommitted, isReadToEnd: true },
  'half of several sends in one operation': {
    history: half('send'),
    config: committed,
    isReadToEnd: true,
    bad: { 'torn-transaction': 1 },
  },
  'its offset holds another record': {
    history: h => h.send(1, 'a', 0).send(3, 'b', 'info').poll(2, '0:b'),
    bad: { 'inconsistent-offsets': 1 },
  },
  'only readers were recorded': {
    history: h => h.poll(2, '0:a 1:b'),
    reason: /The history contains no sends/,
  },
  'only readers were recorded, and one went back': {
    history: h => h.poll(2, '0:a 1:b').poll(2, '0:a'),
    bad: { 'nonmonotonic-poll': 1 },
    reason: /no send/,
  },
  'a record that nobody sent': { history: h => h.sends('a').poll(2, '0:a 1:b'), bad: { 'invented-value': 1 } },
}

describe('a history from elsewhere', () => {
  it.each(Object.entries(LOSS))('%s', (_, { history, bad = {}, reason, ...setting }) => {
    const result = checkLog(history(new HistoryBuilder()).operations, { ...setting, isRecorded: true })
    expect(summary(result).bad).toEqual(bad)
    expect(result.verdict).toBe(Object.keys(bad).length > 0 ? 'invalid' : reason === undefined ? 'valid' : 'unknown')
    expect(result.reason ?? '').toMatch(reason ?? /^$/)
  })

  it('is no trial: there a drain that never came leaves nothing open', () => {
    expect(checkLog(unread(new HistoryBuilder()).operations)).toMatchObject({ verdict: 'valid', counts: {} })
  })
})

describe('a transaction of unknown outcome with a record that the final read lacks', () => {
  const sent = (): HistoryBuilder =>
    new HistoryBuilder()
      .invoke(1, 'txn', [
        ['send', 'x', 'a'],
        ['send', 'y', 'b'],
        ['send', 'y', 'c'],
      ])
      .complete(1, 'info', [
        ['send', 'x', [0, 'a']],
        ['send', 'y', 'b'],
        ['send', 'y', 'c'],
      ])
      .send(2, 'd', 'info', 'x')
      .move(8, 'assign', 'x')
      .move(9, 'assign', 'y')
  const y = { y: '0:b 1:c' }
  const between: Build = h => h.drain({}, 8).drain(y, 9).drain({}, 9)
  const inTurn: Build = h => h.drain({}, 8).move(8, 'assign', 'y').drain(y, 8).drain({}, 8)

  it.each<[string, string, Build, Setting?]>([
    ['unknown', 'it may have committed between the final reads', between],
    ['unknown', 'those reads have no marks', h => h.poll(8, {}).poll(9, y).poll(9, {}), { isReadToEnd: true }],
    ['unknown', 'only read_uncommitted saw it before', h => between(h.poll(3, y, uncommitted))],
    ['unknown', 'one reader read the partitions in turn', inTurn],
    ['invalid', 'that reader came back', h => inTurn(h).op(8, 'assign', ['x'], ['x']).drain({}, 8)],
    ['invalid', 'a reader of unknown partitions came later', h => inTurn(h).drain({}, 7)],
    ['invalid', 'a reader saw it before', h => between(h.poll(3, y))],
    ['invalid', 'the final read was repeated', h => between(h).drain({}, 8)],
    ['invalid', 'the final read got a later offset', h => h.drain({ x: '2:d' }, 8).drain(y, 9)],
    ['invalid', 'it is torn within a partition', h => h.drain({}, 8).drain({ y: '0:b' }, 9)],
    ['invalid', 'the history is of a trial', between, { isRecorded: false }],
  ])('is %s if %s', (verdict, _, build, setting) => {
    const result = checkLog(build(sent()).operations, { config: committed, isRecorded: true, ...setting })
    const bad = verdict === 'invalid' ? { 'torn-transaction': 1 } : {}
    expect([result.verdict, summary(result).bad]).toEqual([verdict, bad])
  })

  it.each<[string, string, number, Build]>([
    ['invalid', 'its polls say read_committed', 0, h => h.poll(9, y, committed)],
    ['invalid', 'its polls name both levels', 0, h => h.poll(3, y, uncommitted).poll(9, y, committed)],
    ['valid', 'its polls name no level', 1, h => h.poll(9, y)],
  ])('is %s without the option `isolation` if %s, with %i notes', (verdict, _, notes, build) => {
    const result = checkHistory(build(sent()).poll(8, {}).operations, { drained: true })
    expect([result.verdict, result.warnings]).toEqual([
      verdict,
      Array(notes).fill(expect.stringContaining('isolation')),
    ])
  })
})

describe('a value that was sent to several partitions', () => {
  const checked = (build: Build, setting: Setting = {}) => checkLog(build(new HistoryBuilder()).operations, setting)
  const both: Build = h => h.send(1, 'a', 0, 'x').send(1, 'a', 0, 'y').send(1, 'b', 1, 'y')

  it('is one record in each', () => {
    expect(checked(h => both(h).drain({ x: '0:a', y: '0:a 1:b' }))).toMatchObject({ verdict: 'valid', counts: {} })
    expect(summary(checked(h => both(h).drain({ x: '0:a', y: '1:b' }))).bad).toEqual({ 'lost-write': 1 })
    expect(summary(checked(h => both(h).drain({ y: '0:a 1:b' }))).bad).toEqual({ unseen: 1 })
    expect(summary(checked(h => both(h).drain({ x: '0:a 1:b', y: '0:a 1:b' }))).bad).toEqual({ 'invented-value': 1 })
  })

  it('must not be two in one', () => {
    for (const [first, second] of [
      ['x', 'x'],
      ['x-1', 'x'],
      ['x', 'x-1'],
    ] as const) {
      expect(
        checked(h => both(h).send(1, 'c', 0, first).send(2, 'c', 'info', second)),
        `${first}, ${second}`,
      ).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('Value c was sent twice') })
    }
  })
})

describe('an offset that a send of unknown outcome got', () => {
  const other = 'orders-1'
  /** Both records are sent by one operation; only the first got an offset. */
  const unsure: Build = h =>
    h
      .invoke(1, 'send', [
        ['send', KEY, 'a'],
        ['send', other, 'b'],
      ])
      .complete(1, 'info', [
        ['send', KEY, [4, 'a']],
        ['send', other, 'b'],
      ])
  const counts = (h: HistoryBuilder) => checkLog(h.operations).counts['inconsistent-offsets'] ?? 0

  it('counts once a reader got a record of the same operation', () => {
    const acknowledged = unsure(new HistoryBuilder()).send(2, 'c', 4)
    expect(counts(acknowledged)).toBe(0)
    const proven = checkLog(acknowledged.poll(3, { [other]: '5:b' }).operations)
    expect(proven.counts).toMatchObject({ 'inconsistent-offsets': 1 })
    expect(proven.findings[0]).toMatchObject({ key: 'orders-0', evidence: { values: ['a', 'c'], offsets: [4] } })
    expect(proven.findings[0]!.steps.at(-1)!.text).toMatch(/reads record b at offset 5 of orders-1/)
  })

  it('is compared with what readers found there, and with offsets of other such sends', () => {
    const sent = (): HistoryBuilder => unsure(new HistoryBuilder()).send(2, 'c', 'info')
    expect(counts(sent().poll(3, '4:c'))).toBe(0)
    expect(counts(sent().poll(3, { [KEY]: '4:c', [other]: '5:b' }))).toBe(1)
    expect(counts(sent().poll(3, { [KEY]: '4:a', [other]: '5:b' }))).toBe(0)
  })
})

describe('offsets', () => {
  const acknowledged =
    (offset: Json): Build =>
    h =>
      h.op(1, 'send', [['send', KEY, 'a']], [['send', KEY, [offset, 'a']]])
  const polled =
    (offset: Json): Build =>
    h =>
      h.op(1, 'poll', [['poll']], [['poll', { [KEY]: [[offset, 'a']] }]])
  const ends =
    (offset: Json): Build =>
    h =>
      h.op(1, 'list-offsets', [KEY, 'latest'], [KEY, 'latest', offset])

  it.each([
    ['-5', -5],
    ['1.5', 1.5],
    ['9223372036854776000', 2 ** 63],
    ['9007199254740993', '~n9007199254740993'],
    ['"three"', 'three'],
  ])('%s is none', (_, offset) => {
    for (const build of [acknowledged(offset), polled(offset), ends(offset)]) {
      expect(() => checkLog(build(new HistoryBuilder()).operations)).toThrow(
        /^operation 1: .+ is no offset of orders-0\.$/,
      )
    }
  })

  it('may be missing from an answer, though the value is a list', () => {
    const value = [0, 17]
    const { operations } = new HistoryBuilder()
      .op(1, 'send', [['send', KEY, value]], [['send', KEY, value]])
      .op(2, 'poll', [['poll']], [['poll', { [KEY]: [[3, value]] }]])
    expect(checkLog(operations, { isRecorded: true })).toMatchObject({ verdict: 'valid', counts: {} })
  })
})
