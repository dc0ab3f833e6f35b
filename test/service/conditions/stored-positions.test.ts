/** Tests a service that stores offsets, under the conditions that move its records. */
import { expect, it } from 'vitest'
import type { ConditionName } from '../../../src/config/conditions.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { LONG } from '../../long.ts'
import { runUnder } from './run-under.ts'

const service = (mistake = '', configs = {}) =>
  defineService({
    name: 'totals',
    entry: '../programs/stores-positions.mjs',
    feeds: [{ name: 'payments', configs }],
    records: [12, 12],
    instances: 1,
    sinks: {},
    env: { MISTAKE: mistake },
  })
const correct = service()
const VALID = { verdict: 'valid', findings: [] }

it('accepts stored offsets in a log with markers, gaps and a later start', LONG, async () => {
  expect(await runUnder(correct, { transactionMarkers: 1, offsetGaps: 1, logStartOffset: 1 })).toMatchObject(VALID)
})

it('accepts the stored offset of an added partition', LONG, async () => {
  expect(await runUnder(correct, { addedPartitions: 1 })).toMatchObject(VALID)
})

it('accepts the stored offsets of a compacted topic', LONG, async () => {
  expect(await runUnder(service('', { 'cleanup.policy': 'compact' }), { offsetGaps: 1 })).toMatchObject(VALID)
})

it.for<[ConditionName, string]>([
  ['offsetGaps', 'counts-offsets'],
  ['logStartOffset', 'offsets-as-text'],
  ['repeatedEvents', ''],
])('still finds a wrong total under %s', LONG, async ([name, mistake]) => {
  const { findings } = await runUnder(service(mistake), { [name]: 1 })
  const evidence = expect.objectContaining({ place: expect.stringContaining('totals.example.com') })
  expect(findings).toContainEqual(expect.objectContaining({ status: 'bad', anomaly: 'wrong-state', evidence }))
})
