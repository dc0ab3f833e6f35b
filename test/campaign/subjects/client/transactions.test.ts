/** The check of a library on a log with transactions, and the role that it blames. */
import { expect, it } from 'vitest'
import { guaranteesFor } from '../../../../checkers/guarantees.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { HistoryRecorder } from '../../../../src/history/history-recorder.ts'
import { buildEndTxnMarker } from '../../../../src/kafka/protocol/records/control-records.ts'
import { buildBatch } from '../../../../src/kafka/protocol/records/record-batch.ts'
import type { TappedExchange } from '../../../../src/kafka/wire/tap/tap.ts'
import { checkLibrary } from '../../../../src/campaign/subjects/client/check-library.ts'
import { ProcessHistory } from '../../../../src/campaign/subjects/client/process-history.ts'
import { LibraryReports } from '../../../../src/campaign/subjects/client/reported.ts'
import { STRICT } from '../../../checkers/history-fixture.ts'

const key = 'records-0'
const LOG = ['1.0', 'commit', '1.1', 'abort', '1.2', 'commit', '1.3', 'commit']
const PRODUCER = { producerId: 7, producerEpoch: 0 }

function batchOf(value: string, offset: number): Buffer {
  const records = [{ key: null, value: Buffer.from(value), timestamp: 1 }]
  const bytes = Buffer.from(
    offset % 2 === 0
      ? buildBatch({ ...PRODUCER, isTransactional: true, records })
      : buildEndTxnMarker({ ...PRODUCER, commit: value === 'commit', timestamp: 1, coordinatorEpoch: 0 }),
  )
  bytes.writeBigInt64BE(BigInt(offset))
  return bytes
}

/** `lastAcknowledged` is the offset that the producer reports for the last record */
function failuresOf(
  isolationLevel: number,
  delivered: readonly number[],
  { lastAcknowledged = 6, drained = true } = {},
): string[] {
  const recorder = new HistoryRecorder(() => 0)
  const reported = Object.assign(new LibraryReports(), { outcome: {} })
  const processOf = (node: string): ProcessHistory => {
    const env = { node, incarnation: 0, now: () => 0, observe: () => -1 } as unknown as Env
    return new ProcessHistory(env, recorder.client(node), reported)
  }
  const producer = processOf('producer')
  const consumer = processOf('consumer-1')
  producer.take({ kind: 'acknowledged', key, offset: 2, value: '1.1' })
  producer.take({ kind: 'acknowledged', key, offset: lastAcknowledged, value: '1.3' })
  const data = { records: Buffer.concat(LOG.map(batchOf)), abortedTransactions: [{ producerId: 7, firstOffset: 2 }] }
  const onResponse = (take: (response: object) => void) => take({ fetched: [{ name: 'records', partition: 0, data }] })
  consumer.read({ request: { isolationLevel }, onResponse } as TappedExchange<'read'>)
  for (const offset of delivered) consumer.take({ kind: 'delivered', key, offset, value: LOG[offset]! })
  reported.confirmed.set(key, { key, offset: LOG.length, host: 'consumer-1', time: 0 })
  const drain = !drained ? undefined : recorder.client('drain').invoke('poll', [['poll']], { drain: true })
  drain?.ok([['poll', { [key]: [0, 2, 4, 6].map(offset => [offset, LOG[offset]!]) }]])
  const context = { guarantees: guaranteesFor(STRICT), drained, logStart: {} }
  const { findings } = checkLibrary(recorder.history.operations, context, reported)
  return findings.flatMap(({ status, anomaly, evidence }) =>
    status === 'bad' ? `${anomaly} ${Object(evidence).role}` : [],
  )
}

const SKIPPED = ['poll-skip consumer', 'skipped-record consumer']

it.each([
  ['passes markers', 0, [0, 2, 4, 6], []],
  ['passes aborted records with read_committed', 1, [0, 4, 6], []],
  ['passes an aborted record with read_uncommitted', 0, [0, 4, 6], SKIPPED],
  ['passes a committed record after an aborted one', 1, [0, 6], SKIPPED],
  ['delivers an aborted record with read_committed', 1, [0, 2, 4, 6], ['aborted-read consumer']],
  ['delivers a marker', 0, [0, 1, 2, 4, 6], ['invented-value consumer']],
])('checks a consumer that %s', (_, isolationLevel, delivered, failures) => {
  expect(failuresOf(isolationLevel, delivered)).toEqual(failures)
})

it('does not take an aborted record for lost while the programs still run', () => {
  expect(failuresOf(1, [0, 4, 6], { drained: false })).toEqual([])
})

it('blames the producer for an offset that a correct delivery contradicts', () => {
  expect(failuresOf(1, [0, 4, 6], { lastAcknowledged: 4 })).toContain('inconsistent-offsets producer')
})
