/** Tests that the manual has an entry for what a run can print, and that its prose uses today's terms. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { entryOf } from '../checkers/catalogue/cause-entries.ts'
import { type CauseCode, MISTAKES } from '../checkers/catalogue/mistakes.ts'
import { verdictHtml } from '../reports/page/verdict-html.ts'
import { summaryMarkdown, terminalDigest } from '../reports/text/terminal-digest.ts'
import { exists, markdownFiles, readPage, ROOT } from '../scripts/docs/markdown.ts'
import { retiredTermsIn } from '../scripts/docs/retired-terms.ts'
import type { BaselineProblem } from '../src/service/baseline/broken-service.ts'
import type { StateUnknown } from '../src/service/verdict/comparison.ts'
import { model } from './reports/model.ts'

const TROUBLESHOOTING = readPage('docs/guides/troubleshooting.md')

it('has an entry for each cause', () => {
  const page = readPage('docs/guides/common-mistakes.md')
  const isDescribed = (code: CauseCode): boolean =>
    exists(entryOf(code)) && (page.includes(`### ${code}\n`) || page.includes(`\`${code}\``))
  expect((Object.keys(MISTAKES) as CauseCode[]).filter(code => !isDescribed(code))).toEqual([])
})

it('is named by each form of a report, with the entry of the cause', () => {
  const causes = [{ code: 'call-without-timeout', text: 'CAUSE', evidence: {} }] as const
  const failure = { ...model(), verdict: { ...model().verdict, causes } }
  for (const report of [terminalDigest(failure, '', true), summaryMarkdown(failure), verdictHtml(failure)])
    expect(report).toContain('docs/guides/common-mistakes.md#never-returns')
})

it('explains each reason for an unknown verdict that has a code', () => {
  // The type check fails here when a code is added.
  const codes: Record<StateUnknown | BaselineProblem['code'], true> = {
    'reference-failed': true,
    'order-unknown': true,
    'batch-unknown': true,
    'indeterminate-step': true,
    'work-pending': true,
    'after-finding': true,
    'failing-write': true,
    'dead-lettered': true,
    'empty-topics': true,
    rejected: true,
    'unread-partition': true,
    'unchanged-table': true,
  }
  expect(Object.keys(codes).filter(code => !TROUBLESHOOTING.includes(`<!-- ${code} -->`))).toEqual([])
})

it('quotes only reasons that the source can print', () => {
  const source = ['src', 'checkers', 'workloads']
    .flatMap(top => readdirSync(join(ROOT, top), { recursive: true, encoding: 'utf8' }).map(name => `${top}/${name}`))
    .filter(path => path.endsWith('.ts'))
    .map(readPage)
    .join('\n')
  const firstCells = TROUBLESHOOTING.match(/^\| "[^|]*/gm)!
  const quoted = firstCells.flatMap(cell => [...cell.matchAll(/"([^"]+)"/g)].map(([, words]) => words!))
  expect(quoted.filter(words => !source.includes(words))).toEqual([])
})

it('has no retired term in its prose', () => {
  expect(retiredTermsIn('A stand-in\nstands\nstill. `standIns` and [this](#scenes) stay.')).toEqual([
    'stands still: is paused',
    'stand-in: stub',
  ])
  const pages = markdownFiles()
  const found = pages.flatMap(path => retiredTermsIn(readPage(path)).map(term => `${path}: ${term}`))
  expect(found).toEqual([])
})
