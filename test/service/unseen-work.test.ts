/** Tests that a pass leaves out no work: in Redis keys, in files, by a `GET`, or after a long timer. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import type { Experiment } from '../../src/plan/sweep/experiment.ts'
import type { ServiceOptions } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'
import { checkedParts, sinkCountsOf } from '../../src/trial/users/sink-counts.ts'
import { GUARD } from '../long.ts'

const REDELIVERY = { fault: 'kill', point: 'before OffsetCommit' } as const
const AFTER_COMMIT = { fault: 'kill', point: 'after OffsetCommit' } as const
const AFTER_FETCH = { fault: 'kill', point: 'after Fetch orders' } as const
const REFUSAL = { fault: 'refuse', point: 'before POST /orders/{id}' } as const
const LOST_RESPONSE = { fault: 'cut', point: 'after POST /orders/{id}' } as const
const DAY = { DELAY_MS: '86400000' }

async function trialOf(USES: string, step: Experiment[number], { env, ...more }: Partial<ServiceOptions> = {}) {
  const workload = defineService({
    name: 'shop',
    entry: './programs/side-work.cjs',
    env: { USES, ...env },
    feeds: [{ name: 'orders', partitions: 1 }],
    instances: 1,
    records: [6, 6],
    ...more,
    sinks: { ...(!USES.includes('offline') && { 'host store.example': {} }), ...more.sinks },
  })
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: [step] }
  const { verdict, findings, results, virtualUs } = await runTrial(await planOfSeed('1', options, workload), workload)
  const counts = sinkCountsOf(results)
  return {
    outcome: findings.find(({ status }) => status === 'bad')?.anomaly ?? verdict,
    reason: results.find(({ reason }) => reason !== undefined)?.reason,
    compared: counts?.state?.flatMap(({ sink, method }) => (method === undefined ? [] : sink)),
    notChecked: counts && checkedParts(counts).notChecked.join('; '),
    seconds: virtualUs / 1e6,
  }
}

describe.each([
  ['points', 'key points:*', { redis: true }, 'wrong-state'],
  ['ledger', 'file ledger.csv', {}, 'handled-twice'],
] as const)('%s that a redelivery writes again', (uses, sink, more, anomaly) => {
  it('leaves the trial unknown, with the line for either role', GUARD, async () => {
    const { outcome, reason } = await trialOf(uses, REDELIVERY, more)
    expect(outcome).toBe('unknown')
    expect(reason).toContain(`'${sink}': {} or '${sink}': { role: 'bookkeeping' }`)
  })

  it('fails as a result, and passes as bookkeeping', async () => {
    const withRole = (role: 'result' | 'bookkeeping') =>
      trialOf(uses, REDELIVERY, { ...more, sinks: { [sink]: { role } } })
    expect([(await withRole('result')).outcome, (await withRole('bookkeeping')).outcome]).toEqual([anomaly, 'valid'])
  })
})

it('keys and files that end as they do without faults are compared, and need no role', async () => {
  const { outcome, compared } = await trialOf('cache lock receipts starts', REDELIVERY, { redis: true })
  expect(outcome).toBe('valid')
  expect(compared).toEqual(expect.arrayContaining(['key customer:*', 'file receipt-*.txt']))
})

it.each([{}, { 'file journal.db': {} }])(
  'a binary file whose bytes vary does not pass with the sinks %j',
  GUARD,
  async sinks => {
    const { outcome, reason } = await trialOf('journal', REDELIVERY, { sinks })
    expect([outcome, reason]).toEqual([
      'unknown',
      expect.stringContaining("'file journal.db': { role: 'bookkeeping' }"),
    ])
  },
)

it('a pass names a GET, which fails once it is listed as a sink', async () => {
  const call = 'GET http://store.example/send'
  const unlisted = await trialOf('texts', REDELIVERY, { sinks: { 'host store.example': {} } })
  expect(unlisted).toMatchObject({ outcome: 'valid', notChecked: expect.stringContaining(`effects of ${call} (`) })
  expect((await trialOf('texts', REDELIVERY, { sinks: { [call]: {} } })).outcome).toBe('handled-twice')
})

describe('a timer of more than a minute', () => {
  it('is lost with its process', async () => {
    expect((await trialOf('reminders', AFTER_COMMIT)).outcome).toBe('never-handled')
  })

  it('may upload all results', async () => {
    expect((await trialOf('uploads', AFTER_FETCH)).outcome).toBe('valid')
  })

  it.each(['retries-later', 'sweeps'])('is awaited after an error, by a service that %s', async uses => {
    expect((await trialOf(uses, REFUSAL)).outcome).toBe('valid')
    expect((await trialOf(uses, LOST_RESPONSE)).outcome).toBe('handled-twice')
  })

  it('is not awaited without an error if it had no work in the baseline', async () => {
    const { outcome, seconds } = await trialOf('sweeps', AFTER_COMMIT)
    expect([outcome, seconds < 100]).toEqual(['valid', true])
  })

  it('is named with its line if it is too long to wait for', async () => {
    const { outcome, notChecked } = await trialOf('reminders', AFTER_COMMIT, { env: DAY })
    expect([outcome, notChecked]).toEqual(['valid', expect.stringMatching(/timer at programs\/side-work\.cjs:\d+ /)])
    const retry = await trialOf('retries-later', REFUSAL, { env: DAY })
    expect([retry.outcome, retry.reason]).toEqual([
      'unknown',
      expect.stringMatching(/timer at programs\/side-work\.cjs:\d+ /),
    ])
  })
})
