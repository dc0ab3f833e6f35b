/** Tests how the results of its subjects decide the end of a campaign. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { ExitCode } from '../../src/base/exit-code.ts'
import { CampaignRecord } from '../../src/campaign/campaign-record.ts'
import { warningLines } from '../../src/campaign/campaign-warnings.ts'
import { lostTrial } from '../../src/campaign/subjects/simulation/executors/thread-executor.ts'
import type { Workload } from '../../workloads/contract.ts'
import { ACCEPTED_DAMAGE } from '../../workloads/user/damage/test-check.ts'
import { TestOutput } from '../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../src/api/vitest/test-request.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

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

it.each([undefined, { index: 0, of: 2 }])('is unknown if a check accepts all damage in the shard %j', async shard => {
  const output = new TestOutput()
  const request = await testRequestOf({ workload: 'produce-consume', seeds: 6, report: false }, output)
  const record = new CampaignRecord({ ...request, ...(shard && { shard }) }, [], output, false)
  const accepting = { verdict: 'valid', marks: { [ACCEPTED_DAMAGE]: 5 } } as const
  record.add({ ...lostTrial({ index: 0, seed: 's', workload: 'orders' }, ''), ...accepting })
  expect(record.exitCode()).toBe(ExitCode.Unknown)
})

it('asks for no further trials or faults if a module makes no request', LONG, async () => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'ids.mjs'), 'export default ({ name }) => async () => name + Math.random()')
  writeFileSync(
    join(cwd, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    import fc from ${JSON.stringify(import.meta.resolve('fast-check'))}
    const generator = fc.constant({ f: 'generate' })
    const ids = defineService({ name: 'ids', entry: './ids.mjs', generator, checkers: ['unique-ids'] })
    export default { workloads: [ids] }`,
  )
  const { code, stdout } = await trial(cwd, ...'run ids --seed 1 --seeds 3 --jobs 1 --verbose'.split(' '))
  expect([code, stdout]).toEqual([0, expect.not.stringMatching(/planned faults|incomplete|run all trials/)])
  expect((await trial(cwd, ...'run ids --seed 1 --seeds 3 --jobs 1'.split(' '))).stdout).toContain('97 of the usual')
})
