/** The lines of `--reporter jsonl` and of campaign files are migrated, and refused as bad input if they are damaged. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { TrialError } from '../../src/base/trial-error.ts'
import { storedCampaign } from '../../src/campaign/campaign-state.ts'
import { CampaignTally } from '../../src/campaign/campaign-tally.ts'
import { MergedFiles } from '../../src/campaign/merge-files.ts'
import { readRecord } from '../../src/campaign/trial-record.ts'
import { warningTexts } from '../../src/trial/users/notes.ts'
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

it('the sweep of real processes is read, although its index is negative', () => {
  const pass = { moments: ['before Produce'], planned: 0, tried: [], isComplete: true }
  expect(readRecord({ ...BARE, index: -1, pass }, 'line 1').trial).toMatchObject({ index: -1, pass })
})

it('warnings of kinds that no longer exist stay warnings', () => {
  const notes = [
    { kind: 'dead-letter', sink: 'a', amount: 2, text: 'its role was guessed' },
    { kind: 'state', sink: 'b', amount: 1, text: 'the state differs' },
  ]
  expect(warningTexts(readRecord({ ...BARE, notes }, 'line 1').trial.notes)).toEqual([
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
