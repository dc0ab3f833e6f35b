/** Tests that a pass has at most eight lines and no term of ours, and still names whatever limits its verdict. */
import { afterEach, expect, it, vi } from 'vitest'
import type { Note } from '../../checkers/contract.ts'
import { STEP_EXEMPTIONS } from '../../checkers/exemptions.ts'
import { TestOutput } from '../../src/api/vitest/test-output.ts'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import { type CampaignTotals, emptyTotals } from '../../src/campaign/subjects/totals.ts'
import { summarise } from '../../src/campaign/summary/campaign-summary.ts'
import { wrappedLine } from '../../src/base/text/wrap.ts'
import { describeVariant } from '../../src/config/variants.ts'
import { CATALOGUE } from '../../src/plan/conditions/catalogue.ts'
import { NOTE_KINDS } from '../../src/trial/users/notes.ts'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'
import { OUR_TERMS } from './our-terms.ts'

afterEach(() => void vi.restoreAllMocks())

const ONE_TRIAL = { ...emptyTotals(), trials: 1, valid: 1 }
const NO_CONDITIONS = { largestPassed: {}, smallestFailed: {}, variants: [], risks: [] }
const KILL = { round: 'kill before A', faults: 1, isInjected: true, verdict: 'valid', seconds: 1 } as const
const SWEEP = { workload: 'shop', moments: ['before A'], planned: 9, tried: [KILL], isComplete: false }
const PASSES = [{ ...SWEEP, untried: ['cut before A'], cutShort: 'seeds', seedsNeeded: 45 }] as const

/** The rows of a terminal of 120 columns, below the line that `trial run` prints first. */
function screenOf(shop: Partial<CampaignTotals>, more: Partial<CampaignOutcome> = {}, verbose = false): string[] {
  const outcome = {
    totals: ONE_TRIAL,
    workloads: { shop: { ...ONE_TRIAL, ...shop } },
    failures: [],
    clusterBugs: [],
    unknownTrials: [],
    known: [],
    problems: [],
    mistake: null,
    isOfRunTrials: true,
    wallSeconds: 1,
    planned: 1,
    ended: 'complete',
    campaign: { baseSeed: 'a', build: 'b', trials: 1, shard: null },
    ...more,
  } as CampaignOutcome
  const write = vi.spyOn(process.stderr, 'write').mockClear().mockReturnValue(true)
  const options = { showsMarks: false, page: 'reports/runs/campaign.html', linesAbove: 1 }
  summarise(outcome, options, new TestOutput().forSummary(verbose))
  return write.mock.calls
    .flatMap(([text]) => wrappedLine(String(text).trimEnd()))
    .flatMap(one => one.match(/.{1,120}/g)!)
}

const textOf = (screen: readonly string[]): string => screen.join(' ').replace(/ +/g, ' ')

const risksUnder = (names: readonly string[], command: string): Partial<CampaignTotals> => {
  const risk = { anomaly: 'never-handled', title: '', token: null, command, report: null }
  return { conditions: { ...NO_CONDITIONS, risks: names.map(name => ({ ...risk, conditions: { [name]: 1 } })) } }
}

const places = Array.from({ length: 30 }, (_, at) => ({ place: `table bills_${at}`, reached: at, isRequired: at > 9 }))
const CROWDED: Partial<CampaignTotals> = {
  sideEffects: { records: 29, places, steps: { checked: 29, refused: 4 }, unchecked: ['refunds'], unfed: ['retries'] },
  faultsAtWork: { kill: 3, 'move-leader': 0, 'database-outage': 0 },
  notes: NOTE_KINDS.map(kind => ({ kind, amount: 1, trials: 1, text: 'a long sentence '.repeat(9) })),
}

it.each([0, 1, 3, 12])('a crowded pass names each of its %i risks within eight lines', length => {
  const names = CATALOGUE.slice(0, length).map(({ name }) => name)
  const screen = screenOf({ ...CROWDED, ...risksUnder(names, `trial replay ${'t'.repeat(900)}`) }, { passes: PASSES })
  expect(screen.length, screen.join('\n')).toBeLessThanOrEqual(7)
  expect(screen.map(line => /^ {2}([a-z][a-z ]+?) {2}/.exec(line)?.[1]).filter(Boolean)).toEqual(
    ['checked', 'not tested', length > 0 && 'risk', 'note'].filter(Boolean),
  )
  const text = textOf(screen)
  expect(text).not.toMatch(OUR_TERMS)
  expect(text).toContain('8 planned faults (raise `seeds` to 45)')
  const risks = / risk (.*) note /.exec(text)?.[1]
  for (const { name, describe } of CATALOGUE.slice(0, length))
    expect(
      [name, describe('').trim()].some(one => risks!.includes(one)),
      name,
    ).toBe(true)
})

it('a crowded pass names all that it has assumed in one field, and so do its details', () => {
  const assumptions = [
    { code: 'idempotency-key', subject: 'host bank.test' },
    { code: 'synced-writes', subject: 'Redis' },
  ] as const
  const text = 'host bank.test honours idempotency keys; Redis syncs every write (`appendfsync always`)'
  const screen = screenOf({ ...CROWDED, assumptions }, { passes: PASSES })
  expect(screen).toContain(`  assumed      ${text}`)
  expect(screen.length).toBeLessThanOrEqual(7)
  expect(screenOf({ assumptions }, {}, true).filter(line => line.includes('assumed'))).toEqual([
    `assumed for shop: ${text}`,
  ])
})

it('no risk is left out for the sake of the limit', () => {
  const names = CATALOGUE.map(({ name }) => name)
  const text = textOf(screenOf({ ...CROWDED, ...risksUnder(names, 'trial replay a') }))
  expect(names.filter(name => !text.includes(name))).toEqual([])
})

