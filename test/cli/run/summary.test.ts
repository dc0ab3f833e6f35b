/** Tests that the summary of a campaign is short, and still has everything that limits its verdict. */
// @module-tag long
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { SinkCounts } from '../../../checkers/contract.ts'
import type { SinkCoverage } from '../../../checkers/sinks.ts'
import type { TrialRecord } from '../../../src/campaign/trial-record.ts'
import { wrappedLine } from '../../../src/base/text/wrap.ts'
import { keepCampaignPage } from '../../../src/stored/run-folders/campaign-page.ts'
import type { Sweep } from '../../../src/plan/sweep/sweep.ts'
import { GUARD, LONG } from '../../long.ts'
import { OUR_TERMS } from '../our-terms.ts'
import { RELEASED } from '../options/programs.ts'
import { emptyFolder, ENTRY, type Outcome, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

const screenOf = ({ stdout, stderr }: Outcome): string[] =>
  `${stderr}${stdout}`
    .trimEnd()
    .split('\n')
    .flatMap(line => wrappedLine(line))

/** Prints the summary of these trials without running any. */
function merged(trials: readonly Partial<TrialRecord>[], ...flags: string[]): Promise<Outcome> {
  const cwd = emptyFolder()
  const usual = { workload: 'shop', verdict: 'valid', virtualUs: 1, wallMs: 1, events: 1, digest: 'd' }
  const empty = { marks: {}, anomalies: {}, known: [], owed: [] }
  const lines = trials.map(
    (one, index) => `${JSON.stringify({ ...usual, ...empty, index, seed: `s${index}`, ...one })}\n`,
  )
  writeFileSync(join(cwd, 'trials.jsonl'), lines.join(''))
  return trial(cwd, 'merge', 'trials.jsonl', ...flags)
}

const KILL = { round: 'kill before A', faults: 1, isInjected: true, verdict: 'valid', seconds: 1 } as const
const CUT = { ...KILL, round: 'cut before B' }
const SWEEP: Sweep = {
  moments: ['before A', 'before B'],
  planned: 2,
  tried: [KILL, CUT],
  isComplete: true,
  network: { kind: 'open', refused: [], unusedDatabases: [] },
}
const BILLS = { place: 'table bills', reached: 9, isRequired: true }
const ROWS: SinkCoverage = { sink: BILLS.place, role: 'result', method: 'rows', compared: ['cents'], uncompared: [] }
const VARYING: SinkCoverage = { ...ROWS, uncompared: [{ column: 'billed_at', reason: 'varies' }] }
const COUNTS: SinkCounts = { records: 9, places: [BILLS], state: [ROWS] }

it.each<[RegExp, Partial<Sweep>, Partial<TrialRecord>?]>([
  [/^2 runs: 2 valid$/, {}],
  [/^2 runs: 1 valid, 1 missed$/, { tried: [KILL, { ...CUT, isInjected: false }] }],
  [/^1 run: 1 valid.*incomplete: 6 .*--time/, { planned: 7, tried: [KILL], isComplete: false, cutShort: 'time' }],
  [/^no run(?!.*valid).*--shard/, { planned: 0, tried: [], untried: [KILL.round], cutShort: 'shard' }],
  [/2 valid.*unknown/, {}, { verdict: 'unknown' }],
  [/1 unknown \(.*failure\)/, { tried: [KILL, { ...CUT, verdict: 'unknown', isBesideFailure: true }] }],
  [/1 unknown$/, { tried: [KILL, { ...CUT, verdict: 'unknown' }] }],
])('with --verbose, the last line of a sweep of real processes matches %s', async (expected, sweep, more) => {
  expect(screenOf(await merged([{ pass: { ...SWEEP, ...sweep }, ...more }], '--verbose')).at(-1)).toMatch(expected)
})

it.each<[string, Partial<SinkCounts>]>([
  ['billed_at', { state: [VARYING] }],
  ['sums', { state: [{ ...ROWS, method: 'sums' }] }],
  ['topic ticks', { state: [{ sink: 'topic ticks', role: 'result', reason: 'idle', compared: [], uncompared: [] }] }],
  ['table seen', { state: [{ ...ROWS, sink: 'table seen', role: 'bookkeeping' }] }],
  ['topic mail', { places: [BILLS, { place: 'topic mail', reached: 0, isRequired: false }] }],
  ['handled-twice in topic mail', { allowed: { 'topic mail': ['handled-twice'] } }],
  ['refunds', { unchecked: ['refunds'] }],
  ['order', { orderedPairs: 0 }],
  ['topic copies', { orderedPairsBySink: { 'table bills': 3, 'topic copies': 0 } }],
  ['4 of 9', { uncomparedRecords: 4 }],
])('a pass says what was not checked: %s', async (what, counts) => {
  const { stdout } = await merged([{ sideEffects: { ...COUNTS, ...counts } }])
  expect(stdout).toMatch(new RegExp(`^PASS shop .*\n +checked .*table bills.*\n +not tested .*${what}`, 'm'))
})

it.each<[string, Partial<Sweep>]>([
  ['raise --rounds', { cutShort: 'rounds' }],
  ['choose', {}],
])('the remedy for a fault that was not tried is: %s', async (remedy, sweep) => {
  const pass = { ...SWEEP, untried: ['delay before A'], ...sweep }
  expect((await merged([{ pass, sideEffects: COUNTS }])).stdout).toContain(`delay (${remedy}`)
})

it('a pass names the programs that no shard has hit', GUARD, async () => {
  const shards = [
    ['api', 'mailer'],
    ['mailer', 'worker'],
  ].map(programsWithoutFaults => ({ pass: { ...SWEEP, requiredOfShards: [], programsWithoutFaults } }))
  expect((await merged(shards)).stdout.match(/\b(?:api|mailer|worker)\b/g)).toEqual(['mailer'])
  expect(JSON.parse((await merged(shards, '--reporter', 'json')).stdout).passes).toMatchObject([
    { programsWithoutFaults: ['mailer'] },
  ])
})

it('a service does not pass beside an unknown trial, and each such trial is printed', GUARD, async () => {
  const unknown = ['no luck 1', 'no luck 2', 'no time'].map(reason => ({ verdict: 'unknown', reason }) as const)
  const trials = [{ sideEffects: COUNTS }, ...unknown]
  const words = /luck|no time|PASS|UNKNOWN/g
  expect((await merged(trials)).stdout.match(words)).toEqual(['luck', 'luck', 'no time', 'UNKNOWN'])
})

it('advises against no flag, and leaves a declared role alone', async () => {
  const sideEffects = { ...COUNTS, state: [{ ...ROWS, sink: 'table inbox', role: 'bookkeeping' }] } as const
  const { stdout } = await merged([{ sideEffects, marks: { 'at-work kill': 0 } }])
  expect(stdout).toContain('table inbox (declared as bookkeeping)')
  expect(stdout).toContain('faults kill (run all trials, with the default faults)')
})

it('asks for no input if a refusal of new connections has met none', async () => {
  const refusal = { ...KILL, round: 'refuse before redis SET a with too-many-clients', isInjected: false }
  const { stdout } = await merged([{ pass: { ...SWEEP, tried: [KILL, refusal] } }], '--verbose')
  expect(stdout.replace(/\s+/g, ' ')).toContain('with too-many-clients (it did not fire: no new connection was opened')
  expect(stdout).not.toContain('add input')
})

it('calls a fault untried only if no trial has failed, since a failing trial may have had it', async () => {
  const valid = { marks: { 'at-work kill': 0 } }
  expect((await merged([valid])).stdout).toMatch(/not tested .*kill/)
  const { stdout } = await merged([valid, { verdict: 'invalid' }], '--verbose')
  expect(stdout.match(/kill|1 invalid/g)).toEqual(['1 invalid'])
})

it('the page of a campaign replaces an earlier one, but no file of the user', GUARD, () => {
  const out = emptyFolder()
  const warnings = [] as string[]
  const keep = (html: string) => keepCampaignPage(out, html, sentence => warnings.push(sentence))
  const path = keep('first')!
  expect(readFileSync(keep('second')!, 'utf8')).toMatch(/^second/)
  writeFileSync(path, 'mine')
  expect([keep('third'), readFileSync(path, 'utf8'), warnings.length]).toEqual([undefined, 'mine', 1])
})

describe('a simulated service', () => {
  function run(cwd: string, more: string): Promise<Outcome> {
    const entry = JSON.stringify(resolve('test/service/programs/copier.cjs'))
    writeFileSync(
      join(cwd, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
      const service = { name: 'shop', entry: ${entry}, instances: 1, feeds: [{ name: 'orders' }], ${more} }
      export default { workloads: [defineService({ ...service, records: [4, 4], writes: [{ name: 'bills' }] })] }`,
    )
    return trial(cwd, ...'run --seed a --seeds 1 --faults kill --jobs 1 --no-shrink --progress none'.split(' '))
  }

  it('passes in 8 lines, and its page has the table and the settings', LONG, async () => {
    const cwd = emptyFolder()
    const outcome = await run(cwd, "allowed: ['handled-twice']")
    const screen = screenOf(outcome)
    expect([outcome.code, screen.at(-1)]).toEqual([0, expect.stringMatching(/^1 trial: 1 valid/)])
    expect(outcome.stdout).toMatch(/not tested .*planned faults \(raise --seeds/)
    expect(outcome.stdout).not.toMatch(OUR_TERMS)
    expect(screen.length, outcome.stdout).toBeLessThanOrEqual(8)
    const page = readFileSync(join(cwd, /--verbose or (.*)/.exec(outcome.stdout)![1]!), 'utf8')
    expect(page).toMatch(/before Produce bills[^]*messages not encoded/)
  })

  it('fails with at most 5 further lines', async () => {
    expectBriefFailure(await run(emptyFolder(), "env: { MOODS: 'drops' }"))
  })
})

it('a merged failure has at most 5 further lines', async () => {
  expectBriefFailure(await trial(emptyFolder(), 'merge', join(RELEASED, 'shard.jsonl')))
})

/** The lines around the failure and its announcement repeat neither its report nor its command. */
function expectBriefFailure(outcome: Outcome): void {
  const stderr = outcome.stderr.replace(/^found .*\n/m, '')
  // The entries to paste, with their comments, are as many as the failing trials need.
  const stdout = outcome.stdout.replace(/^FAIL .*\n(?:[ >].*\n)+/m, '').replace(/^ {2}(?:\{ anomaly|\/\/).*\n/gm, '')
  const around = screenOf({ ...outcome, stderr, stdout })
  expect(outcome.code).toBe(1)
  expect(around.length, outcome.stdout).toBeLessThanOrEqual(5)
  expect(around.join()).not.toMatch(/\.html|replay/)
}

it('a pass shows its unreached bounds, its excused steps and its risks', async () => {
  const { code, stdout } = await merged([
    {
      sideEffects: { ...COUNTS, steps: { checked: 9, refused: 46 }, unfed: ['refunds'] },
      conditions: { stated: { recordAge: 1_000 }, runs: [], risks: [] },
      damage: [{ limit: 'deadLetters', amount: 7, text: '7 records', token: null, command: 'trial replay s0' }],
    },
  ])
  expect(code).toBe(0)
  const gaps = [/not tested .*the stated recordAge/, /46 of 55 inputs .*46 refused/, /refunds.*if others write/]
  for (const text of [...gaps, /risk +7 records.*trial replay s0/, /1 risk/]) expect(stdout).toMatch(text)
})

it('a pass names weak experiments and dropped variants, and --verbose adds the remedies and the error paths', async () => {
  const droppedVariants = { 'shared:value.sku': 'refused' }
  const errorPaths = { 'kill before Produce dlq': '' }
  const record: Partial<TrialRecord> = {
    pass: { ...SWEEP, tried: [KILL, { ...CUT, isWeak: true }] },
    conditions: { runs: [], risks: [], droppedVariants, errorPaths },
    damage: [{ limit: 'copies', amount: 20, text: '21 times', token: null, command: 'trial replay s0' }],
  }
  const { stdout } = await merged([record])
  for (const part of [CUT.round, 'records share sku']) expect(stdout).toContain(part)
  expect(stdout).not.toContain('dlq')
  const verbose = await merged([record], '--verbose')
  for (const part of ["'shared:value.sku': false", 'copies: 10', 'dlq']) expect(verbose.stdout).toContain(part)
})

it('--verbose has the flag or setting for each gap, and counts the error paths without a verdict', async () => {
  const record: Partial<TrialRecord> = {
    marks: { 'at-work kill': 1 },
    sideEffects: {
      ...COUNTS,
      state: [{ sink: BILLS.place, role: 'result', reason: 'per-instance', compared: [], uncompared: [] }],
    },
    conditions: {
      runs: [],
      risks: [],
      stated: { backlog: 100, fullBatches: true, lateTopics: true },
      notTried: { backlog: 'no time', lateTopics: 'it has no such topic' },
      inapplicable: { lateTopics: 'it has no such topic' },
      undecided: { rewind: 'still in the group' },
      droppedVariants: { 'large-amounts': 'refused' },
      errorPaths: { 'kill before Produce dlq': 'no luck' },
    },
  }
  const { stdout } = await merged([record], '--verbose')
  for (const part of [
    'instances: 1',
    '--conditions backlog=100, then --conditions fullBatches',
    'remove lateTopics',
    '--conditions rewind',
    '--variant large-amounts',
  ])
    expect(stdout).toContain(part)
  expect(stdout).toMatch(/dlq.*no luck/)
  expect((await merged([record])).stdout).toContain('1 fault in error handling, without a verdict')
})
