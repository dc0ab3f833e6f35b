/** Tests that the manual has an entry for what a run can print, and that its prose uses today's terms. */
import { expect, it } from 'vitest'
import { entryOf } from '../checkers/catalogue/cause-entries.ts'
import { type CauseCode, MISTAKES } from '../checkers/catalogue/mistakes.ts'
import { verdictHtml } from '../reports/page/sections/verdict-html.ts'
import { summaryMarkdown, terminalDigest } from '../reports/text/terminal-digest.ts'
import { exists, markdownFiles, readPage } from '../scripts/docs/markdown.ts'
import { retiredTermsIn } from '../scripts/docs/retired-terms.ts'
import { explainName } from '../src/cli/commands/explain.ts'
import { model } from './reports/model.ts'
import { REASON_CODES } from '../checkers/catalogue/reason-codes.ts'
import { mayRepeatCall } from '../checkers/catalogue/repeating-fixes.ts'

it('has an entry for each cause', () => {
  const page = readPage('docs/guides/common-mistakes.md')
  const isDescribed = (code: CauseCode): boolean =>
    exists(entryOf(code)) && (page.includes(`### ${code}\n`) || page.includes(`\`${code}\``))
  expect((Object.keys(MISTAKES) as CauseCode[]).filter(code => !isDescribed(code))).toEqual([])
})

it('warns of repeated calls in the entry of each cause whose fix may repeat one', () => {
  const entries = readPage('docs/guides/common-mistakes.md').split(/^#+ /m)
  const warns = (code: CauseCode): boolean =>
    entries.some(text => text.startsWith(`${entryOf(code).split('#')[1]}\n`) && text.includes('(#repeated-calls)'))
  expect((Object.keys(MISTAKES) as CauseCode[]).filter(code => mayRepeatCall(code) && !warns(code))).toEqual([])
})

it('is named by each form of a report, with the entry of the cause', () => {
  const causes = [{ code: 'call-without-timeout', text: 'CAUSE', evidence: {} }] as const
  const failure = { ...model(), verdict: { ...model().verdict, causes } }
  for (const report of [terminalDigest(failure, '', true), summaryMarkdown(failure), verdictHtml(failure)])
    expect(report).toContain('docs/guides/common-mistakes.md#never-returns')
})

it.each(Object.keys(REASON_CODES))('has the entry that `trial explain %s` names', code => {
  const entry = `docs/guides/troubleshooting.md#${code}`
  // This fails too if an anomaly or a cause has the same name, and hides the code.
  expect(explainName(code).at(-1)).toContain(entry)
  expect(exists(entry)).toBe(true)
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