it("names each setting of a remedy as its reader writes it, and leaves a user's text as it is", () => {
  const notes = [{ kind: 'exit', amount: 1, trials: 1, text: 'Error: start me with --port' }] as const
  const conditions = { ...NO_CONDITIONS, stated: { backlog: 100 }, untriedVariants: ['shared:value.sku'] }
  const textFor = (isOfRunTrials: boolean) => textOf(screenOf({ notes, conditions }, { isOfRunTrials }, true))
  const ofOptions = textFor(true)
  const ofFlags = textFor(false)
  expect(ofOptions).toContain("run with `conditions: 'backlog=100'`")
  expect(ofOptions).toContain("run with `variant: 'shared:value.sku'`")
  expect(ofOptions.match(/--[a-z]+/g)).toEqual(['--port'])
  expect(ofFlags).toContain('run with --conditions backlog=100')
  expect(ofFlags).toContain('run with --variant shared:value.sku')
})

it('a risk has its command if there is room', () => {
  expect(textOf(screenOf(risksUnder(['rewind'], 'trial replay a')))).toContain('rewinds the group: trial replay a')
})

it('the gaps that do not fit are counted, and --verbose has each', () => {
  const names = CATALOGUE.slice(0, 12).map(({ name }) => name)
  const shop = { ...CROWDED, ...risksUnder(names, 'trial replay a') }
  const [, named = '', more] = /not tested (.*?); and (\d+) more risk /.exec(textOf(screenOf(shop)))!
  const all = screenOf(shop, {}, true).filter(line => line.startsWith('  not tested'))
  expect(named.split('; ').length + Number(more)).toBe(all.length)
})

it('the built-in workloads pass within eight lines, and name the faults and the workloads that had no trial', () => {
  const properties = Object.fromEntries(BUILT_IN_WORKLOADS.map(({ name, property }) => [name, property!]))
  const [idle, ...names] = Object.keys(properties)
  const totals = { ...ONE_TRIAL, marks: { 'fault crash': 2 } }
  const known = [
    { seed: 'a', workload: 'bank', anomaly: 'duplicate', source: 'kafka' as const, fix: 'KAFKA-20742', link: '' },
  ]
  const screen = screenOf({}, { properties, known, workloads: Object.fromEntries(names.map(name => [name, totals])) })
  expect(screen.length).toBeLessThanOrEqual(7)
  expect(textOf(screen)).toMatch(
    new RegExp(`under ${2 * names.length} crashes.*not tested ${idle}.*clock faults.*a known Kafka issue in 1 trial`),
  )
  expect(textOf(screen)).not.toMatch(OUR_TERMS)
})

it('the brief wording counts known issues of folded trials, and says if there are several', () => {
  const found = { seed: 'a', workload: 'shop', anomaly: 'duplicate '.repeat(99), source: 'kafka' as const, link: '' }
  const known = ['one', 'two'].map(fix => ({ ...found, fix }))
  expect(textOf(screenOf({}, { known }))).toContain('known Kafka issues in 1 trial')
  expect(textOf(screenOf({}, { known, unlistedKnown: { two: 40 } }))).toContain('known Kafka issues (42 findings)')
})

it('a run that has not passed keeps its problems', () => {
  expect(screenOf(CROWDED, { problems: ['interrupted'] }).join('\n')).toMatch(/^INCOMPLETE shop[^]*^interrupted$/m)
})

it('the phrases that a pass quotes have no term of ours', () => {
  const variants = ['distinct', 'entities', 'sequences', 'shared:value.sku', 'updates:value.sku', 'other']
  const phrases = [
    ...CATALOGUE.map(({ describe }) => describe('1')),
    ...variants.map(describeVariant),
    ...Object.values(STEP_EXEMPTIONS).map(({ label }) => label),
  ]
  expect(phrases.filter(text => OUR_TERMS.test(text))).toEqual(['offsets have gaps'])
})

it('what limits the verdict most is named first, whichever workload has it', () => {
  const notesOf = (...some: Note['kind'][]) => CROWDED.notes!.filter(({ kind }) => some.includes(kind))
  const billing = { ...ONE_TRIAL, ...CROWDED, notes: notesOf('wait', 'call') }
  const shipping = { ...ONE_TRIAL, faultsAtWork: { kill: 3 }, notes: notesOf('unsimulated', 'race') }
  const totals = { ...ONE_TRIAL, anomalies: { 'lost-write:allowed': 2 } }
  const text = textOf(screenOf({}, { totals, workloads: { billing, shipping } }))
  expect(text).toMatch(/not tested billing: [^;]+; shipping: lost updates/)
  expect(text).toMatch(/warning acknowledged writes were lost[^;]+; shipping: code that ran outside/)
})

it('a suite names the faults that it never had, also beside a service', () => {
  const suite = { ...ONE_TRIAL, stats: { read: { ok: 1, fail: 0, info: 0 } }, marks: { 'fault crash': 2 } }
  const billing = { ...ONE_TRIAL, faultsAtWork: { kill: 3 } }
  expect(textOf(screenOf(suite))).toContain('not tested network partitions, clock faults, other faults')
  const beside = screenOf({}, { workloads: { billing, suite } })
  expect(textOf(beside)).toContain('not tested suite: network partitions, clock faults, other faults')
})

it("names a service's own `check`, which may be all that was checked", () => {
  expect(textOf(screenOf({}, { withOwnCheck: ['shop'] }))).toContain('checked your `check`')
  expect(textOf(screenOf({}))).not.toContain('your `check`')
})
