/** Tests the table and the page of `trial guarantees`, from made-up outcomes and from a real row. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { guaranteesHtml, type MatrixRow } from '../../reports/html/guarantees-html.ts'
import { exitCodeOfOutcome } from '../../src/base/outcome.ts'
import { emptyTotals } from '../../src/campaign/subjects/totals.ts'
import { inTableOrder } from '../../src/campaign/guarantee-row.ts'
import { GUARANTEE_ROWS } from '../../src/campaign/guarantee-rows.ts'
import { matrixRow, rowCase, VERDICTS } from '../../src/cli/guarantees/matrix-rows.ts'
import { MatrixTable } from '../../src/cli/guarantees/print-matrix.ts'
import { RowProgress } from '../../src/cli/guarantees/row-progress.ts'
import { issuesNote } from '../../src/cli/guarantees/table-notes.ts'
import { storedPlans } from '../../src/campaign/stored-plans.ts'
import { LONG } from '../long.ts'
import { emptyFolder, MAIN, paste, removeFolders, trial } from './run-cli.ts'

afterAll(removeFolders)

const PLANS = storedPlans('kraft')
const PIPE = { columns: undefined, style: (_: string, text: string) => text }

const rowOf = (id: string) => GUARANTEE_ROWS.find(row => row.id === id)!

/** A row that holds. `issues`: the anomaly of each known issue. */
function holding(issues: Readonly<Record<string, string>>, row = rowOf('idempotent')): MatrixRow {
  const first = PLANS.get(row.id)!
  const knownIssues = Object.entries(issues).map(([id, one]) => ({ id, link: 'l', anomalies: [one], trials: 1, first }))
  const totals = { ...emptyTotals(), trials: 20, known: knownIssues.length }
  return matrixRow(
    { row, verdict: 'holds', totals, witness: undefined, knownIssues, missedMarks: [], notes: [] },
    { hrefOf: (_, issue) => `${issue}/report.html` },
    '1',
  )
}

describe('a row that holds', () => {
  const ids = (row: MatrixRow): string[] => row.footnotes.map(({ id }) => id)

  it('has the same outcome and footnotes, whichever known issues its trials meet', () => {
    const plain = holding({})
    const met = holding({ 'KAFKA-5494-snapshot': 'duplicate' })
    expect([plain.verdict, met.verdict]).toEqual([VERDICTS.holds, VERDICTS.holds])
    expect(ids(met)).toEqual(ids(plain))
    expect(plain.footnotes[0]).toMatchObject({ kind: 'defaults', wasSeen: true })
    expect(met).toMatchObject({ seen: plain.seen, trials: 19, trialsApart: 1 })
    expect(issuesNote([met])).toMatch(/\b1 trial\b/)
  })

  it('is checked by its own claim', () => {
    const durable = holding({ 'KAFKA-5494-snapshot': 'duplicate' }, rowOf('acks-all-min-2'))
    expect(durable.met).toMatchObject([{ breaksClaim: false }])
    expect(ids(holding({}))).toContain('KAFKA-5494-snapshot')
    expect(ids(durable)).not.toContain('KAFKA-5494-snapshot')
    expect(ids(holding({}, rowOf('clock-skew')))).toEqual(ids(durable))
    expect(ids(holding({}, rowOf('exactly-once-tv1')))).toContain('abort-index-hides-next')
    expect(ids(durable)).not.toContain('abort-index-hides-next')
  })

  it('counts no harm to an application against a claim about writes', () => {
    expect(ids(holding({}))).not.toContain('deposed-leader-resets-readers')
    expect(ids(holding({}, rowOf('outbox')))).toContain('deposed-leader-resets-readers')
  })

  it('names a harm beside its claim, and the other harm by which the same issue can break it', () => {
    const id = 'follower-offsets-outlive-epoch'
    const row = holding({ [id]: 'lost-write' })
    expect(row.met).toMatchObject([{ breaksClaim: false }])
    expect(row.footnotes.find(issue => issue.id === id)).toMatchObject({ harms: ['duplicate'] })
  })

  it('links to the report of a known issue that it has met, and to its footnote', () => {
    const rows = [holding({ 'follower-offsets-outlive-epoch': 'leader-completeness' })]
    const texts = { title: 't', about: 'a', summary: 's', baseSeed: '<b>', build: 'b' }
    const html = guaranteesHtml({ ...texts, isMet: true, rows, legend: [], commands: [] })
    for (const part of [
      'href="follower-offsets-outlive-epoch/report.html"',
      'href="#note-1"',
      'id="note-1"',
      '&lt;b&gt;',
    ])
      expect(html).toContain(part)
    const unreported = rows.map(row => ({ ...row, met: row.met.map(issue => ({ ...issue, href: undefined })) }))
    const page = { ...texts, isMet: true, rows: unreported, legend: [], commands: [] }
    expect(guaranteesHtml(page)).toContain('guarantees --row idempotent --seed 1')
  })
})

