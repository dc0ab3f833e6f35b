/** The summary of a campaign says who has allowed a finding. */
import { expect, it } from 'vitest'
import { allowedLines, lossLines } from '../../src/cli/run/campaign-summary.ts'
import { emptyTotals } from '../../src/subjects/totals.ts'

it("counts what the configuration permits, what the user accepts, and Kafka's losses on a line each", () => {
  const lines = allowedLines({
    ...emptyTotals(),
    anomalies: {
      'reorder:allowed': 5,
      'lost-write:allowed': 4,
      'handled-twice:allowed': 3,
      'never-handled:allowed': 2,
      'mine:bad': 1,
    },
    allowedOfUsers: { 'handled-twice:accepted': 3, 'never-handled:by-kafka': 2 },
  })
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
