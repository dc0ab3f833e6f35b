/**
 * Tests what each reporter writes about a campaign: equal failures once with the number of the others, an interruption
 * wherever one looks, and texts of users as text.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { CliOutput } from '../../../src/cli/output.ts'
import { CAMPAIGN_REPORTERS, REPORTER_NAMES } from '../../../src/cli/reporters/index.ts'
import { openReporters } from '../../../src/cli/reporters/reporter-option.ts'
import { outcomeOfCampaign } from '../../../src/cli/run/print-outcome.ts'
import { CampaignTally } from '../../../src/campaign/campaign-tally.ts'
import type { CampaignName, FoundFailure, TrialRecord } from '../../../src/campaign/trial-record.ts'
import { problemsOfMarkup } from '../../reports/well-formed.ts'

const folder = mkdtempSync(join(tmpdir(), 'trial-reporters-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const CAMPAIGN: CampaignName = { baseSeed: 'base', settings: 's', trials: 200, shard: null, build: 'b' }
const TITLE = 'It is \u001b[31mgone, see ![x](https://a.b)\n::error title=no::boo'

function trialOf(index: number, change: Partial<TrialRecord> = {}): TrialRecord {
  return {
    index,
    seed: `seed${index}`,
    workload: 'w',
    verdict: 'valid',
    virtualUs: 1_000_000,
    wallMs: 1,
    events: 1,
    digest: 'd',
    marks: { 'isr-shrink': 2 },
    anomalies: {},
    known: [],
    owed: [],
    ...change,
  }
}

function failing(index: number, change: Partial<FoundFailure> = {}): TrialRecord {
  const failure = {
    token: `t3-${index}`,
    anomaly: 'a:b,c=d',
    digest: 'd',
    title: TITLE,
    key: null,
    workload: 'w',
    seed: `seed${index}`,
    command: `trial replay t3-${index}`,
    report: null,
    text: `FAIL a:b,c=d  ${TITLE}`,
    reason: 'w a',
    isRepeated: true,
    ...change,
  }
  return trialOf(index, { verdict: 'invalid', failure })
}

/** Five of 200 trials, three of them with the same failure, written by every reporter. */
function written(valid: Partial<TrialRecord> = {}): Readonly<Record<string, string>> {
  const trials = [failing(0), failing(1, { isRepeated: false, report: 'r/report.html' }), failing(2), trialOf(3, valid)]
  const all = [...trials, trialOf(4, { verdict: 'unknown', reason: 'no budget' })]
  const tally = new CampaignTally(true)
  const flags = { reporter: REPORTER_NAMES.map(name => `${name}=${join(folder, name)}`) }
  const reporters = openReporters(flags, new CliOutput({ quiet: true }), [], CAMPAIGN_REPORTERS)
  for (const trial of all) {
    tally.add(trial)
    for (const reporter of reporters.listeners) reporter.onResult?.(trial, CAMPAIGN)
  }
  const outcome = {
    ...tally.result,
    campaign: CAMPAIGN,
    planned: 200,
    ended: 'interrupted',
    wallSeconds: 1,
    problems: ['interrupted: 5 of 200 trials ran'],
  } as const
  reporters.deliver(outcomeOfCampaign(outcome, 130))
  return Object.fromEntries(REPORTER_NAMES.map(name => [name, readFileSync(join(folder, name), 'utf8')]))
}

it('every reporter shows a note, except those of annotations and coverage', () => {
  const files = written({ notes: [{ kind: 'sink', sink: 'table t', amount: 3, text: 'the advice' }] })
  expect(REPORTER_NAMES.filter(name => !files[name]!.includes('the advice'))).toEqual(['github', 'lcov'])
})

it('Markdown has the exit code in its heading, and a sweep as a table', () => {
  const tried = [{ round: 'cut before a|b', faults: 1, isInjected: true, verdict: 'valid', seconds: 1 }] as const
  const lines = written({ pass: { moments: ['before a|b'], planned: 1, tried, isComplete: true } })['markdown']!.split(
    '\n',
  )
  expect.soft(lines[0]).toContain('130')
  expect(lines).toEqual(expect.arrayContaining(['| - | - |', '| before a\\|b | ok |']))
})

describe('every reporter', () => {
  const files = written()

  it('tells that the campaign was interrupted', () => {
    for (const [name, text] of Object.entries(files))
      if (name !== 'jsonl' && name !== 'lcov') expect(text, name).toContain('interrupted: 5 of 200 trials ran')
    expect(JSON.parse(files['jsonl']!.trimEnd().split('\n').at(-1)!)).toEqual({
      ended: 'interrupted',
      trials: 5,
      planned: 200,
      campaign: CAMPAIGN,
    })
    expect(JSON.parse(files['json']!)).toMatchObject({ trials: 5, planned: 200, ended: 'interrupted' })
  })

  it('has the failure once, by its best report, with the seeds of the others', () => {
    for (const [name, text] of Object.entries(files)) {
      if (name === 'jsonl' || name === 'json' || name === 'lcov') continue
      expect(text, name).toMatch(/2 more trials fail alike(?!: seed)/)
    }
    expect(JSON.parse(files['json']!)).toMatchObject({
      invalid: 3,
      failures: [
        {
          seed: 'seed1',
          others: [
            { seed: 'seed0', token: 't3-0' },
            { seed: 'seed2', token: 't3-2' },
          ],
        },
      ],
    })
  })

  it('keeps texts of users text', () => {
    for (const [name, text] of Object.entries(files)) {
      expect(text, name).not.toContain('\u001b')
      expect(text, name).not.toMatch(/^\s*::error title=no/m)
    }
    expect(files['github']).toMatch(/^::error title=a%3Ab%2Cc=d::FAIL a:b,c=d {2}It is \\u001b\[31mgone.*%0A::error/m)
    expect(files['markdown']).toContain('!\\[x\\](https<!-- -->://a.b)')
    expect(problemsOfMarkup(files['junit']!)).toEqual([])
  })

  it('writes the file that is named, also those for terminals', () => {
    expect(files['dot']).toMatch(/^FFF\.\?\n5 trials: 1 valid, 3 invalid, 1 unknown/)
    expect(files['pretty']).toMatch(/^5 trials: .*\ninterrupted: .*\n\nFAIL a:b,c=d /)
  })

  it('leaves nothing green in JUnit that has another exit code than 0', () => {
    expect(files['junit']).toContain('failures="1" errors="2" skipped="0"')
    expect(files['junit']).toContain('<error message="unknown: no budget"/>')
  })
})
