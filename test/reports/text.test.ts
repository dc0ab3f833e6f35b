/** Tests the other formats of a report: terminal text, Markdown, and JUnit XML that any parser accepts. */
import { describe, expect, it } from 'vitest'
import { junitXml } from '../../reports/ci/junit.ts'
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { markdownCode, markdownText } from '../../reports/text/markdown.ts'
import { summaryMarkdown, terminalDigest } from '../../reports/text/terminal-digest.ts'
import { failingTrial } from './failing-trial.ts'
import { commandName } from '../../src/replay/shell-command.ts'
import { evilModel, model } from './model.ts'
import { problemsOfMarkup, tagsOf } from './well-formed.ts'
import { LONG } from '../long.ts'

describe('the terminal digest', () => {
  it('is a few lines: what broke, the story, why, faults, how to see it again', () => {
    expect(terminalDigest(model(), 'reports/runs/x/report.html').split('\n')).toEqual([
      'FAIL lost-write  Record 17 is gone.   workload produce-consume',
      '  1. client-1 sends 17',
      '  2. broker-1 dies',
      '  why     It was acknowledged; however, it is gone.',
      '  faults  One fault: crash of broker-1.',
      '  report  reports/runs/x/report.html',
      '  replay  trial replay t3-ABC-12',
    ])
  })

  describe('of a failure whose story has its fault, and whose cause is known', () => {
    const verdict = {
      ...model().verdict,
      whatHappened: [{ text: 'Fault: a crash.', isFault: true as const }],
      causes: [causeOf('commit-before-work', 'cause', {})],
      accept: '',
      notes: ['note'],
      warnings: ['warning'],
    }
    const failure = { ...model(), verdict, story: { ...model().story, remaining: [] }, firedFaults: ['a crash'] }
    const labels = (...given: Parameters<typeof terminalDigest>) =>
      terminalDigest(...given)
        .match(/(?<=^ {2})[a-z]+/gm)!
        .join(' ')

    it('leaves details to the report and to --verbose', () => {
      expect(labels(failure, 'r')).toBe('cause fix warning report replay')
      expect(labels(failure, 'r', true)).toBe('why cause fix docs faults note warning report replay')
      expect(labels(failure, null)).toBe('why cause fix docs faults note warning replay')
    })

    it('keeps what neither the story nor the cause says', () => {
      expect(labels({ ...failure, isOwnAnomaly: true }, 'r')).toContain('why')
      expect(labels({ ...failure, firedFaults: ['a crash', 'a pause'] }, 'r')).toContain('faults')
      expect(labels({ ...failure, firedFaults: [] }, 'r')).toMatch(/why.*faults/)
    })
  })

  it('names the last reader as the page does, and calls a run without a verdict unknown', () => {
    const whatHappened = [{ text: 'client-drain reads' }]
    const verdict = { ...model().verdict, badge: 'UNKNOWN', excuse: 'known', whatHappened } as const
    const [head, step] = terminalDigest({ ...model(), verdict }, '').split('\n')
    expect([head!.split(' ')[0], step]).toEqual(['UNKNOWN', '  1. final-reader reads'])
  })

  it('does not call a run without a verdict valid in Markdown', () => {
    const verdict = { ...model().verdict, badge: 'UNKNOWN', anomaly: 'valid' } as const
    expect(summaryMarkdown({ ...model(), verdict })).toMatch(/^## UNKNOWN: no verdict\n/)
  })

  it('does not call a valid run a failure', () => {
    const { verdict } = model()
    const valid = {
      ...verdict,
      badge: 'VALID',
      anomaly: 'valid',
      whatBroke: 'Nothing broke.',
      whyImpossible: '',
    } as const
    const report = { ...model(), verdict: valid }
    const text = terminalDigest(report, 'r')
    expect(text).toMatch(/^PASS valid {2}Nothing broke\./)
    expect(text).not.toContain('why')
    expect(summaryMarkdown(report)).not.toContain('impossible')
  })

  it('shows a witness as seen, with all its steps', () => {
    const { verdict } = model()
    const whatHappened = Array.from({ length: 20 }, (_, index) => ({ text: `step ${index}` }))
    const lines = terminalDigest({ ...model(), verdict: { ...verdict, excuse: 'allowed', whatHappened } }, 'r').split(
      '\n',
    )
    expect(lines[0]).toMatch(/^SEEN lost-write/)
    expect(lines.filter(line => /^ {2}\d+\. /.test(line))).toHaveLength(20)
  })

  it('of a real failure names its token and its anomaly', LONG, async () => {
    const { failure, run } = await failingTrial()
    const lines = terminalDigest(run.model, 'r').split('\n')
    expect(lines[0]).toContain(`FAIL ${failure.finding.anomaly}  ${failure.finding.title}`)
    expect(lines).toContain(`  replay  ${commandName()} replay ${run.token}`)
    expect(lines.length).toBeLessThanOrEqual(15)
  })
})

describe('the Markdown summary', () => {
  it('holds the verdict and the command', () => {
    const text = summaryMarkdown(model())
    expect(text).toMatch(/^## SAFETY: lost-write\n\n\*\*Record 17 is gone\.\*\*/)
    expect(text).toContain('What Kafka guarantees: It is not lost. ([source](https://kafka.apache.org/))')
    expect(text).toContain('1. client-1 sends 17\n2. broker-1 dies')
    expect(text).toContain('```\ntrial replay t3-ABC-12\n```')
  })

  it('lets no text become a link, a picture, a heading or a mention', () => {
    expect(markdownText('![x](https://a.b) [y]: www.c.d @all\n# t')).toBe(
      '!\\[x\\](https<!-- -->://a.b) \\[y\\]: www<!-- -->.c.d <!-- -->@all # t',
    )
    expect(['# a', '- a', '12. a', '<b>&amp;'].map(markdownText)).toEqual([
      '\\# a',
      '\\- a',
      '12\\. a',
      '&lt;b&gt;&amp;amp;',
    ])
    expect(['a`b``|c', '`', 'a'].map(text => markdownCode(text, true))).toEqual(['```a`b``\\|c```', '`` ` ``', '`a`'])
  })

  it('lets no text become HTML', () => {
    const [before, command] = summaryMarkdown(evilModel()).split('```')
    expect(before).not.toMatch(/<(script|img)/)
    expect(command).toContain('trial replay')
  })
})

describe('JUnit XML', () => {
  const cases = [
    { name: '7 trials without a violation' },
    { name: 'produce-consume seed a', failure: { message: 'lost-write: gone', text: 'FAIL lost-write\n  1. sent' } },
    { name: 'produce-consume seed b', skipped: 'a checker ran out of budget' },
  ]

  it('counts cases, failures and skips', () => {
    const xml = junitXml('kafka-trial', cases)
    expect(problemsOfMarkup(xml)).toEqual([])
    expect(tagsOf(xml).map(({ name, attributes }) => [name, Object.fromEntries(attributes)])).toEqual([
      ['testsuites', {}],
      ['testsuite', { name: 'kafka-trial', tests: '3', failures: '1', skipped: '1' }],
      ['testcase', { classname: 'kafka-trial', name: '7 trials without a violation' }],
      ['testcase', { classname: 'kafka-trial', name: 'produce-consume seed a' }],
      ['failure', { message: 'lost-write: gone' }],
      ['testcase', { classname: 'kafka-trial', name: 'produce-consume seed b' }],
      ['skipped', { message: 'a checker ran out of budget' }],
    ])
    expect(xml).toContain('>FAIL lost-write\n  1. sent</failure>')
  })

  it('stays well-formed whatever the texts hold', () => {
    const evil = '<script>"\'&]]>\u0000\u001b[31m\u000b\uffff</failure>'
    const xml = junitXml(evil, [
      { name: evil, failure: { message: evil, text: evil } },
      { name: evil, skipped: evil },
    ])
    expect(problemsOfMarkup(xml)).toEqual([])
    expect(tagsOf(xml).map(({ name }) => name)).toEqual([
      'testsuites',
      'testsuite',
      'testcase',
      'failure',
      'testcase',
      'skipped',
    ])
    expect(xml).toContain('&lt;script&gt;&quot;&apos;&amp;]]&gt;\\u0000\\u001b[31m\\u000b?&lt;/failure&gt;')
  })

  it('has errors for what could not be checked, keeps line ends, and gives no command to a CI service', () => {
    const xml = junitXml('s', [
      { name: 'campaign', error: 'interrupted: 5 of 200 trials ran' },
      { name: 'x', failure: { message: 'a\nb', text: 'gone\n  ::error title=x::boo ##[error]\ud800' } },
    ])
    expect(problemsOfMarkup(xml)).toEqual([])
    expect(xml).toContain('tests="2" failures="1" errors="1" skipped="0"')
    expect(xml).toContain('<error message="interrupted: 5 of 200 trials ran"/>')
    expect(xml).toContain('message="a&#10;b"')
    expect(xml).toContain('\n  &#58;:error title=x::boo #&#35;[error]\\ud800</failure>')
  })

  it('holds no time, so that it is the same each time', () => {
    expect(junitXml('s', cases)).toBe(junitXml('s', cases))
    expect(junitXml('s', [])).toMatch(/tests="0" failures="0"/)
    expect(junitXml('s', cases)).not.toMatch(/time(stamp)?=/)
  })
})

it('marks the steps that concern the finding, unless all do', () => {
  const linesOf = (...whatHappened: { text: string; isOnChain?: true; isFault?: true }[]) =>
    terminalDigest({ ...model(), verdict: { ...model().verdict, whatHappened } }, 'a.html').match(/^.*\. x$/gm)
  expect(linesOf({ text: 'x' }, { text: 'x', isOnChain: true })).toEqual(['  1. x', '> 2. x'])
  expect(linesOf({ text: 'x', isOnChain: true })).toEqual(['  1. x'])
  expect(linesOf({ text: 'y', isFault: true }, { text: 'x', isOnChain: true })).toEqual(['  2. x'])
  expect(linesOf({ text: 'Fault: y' }, { text: 'x', isOnChain: true })).toEqual(['> 2. x'])
})
