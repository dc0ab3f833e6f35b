/** The summary of a campaign says who has allowed a finding. */
import { expect, it } from 'vitest'
import { allowedLines, lossLines } from '../../../src/campaign/summary/allowed-lines.ts'
import { knownLines } from '../../../src/campaign/summary/known-lines.ts'
import { KNOWN_ISSUES } from '../../../src/catalogue/known-issues/known-issues.ts'
import { emptyTotals } from '../../../src/campaign/subjects/totals.ts'

it("counts what the configuration permits, what the user accepts, and Kafka's losses on a line each", () => {
  const totals = {
    ...emptyTotals(),
    anomalies: {
      'reorder:allowed': 5,
      'lost-write:allowed': 4,
      'handled-twice:allowed': 3,
      'never-handled:allowed': 2,
      'mine:bad': 1,
    },
    allowedOfUsers: { 'handled-twice:accepted': 3, 'never-handled:by-kafka': 2 },
  }
  const lines = allowedLines(totals, true)
  expect(allowedLines(totals, false)).toEqual(lines.slice(1))
  expect(lines).toEqual([
    expect.stringMatching(/^permitted .*: 5 reorder$/),
    expect.stringMatching(/`allowed`: 3 handled-twice$/),
    expect.stringMatching(/Kafka.*: 2 never-handled$/),
  ])
})

it('gives permitted losses of acknowledged writes a line of their own', () => {
  const others = { 'nonmonotonic-send:allowed': 9, 'lost-write:bad': 1 }
  const anomalies = { ...others, 'lost-write:allowed': 4, 'unseen:allowed': 2 }
  expect(lossLines({ ...emptyTotals(), anomalies })).toEqual([expect.stringContaining('(4 lost-write, 2 unseen)')])
  expect(lossLines({ ...emptyTotals(), anomalies: others })).toEqual([])
})

it('gives each known issue its symptom and one seed, and marks those without an upstream report', () => {
  const issues = ['not-found', 'reported'].map(status => KNOWN_ISSUES.find(one => one.upstream.status === status)!)
  const known = issues.flatMap(({ id, link }) =>
    ['first', 'second'].map(seed => ({
      seed,
      workload: 'w',
      anomaly: 'duplicate',
      source: 'kafka' as const,
      fix: id,
      link,
    })),
  )
  const [, ...lines] = knownLines({ known }, false)
  expect(lines).toEqual(issues.map(({ symptom }) => expect.stringContaining(symptom)))
  expect(lines).toEqual([
    expect.stringMatching(/2 findings.*first.*no upstream report/),
    expect.stringMatching(/2 findings.*first.*reported in/),
  ])
})
