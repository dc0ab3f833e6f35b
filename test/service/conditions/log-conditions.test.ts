/** Tests the conditions about the shape of the log, repeated input and the actions of an operator. */
import { expect, it } from 'vitest'
import type { ConditionName, Conditions } from '../../../src/config/conditions.ts'
import { conditionNamed } from '../../../src/plan/conditions/catalogue.ts'
import { scenarioOf } from '../../../src/plan/sweep/scenario.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { LONG } from '../../long.ts'
import { reducedConditionsOf } from '../../../src/trial/users/unmet-conditions.ts'
import { runUnder } from './run-under.ts'
import { ofService } from '../../workloads/of-kind.ts'

const SHAPE: Conditions = { transactionMarkers: 1, offsetGaps: 1, logStartOffset: 1 }
const CALLED = { requests: [{ method: 'POST', path: '/pay' }] } as const

const service = (mistake: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'receipts',
    entry: '../programs/log-reader.mjs',
    feeds: [{ name: 'payments' }],
    records: [12, 12],
    instances: 1,
    sinks: { 'host mail.example.com': {} },
    env: { MISTAKE: mistake },
    ...more,
  })
const correct = service('')
const called = service('', CALLED)

type Case = readonly [ConditionName, mistake: string, anomaly: string, evidence?: object]

async function failsOnlyUnder([name, mistake, anomaly, evidence = {}]: Case): Promise<void> {
  const [faulty, twin] = name === 'repeatedRequests' ? [service(mistake, CALLED), called] : [service(mistake), correct]
  expect((await runUnder(faulty, {})).verdict).toBe('valid')
  expect((await runUnder(faulty, { [name]: 1 })).findings[0]).toMatchObject({ status: 'bad', anomaly, evidence })
  expect((await runUnder(twin, { [name]: 1 })).verdict).toBe('valid')
}

it.for<Case>([
  ['offsetGaps', 'expects-next-offset', 'never-handled'],
  ['abortedRecords', 'reads-uncommitted', 'handled-uncommitted'],
  ['rewind', 'random-key', 'handled-twice', { repeatedBy: 'operator' }],
])('%s shows the mistake %s', LONG, failsOnlyUnder)

it.for<Case>([
  ['transactionMarkers', 'flushes-at-end', 'never-handled'],
  ['logStartOffset', 'offsets-as-text', 'never-handled'],
  ['idlePartitions', 'waits-for-all-partitions', 'never-handled'],
  ['repeatedEvents', 'key-from-offset', 'handled-twice', { repeatedBy: 'upstream' }],
  ['repeatedRequests', 'random-key', 'handled-twice', { repeatedBy: 'caller' }],
  ['lateTopics', 'pattern', 'no-progress'],
  ['addedPartitions', 'begins-at-end', 'skipped-by-new-group', { partition: 3 }],
])('%s shows the mistake %s', LONG, failsOnlyUnder)

it(
  'gives a group that begins at the end its offsets at the log start, and reports no intended copy',
  LONG,
  async () => {
    const result = await runUnder(service('begins-at-end'), { ...SHAPE, repeatedEvents: 1 })
    expect(result).toMatchObject({ verdict: 'valid', findings: [] })
  },
)

it.for([
  ['never-commits', 'never-commits'],
  ['off-by-one', 'commit-off-by-one'],
] as const)('recognizes the mistake %s among markers and gaps', LONG, async ([mistake, anomaly]) => {
  const kill = scenarioOf([{ fault: 'kill', after: 'POST mail.example.com/receipts', nth: 12 }])
  const { findings } = await runUnder(service(mistake, { allowed: ['handled-twice'] }), SHAPE, kill)
  expect(findings[0]).toMatchObject({ status: 'bad', anomaly })
})

it('does not count a rewind if no group has committed', LONG, async () => {
  expect(reducedConditionsOf(await runUnder(service('never-commits'), { rewind: 1 }))).toEqual({ rewind: 0 })
})

it('repeats the input of a service that only writes to topics if its definition asks for that', () => {
  const isTried = (more: Partial<ServiceOptions>): boolean =>
    conditionNamed('repeatedEvents').whyNot!(ofService(service('', more)).facts) === undefined
  const sinks = { 'topic receipts': {} }
  expect([{}, { sinks }, { sinks, conditions: { repeatedEvents: true } }].map(isTried)).toEqual([true, false, true])
})
