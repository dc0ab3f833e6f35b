/** Tests with a simulated service that allowed damage reaches the user, and that an alert hides no loss. */
import { afterAll, expect, it } from 'vitest'
import { defineService, type ServiceOptions } from '../../src/index.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { runUnder } from './conditions/run-under.ts'
import { damageIn } from '../../src/trial/users/damage-risks.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { decodeToken } from '../../src/stored/tokens/decode-token.ts'
import { tracedRun } from '../reports/own-workloads.ts'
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
  const { story } = await tracedRun(decodeToken(damage![0]!.token!).plan, notices('', { sinks }))
  expect(story.map(({ text }) => text)).toContainEqual(expect.stringContaining('error-log'))
  const workloads = [notices('', { sinks, limits: { deadLetters: amount - 1 } })]
  await expect(replayToken(damage![0]!.token!, { expect: 'valid', workloads, out })).rejects.toThrow('limit-exceeded')
})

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
