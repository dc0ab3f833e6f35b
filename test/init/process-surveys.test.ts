/** Tests what `trial init` concludes from real processes that write nothing, or that keep crashing. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Draft, Observed } from '../../src/init/draft.ts'
import { lastTopicsLearner } from '../../src/init/learners/last-topics-learner.ts'
import type { CommandSurvey } from '../../src/trial/process/survey-result.ts'
import { surveyOf } from '../../src/campaign/subjects/process/run-survey.ts'
import { lastTopics } from '../../src/trial/process/survey-last-topics.ts'
import { SURVEY_CRASHES } from '../../src/trial/process/wait-limits.ts'
import { asExamination } from '../../src/init/doctor/examine.ts'
import { realFolder, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, installed, observed, program } from './projects.ts'
import { newServiceState, serviceRecordOf } from '../service/records.ts'

afterAll(removeFolders)

const messageOf = (point: string) =>
  ({
    point,
    kind: point.includes('Fetch') ? 'fetch' : point.includes('Commit') ? 'commit' : 'write',
    protocol: 'kafka',
    program: point.split(' ').at(-1),
  }) as const

it.each([
  [['before OffsetCommit in b'], [], ['sorted']],
  [['before Produce mails in a'], [], ['sorted']],
  [['before Produce mails in b'], ['b'], []],
  [['after Fetch sorted in c', 'before Produce mails in c'], ['c'], []],
  [[], ['b'], []],
])('with the later messages %j and writes of %j, the work ends in %j', (later, workers, topics) => {
  const points = ['after Fetch parcels in a', 'before Produce sorted in a', 'after Fetch sorted in b', ...later]
  expect(lastTopics([points.map(messageOf)], new Set(['a', ...workers]))).toEqual(topics)
})

it.each<[string, Partial<Observed>, string[], boolean]>([
  ['sorted', {}, [], true],
  ['sorted.dlq', {}, [], false],
  ['sorted', { tables: ['table bills'] }, [], false],
  ['sorted', {}, ['mails'], false],
])('%s, beside %j and the empty topics %j, is the only result: %s', async (topic, seen, writes, isResult) => {
  const process = { verdict: 'unknown', lastTopics: [topic] } as unknown as CommandSurvey
  const first = observed({ ...seen, process, records: [{ id: 1, topic: 'parcels', sideEffects: [] }] })
  const proposal = await lastTopicsLearner().propose(
    { writes, programs: [{}] } as unknown as Draft,
    first,
    async () => first,
  )
  expect(proposal?.draft.sinks).toEqual(isResult ? { 'topic sorted': 'result' } : undefined)
})

it.each([
  ['valid', 30_000],
  ['unknown', undefined],
])('takes the late commits of a service that is %s for an interval of %s ms', (verdict, waitMs) => {
  const topics = { reads: new Set(), lookedUp: new Set(), writes: new Set(), groups: new Set() }
  const result = { findings: [], results: [] }
  const runState = newServiceState()
  const run = {
    baseline: { commitMs: 30_000 },
    result,
    topics,
    checkedRecords: [],
    runState,
    record: serviceRecordOf(runState),
  }
  const subject = { sweep: { network: {} }, runs: [run], runner: { feeds: [] } }
  expect(surveyOf(subject as never, { verdict } as never).rareCommits?.waitMs).toBe(waitMs)
})

const brokers = "process.env.KAFKA_BROKERS.split(',')"
const sorter = (then = ''): string =>
  program({
    brokers,
    before: 'const producer = kafka.producer(); await producer.connect()',
    handler: `await producer.send({ topic: 'sorted', messages: [{ value: message.value }] }); ${then}`,
  })

it('checks the topic of a program that only prints, and says that no fault has hit it', LONG, async () => {
  const printer = program({ brokers, topics: "['sorted']", handler: 'console.log(record)' })
  const cwd = installed({
    'sorter.js': sorter(),
    'printer.js': printer.replace('sorters', 'printers'),
    'parcel.json': '{ "id": "p-17" }',
  })
  const programs = ['sorter=node sorter.js', 'printer=node printer.js']
  const init = await trial(cwd, 'init', '--record', 'parcels=parcel.json', '--program', ...programs)
  expect(init.code, init.stdout + init.stderr).toBe(0)
  expect(configIn(cwd)).toContain("'topic sorted': {}")
  const scenario = 'move-leader before Produce sorted in sorter'
  const run = await trial(
    cwd,
    'run',
    '--scenario',
    scenario,
    '--conditions',
    'none',
    '--jobs',
    '1',
    '--reporter',
    'json',
  )
  expect(JSON.parse(run.stdout).passes, run.stderr).toMatchObject([{ programsWithoutFaults: ['printer'] }])
})

it('ends a crash loop after a few crashes, although the service writes before each', LONG, async () => {
  const crashes = join(realFolder(), 'crashes')
  const cwd = installed({
    'main.js': program({
      brokers,
      handler: `await fetch(process.env.LABELS_URL + '/labels', { method: 'PUT', body: message.value })
        require('node:fs').appendFileSync('${crashes}', 'x'); process.exit(1)`,
    }),
    'trial.config.mjs': `import { defineService } from 'kafka-trial'
      export default { workloads: [defineService({
        name: 'sorter', command: ['node', 'main.js'], instances: 1,
        env: { LABELS_URL: 'http://labels.example' }, feeds: [{ name: 'parcels', partitions: 1 }],
      })] }`,
  })
  const { code, stdout } = await trial(cwd, 'doctor')
  expect(code, stdout).toBe(2)
  expect(readFileSync(crashes).length).toBeLessThanOrEqual(SURVEY_CRASHES + 1)
})

it('finishes the config of a process that also reads its dead-letter topic', LONG, async () => {
  const main = sorter().replace("['parcels']", "['parcels', 'parcels.DLT']")
  const cwd = installed({ 'main.js': main, 'parcel.json': '{ "id": "p-17" }' })
  const { code, stdout, stderr } = await trial(cwd, 'init', '--record', 'parcels=parcel.json', '--', 'node', 'main.js')
  expect(code, stdout + stderr).toBe(0)
  expect(configIn(cwd)).toContain("'topic parcels.DLT': { role: 'dead-letter' }")
})

it('creates the topic that a process cannot send to, and counts its idle connection to Redis', LONG, async () => {
  const main = program({
    brokers,
    before: `const redis = new URL(process.env.REDIS_URL); require('node:net').connect(+redis.port, redis.hostname)
      const producer = kafka.producer({ allowAutoTopicCreation: false, retry: { retries: 1 } }); await producer.connect()`,
    handler: `await fetch('http://labels.example/labels', { method: 'PUT', body: message.value })
      await producer.send({ topic: 'sorted', messages: [{ value: message.value }] }).catch(console.error)`,
  })
  const cwd = installed({ 'main.js': `${main}; () => require('ioredis')`, 'parcel.json': '{ "id": "p-17" }' })
  const { code, stdout, stderr } = await trial(cwd, 'init', '--record', 'parcels=parcel.json', '--', 'node', 'main.js')
  expect(code, stdout + stderr).toBe(0)
  expect(configIn(cwd)).toMatch(/writes: \[{ name: 'sorted' }\], redis: true.*'topic sorted': {}/)
  expect(stderr).not.toContain('no process connected')
})

it.each([
  [[0, 20], 'valid'],
  [[20, 30], 'unknown'],
])('a process that passes the check and crashes at %j, with input from 10 on, is %s', (times, verdict) => {
  const runState = newServiceState()
  for (const time of times) runState.activity.crashes.ends('a-1', 'a', 'exit code 1', time)
  const history = [{ f: 'send', time: 10 }] as unknown as Observed['history']
  const process = { verdict: 'valid' } as CommandSurvey
  expect(asExamination(observed({ runState, history, process })).verdict).toBe(verdict)
})
