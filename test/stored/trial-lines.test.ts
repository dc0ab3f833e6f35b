/** The lines of `--reporter jsonl` and of campaign files are migrated, and refused as bad input if they are damaged. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { TrialError } from '../../src/base/trial-error.ts'
import { storedCampaign } from '../../src/campaign/campaign-state.ts'
import { CampaignTally } from '../../src/campaign/campaign-tally.ts'
import { MergedFiles } from '../../src/campaign/merge-files.ts'
import { readRecord, valueOf } from '../../src/campaign/trial-record.ts'
import { coverageLines, uncomparedParts } from '../../src/trial/users/sink-coverage.ts'
import { noteTexts } from '../../src/trial/users/notes.ts'
import { emptyFolder, removeFolders, trial } from '../cli/run-cli.ts'
import { damagedCopies } from './damage.ts'

afterAll(removeFolders)

const CAMPAIGN_FILE = 'campaign-c22ee88572f9.jsonl'
const linesOf = (path: string): string[] =>
  readFileSync(new URL(`../released/${path}`, import.meta.url), 'utf8')
    .trim()
    .split('\n')
const SHARDS = ['06176e3', 'ccbae3c2'].flatMap(release => linesOf(`${release}/project/shard.jsonl`))
const INTERRUPTED = linesOf(`06176e3/project/interrupted/${CAMPAIGN_FILE}`)
const BARE = { index: 0, seed: 'a', workload: 'bank', verdict: 'valid' }

function folderWith(name: string, lines: readonly string[]): string {
  const folder = emptyFolder()
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`)
  return folder
}

function merge(path: string) {
  const files = new MergedFiles()
  const tally = new CampaignTally(true)
  for (const record of files.trialsIn(path)) tally.add(record.trial)
  return { ...tally.result, problems: [...files.missing, ...tally.problems] }
}

it('trials that name no campaign are counted once each, and none is missing', () => {
  const lines = [BARE, { ...BARE, seed: 'b' }, BARE].map(line => JSON.stringify(line))
  expect(merge(join(folderWith('a.jsonl', lines), 'a.jsonl'))).toMatchObject({ totals: { trials: 2 }, problems: [] })
})

const PASS = { moments: ['before Produce'], planned: 0, tried: [], isComplete: true }
const ONE_OF_TWO = { baseSeed: 'a', settings: 's', trials: 2, shard: null, build: 'b' }

it.each([
  [1, ['a'], PASS, undefined, 1],
  [-2, ['a', 'b'], PASS, 'sweep', 1],
  [-2, undefined, PASS, 'sweep', 1],
  [-3, ['a'], PASS, 'replayed', 1],
  [-2, undefined, undefined, 'replayed', 1],
])(
  'the index %i of a campaign with the sweeps %j is read by its kind, and written again (%#)',
  (stored, sweeps, pass, kind, index) => {
    const { trial, campaign } = readRecord(
      { ...BARE, index: stored, pass, campaign: { ...ONE_OF_TWO, sweeps } },
      'line 1',
    )
    expect([trial.kind, trial.index]).toEqual([kind, index])
    expect(valueOf(trial, campaign)).toHaveProperty('index', stored)
    expect(valueOf(trial, campaign)).not.toHaveProperty('kind')
  },
)

it('an earlier failure does not count for a trial that a killed campaign lacks', () => {
  const lines = [-2, 0].map(index => `${JSON.stringify({ ...BARE, index, campaign: ONE_OF_TWO })}\n`)
  const path = join(emptyFolder(), 'a.jsonl')
  writeFileSync(path, lines.join(''))
  expect(merge(path).problems).toEqual([expect.stringContaining('its file has 1 of 2 trials')])
})

it('a sweep of a version without isolation had an open network', () => {
  expect(readRecord({ ...BARE, index: -1, pass: PASS }, 'line 1').trial.pass?.network).toEqual({ kind: 'open' })
})

it('a sink that version 0.7.0 left out for a reason of its own is listed as not compared', () => {
  const state = [{ sink: 'POST auth/token', role: 'result', reason: 'per-process', compared: [], uncompared: [] }]
  const { trial } = readRecord({ ...BARE, sideEffects: { records: 1, places: [], state } }, 'line 1')
  expect(uncomparedParts(trial.sideEffects!.state!)).toEqual(['values of POST auth/token (not compared)'])
})

it.each(['varies', 'ignored', 'generated', 'batched', 'idle', 'intermediate', 'per-instance', 'undeclared', 'retired'])(
  'a column that a release left out as %s is listed as not compared',
  reason => {
    const state = [
      { sink: 'table a', role: 'result', method: 'rows', compared: ['id'], uncompared: [{ column: 'at', reason }] },
    ]
    const { trial } = readRecord({ ...BARE, sideEffects: { records: 1, places: [], state } }, 'line 1')
    expect(coverageLines(trial.sideEffects!.state!)[1]).toMatch(/^not compared: at(?: \(.+\))?$/)
  },
)

it('warnings of kinds that no longer exist become notes', () => {
  const notes = [
    { kind: 'dead-letter', sink: 'a', amount: 2, text: 'its role was guessed' },
    { kind: 'state', sink: 'b', amount: 1, text: 'the state differs' },
  ]
  expect(noteTexts(readRecord({ ...BARE, notes }, 'line 1').trial.notes)).toEqual([
    '2 records excused: its role was guessed',
    'the state differs',
  ])
})

it('no damaged field makes a merge throw', () => {
  const path = join(emptyFolder(), 'a.jsonl')
  const trials = SHARDS.map(line => JSON.parse(line))
  const end = { ended: 'time', trials: 1, planned: 2, campaign: trials[0].campaign }
  const crashes: string[] = []
  for (const { what, json } of [...damagedCopies(trials), ...damagedCopies([end])]) {
    writeFileSync(path, `${json}\n`)
    try {
      merge(path)
    } catch (error) {
      if (!(error instanceof TrialError)) crashes.push(`${what}: ${error}`)
    }
  }
  expect(crashes).toEqual([])
})

it('`trial merge` names the line and the damaged field', async () => {
  const cwd = folderWith('a.jsonl', [SHARDS[0]!, JSON.stringify({ ...BARE, known: null })])
  const { code, stderr } = await trial(cwd, 'merge', 'a.jsonl')
  expect(stderr).toContain("line 2 of 'a.jsonl' is not the result of a trial: known must be a list")
  expect(code).toBe(64)
})

it('`--resume` refuses a campaign with a damaged line', async () => {
  const cwd = folderWith(CAMPAIGN_FILE, INTERRUPTED.with(1, '{"index":'))
  const { code, stderr } = await trial(cwd, 'run', '--resume', '--out', '.')
  expect(stderr).toMatch(/line 2 of '.*' is not the result of a trial[^]*without --resume/)
  expect(code).toBe(64)
})

it('a damaged campaign does not matter if another one is wanted, or if it has no whole request', () => {
  expect(storedCampaign(folderWith(CAMPAIGN_FILE, INTERRUPTED.with(1, '{')), () => false)).toBeUndefined()
  const request = JSON.stringify({ ...JSON.parse(INTERRUPTED[0]!), names: null })
  expect(storedCampaign(folderWith(CAMPAIGN_FILE, [request]), () => true)).toBeUndefined()
})
