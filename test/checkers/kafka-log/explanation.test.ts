/**
 * Tests the complete explanation of a finding: the operations and their processes in the order of the history, with the
 * faults between them. It must be correct and short, and name the operations.
 */
import { describe, expect, it } from 'vitest'
import type { Json } from '../../../src/history/operation.ts'
import { findingsOf, HistoryBuilder, checkLog } from '../history-fixture.ts'

function only(build: (h: HistoryBuilder) => HistoryBuilder, anomaly: string) {
  const { operations } = build(new HistoryBuilder())
  const [finding, ...others] = findingsOf(checkLog(operations), anomaly)
  expect(others).toEqual([])
  return finding!
}
const texts = (finding: ReturnType<typeof only>): string[] => finding.steps.map(({ text }) => text)

describe('an explanation', () => {
  it.each(['aborted-read', 'poll-skip'])('of %s cites the read that was not read_uncommitted', anomaly => {
    const { steps } = only(
      h =>
        h
          .send(1, 'x', 0)
          .compound(1, 'fail', ['a', 1], ['b', 2])
          .send(1, 'y', 4)
          .poll(2, '1:a', { node: 'uncommitted', isolation: 'read_uncommitted' })
          .poll(3, '0:x')
          .poll(3, '4:y')
          .poll(4, '1:a', { node: 'committed' }),
      anomaly,
    )
    expect(steps.flatMap(({ fact }) => (fact?.code === 'read' ? fact.client : []))).toEqual(['committed'])
  })

  it('of a committed transaction does not say that a send without an offset has succeeded', () => {
    const txn = (a: Json, b: Json): Json => [
      ['send', 'orders-0', a],
      ['send', 'orders-0', b],
    ]
    const finding = only(
      h => h.op(1, 'txn', txn('a', 'b'), txn([0, 'a'], [null, 'b'])).drain({ 'orders-0': '0:a' }),
      'torn-transaction',
    )
    expect(texts(finding).filter(text => text.includes('succeeds'))).toEqual([
      expect.stringMatching(/^The transaction /),
    ])
  })

  it('of a lost record: sent, acknowledged, a fault, and what lies there instead', () => {
    const finding = only(
      h =>
        h
          .op(1, 'send', [['send', 'orders-0', 'a']], [['send', 'orders-0', [0, 'a']]], {
            node: 'client-1',
            producer: 'client-1',
          })
          .fault('broker 1 loses power')
          .add('nemesis', 'info', 'fault-stop', { id: 1, text: 'broker 1 is back' })
          .send(2, 'b', 'info')
          .poll(3, '0:b', { node: 'client-3', drain: true }),
      'lost-write',
    )
    expect(finding).toEqual({
      anomaly: 'lost-write',
      checker: 'kafka-log',
      status: 'bad',
      guarantee: 'no-loss',
      key: 'orders-0',
      offset: 0,
      title: 'Acknowledged record a on orders-0 disappeared.',
      evidence: { value: 'a', producer: 'client-1', offsets: [0], highestRead: 0, foundInstead: 'b' },
      steps: [
        { operation: 0, time: 0, text: 'client-1 sends record a to orders-0.' },
        { operation: 1, time: 1_000, text: 'Record a is acknowledged at offset 0.', fact: { code: 'acknowledged' } },
        {
          operation: 2,
          time: 2_000,
          text: 'Fault: broker 1 loses power.',
          fact: expect.objectContaining({ code: 'fault', recorded: 'broker 1 loses power' }),
        },
        {
          operation: 7,
          time: 7_000,
          text: 'client-3 reads record b at offset 0 of orders-0.',
          fact: { code: 'read', client: 'client-3' },
        },
        {
          operation: 7,
          time: 7_000,
          text: 'client-3 has read orders-0 through offset 0, and no reader ever got record a.',
        },
      ],
      contradiction:
        'Record a was stored at offset 0 of orders-0, because it was acknowledged there; however, ' +
        'readers passed that offset and found record b there.',
    })
  })

  it('of a reorder names the read that found the record at that offset, not an earlier read of another copy', () => {
    const finding = only(h => h.send(1, 'a', 5).send(1, 'b', 'info').poll(2, '5:a 6:b').poll(3, '4:b'), 'reorder')
    expect(finding.steps.slice(-2)).toMatchObject([
      { operation: 5, time: 5_000, text: 'process 2 reads record a at offset 5 of orders-0.' },
      { operation: 7, time: 7_000, text: 'process 3 reads record b at offset 4 of orders-0.' },
    ])
  })

  it('tells of the first faults only, and of none before or after', () => {
    const finding = only(
      h =>
        h.fault('too early').sends('a b c').fault('one').fault('two').fault('three').drain('0:a 2:c').fault('too late'),
      'lost-write',
    )
    expect(texts(finding).filter(text => text.startsWith('Fault'))).toEqual(['Fault: one.', 'Fault: two.'])
  })

  it('tells of faults of unknown text by their kind', () => {
    const finding = only(
      h => h.sends('a').add('nemesis', 'info', 'kill', 'broker 2').add('nemesis', 'info', 'partition', null).drain(''),
      'unseen',
    )
    expect(texts(finding).filter(text => text.startsWith('Fault'))).toEqual(['Fault: broker 2.', 'Fault: partition.'])
  })

  it('names processes where nodes are not known', () => {
    const finding = only(h => h.sends('a b c').poll(2, '0:a').poll(2, '2:c').poll(3, '1:b'), 'poll-skip')
    expect(finding.title).toBe('process 2 skipped offset 1 of orders-0.')
    expect(texts(finding)).toEqual([
      'process 2 polls and gets orders-0 up to offset 0.',
      'process 2 polls and gets offset 2 next.',
      'process 3 reads record b at offset 1 of orders-0.',
    ])
  })

  it('says how a send ended', () => {
    const aborted = only(h => h.send(1, 'a', 'fail').poll(2, '0:a'), 'aborted-read')
    expect(texts(aborted)[1]).toBe('The producer learns that record a was not written: MESSAGE_TOO_LARGE.')
    const unknown = only(h => h.send(1, 'a', 'info').poll(2, '0:a 1:a'), 'duplicate')
    expect(texts(unknown)[1]).toBe('The outcome for record a is unknown: TIMED_OUT.')
    const open = only(h => h.send(1, 'a', 'open').poll(2, '0:a 1:a'), 'duplicate')
    expect(texts(open)).toEqual([
      'process 1 sends record a to orders-0.',
      'process 2 reads record a at offset 0 of orders-0.',
      'process 2 reads record a at offset 1 of orders-0.',
    ])
  })

  it('tells each event once', () => {
    const finding = only(h => h.sends('a b c').poll(2, '0:a 2:c').poll(2, '1:b'), 'int-poll-skip')
    expect(new Set(texts(finding)).size).toBe(finding.steps.length)
    const same = only(h => h.compound(1, 'ok', ['a', 5], ['b', 4]), 'int-nonmonotonic-send')
    expect(texts(same)).toEqual([
      'process 1 sends record a to orders-0.',
      'process 1 sends record b to orders-0.',
      'Record a is acknowledged at offset 5.',
      'Record b is acknowledged at offset 4.',
    ])
  })

  it('of a duplicate says whether the drain read two copies', () => {
    const inOneLog = only(h => h.send(1, 'a', 0).drain('0:a 1:a'), 'duplicate')
    expect(inOneLog.evidence).toMatchObject({ offsets: [0, 1], inOneLog: true })
    const inTwoLogs = only(h => h.send(1, 'a', 0).poll(2, '1:a').drain('0:a'), 'duplicate')
    expect(inTwoLogs.evidence).not.toHaveProperty('inOneLog')
  })

  it('shortens long records in sentences, not in the evidence', () => {
    const long = 'x'.repeat(500)
    const finding = only(h => h.send(1, long, 0).drain(''), 'unseen')
    expect(finding.title).toBe(`Acknowledged record ${'x'.repeat(37)}... on orders-0 was never seen.`)
    expect(finding.evidence).toMatchObject({ value: long })
  })

  it('points at the index that was recorded, not at the place in the list', () => {
    const { operations } = new HistoryBuilder().sends('a').drain('')
    const [finding] = findingsOf(
      checkLog(operations.map(operation => ({ ...operation, index: 1_000 + operation.index * 10 }))),
      'unseen',
    )
    expect(finding!.steps.map(({ operation }) => operation)).toEqual([1_000, 1_010, 1_030])
  })
})

describe('the instances that are kept', () => {
  it('are eight of a kind, all are counted, and a vanished record that was acknowledged is told before one that was not', () => {
    const h = new HistoryBuilder()
    for (let i = 0; i < 12; i++) h.send(1 + i, `u${i}`, i === 11 ? i : 'info')
    h.poll(50, Array.from({ length: 12 }, (_, i) => `${i}:u${i}`).join(' ')).drain('')
    const result = checkLog(h.operations)
    expect(result.counts).toEqual({ 'vanished-read': 12 })
    expect(result.bad).toEqual({ 'vanished-read': 12 })
    const vanished = findingsOf(result, 'vanished-read')
    expect(vanished.map(({ offset }) => offset)).toEqual([11, 0, 1, 2, 3, 4, 5, 6])
  })
})
