/** Tests when a known issue that loses committed records explains the anomalies of coordinators. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import {
  committed,
  elected,
  faulted,
  forgottenIn,
  ledIn,
  type Observed,
  Recorded,
  type Where,
  WHERE,
} from './recorded-mechanisms.ts'

const ISSUE = 'pending-isr-overwritten'
const TRANSACTIONS = { ...WHERE, topic: '__transaction_state' }
const HANGING = { anomaly: 'hanging-transaction' }

const SHARED: Observation = {
  kind: 'share-records',
  ...WHERE,
  groupId: 'billing',
  leaderEpoch: 0,
  change: 'acquired',
  memberId: 'client-1',
  firstOffset: 0,
  lastOffset: 0,
  deliveryCount: 1,
  startOffset: 0,
}

/** Each internal topic has one partition. A transaction and a share group have used orders-0. */
const registered = (): Recorded =>
  ['orders', '__transaction_state', '__consumer_offsets', '__share_group_state']
    .reduce((recorded, topic) => recorded.see(ledIn(0, { ...WHERE, topic })), new Recorded())
    .transacted('copier')
    .see(SHARED)

const mechanism = forgottenIn
const after = (...events: Observed[]): Recorded =>
  events
    .flat()
    .reduce(
      (recorded, event) => recorded.see(event, event.kind === 'became-leader' ? 'broker-2' : 'broker-1'),
      registered(),
    )

function lossIn(topic: string): Recorded {
  const where = { ...WHERE, topic }
  return after(mechanism(where), committed(where, 8), elected(where, 7))
}

function truncated(endOffset: number): Observation {
  return {
    kind: 'log-truncate',
    ...TRANSACTIONS,
    endOffset,
    previousEnd: 9,
    highWatermark: 8,
    reason: 'diverging-epoch',
  }
}

it.each([
  ['__transaction_state', ['no-progress', 'hanging-transaction']],
  ['__consumer_offsets', ['double-ownership', 'vanished-offset']],
  ['__share_group_state', ['decided-record-acquired']],
  ['orders', []],
])('a loss in %s explains %j', (topic, explained) => {
  const recorded = lossIn(topic)
  const findings = Object.entries({
    'no-progress': { unread: ['orders-0'] },
    'hanging-transaction': { transactionalId: 'copier' },
    'double-ownership': { group: 'billing' },
    'vanished-offset': { group: 'billing' },
    'decided-record-acquired': { groupId: 'billing', topic: 'orders', partition: 0 },
  })
  const ofLoss = findings.filter(([anomaly, evidence]) => recorded.issuesAbout(anomaly, evidence).includes(ISSUE))
  expect(ofLoss.map(([anomaly]) => anomaly)).toEqual(explained)
})

it('explains nothing about partitions and ids that the coordinator has never held', () => {
  const recorded = lossIn(TRANSACTIONS.topic).see(ledIn(0, { ...TRANSACTIONS, partition: 1 }))
  // Of two partitions, the second one holds 'a' and the first one 'b'.
  expect(recorded.issuesAbout('hanging-transaction', { transactionalId: 'b' })).toEqual([ISSUE])
  expect(recorded.issuesAbout('hanging-transaction', { transactionalId: 'a' })).toEqual([])
  expect(recorded.issues({ ...HANGING, key: 'payments-0' })).toEqual([])
})

it('explains neither the replication nor the leadership of another partition', () => {
  const recorded = lossIn(TRANSACTIONS.topic)
  expect(recorded.issues(HANGING)).toEqual([ISSUE])
  expect(recorded.issues({ anomaly: 'leader-completeness' })).toEqual([])
  expect(recorded.issues({ anomaly: 'no-progress' })).toEqual([])
  expect(recorded.seen.list.at(-1)!.text).toBe(
    'broker-2 leads __transaction_state-0 without the committed offset 7: the coordinator loses state. Before that, ' +
      'broker-1 drops its pending ISR [1 2 3] when it applies metadata that it already knew.',
  )
})

it.each<[string, Observation[], string[]]>([
  ['a commit by a deposed leader', [elected(TRANSACTIONS, 7), committed(TRANSACTIONS, 8)], [ISSUE]],
  ['a truncation of committed records', [committed(TRANSACTIONS, 8), truncated(7)], [ISSUE]],
  ['a truncation of records that were committed before', [truncated(7)], []],
  ['a truncation of other records', [committed(TRANSACTIONS, 8), truncated(8)], []],
  ['a complete leader', [committed(TRANSACTIONS, 8), elected(TRANSACTIONS, 8)], []],
  ['a late commit of records that the new leader has', [elected(TRANSACTIONS, 8), committed(TRANSACTIONS, 8)], []],
  [
    'a late start of an old epoch',
    [elected(TRANSACTIONS, 0, 2), committed(TRANSACTIONS, 8, 2), elected(TRANSACTIONS, 0)],
    [],
  ],
])('after the mechanism, %s', (_name, events, issues) => {
  expect(after(mechanism(TRANSACTIONS), ...events).issues(HANGING)).toEqual(issues)
})

it('needs the mechanism before the loss, on the same partition', () => {
  const loss = [committed(TRANSACTIONS, 8), truncated(7)]
  expect(after(...loss, mechanism(TRANSACTIONS)).issues(HANGING)).toEqual([])
  expect(after(mechanism({ ...TRANSACTIONS, partition: 1 }), ...loss).issues(HANGING)).toEqual([])
  expect(after(mechanism(WHERE), ...loss).issues(HANGING)).toEqual([])
})

it('counts a failed index write at once, but only in an internal topic', () => {
  const issues = (where: Where): readonly string[] =>
    after(faulted('index-write-error'), { kind: 'index-write-failed', ...where, index: 'offset', offset: 4 }).issues({
      anomaly: 'two-outcomes',
    })
  expect([issues(TRANSACTIONS), issues(WHERE)]).toEqual([['failed-index-repeats-offsets'], []])
})
