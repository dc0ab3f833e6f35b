/** Tests with a simulated service that allowed damage reaches the user, and that an alert hides no loss. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { defineService, type ServiceOptions } from '../../src/index.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { emptyFolder, ENTRY, filesIn, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { runUnder } from './conditions/run-under.ts'
import { damageIn } from '../../src/trial/users/damage-risks.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { experimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { readReportFile } from '../../src/stored/read-report.ts'
import { run } from '../reports/planted-mistakes.ts'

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
      { text: expect.stringContaining('503'), require: 'limits: { deadLetters: 0 }' },
    ])
  },
)

it('an alert in a topic that the drain does not read excuses no loss', LONG, async () => {
  expect((await runUnder(notices('alerts'), {}, REFUSED)).verdict).toBe('unknown')
})

it('a committed offset that moves back is seen on the wire', LONG, async () => {
  const { findings } = await runUnder(notices('rewinds', { limits: { rewoundOffsets: 3 } }), {})
  expect(findings).toMatchObject([{ anomaly: 'limit-exceeded', evidence: { limit: 'rewoundOffsets', amount: 4 } }])
})

it('a seek of kafkajs is named with its line, in the risk and in the story of its duplicates', LONG, async () => {
  const workload = notices('seeks')
  const { causes, model, result } = await run('k', [], workload, baselinePlan(workload, 8))
  const line = (number: number) => expect.stringContaining(`notices.mjs:${number}`)
  expect(damageIn(result.results)).toMatchObject([{ limit: 'rewoundOffsets', cause: 'seeks-back', text: line(19) }])
  expect(causes).toMatchObject([{ code: 'seeks-back', source: line(19) }])
  expect(model.verdict.whatHappened).toContainEqual(expect.objectContaining({ source: line(21), isOnChain: true }))
})
