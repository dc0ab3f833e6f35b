/** Tests `trial guarantees FILE...` as a user runs it: exit codes, reporters, the page and its tokens. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { clusterOutcome } from '../../reports/cluster/cluster-ci.ts'
import type { ClusterReport } from '../../reports/cluster/cluster-report.ts'
import { verdictOf } from '../../reports/cluster/cluster-verdict.ts'
import type { ReportModel } from '../../reports/report-model.ts'
import { exitCodeOfOutcome } from '../../src/base/outcome.ts'
import { GUARD, LONG } from '../long.ts'
import { emptyFolder, filesIn, type Outcome, removeFolders, trials } from './run-cli.ts'

afterAll(removeFolders)

const SECRET = 'hunter2-of-the-keystore'
const RACK = '<b>a|b'

/** One node keeps the runs short. */
function folderWithNode(): string {
  const cwd = emptyFolder()
  const lines = [
    'process.roles=broker,controller',
    'node.id=1',
    'controller.quorum.voters=1@a:9093',
    'offsets.topic.replication.factor=1',
    `broker.rack=${RACK}`,
    `ssl.key.password=${SECRET}`,
  ]
  writeFileSync(join(cwd, 'server.properties'), lines.join('\n'))
  return cwd
}

it('refuses options that do not fit, before it writes anything', async () => {
  const cwd = folderWithNode()
  const lines = [
    ['server.properties', '--require', 'brokr'],
    ['server.properties', '--set', SECRET],
    ['server.properties', '--reporter', 'json,junit'],
    ['server.properties', '--jobs', '0'],
    ['server.properties', '--reporter', 'json=server.properties'],
    ['missing.properties'],
  ]
  const outcomes = await trials(lines.map(args => ({ cwd, args: ['guarantees', ...args] })))
  expect(outcomes.map(({ code }) => code)).toEqual(lines.map(() => 64))
  expect(JSON.stringify(outcomes)).not.toContain(SECRET)
  expect(filesIn(cwd)).toEqual(['server.properties'])
})

describe('on one node', LONG, () => {
  let cwd: string
  let outcomes: readonly Outcome[]
  const read = (file: string): string => readFileSync(join(cwd, file), 'utf8')
  const reportIn = (file: string) => JSON.parse(read(file)) as ClusterReport

  beforeAll(async () => {
    cwd = folderWithNode()
    const lines = [
      '--jobs 2 --require restart:loss,restart,maintenance,power:loss --reporter json=r.json,junit=r.xml,markdown=r.md',
      '--jobs 1 --require restart:loss --reporter json=met.json --reporter junit=met.xml',
    ]
    outcomes = await trials(
      lines.map(line => ({ cwd, args: ['guarantees', '--no-advice', ...line.split(' '), 'server.properties'] })),
    )
  })

  it('fails a requirement for a loss or a stop, and leaves one open that was not tried', () => {
    const report = reportIn('r.json')
    const codes = report.required.map(one => exitCodeOfOutcome(clusterOutcome({ ...report, required: [one] })))
    expect(codes).toEqual([0, 1, 2, 1])
    expect(outcomes.map(({ code }) => code)).toEqual([1, 0])
    expect(read('r.xml')).toContain('failures="2" errors="1"')
    expect(read('met.xml')).not.toMatch(/<failure|<error/)
  })

  it('begins with the verdict on the terminal, on the page and in Markdown, and prints no table', () => {
    const report = reportIn('r.json')
    const { title, tone } = verdictOf(report)[0]!
    const lines = outcomes[0]!.stdout.split('\n')
    expect([tone, lines[0]]).toEqual(['bad', title])
    expect(lines.length).toBeLessThan(25)
    expect(read(report.page!)).toContain(`<h1>${title}</h1>`)
    expect(read('r.md').split('\n')[2]).toContain(title)
  })

  it('has the same answers and tokens with one thread and with two', () => {
    expect(reportIn('r.json').rows).toEqual(reportIn('met.json').rows)
  })

  it('links each bad cell to a report and a token, and shows no secret', GUARD, async () => {
    const { stdout, stderr } = outcomes[0]!
    const report = reportIn('r.json')
    const cells = report.rows.flatMap(row => row.cells)
    const bad = cells.filter(({ writes }) => writes.outcome === 'stop')
    expect(bad).toHaveLength(12)
    expect(bad.filter(({ evidence }) => existsSync(join(cwd, evidence!.report!)))).toEqual(bad)
    const page = read(report.page!)
    expect(page.match(/>report<\/a>/g)).toHaveLength(bad.length)
    expect(page).not.toContain(RACK)
    expect(read('r.md')).not.toContain(RACK)
    expect(
      [
        stdout,
        stderr,
        ...filesIn(cwd)
          .filter(file => file !== 'server.properties')
          .map(read),
      ].join(),
    ).not.toContain(SECRET)

    const causes = (kind: string): string[] => {
      const { evidence } = report.rows.find(row => row.kind === kind)!.cells[0]!
      const model = JSON.parse(read(evidence!.report!.replace('report.html', 'report.json'))) as ReportModel
      return model.verdict.causes!.map(({ code }) => code)
    }
    expect(['broker-killed', 'broker-power', 'broker-disk'].flatMap(causes)).toEqual([
      'no-replica-left',
      'too-few-copies',
      'metadata-lost',
    ])
    const replayed = [...new Map(bad.map(cell => [`${cell.topic} ${cell.records.outcome}`, cell])).values()]
    const replays = await trials(replayed.map(({ evidence }) => ({ cwd, args: ['replay', evidence!.token] })))
    expect(replays.map(({ code }) => code)).toEqual(replayed.map(() => 1))
  })
})
