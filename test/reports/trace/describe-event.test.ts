/** Tests the words for the events of several corpus plans, and for names that users may choose. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace, type TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { describeEvent, describeObservation, hostOf, textOf } from '../../../reports/trace/words/describe-event.ts'
import { eventLine } from '../../../reports/trace/words/event-line.ts'
import { KnownNames, namesOf } from '../../../reports/trace/words/known-names.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'

const PLANS = [
  'bit-flipped-in-a-crc',
  'known-late-commit-wins',
  'known-late-end-moves-money',
  'known-producer-state-behind-log-start',
  'known-share-group-after-a-loss',
  'known-unrecorded-join-of-a-deposed-coordinator',
]

/** Values that were not put into words: missing ones, ids, and codes that stand for none. */
const RAW = [
  /undefined|NaN|Infinity|\[object|null/,
  // A Kafka Uuid. Names of APIs and errors with 22 letters have no digits.
  /(?<![\w-])(?=[\w-]*\d)(?=[\w-]*[a-z])[\w-]{22}(?![\w-])/,
  /\b(?:node|producer|error|UNKNOWN_ERROR_)\s?-?\d/i,
  // In settings, such as retention.bytes=-1, it is the value that Kafka uses, too.
  /(?<![\w=-])-\d/,
  / {2}|\s$|[,;:]$/,
]

/** @returns the kinds of events that have words */
async function expectWordsIn(name: string): Promise<Set<string>> {
  const seen = new Set<string>()
  const { plan } = readPlanFile(fileURLToPath(new URL(`../../corpus/${name}.trial.json`, import.meta.url)))
  const trace = new ColumnarTrace()
  await runTrial(plan, findWorkload(plan.workload)!, { trace })
  const names = namesOf(trace)
  const wrong = new Set<string>()
  for (const event of trace) {
    const words = describeEvent(event, names)
    if (words === undefined) {
      const text = textOf(event, names)
      if (text === '' || RAW.some(pattern => pattern.test(text))) wrong.add(text.replace(/\d+/g, '1'))
      continue
    }
    seen.add(event.type === 'observation' ? event.event.kind : event.type)
    const { text, label, about } = words
    const isRaw = RAW.some(pattern => pattern.test(text) || pattern.test(label))
    const isLong = label.length === 0 || label.length > 24
    if (isRaw || isLong || about.some(subject => /undefined|NaN/.test(subject)))
      wrong.add(`${hostOf(event)} ${text} [${label}] {${about.join()}}`.replace(/\d+/g, '1'))
  }
  expect([...wrong].slice(0, 20), name).toEqual([])
  return seen
}

it('the events of a plan have words without raw values, and labels that fit', async () => {
  expect((await expectWordsIn('known-late-end-moves-money')).size).toBeGreaterThan(10)
})

it('many kinds of events have words without raw values, and labels that fit', LONG, async () => {
  const seen = new Set<string>()
  for (const name of PLANS) for (const kind of await expectWordsIn(name)) seen.add(kind)
  expect(seen.size).toBeGreaterThan(60)
})

it('a consumer that has left its group has no generation', () => {
  const event = {
    kind: 'client-rebalance',
    groupId: 'billing',
    memberId: 'm',
    change: 'lost',
    partitions: [{ topic: 'orders', partition: 0 }],
  } as const
  const textOfLoss = (generationId: number) =>
    describeObservation({ ...event, generationId }, new KnownNames(), 0)!.text
  expect(textOfLoss(-1)).toBe('has lost orders-0: it is no longer a member of group billing')
  expect(textOfLoss(4)).toBe('has lost orders-0 in generation 4 of group billing')
})

it('a label counts one partition whose name does not fit', () => {
  const partitions = [{ topic: 'orders-of-all-our-customers', partition: 0 }]
  const member = { groupId: 'billing', memberId: 'm', generationId: 1 }
  const event = { kind: 'client-rebalance', ...member, change: 'assigned', partitions } as const
  expect(describeObservation(event, new KnownNames(), 0)!.label).toBe('gets 1 partition')
})

it('an event that is never listed has words for `trial diff`', () => {
  const names = new KnownNames()
  const lineOf = (event: object): string =>
    eventLine({ type: 'observation', time: 1_500_000, node: 'broker-1', incarnation: 0, event } as TraceEvent, names)
  const replica = { topicId: 'T', topic: 'orders', partition: 0 }
  for (const [event, text] of [
    [{ kind: 'host-disturbed', how: 'killed', fault: 0 }, 'is killed by a fault'],
    [{ kind: 'request-sent', apiKey: 1, to: 'broker-2', correlationId: 4 }, 'sends Fetch to broker-2'],
    [
      { kind: 'producer-state', ...replica, producers: [], endOffset: 3 },
      'knows 0 producers of orders-0, whose log ends at 3',
    ],
    [{ kind: 'client-call-failed', call: 'send', error: 'TIMEOUT', definite: false }, 'fails to send: TIMEOUT'],
    [
      { kind: 'client-end-sent', transactionalId: 'copier', producerId: 1, producerEpoch: 0, commit: true },
      'requests to commit the transaction of copier',
    ],
    [{ kind: 'mark', name: 'rare-branch' }, 'reaches the mark rare-branch'],
  ] as const)
    expect(lineOf(event)).toBe(`1.500000s  broker-1  ${text}`)
})

describe('names that users choose', () => {
  const names = new KnownNames([{ nodeId: 1, host: 'broker-1' }])
  const words = (event: Observation) => describeObservation(event, names, 0)!
  const NAME = '<b onclick="x">\u001b[2J\r\n\u202e\ud800&'

  it('stay text on one line', () => {
    const { text, label, about } = words({ kind: 'group-deleted', groupId: NAME, generation: 3 })
    expect(text).toBe(
      'deletes group <b onclick="x">\\u001b[2J\\u000a\\u202e\\ud800&, last in generation 3, with its committed offsets',
    )
    expect(label).toBe('deletes a group')
    expect(about).toEqual([NAME])
  })

  it('are cut when they are very long, and never within a character', () => {
    const transactionalId = `${'a'.repeat(58)}😀${'b'.repeat(200)}`
    const { text, label } = words({ kind: 'transaction-timed-out', transactionalId, timeoutMs: 2_500 })
    expect(text).toBe(`aborts the transaction of ${'a'.repeat(58)}…, open for longer than 2.5 s`)
    expect(label).toBe('transaction timed out')
  })

  it('may be keys of records that compaction removes', () => {
    const removed = { offset: 4, key: NAME, what: 'value', horizon: -1, newer: -1, older: -1, data: -1 } as const
    const event = {
      kind: 'log-cleaned',
      topicId: 'T',
      topic: 'table',
      partition: 0,
      from: 0,
      to: 9,
      removed: [removed],
    }
    const { text, weight } = words(event as unknown as Observation)
    expect(text).toBe(
      'compacts table-0 from 0 to 9: removes 1 record; no newer value of key ' +
        '<b onclick="x">\\u001b[2J\\u000a\\u202e\\ud800& is left',
    )
    expect(weight).toBe(2)
  })
})
