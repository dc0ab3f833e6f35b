/** A right consumer on a cluster with a defect, which stands for a bug of the simulator: not the user's failure. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, expect, it, vi } from 'vitest'
import { createTrialRunner } from '../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { emptyFolder, ENTRY, type Outcome, removeFolders, trial, trials } from '../run-cli.ts'
import { GUARD, LONG } from '../../long.ts'

afterAll(removeFolders)

const folder = emptyFolder()
const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
const each = (...lines: readonly string[]): Promise<readonly Outcome[]> =>
  trials(lines.map(line => ({ cwd: folder, args: line.split(' ') })))

writeFileSync(
  join(folder, 'workloads.mjs'),
  `import { defineWorkload } from '${pathToFileURL(ENTRY).href}'
  const reader = async context => {
    const consumer = context.consumer({ autoOffsetReset: 'earliest' })
    consumer.assign([0, 1].map(partition => ({ topic: 'orders', partition })))
    while (!context.isStopping) await consumer.poll(100).catch(() => [])
    consumer.close()
  }
  const workload = (name, check) =>
    defineWorkload({ name, topics: [{ name: 'orders', partitions: 2 }], records: [10, 15], clients: { reader }, check })
  export const right = workload('right', () => [])
  export const wrong = workload('wrong', () => [{ anomaly: 'lost-order', title: 'An order is lost.' }])`,
)
writeFileSync(
  join(folder, 'trial.config.mjs'),
  `import { right, wrong } from './workloads.mjs'
  export default { workloads: [right, wrong], profiles: { strict: { failOnClusterBug: true } } }`,
)

const RUN = '--defect KAFKA-13790 --fault-rate high --seed a --jobs 1 --no-shrink'

it('is told apart in every reporter, and stops neither the run nor --until-failure', LONG, async () => {
  const names = ['json', 'jsonl', 'junit', 'markdown', 'github', 'agent', 'html', 'line']
  const reporters = ['pretty', ...names.map(name => `${name}=out.${name}`)].join(',')
  const run = await trial(folder, ...`run right ${RUN} --until-failure --seeds 2 --reporter ${reporters}`.split(' '))
  expect([run.code, run.stdout]).toEqual([0, expect.stringMatching(/^NOT YOUR CODE reign-restarted/m)])
  expect(run.stdout).not.toContain('FAIL')
  const json = JSON.parse(read('out.json'))
  expect(json).toMatchObject({ trials: 2, ended: 'complete', valid: 2, invalid: 0, failures: [] })
  expect(json.clusterBugs).toMatchObject([{ anomaly: 'reign-restarted', isClusterBug: true }])
  for (const name of names.slice(2))
    expect([name, read(`out.${name}`)]).toEqual([name, expect.stringMatching(/not your code.* replay /is)])
  expect(read('out.junit')).toContain('failures="0"')
  expect(read('out.github')).toMatch(/^::warning /)
  const page: string = json.clusterBugs[0].report
  expect(read(page)).toContain('<b>Not your code.</b>')
  expect(read(join(page, '../junit.xml'))).toContain('failures="0"')

  const outcomes = await each(
    'merge out.jsonl',
    'merge out.jsonl --fail-on-cluster-bug',
    'replay latest --no-report',
    'replay latest --no-report --fail-on-cluster-bug',
  )
  expect(outcomes.map(({ code }) => code)).toEqual([0, 1, 0, 1])
  for (const { stdout } of outcomes) expect(stdout).toMatch(/^NOT YOUR CODE reign-restarted/m)
})

it("fails on request, and hides no finding about the user's code", GUARD, async () => {
  const rest = `${RUN} --seeds 2 --no-report --reporter json`
  const outcomes = await each(`run right ${rest} --profile strict --checkers invariants`, `run wrong ${rest}`)
  expect(outcomes.map(({ code }) => code)).toEqual([1, 1])
  const [strict, wrong] = outcomes.map(({ stdout }) => JSON.parse(stdout))
  expect(strict).toMatchObject({ clusterBugs: [], failures: [{ anomaly: 'reign-restarted', isClusterBug: true }] })
  expect(wrong).toMatchObject({
    clusterBugs: [],
    invalid: 2,
    failures: [{ anomaly: 'lost-order' }],
    anomalies: { 'reign-restarted:bad': expect.any(Number) },
  })
})

it('is a warning in a test suite, unless that asks for a failure', LONG, async () => {
  const { runTrials } = await import(pathToFileURL(join(ENTRY, '../api/vitest/index.js')).href)
  const { right: workload } = await import(pathToFileURL(join(folder, 'workloads.mjs')).href)
  const faults = { defect: ['KAFKA-13790'], faultRate: 'high' }
  const options = { workload, ...faults, seed: 'a', seeds: 2, shrinkBudget: 0, checkers: ['invariants'], out: folder }
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
  expect(await runTrials(options)).toMatchObject({ valid: 2, invalid: 0 })
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/^NOT YOUR CODE reign-restarted/)]])
  await expect(runTrials({ ...options, failOnClusterBug: true })).rejects.toThrow(/^NOT YOUR CODE/)
})

it('tells a known bug of a client library from a known Kafka issue', async () => {
  const line = (index: number, mend: string): string =>
    JSON.stringify({
      index,
      seed: `s${index}`,
      workload: 'w',
      verdict: 'valid',
      known: [{ anomaly: 'a', mend, link: 'l' }],
    })
  writeFileSync(join(folder, 'known.jsonl'), `${line(0, 'kafkajs 2.2.4')}\n${line(1, 'some-fix')}\n`)
  const names = ['markdown', 'junit', 'html']
  const { stdout } = await trial(
    folder,
    'merge',
    'known.jsonl',
    '--reporter',
    ...['json', ...names].map(name => `${name}=known.${name}`),
  )
  expect(JSON.parse(read('known.json')).knownBehaviours).toMatchObject([
    { source: 'client', mend: 'kafkajs 2.2.4' },
    { source: 'kafka', mend: 'some-fix' },
  ])
  for (const text of [stdout, ...names.map(name => read(`known.${name}`))])
    expect(text.match(/client library|Kafka issue/g)).toEqual(['client library', 'Kafka issue'])
})

it('does not hide a later error of the harness', LONG, async () => {
  const generate: GenerateOptions = { ...DEFAULT_GENERATE_OPTIONS, defects: ['KAFKA-13790'], faultRate: 'high' }
  const { right } = await import(pathToFileURL(join(folder, 'workloads.mjs')).href)
  const host = { onFailure: vi.fn().mockRejectedValue(new Error('later')), onVerdict: vi.fn(), onExecution() {} }
  const run = await createTrialRunner({ generate, shrinkBudget: 0, verifyEvery: 0 }, [right], host)
  const summary = await run({ index: 0, seed: 'a0', workload: 'right' })
  expect(host.onFailure.mock.calls[0]).toMatchObject([{ clusterBug: expect.anything() }])
  expect(summary).toMatchObject({ verdict: 'unknown', crash: expect.stringContaining('later') })
  expect(host.onVerdict).not.toHaveBeenCalled()
})
