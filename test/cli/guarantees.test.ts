/** Tests the table and the page of `trial guarantees`, from made-up outcomes and from a real row. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { guaranteesHtml, type MatrixRow } from '../../reports/html/guarantees-html.ts'
import { emptyTotals } from '../../src/campaign/campaign.ts'
import { GUARANTEE_ROWS } from '../../src/campaign/guarantee-rows.ts'
import { matrixRow, VERDICTS } from '../../src/cli/guarantees/matrix-rows.ts'
import { tableLines } from '../../src/cli/guarantees/print-matrix.ts'
import { RowProgress } from '../../src/cli/guarantees/row-progress.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { LONG } from '../long.ts'
import { emptyFolder, paste, removeFolders, trial } from './run-cli.ts'

afterAll(removeFolders)

const PIPE = { columns: undefined, style: (_: string, text: string) => text }

/** A row that holds. `issues`: the anomaly of each known issue. */
function holding(issues: Readonly<Record<string, string>>, row = GUARANTEE_ROWS[7]!): MatrixRow {
  const first = { seed: 's', generate: DEFAULT_GENERATE_OPTIONS }
  const knownIssues = Object.entries(issues).map(([id, one]) => ({ id, link: 'l', anomalies: [one], trials: 1, first }))
  const totals = { ...emptyTotals(), trials: 20 }
  return matrixRow(
    { row, verdict: 'holds', totals, witness: undefined, knownIssues, missedMarks: [], notes: [] },
    { hrefOf: (_, issue) => `${issue}/report.html` },
  )
}

describe('a guarantee', () => {
  it('that known issues broke does not plainly hold, and its line names them', () => {
    const ids = ['KAFKA-5494-snapshot', 'expired-producer-repeats', 'follower-offsets-outlive-epoch']
    const row = holding(Object.fromEntries(ids.map(id => [id, 'duplicate'])))
    expect(row.verdict).toBe(VERDICTS.known)
    const lines = tableLines(
      [row, ...GUARANTEE_ROWS.map(other => holding({}, { ...other, holds: 'nothing lost' }))],
      PIPE,
    )
    expect(lines).toHaveLength(3 + GUARANTEE_ROWS.length)
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(120)
    for (const id of ids) expect(lines.slice(1, 3).join()).toContain(id)
  })

  it('holds beside a known issue that harmed no client, to whose report the page links', () => {
    const row = holding({ 'follower-offsets-outlive-epoch': 'leader-completeness' })
    expect(row.verdict).toBe(VERDICTS.holds)
    const page = { title: 't', summary: 's', baseSeed: '<b>', build: 'b', rows: [row], legend: [], commands: [] }
    expect(guaranteesHtml(page)).toContain('href="follower-offsets-outlive-epoch/report.html"')
    expect(guaranteesHtml(page)).toContain('seed &lt;b&gt;')
  })
})

it('writes three lines of progress to a log', () => {
  const lines: string[] = []
  const progress = new RowProgress(20, 0, { replacesProgress: false, progress: text => void lines.push(text) })
  for (const row of GUARANTEE_ROWS) {
    for (let trials = 0; trials < 10; trials++) progress.addTrial(row)
    progress.addRow()
  }
  expect(lines.map(line => Number.parseInt(line))).toEqual([5, 10, 15])
})

it('writes a page that links to the witness, and prints a command that replays it', LONG, async () => {
  const cwd = emptyFolder()
  const { code, stdout } = await trial(cwd, 'guarantees', '--row', 'acks-1', '--json', 'results.json')
  const { page, met, rows } = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8'))
  expect([code, met]).toEqual([0, 1])
  expect(rows).toMatchObject([{ verdict: 'witnessed', witness: { cutShort: false, size: { faults: 1, servers: 4 } } }])
  expect(stdout).not.toContain(rows[0].witness.token)
  const [, href] = /href="([^"]+\/report\.html)"/.exec(readFileSync(join(cwd, page), 'utf8'))!
  expect(existsSync(join(cwd, dirname(page), href!))).toBe(true)
  expect(await paste(cwd, /^ {2}replay +(.*)/m.exec(stdout)![1]!)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(rows[0].witness.token),
  })
})
