/** Tests the flags of the search that learns: its corpus, its shards, and their errors. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { RELEASES } from '../../../src/stored/migrations/releases.ts'
import { emptyFolder, removeFolders, trial, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const SMALL = 'run produce-consume --seed s --sim-time 600ms --ops 5 --progress none'.split(' ')

interface Line {
  readonly index: number
  readonly seed: string
  readonly digest: string
  readonly descent?: object
}

function linesIn(cwd: string, name: string): Line[] {
  const lines = readFileSync(join(cwd, name), 'utf8').trim().split('\n')
  return lines.map(line => JSON.parse(line) as Line).sort((a, b) => a.index - b.index)
}

it('saves a corpus with which a later campaign begins, and merges a shard that has no block', LONG, async () => {
  const cwd = emptyFolder()
  const learn = [...SMALL, '--seeds', '50', '--corpus', 'c.json']
  writeFileSync(join(cwd, 'none.json'), '{"corpusFormat":1,"plans":[]}')
  const first = await trial(cwd, ...learn, '--save-corpus', 'c.json', '--shard', '1/2', '--reporter', 'jsonl=1.jsonl')
  const second = await trial(cwd, ...learn, '--corpus', 'none.json', '--shard', '2/2', '--reporter', 'jsonl=2.jsonl')
  expect([first.code, second.code]).toEqual([0, 0])
  expect(second.stderr).toContain('this shard has no block to run')
  expect(await trial(cwd, 'merge', '1.jsonl', '2.jsonl')).toMatchObject({ code: 0 })
  const lines = linesIn(cwd, '1.jsonl')
  expect(lines.filter(({ descent }) => descent !== undefined).length).toBeGreaterThan(0)
  expect(lines[0]).not.toHaveProperty('reached')

  await trial(cwd, ...learn, '--seed', 'later', '--seeds', '2', '--reporter', 'jsonl=later.jsonl')
  const isKnown = ({ digest }: Line): boolean => lines.some(line => line.digest === digest)
  expect(linesIn(cwd, 'later.jsonl').map(isKnown)).toEqual([false, true])
})

it('learns only on request or with a corpus, however long the campaign is', LONG, async () => {
  const cwd = emptyFolder()
  const requests = [['--seeds', '1001'], ['--until-failure'], ['--search', 'learning'], ['--save-corpus', 'c.json']]
  const outcomes = await trials(requests.map(flags => ({ cwd, args: ['run', '--print-config', ...flags] })))
  const searches = outcomes.map(({ stdout }) => (JSON.parse(stdout) as { search: string }).search)
  expect(searches).toEqual(['random', 'random', 'learning', 'learning'])
})

it('resumes a campaign with the search that it began with', async () => {
  const cwd = emptyFolder()
  const request = { names: ['bank'], flags: { seed: 's', time: '1h', search: 'learning' }, hasDefaultSeeds: true }
  const first = { campaignFormat: 1, build: RELEASES.at(-1)!.build, ...request }
  writeFileSync(join(cwd, 'campaign-0123456789ab.jsonl'), `${JSON.stringify(first)}\n`)
  const { stdout } = await trial(cwd, 'run', '--resume', '--out', '.', '--print-config')
  expect(JSON.parse(stdout)).toMatchObject({ baseSeed: 's', search: 'learning' })
})

it.each([
  [['--search', 'lerning'], "did you mean 'learning'"],
  [['--search', 'random', '--save-corpus', 'c.json'], 'a random search has no corpus'],
  [['--corpus', 'absent.json'], "cannot read a corpus from 'absent.json'"],
  [['--corpus', 'wrong.json'], "'wrong.json' is no corpus of format 1"],
  [['--save-corpus', 'absent/c.json'], 'absent/c.json'],
])('refuses %j before any trial', LONG, async (flags, message) => {
  const cwd = emptyFolder()
  const plans = [{ workload: 'bank', seed: 's', variations: [{ kind: 'branch', dice: 1 }] }]
  writeFileSync(join(cwd, 'wrong.json'), JSON.stringify({ corpusFormat: 1, plans }))
  const [outcome] = await trials([{ cwd, args: ['run', ...flags] }])
  expect(outcome!.stderr).toContain(message)
  expect(outcome!.code).toBe(64)
})
