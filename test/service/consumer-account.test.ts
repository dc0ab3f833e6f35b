/** Tests the account of the consumers in whole trials, with the lines that its risks and causes name. */
import { expect, it } from 'vitest'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import type { ServiceOptions } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { damageIn } from '../../src/trial/users/damage-risks.ts'
import { LONG } from '../long.ts'
import { runUnder } from './conditions/run-under.ts'

const service = (MISTAKE: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'dispatcher',
    entry: './programs/dispatcher.mjs',
    feeds: [{ name: 'tasks', partitions: 2 }],
    records: [12, 12],
    instances: 1,
    env: { MISTAKE },
    ...more,
  })
const line = (number: number) => expect.stringContaining(`dispatcher.mjs:${number}`)
const RESTART = { clockSkew: 1 }
/** The plan of this seed has records in both partitions. */
const SEED = '2'

it.each([
  ['one-partition', [{ limit: 'rereadRecords', cause: 'commit-omits-partition', text: line(31) }]],
  ['new-group', [{ limit: 'rereadRecords', cause: 'new-group-id', text: line(8) }]],
  ['', []],
])('a service with the mistake "%s" has the risks %j', LONG, async (mistake, risks) => {
  const { verdict, results } = await runUnder(service(mistake), RESTART, [], SEED)
  expect([verdict, damageIn(results)]).toMatchObject(['valid', risks])
})

it('fails beyond the limit', LONG, async () => {
  const { findings } = await runUnder(service('one-partition', { limits: { rereadRecords: 0 } }), {}, [], SEED)
  expect(findings).toMatchObject([{ anomaly: 'limit-exceeded', evidence: { account: { source: line(31) } } }])
})

it('names the line that has the topic of a subscription', LONG, async () => {
  const { findings } = await runUnder(service('at-end'), { addedPartitions: 1 })
  expect(serviceEvidence(findings[0]!).account).toMatchObject({ cause: 'begins-at-end', source: line(17) })
})
