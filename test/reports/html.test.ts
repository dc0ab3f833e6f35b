/** Tests that text in HTML stays text, and the page of a campaign. */
import { describe, expect, it } from 'vitest'
import { campaignHtml } from '../../reports/html/campaign-html.ts'
import { escapeHtml, link } from '../../reports/html/escape.ts'
import { expectSelfContained, reaches } from './self-contained.ts'
import { problemsOfMarkup, tagsOf } from './well-formed.ts'

describe('escaping', () => {
  it('leaves nothing that HTML or a reader could take for something else', () => {
    expect(escapeHtml(`<a href="x" id='y'>&amp;\u0000\u001b\u0085\u202e\u2066\ttab\n`)).toBe(
      '&lt;a href=&quot;x&quot; id=&#39;y&#39;&gt;&amp;amp;\\u0000\\u001b\\u0085\\u202e\\u2066\ttab\n',
    )
    expect(escapeHtml('λ – “ok” 🙂')).toBe('λ – “ok” 🙂')
  })

  it('makes links of web addresses only', () => {
    expect(link('https://a.b/?c="d"&e', '<t>')).toBe('<a href="https://a.b/?c=&quot;d&quot;&amp;e">&lt;t&gt;</a>')
    for (const url of ['javascript:alert(1)', 'data:text/html,x', ' https://a.b', '//a.b', 'file:///etc/passwd'])
      expect(link(url, 'text')).toBe('text')
  })
})

describe('the page of a campaign', () => {
  const counts = { trials: 10, valid: 7, invalid: 2, unknown: 1, known: 0 }
  const page = (text: string, report: string | null = null) =>
    campaignHtml({
      totals: { ...counts, events: 500 },
      workloads: { [`${text}w`]: counts },
      coverage: {
        faults: [
          ['crash', 3],
          [`${text}other`, 1],
          ['disk-full', 0],
        ],
        marks: [[`${text}unclean-election`, 0]],
      },
      wallSeconds: 5,
      failures: [
        {
          anomaly: `${text}lost-write`,
          title: `${text}gone`,
          workload: `${text}w`,
          seed: `${text}a`,
          command: `${text}trial replay t1`,
          report,
          count: 2,
          others: `1 more trial fails alike: seed ${text}b`,
          causes: [{ code: 'write-not-awaited', text, source: 'a.js:3', fix: `${text}Await it.`, evidence: {} }],
          story: [`${text}client-1 sends 9.`, 'It is acknowledged.'],
          why: `${text}It was committed.`,
          faults: `${text}One crash.`,
        },
      ],
      problems: [`${text}interrupted: 10 of 20 trials ran`],
      unknownTrials: [{ seed: `${text}u`, workload: 'w', reason: `${text}budget` }],
      known: [
        {
          anomaly: `${text}unseen`,
          source: 'kafka',
          fix: `${text}KAFKA-1`,
          link: 'https://issues.apache.org/jira/browse/KAFKA-1',
          seed: `${text}k`,
          workload: `${text}w`,
        },
      ],
      virtualSeconds: 7_200,
      baseSeed: `${text}base`,
      build: 'b',
    })

  it('counts equal failures together, is self-contained and escapes everything', () => {
    const tame = page('')
    expectSelfContained(tame)
    for (const part of [
      '<h1>One failure, seen in 2 of 10 trials; 1 without a verdict</h1>',
      '<span class="pill bad">2 trials</span>',
      'seed a; 1 more trial fails alike: seed b</p>',
      '<li>It is acknowledged.</li>',
      '<b>Why that is wrong:</b> It was committed.',
      '<b>Fix:</b> Await it.',
      '(a.js:3)',
      '<b>Faults:</b> One crash.',
      '<strong>interrupted: 10 of 20 trials ran</strong>',
      '<td>w</td><td class="number">10</td><td class="number">7</td><td class="number">2</td><td class="number">1</td>',
      '<b>Never reached:</b> <code>unclean-election</code>.',
      '<b>Replay this failure:</b></p><div class="command"><pre tabindex="0">trial replay t1</pre><button',
      'its unsynced writes)</span></td><td class="number">3</td>',
      '<td>disk-full: <span class="dim">',
      '<no-break>2 h</no-break> of virtual time in <no-break>5 s</no-break>: 2 trials and 100 events a second.',
    ])
      expect(tame).toContain(part)
    const evil = page('<script>"\'&')
    expectSelfContained(evil)
    expect(tagsOf(evil).map(({ name }) => name)).toEqual(tagsOf(tame).map(({ name }) => name))
    expect(page('', 'runs/t4 x/report.html')).toContain('<a href="runs/t4 x/report.html" id="t4 x">gone</a>')
  })
})

describe('the parser of these tests', () => {
  it('refuses what is not well-formed', () => {
    expect(problemsOfMarkup('<?xml version="1.0"?>\n<a b="c"><d/>x &amp; y</a>')).toEqual([])
    for (const bad of [
      '<a>',
      '</a>',
      '<a><b></a></b>',
      '<a b=c></a>',
      '<a>x & y</a>',
      '<a b="<"></a>x <',
      '<a b="&nbsp;"></a>',
      '<a b="1" b="2"></a>',
      '<a>\u0001</a>',
    ])
      expect(problemsOfMarkup(bad), bad).not.toEqual([])
    expect(
      reaches('<style>a{background:url(https://x/)}</style><p onclick="x"><img src="y"><a href="javascript:1">'),
    ).toHaveLength(5)
  })
})
