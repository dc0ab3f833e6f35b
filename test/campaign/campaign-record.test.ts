/** Tests how the results of its subjects decide the end of a campaign. */
import { expect, it } from 'vitest'
import { ExitCode } from '../../src/base/exit-code.ts'
import { CampaignRecord } from '../../src/campaign/campaign-record.ts'
import { warningLines } from '../../src/campaign/campaign-warnings.ts'
import { lostTrial } from '../../src/campaign/subjects/simulation/executors/thread-executor.ts'
import type { Workload } from '../../workloads/contract.ts'
import { TestOutput } from '../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../src/api/vitest/test-request.ts'

it.each([
  ['time', 'valid', ExitCode.NothingRun],
  ['failures', 'invalid', ExitCode.Invalid],
] as const)('names a subject that the limit of %s has kept from running', async (ended, verdict, code) => {
  const output = new TestOutput()
  const request = await testRequestOf({ workload: 'produce-consume', seeds: 1, unknown: 'ignore' }, output)
  const record = new CampaignRecord({ ...request, writesReports: false }, [], output, false)
  record.add({ ...lostTrial({ index: 0, seed: 's', workload: 'produce-consume' }, ''), verdict })
  const outcome = await record.finish(false, [
    { name: 'produce-consume', hasRun: true, ended: 'complete', verdict, reason: undefined },
    { name: 'orders', hasRun: false, ended, verdict: 'unknown', reason: '' },
  ])
  expect(outcome).toMatchObject({ ended, problems: [expect.stringContaining('orders')] })
  expect(record.exitCode()).toBe(code)
})

it('does not call a campaign complete that gave up before its last trial', async () => {
  const output = new TestOutput()
  const request = await testRequestOf({ workload: 'produce-consume', seeds: 5, report: false }, output)
  const record = new CampaignRecord(request, [], output, false)
  record.add(lostTrial({ index: 0, seed: 's', workload: 'produce-consume' }, ''))
  const subject = { name: 'produce-consume', hasRun: true, ended: 'unknown', verdict: 'unknown', reason: '' } as const
  expect(await record.finish(false, [subject])).toMatchObject({ ended: 'unknown' })
})

it.each([
  ['complete', ExitCode.Valid, []],
  ['time', ExitCode.NothingRun, [expect.stringContaining('required runs of orders')]],
] as const)('names an own workload without a trial at the end %s', async (ended, code, others) => {
  const output = new TestOutput()
  const request = await testRequestOf({ workload: 'produce-consume', seeds: 1, report: false }, output)
  const workloads = ['orders', 'refunds'].map(name => ({ ...request.workloads[0]!, name }))
  const record = new CampaignRecord({ ...request, workloads }, [], output, false)
  record.add({ ...lostTrial({ index: 0, seed: 's', workload: 'orders' }, ''), verdict: 'valid' })
  const subject = { name: 'orders, refunds', hasRun: true, ended, verdict: 'valid', reason: undefined } as const
  const outcome = await record.finish(false, [subject])
  expect([...warningLines(outcome), ...outcome.problems]).toEqual([expect.stringContaining('refunds'), ...others])
  expect(record.exitCode()).toBe(code)
})

it.each<[{ checkers?: string[]; variant?: string; ofTrial?: string }, string[]]>([
  [{}, ['orders']],
  [{ checkers: ['kafka-log'] }, ['orders']],
  [{ checkers: [] }, []],
  [{ variant: 'distinct' }, []],
  [{ ofTrial: 'distinct' }, []],
])("names a service's own check only if it runs: %j", async ({ checkers, variant, ofTrial }, expected) => {
  const output = new TestOutput()
  const request = await testRequestOf({ workload: 'produce-consume', seeds: 1, report: false }, output)
  const service = { kind: 'service', name: 'orders', facts: { hasCheck: true } }
  const workloads = [{ ...request.workloads[0]!, ...service } as Workload]
  const generate = { ...request.generate, ...(variant && { variant }) }
  const record = new CampaignRecord({ ...request, workloads, checkers, generate }, [], output, false)
  const runs = [{ conditions: {}, isValid: true, ...(ofTrial && { variant: ofTrial }) }]
  const trial = lostTrial({ index: 0, seed: 's', workload: 'orders' }, '')
  record.add({ ...trial, verdict: 'valid', conditions: { runs, risks: [] } })
  expect((await record.finish(false, [])).withOwnCheck).toEqual(expected)
})
