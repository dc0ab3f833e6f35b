/** Tests what a report says about each way in which a run without one part of the plan can end. */
import { describe, expect, it } from 'vitest'
import { withWhatIf } from '../../reports/fault-sentence.ts'
import type { Variant, WhatIf } from '../../reports/page/page-data.ts'
import { whatIfHtml } from '../../reports/page/sections/what-if-html.ts'
import type { ReportModel, StorySection } from '../../reports/report-model.ts'
import { model } from './model.ts'

type Remaining = StorySection['remaining'][number]

const fault = (text: string, without: Remaining['without'] = 'not tested'): Remaining => ({
  text,
  kind: 'fault',
  without,
})
const run = (without: string, ends: string, isSame = false): Variant => ({
  without,
  kind: 'fault',
  ends,
  isSame,
  events: [],
})

function reportOf(remaining: readonly Remaining[], whatIf: Partial<WhatIf>): ReportModel {
  const report = model()
  return withWhatIf(
    { ...report, story: { ...report.story, remaining } },
    { variants: [], nearest: null, untried: [], ...whatIf },
  )
}

/** `not tried | a crash` */
function rowsOf(report: ReportModel): string[] {
  const rows = whatIfHtml(report).matchAll(/<tr><td><span class="pill (\w+)">([^<]+)<\/span><\/td><td>([^<]+)<\/td>/g)
  return [...rows].map(([, colour, words, text]) => `${colour} ${words} | ${text}`)
}

describe('a run without a part of the plan', () => {
  it('is told by how it ends, and is not told where there was none', () => {
    const remaining = ['a', 'b', 'c', 'd', 'e', 'f', 'h'].map(text => fault(text))
    const variants = [
      run('a', 'valid'),
      run('b', 'lost-write', true),
      run('c', 'duplicate'),
      run('d', 'undecided'),
      run('e', 'error'),
    ]
    const report = reportOf([...remaining, fault('g', 'passes')], { variants, untried: ['f', 'g'] })
    expect(rowsOf(report)).toEqual([
      'ok passes without it | a',
      'bad fails without it, too | b',
      'bad another failure without it: duplicate | c',
      'none cannot be checked without it | d',
      'none does not run without it | e',
      'none not tried | f',
      'none always kept | h',
      'ok needed | g',
    ])
    const html = whatIfHtml(report)
    expect(html).toContain('2 runs without a part of the plan were not tried. To try all:')
    expect(html).toContain('>trial replay t3-ABC-12 --what-if 7</pre>')
    expect(html).toContain('shrinking found that this failure does not occur without it')
  })

  it('is not guaranteed where all were tried', () => {
    const html = whatIfHtml(reportOf([fault('a')], { variants: [run('a', 'valid')] }))
    expect(html).not.toContain('--what-if')
  })

  it('is named for each fault of a plan that was not shrunk', () => {
    const report = reportOf([], { variants: [run('a', 'valid')], untried: ['b'] })
    expect(rowsOf(report)).toEqual(['ok passes without it | a', 'none not tried | b'])
    expect(report.verdict.whichFaults).toBe('One fault: crash of broker-1. The failure needs the following fault: a.')
  })

  it('belongs to one of two parts with equal words', () => {
    const report = reportOf([fault('a'), fault('a')], { variants: [run('a', 'valid'), run('a', 'lost-write', true)] })
    expect(rowsOf(report)).toEqual(['ok passes without it | a', 'bad fails without it, too | a'])
  })
})

describe('the sentence about the faults', () => {
  const sentence = (remaining: readonly Remaining[], ...variants: Variant[]): string =>
    reportOf(remaining, { variants }).verdict.whichFaults

  it('says what the runs have shown', () => {
    const a = fault('a')
    const b = fault('b')
    const c = fault('c')
    expect(sentence([a], run('a', 'valid'))).toBe('One fault: a. Without it this failure does not occur, as tested.')
    expect(sentence([a], run('a', 'undecided'))).toBe('One fault: a. Whether it is needed was not tested.')
    expect(sentence([a, b], run('a', 'valid'), run('b', 'duplicate'))).toBe(
      '2 faults: a; b. Without any one of them this failure does not occur, as tested.',
    )
    expect(sentence([a, b, c], run('a', 'valid'), run('b', 'lost-write', true))).toBe(
      '3 faults: a; b; c. ' +
        'This failure does not occur without 1 of them, each removed by itself, as tested. 1 was not tested.',
    )
    expect(sentence([a, b, c], run('a', 'lost-write', true), run('b', 'lost-write', true))).toBe(
      '3 faults: a; b; c. It still fails without any one of the 2 tested. 1 was not tested.',
    )
    expect(sentence([a, b])).toBe('2 faults: a; b. Which of them are needed was not tested.')
  })
})
