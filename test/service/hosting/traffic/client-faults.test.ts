/** Faults of the clients themselves: how they are noticed, and what is said of them. */
import { expect, it } from 'vitest'
import { defineService, type ServiceDefinition } from '../../../../src/index.ts'
import type { Fault } from '../../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { buildEndTxnMarker } from '../../../../src/kafka/protocol/records/control-records.ts'
import { buildBatch, stampOffsets } from '../../../../src/kafka/protocol/records/record-batch.ts'
import { runAttributed } from '../../../../src/trial/attribution/attribute-findings.ts'
import { abortedIds } from '../../../../src/service/hosting/traffic/aborted-records.ts'
import { GUARD, LONG } from '../../../long.ts'

/** Runs a copier whose connections go silent at its second send. */
function runSilenced(more: Partial<ServiceDefinition>, settleUs = 60_000_000) {
  const workload = defineService({
    name: 'copier',
    entry: '../../programs/copier.cjs',
    instances: 1,
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [{ name: 'bills', partitions: 1 }],
    records: [8, 8],
    ...more,
  })
  const calm = generatePlan('x', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload)
  const silence: Fault = {
    id: 0,
    when: { on: { kind: 'request-sent', apiKey: ApiKey.Produce, host: 'client-3' }, nth: 2, after: 0 },
    action: { kind: 'half-open', target: { host: 'client-3' } },
  }
  // The long wait for late work of a plan without faults would not fit into this time for recovery.
  const operations = calm.operations.map(operation => {
    if (operation.f !== 'run') return operation
    const { waitsLong: _, ...run } = operation
    return run
  })
  const timing = { ...calm.timing, settleUs }
  return runAttributed({ ...calm, operations, faults: [silence], timing }, workload, {})
}

it('does not blame a service when kafkajs keeps a connection that has gone silent', LONG, async () => {
  const { verdict, findings } = await runSilenced({})
  expect(findings).toMatchObject([
    { anomaly: 'no-progress', status: 'known', known: { source: 'client', fix: 'kafkajs 2.2.4' } },
  ])
  expect(findings[0]!.contradiction).toContain('a connection that has gone silent')
  expect(verdict).toBe('valid')
})

it('does not blame a service for a silent connection beside an expected failure', LONG, async () => {
  const check = () => [{ anomaly: 'old-bug', title: 'The bills lack a tax.' }]
  const expectedFailures = [{ anomaly: 'old-bug', message: 'lack a tax', needsFault: false, reason: 'SHOP-7' }]
  // A service with a check always waits for late work.
  const { verdict, findings, expected } = await runSilenced({ check, expectedFailures }, 800_000_000)
  expect(findings).toMatchObject([{ anomaly: 'no-progress', status: 'known' }])
  expect([verdict, expected?.length]).toEqual(['valid', 1])
})

it.each(['hangs', 'drops-late'])(
  'fails a service with a silent connection that also %s without it',
  LONG,
  async moods => {
    const { verdict, findings } = await runSilenced({ env: { KAFKA_BROKERS: '{kafka}', MOODS: moods } })
    expect([verdict, findings]).toMatchObject(['invalid', [{ anomaly: 'no-progress', status: 'bad' }]])
  },
)

it("does not attribute a finding of the user's check by its name", GUARD, async () => {
  const { verdict, findings } = await runSilenced({ check: () => [{ anomaly: 'no-progress', title: 'Mine.' }] })
  expect([verdict, findings.find(({ title }) => title === 'Mine.')?.status]).toEqual(['invalid', 'bad'])
})

it('tells aborted records from committed ones of the same producer', () => {
  const data = (id: number): Uint8Array =>
    buildBatch({ producerId: 7, records: [{ timestamp: 1, key: null, value: Buffer.from(`${1_000_000 + id}`) }] })
  const end = (commit: boolean): Uint8Array =>
    buildEndTxnMarker({ commit, timestamp: 1, producerId: 7, producerEpoch: 0, coordinatorEpoch: 0 })
  const batches = [data(0), end(false), data(1), end(true), data(2), end(false)]
  batches.forEach((batch, offset) => stampOffsets(batch, 0, offset, 0))
  const aborted = [0, 4].map(firstOffset => ({ producerId: 7, firstOffset }))
  expect(abortedIds(Buffer.concat(batches), aborted)).toEqual([1_000_000, 1_000_002])
})
