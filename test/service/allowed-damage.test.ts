/** Tests with a simulated service that allowed damage reaches the user, and that an alert hides no loss. */
import { readdirSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { defineService, type ServiceOptions } from '../../src/index.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { emptyFolder, ENTRY, filesIn, removeFolders, trial } from '../cli/run-cli.ts'
import { GUARD, LONG } from '../long.ts'
import { runUnder } from './conditions/run-under.ts'
import { damageIn } from '../../src/trial/users/damage-risks.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { experimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { readReportFile } from '../../src/stored/read-report.ts'
import { run } from '../reports/planted-mistakes.ts'
import type { RiskReport } from '../../reports/report-model.ts'
import { withRiskReports } from '../../src/campaign/reports/risk-reports.ts'
import { ProbeRuns } from '../../src/campaign/subjects/simulation/probe-runs.ts'
import { unexplainedIn } from '../../src/campaign/subjects/simulation/unexplained-records.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { resolveToken, tokenOf } from '../../src/trial/input/resolve-token.ts'
import { ofSimulated } from '../workloads/of-kind.ts'

afterAll(removeFolders)

const notices = (MISTAKE: string, more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'notices',
    entry: './programs/notices.mjs',
    env: { MISTAKE },
    feeds: [{ name: 'notices', partitions: 1 }],
    instances: 1,
    records: [8, 8],
    ...more,
    sinks: { 'host push.test': {}, ...more.sinks },
  })
const REFUSED = [{ fault: 'refuse', point: 'before POST /push' }] as const

it('good records among the dead letters are a risk with a story, whose token fails with the limit', LONG, async () => {
  const sinks = { 'topic error-log': { role: 'dead-letter' } } as const
  const out = emptyFolder()
  const scenario = `refuse ${REFUSED[0].point}`
  const { valid, damage, sideEffects } = await runTrials({
    workload: notices('', { sinks }),
    scenario,
    seed: '1',
    seeds: 1,
    out,
  })
  const amount = sideEffects!.steps!['dead-letter']!
  expect([valid, damage, sideEffects!.unfed]).toMatchObject([1, [{ limit: 'deadLetters', amount }], ['recalls']])
  const [folder] = readdirSync(out).filter(name => damage![0]!.token!.startsWith(name))
  const { whatHappened, risk } = readReportFile(join(out, folder!, 'report.json')).verdict
  expect(whatHappened.map(({ text }) => text)).toContainEqual(expect.stringContaining('error-log'))
  expect(risk).toEqual({ text: expect.stringContaining('POST /push'), require: 'limits: { deadLetters: 0 }' })
  const workloads = [notices('', { sinks, limits: { deadLetters: amount - 1 } })]
  await expect(replayToken(damage![0]!.token!, { expect: 'valid', workloads, out })).rejects.toThrow('limit-exceeded')
})

it.skipIf(process.platform === 'win32')(
  'the dead letters of a real process get the report of a risk too',
  { ...LONG, timeout: 300_000 },
  async () => {
    const folder = emptyFolder()
    const command = [process.execPath, fileURLToPath(new URL('programs/notices.mjs', import.meta.url))]
    const sinks = { 'topic error-log': { role: 'dead-letter' } }
    const fields = { name: 'notices', command, feeds: [{ name: 'notices', partitions: 1 }], sinks, outageMs: 1_000 }
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify(fields)})] }`,
    )
    const token = experimentToken({ workload: 'notices', anomaly: 'valid', instances: 1, experiments: [REFUSED] })
    const { code, stdout, stderr } = await trial(folder, 'replay', token, '--config', 'trial.config.mjs')
    expect(code, stdout + stderr).toBe(0)
    const reports = filesIn(folder).filter(file => file.endsWith('report.json'))
    expect(reports.map(file => readReportFile(resolve(folder, file)).verdict.risk)).toEqual([
      { text: expect.stringContaining('refuse before POST /push'), require: 'limits: { deadLetters: 0 }' },
    ])
  },
)

it('an alert in a topic that the drain does not read excuses no loss', GUARD, async () => {
  expect((await runUnder(notices('alerts'), {}, REFUSED)).verdict).toBe('unknown')
})

it('a service with a secret gets the report of its risk', LONG, async () => {
  const sinks = { 'topic error-log': { role: 'dead-letter' } } as const
  const workload = notices('', { name: 'secretive', sinks, env: { API_TOKEN: 'sk-9f8e7d6c5b4a39281706' } })
  const out = emptyFolder()
  const { damage } = await runTrials({ workload, seed: '1', seeds: 1, scenario: `refuse ${REFUSED[0].point}`, out })
  expect((await resolveToken(damage![0]!.token!, [workload])).lacksDigests).toBe(true)
  expect(filesIn(out).filter(file => file.endsWith('report.json'))).toHaveLength(1)
})

it('the report of records in a topic without a role tells of the first one', LONG, async () => {
  const workload = notices('alerts')
  const options = { generate: { ...DEFAULT_GENERATE_OPTIONS, workload: 'notices' }, shrinkBudget: 0, verifyEvery: 0 }
  const runs = new ProbeRuns('a', options, ofSimulated(workload), { checkOptions: options })
  const { plan, result } = await runs.simulate({ choice: { scenario: REFUSED }, draw: 0 })
  const { loss, line } = unexplainedIn(result)!
  const token = tokenOf(plan, result.digests, undefined)!
  const risks = [{ ...loss!, conditions: {}, require: line, token, command: '', report: null }]
  const found = { failures: [], workloads: { notices: { conditions: { risks } } } } as never
  const request = { writesReports: true, workloads: [workload], out: emptyFolder() } as never
  const output = { warn: (sentence: string) => expect.unreachable(sentence) } as never
  const [{ report }] = Object.values((await withRiskReports(found, request, output)).riskReports!) as [RiskReport]
  const { verdict } = readReportFile(join(dirname(report!), 'report.json'))
  expect(verdict.whatBroke).toBe(loss!.title)
  expect(verdict.whatHappened.map(({ text }) => text)).toContainEqual(expect.stringContaining('error-log'))
})

it('a committed offset that moves back is seen on the wire', LONG, async () => {
  const { findings } = await runUnder(notices('rewinds', { limits: { rewoundOffsets: 3 } }), {})
  const evidence = { limit: 'rewoundOffsets', amount: 4, rewind: { partition: 'notices-0' } }
  expect(findings).toMatchObject([{ anomaly: 'limit-exceeded', evidence }])
})

it('a seek of kafkajs is named with its line, in the risk and in the story of its duplicates', LONG, async () => {
  const workload = notices('seeks')
  const { causes, model, result } = await run('k', [], workload, baselinePlan(workload, 8))
  const line = (number: number) => expect.stringContaining(`notices.mjs:${number}`)
  expect(damageIn(result.results)).toMatchObject([{ limit: 'rewoundOffsets', cause: 'seeks-back', text: line(19) }])
  expect(causes).toMatchObject([{ code: 'seeks-back', source: line(19) }])
  expect(model.verdict.whatHappened).toContainEqual(expect.objectContaining({ source: line(21), isOnChain: true }))
})
