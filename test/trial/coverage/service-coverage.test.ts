/** Tests the counts of faults that meet a service between two of its steps. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ServiceCoverage } from '../../../src/trial/coverage/service-coverage.ts'

const sent = (apiKey: number): Observation => ({ kind: 'request-sent', apiKey, to: 'broker-1', correlationId: 0 })
const committed = (offset: number): Observation => ({
  kind: 'client-committed',
  groupId: 'g',
  memberId: 'm',
  generationId: 1,
  offsets: [{ topic: 'orders', partition: 0, offset }],
})
const revoked: Observation = {
  kind: 'client-rebalance',
  groupId: 'g',
  memberId: 'm',
  generationId: 1,
  change: 'revoked',
  partitions: [{ topic: 'orders', partition: 0 }],
}
const killed: Observation = { kind: 'process-stopped', how: 'crash', reason: 'killed' }

/** Counts after these observations, one each millisecond. */
function countsOf(events: readonly Observation[], node = 'client-3'): Record<string, number> {
  const counts: Record<string, number> = {}
  const coverage = new ServiceCoverage(counts, ['client-3'])
  events.forEach((event, index) => coverage.observe(event, node, 0, index * 1_000))
  return counts
}

it('counts each handled record once, also when its offset is committed again', () => {
  expect(countsOf([committed(2), committed(2), committed(1), committed(5)])).toEqual({ 'service-handled-record': 5 })
})

it('tells a process that was killed before its commit from one that was killed at its commit', () => {
  const write = sent(ApiKey.Produce)
  const commit = sent(ApiKey.OffsetCommit)
  expect(countsOf([write, killed, killed])).toEqual({ 'service-killed-in-work': 1 })
  expect(countsOf([commit, killed])).toEqual({ 'service-killed-at-commit': 1 })
  expect(countsOf([write, commit, committed(1), ...Array<Observation>(20).fill(revoked), killed])).toEqual({
    'service-handled-record': 1,
  })
})

it('counts partitions that a consumer loses in the middle of its work', () => {
  expect(countsOf([revoked, sent(ApiKey.Produce), revoked, revoked])).toEqual({ 'service-rebalanced-in-work': 1 })
})

it('tells a database that was killed before its response from one that was killed later', () => {
  const counts: Record<string, number> = {}
  const coverage = new ServiceCoverage(counts, ['client-3'])
  const durable = { kind: 'database-commit', phase: 'durable', client: 'client-3' } as const
  coverage.observe(durable, 'postgres', 0, 1_000)
  coverage.observe(killed, 'postgres', 0, 1_000)
  expect(counts).toEqual({ 'database-killed-at-commit': 1 })
  coverage.observe(durable, 'postgres', 1, 2_000)
  coverage.observe(killed, 'postgres', 1, 3_000)
  coverage.observe(killed, 'client-3', 0, 3_000)
  expect(counts).toEqual({ 'database-killed-at-commit': 1, 'service-killed-in-work': 1 })
})

it('ignores other clients', () => {
  expect(countsOf([sent(ApiKey.Produce), killed], 'client-1')).toEqual({})
})
