/** When `trial init` takes a missing result for the service's loss, and finishes the config. */
import { afterAll, expect, it } from 'vitest'
import type { Draft } from '../../src/init/draft.ts'
import { lostInputs } from '../../src/init/lost-inputs.ts'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, installed, observed, program } from './projects.ts'

afterAll(removeFolders)

it.each([
  [['labels', '', 'labels', 'labels'], 1, [1]],
  [['labels', '', '', ''], 1, []],
  [['labels', 'parcels.dlq', 'labels', 'labels'], 1, []],
  [['labels', '', 'labels', 'labels'], 2, []],
])('with results in %j and %i kinds of records, these are lost: %j', (topics, kinds, lost) => {
  const records = topics.map((topic, id) => ({
    id,
    topic: 'parcels',
    sideEffects: topic === '' ? [] : [{ sink: `topic ${topic}`, text: '' }],
  }))
  const draft = { feeds: [{ topic: 'parcels', records: { kinds: Array(kinds).fill({}) } }] } as unknown as Draft
  expect(lostInputs(draft, observed({ records, isStuck: false })).map(({ id }) => id)).toEqual(lost)
})

it('finishes the config of a service that drops its second record, with the mode of --metadata', LONG, async () => {
  const handler = "if (++seen !== 2) await fetch('http://labels.example/', { method: 'POST', body: record.id })"
  const cwd = installed({ 'main.js': program({ before: 'let seen = 0', handler }), 'parcel.json': '{ "id": "p-17" }' })
  const { code, stdout, stderr } = await trial(
    cwd,
    'init',
    '--metadata',
    'zookeeper',
    '--record',
    'parcels=parcel.json',
  )
  expect(code, stdout + stderr).toBe(0)
  expect(stdout).toContain('--faults none')
  expect(configIn(cwd)).toContain("metadata: 'zookeeper'")
  expect(configIn(cwd)).not.toMatch(/unfinished|checked: false|To decide/)
})

it.each(['++seen % 9 !== 0', '++seen % 3 === 1'])('reports a loss among two samples, if %s', LONG, async isHandled => {
  const handler = `if (${isHandled}) await fetch('http://labels.example/', { method: 'POST', body: record.id })`
  const samples = '{ "id": "p-17", "size": "small" }\n{ "id": "p-18", "size": "large" }'
  const cwd = installed({ 'main.js': program({ before: 'let seen = 0', handler }), 'parcels.jsonl': samples })
  const { code, stdout, stderr } = await trial(cwd, 'init', '--record', 'parcels=parcels.jsonl')
  expect(code, stdout + stderr).toBe(0)
  expect(stdout).toContain('--faults none')
  expect(configIn(cwd)).not.toMatch(/unfinished|checked: false|To decide|dead-letter/)
})