it.each([
  ['holds', 0, 0],
  ['unavailable', 0, 0],
  ['broken', 0, 1],
  ['missing', 0, 2],
  ['unproven', 0, 2],
  ['witnessed', 1, 70],
] as const)('a row with the verdict %s and %i crashes has exit code %i', (verdict, crashes, code) => {
  const totals = { ...emptyTotals(), crashes }
  const row = {
    row: rowOf('idempotent'),
    verdict,
    totals,
    witness: undefined,
    knownIssues: [],
    missedMarks: [],
    notes: [],
  }
  expect(exitCodeOfOutcome({ cases: [rowCase(row, { pageOf: () => undefined })] })).toBe(code)
})

it.each([80, 120])('prints each row on one line of %i columns', columns => {
  const table = new MatrixTable(GUARANTEE_ROWS, { ...PIPE, columns })
  const rows = inTableOrder(GUARANTEE_ROWS).map(row => holding({}, { holds: 'nothing lost', ...row }))
  const lines = rows.flatMap(row => table.linesOf(row))
  expect(lines.filter(line => line.startsWith(' '))).toHaveLength(rows.length)
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(columns)
  expect(lines.at(-1)!.endsWith(rows.at(-1)!.seen)).toBe(columns === 120)
  // `npm start` has 45 lines, of which npm takes 4, and the title, notes and summary 11.
  expect(lines.length).toBeLessThanOrEqual(30)
})

it('shows each new phase at once, and time left only when the rows are done', () => {
  const lines: string[] = []
  const screen = { replacesProgress: true, progress: (text: string, force = false) => void (force && lines.push(text)) }
  const progress = new RowProgress(1, 3_600_000, screen)
  for (const phase of ['searching', 'searching', 'shrinking'] as const) progress.show(rowOf('acks-1'), phase)
  progress.addRow()
  progress.show(rowOf('acks-1'), 'random trials')
  expect(lines.map(line => [line.split(': ')[1], line.includes('left')])).toEqual([
    ['searching', false],
    ['shrinking', false],
    ['random trials', true],
  ])
})

it.each(['--seed=1', '--time=1s'])('searches and makes what-if runs with %s', LONG, async flag => {
  const cwd = emptyFolder()
  const [{ plan, witness }] = JSON.parse(
    (await trial(cwd, 'guarantees', '--row', 'acks-1', flag, '--reporter', 'json')).stdout,
  ).rows
  expect([plan, witness.executions > 0]).toEqual(['searched', true])
  expect(JSON.parse(readFileSync(join(cwd, dirname(witness.report), 'report.json'), 'utf8'))).toHaveProperty('whatIf')
})

it('writes a page that links to the witness, and prints a command that replays it', LONG, async () => {
  const cwd = emptyFolder()
  const { code, stdout } = await paste(cwd, `CI= node '${MAIN}' guarantees --row acks-1 --reporter json=results.json`)
  const { page, met, rows } = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8'))
  expect([code, met]).toEqual([0, 1])
  expect(rows).toMatchObject([
    { verdict: 'witnessed', plan: 'stored', witness: { cutShort: false, size: { faults: 1, servers: 4 } } },
  ])
  expect(rows[0].witness.needs).toEqual([{ name: 'acks', value: '1', standard: 'all' }])
  const { verdict, whatIf } = JSON.parse(
    readFileSync(join(cwd, dirname(rows[0].witness.report), 'report.json'), 'utf8'),
  )
  expect(whatIf).toBeUndefined()
  expect(verdict).toMatchObject({
    causes: [{ code: 'acknowledged-unreplicated' }],
    settings: { needed: [{ name: 'acks' }] },
  })
  expect(stdout).not.toContain(rows[0].witness.token)
  const [, href] = /href="([^"]+\/report\.html)"/.exec(readFileSync(join(cwd, page), 'utf8'))!
  expect(existsSync(join(cwd, dirname(page), href!))).toBe(true)
  expect(await paste(cwd, /^ {2}replay +(.*)/m.exec(stdout)![1]!)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(rows[0].witness.token),
  })
})

it('prints a command in CI that works on another machine', LONG, async () => {
  const { stdout } = await paste(emptyFolder(), `CI=true node '${MAIN}' guarantees --row acks-1`)
  const command = /^ {2}replay +(.*)/m.exec(stdout)![1]!
  expect(await paste(emptyFolder(), `XDG_CACHE_HOME='${emptyFolder()}' ${command}`)).toMatchObject({ code: 1 })
})
