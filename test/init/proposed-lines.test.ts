/** Tests that `trial init` only proposes the lines that would hide a wrong result. */
import { writeFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { configText } from '../../src/init/config-text.ts'
import type { Draft } from '../../src/init/draft.ts'
import { surmiseService } from '../../src/init/learn-service.ts'
import { withLinesOf } from '../../src/init/propose-from-findings.ts'
import { undecidedIn, withLinesAccepted } from '../../src/init/proposed-lines.ts'
import type { ResolvedService } from '../../src/service/definition/resolved-service.ts'
import { evaluateConfig } from '../../src/trial/input/load-config.ts'
import { withAcceptedLines } from '../e2e/accept-lines.ts'
import { GUARD, LONG } from '../long.ts'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { CONSUMER, type Files, installed, program, proposedIn, serviceOf } from './projects.ts'
import { ofService } from '../workloads/of-kind.ts'

afterAll(removeFolders)

const draftWith = (parts: Partial<Draft> = {}): Draft => ({
  ...surmiseService(serviceOf({ 'main.js': CONSUMER })).draft,
  ...parts,
})
const finding = (anomaly: string, evidence: object) => ({ anomaly, evidence }) as Finding
const codesOf = (draft: Draft) => undecidedIn(configText(draft, './')).map(({ code }) => code)

it('writes a config that excuses nothing, and that loads with each line accepted', LONG, async () => {
  const draft = await withLinesOf(
    [
      finding('never-handled', { accept: "'topic bills': { delivery: 'at-least-once', optional: true }" }),
      finding('handled-twice', { accept: "'table it\\'s': { allowed: ['handled-twice'] }" }),
    ],
    draftWith({
      feeds: [
        { topic: 'orders', fields: { times: "{ 'table entries': 2 }" } },
        { topic: 'pings', fields: { checked: 'false' } },
      ],
      sinks: { 'topic bills': 'result' },
      relayedTopics: ['topic bills'],
    }),
  )
  const file = join(installed({ 'main.js': CONSUMER }), 'trial.config.ts')
  const load = async (text: string) =>
    ofService((await evaluateConfig(text, file)).workloads![0]!).serviceDefinition as ResolvedService
  const text = configText(draft, './')
  const written = await load(text)
  const accepted = await load(withLinesAccepted(text))
  expect(written.sinks).toEqual({ 'topic bills': { role: 'result', delivery: 'at-least-once' } })
  expect(written.feeds.filter(({ times, checked }) => times !== undefined || checked === false)).toEqual([])
  expect(accepted.sinks).toEqual({
    'topic bills': { role: 'result', delivery: 'at-least-once', optional: true },
    "table it's": { role: 'result', allowed: ['handled-twice'] },
  })
  expect(accepted.feeds).toMatchObject([{ times: { 'table entries': 2 } }, { checked: false }])
  expect(undecidedIn(withLinesAccepted(text))).toEqual([])
})

it('names sinks so that they match in every trial, and without secrets', GUARD, async () => {
  const sinks = [
    'table log in a.db',
    'POST http://pay.example/orders/{id}/notes',
    'POST http://chat.example/T0x81mVx0',
    'topic replies-1000004',
  ]
  const findings = sinks.map(sink => finding('handled-twice', { accept: `'${sink}': { allowed: ['handled-twice'] }` }))
  expect(Object.keys((await withLinesOf(findings, draftWith())).proposedSinks!)).toEqual([
    'table log',
    'POST http://pay.example/orders/*/notes',
    'POST http://chat.example/*',
  ])
})

it('proposes nothing for a service that commits the wrong offsets', async () => {
  const repeat = finding('handled-twice', { accept: "'table bills': { allowed: ['handled-twice'] }" })
  expect(codesOf(await withLinesOf([repeat, finding('commit-off-by-one', {})], draftWith()))).toEqual([])
})

const post = (path: string, body = 'record.id'): string =>
  `await fetch('http://labels.example/${path}', { method: 'POST', body: String(${body}) });`
const SAMPLES = '{ "id": "p-17", "size": "small" }\n{ "id": "p-18", "size": "large" }'
const CALM = ['run', '--seed', 'a', '--seeds', '1', '--no-shrink', '--conditions', 'none', '--scenario', 'no fault']
const project = (handler: string, files: Files = {}): string =>
  installed({ 'main.js': program({ handler }), 'a.jsonl': SAMPLES, ...files })

for (const [behaviour, handler, line, tier] of [
  ['a repeated call', post('print') + post('print'), /allowed: \['handled-twice'\]/, LONG],
  ['a dropped sample', `if (record.size === 'small') ${post('print')}`, /^filtered: \[2\]$/, LONG],
  ['a missed sink', `${post('print')} if (record.size === 'small') ${post('pack')}`, /pack.*optional: true/, LONG],
  ['a repeat with a random value', post('print', 'record.id + " " + Math.random()').repeat(2), /^times: /, LONG],
  [
    'a failing sample',
    `if (record.size === 'large') return console.error('ERROR: too large'); ${post('print')}`,
    /^only: \[1\]$/,
    LONG,
  ],
] as const)
  it(`leaves ${behaviour} to the user, and a run fails until its line is accepted`, tier, async () => {
    const cwd = project(handler)
    const init = await trial(cwd, 'init', '--record', 'parcels=a.jsonl')
    expect([init.code, proposedIn(cwd)], init.stdout).toEqual([2, [expect.stringMatching(line)]])
    expect(init.stdout).toMatch(/to decide in trial\.config\.ts:\d+: without faults, .* This line would hide /)
    expect((await trial(cwd, ...CALM, '--no-report')).code).toBe(1)
    withAcceptedLines(cwd, init)
    const run = await trial(cwd, ...CALM)
    expect(run.code, run.stdout).toBe(0)
  })

it('proposes a sample that is dead-lettered, and gives no pass once it is dropped', LONG, async () => {
  const main = (reject: string, size = 'large'): string =>
    program({
      before: 'const producer = kafka.producer(); await producer.connect()',
      handler: `if (record.size === '${size}' || record.size === 'huge') { ${reject} } else ${post('print')}`,
    })
  const send = "await producer.send({ topic: 'parcels-dlq', messages: [{ value: message.value }] })"
  const cwd = project('', { 'main.js': main(send, 'huge'), 'a.jsonl': `${SAMPLES}\n{ "id": "p-19", "size": "huge" }` })
  const init = await trial(cwd, 'init', '--record', 'parcels=a.jsonl')
  expect([init.code, proposedIn(cwd)], init.stdout).toEqual([2, ['deadLettered: [3]']])
  expect(init.stdout).toContain('it passes with the lines')
  withAcceptedLines(cwd, init)
  for (const [source, code, reason] of [
    [main('', 'huge'), 1, 'should have a dead letter'],
    [main(send), 2, 'deadLettered: [2, 3]'],
  ] as const) {
    writeFileSync(join(cwd, 'main.js'), source)
    const run = await trial(cwd, ...CALM, '--no-report')
    expect([run.code, run.stdout + run.stderr]).toEqual([code, expect.stringContaining(reason)])
    // Other records get through with the same response and the same `ids`.
    expect(run.stdout + run.stderr).not.toMatch(/FIELD|`ids`/)
  }
})

it('proposes the samples that a real process drops', LONG, async () => {
  const handler = `if (record.size === 'small') ${post('print')}`
  const cwd = project('', { 'main.js': program({ handler, brokers: "process.env.KAFKA_BROKERS.split(',')" }) })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.jsonl', '--', 'node', 'main.js')
  expect([code, proposedIn(cwd)], stdout).toEqual([2, ['filtered: [2]']])
  expect(stdout).toContain('it passes with the lines')
})

it('has nothing to decide for two different calls of each record', LONG, async () => {
  const cwd = project(post('print') + post('print', "record.id + ' copy'"))
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.jsonl')
  expect([code, proposedIn(cwd)], stdout).toEqual([0, []])
})

it('ends with 2 for an edited config until its lines are accepted or deleted', async () => {
  const text = configText(draftWith({ feeds: [{ topic: 'orders', fields: { times: "{ 'table a': 2 }" } }] }), './')
  const cwd = project('', { 'trial.config.ts': text })
  const file = join(cwd, 'trial.config.ts')
  const { code, stdout } = await trial(cwd, 'init')
  const line = Number(/config\.ts:(\d+)/.exec(stdout)![1])
  expect([code, readFileSync(file, 'utf8').split('\n')[line - 1]]).toEqual([2, expect.stringContaining('// times: ')])
  for (const decided of [withLinesAccepted(text), text.replace(/.*\/\/ times: .*\n/, '')]) {
    writeFileSync(file, decided)
    expect((await trial(cwd, 'init')).code).toBe(0)
  }
})

it.each([
  ['rejects every record', '/^P-[A-Z]{2}$/.test(record.parcelId)', "{ role: 'dead-letter' }", 2],
  ['accepts them', 'record.parcelId === undefined', '{}', 0],
])('tells rejections from results without their name, if the service %s', LONG, async (_, isRare, entry, exitCode) => {
  const send = (topic: string) =>
    `await producer.send({ topic: '${topic}', messages: [{ value: JSON.stringify(record) }] })`
  const before = 'const producer = kafka.producer(); await producer.connect()'
  const cwd = installed({
    'main.js': program({ before, handler: `if (${isRare}) ${send('labels')}; else ${send('set-aside')}` }),
    'parcel.json': '{ "parcelId": 7 }',
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcel.json')
  expect(readFileSync(join(cwd, 'trial.config.ts'), 'utf8'), stdout).toContain(`'topic set-aside': ${entry}`)
  expect([code, stdout.includes('without any known field')], stdout).toEqual([exitCode, exitCode === 2])
})

it('writes a config that cannot pass for a service that only reports errors', GUARD, async () => {
  const cwd = installed({
    'main.js': program({
      before: 'const producer = kafka.producer(); await producer.connect()',
      handler: "await producer.send({ topic: 'parcels.rejected', messages: [{ value: String(record.parcelId) }] })",
    }),
  })
  const { code, stdout } = await trial(cwd, 'init')
  expect([code, proposedIn(cwd)], stdout).toEqual([2, ["'topic parcels.rejected': { role: 'dead-letter' }"]])
  const run = await trial(cwd, ...CALM)
  expect([run.code, run.stdout + run.stderr]).toEqual([64, expect.stringContaining('seems to reject them')])
})
