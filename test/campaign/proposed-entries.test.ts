/** Tests the lines with which a failing campaign offers entries of `expectedFailures`. */
import { expect, it } from 'vitest'
import { proposedEntries, proposedLines } from '../../src/campaign/summary/proposed-entries.ts'
import { expectedMarks, neededMarks } from '../../src/trial/expected/expected-marks.ts'
import type { ExpectedFailure, FailureEvidence } from '../../src/config/expected-failure.ts'

const LOSS = { anomaly: 'never-handled', cause: 'swallowed-error' }
const NEEDED = { ...LOSS, call: 'GET /users/*', needsFault: true }

function printed(
  needed: readonly FailureEvidence[],
  entries: readonly ExpectedFailure[] = [],
  obstacles: string[] = [],
) {
  const marks = { ...expectedMarks(entries, []), ...neededMarks(needed, obstacles) }
  const failures = [{ workload: 'shop', causes: [{ code: 'swallowed-error' }] }]
  return proposedLines({ workloads: { shop: { marks } }, failures } as never)
}

it('prints an entry as source code, and nothing if none is needed', () => {
  expect(printed([NEEDED]).slice(1)).toEqual([
    "  { anomaly: 'never-handled', cause: 'swallowed-error', call: 'GET /users/*', needsFault: true, reason: '' },",
  ])
  expect(printed([])).toEqual([])
})

it('leaves out an entry whose failure another one accepts', () => {
  const wide = { ...NEEDED, needsFault: false }
  const other = { ...NEEDED, call: 'topic bills' }
  expect(proposedEntries(neededMarks([NEEDED, wide, other], []))).toEqual([wide, other])
  const [starred, bare] = ['Seat * is gone', 'Seat is gone'].map(message => ({ anomaly: 'lost', message }))
  expect(proposedEntries(neededMarks([starred!, bare!], []))).toHaveLength(1)
})

it.each([
  [true, 'if it needs a fault too'],
  [false, 'even if it needs no fault'],
])('says what else an entry without a cause accepts, if needsFault is %s', (needsFault, words) => {
  expect(printed([{ anomaly: 'lost', needsFault }])[1]).toMatch(new RegExp(`^  // No cause is known.*${words}`))
})

it.each([
  [LOSS, NEEDED, 'is refused, because it does not name its call'],
  [LOSS, { ...LOSS, needsFault: false }, 'is refused, because it does not say that its failure needs no fault'],
  [NEEDED, { ...NEEDED, call: 'topic bills' }, 'it has another call. It may be a new bug'],
  [{ ...LOSS, call: 'topic bills' }, NEEDED, 'it has another call. It may be a new bug'],
  [NEEDED, { ...NEEDED, needsFault: false }, 'it occurs without faults. It may be a new bug'],
])('says why %j has not accepted %j', (entry, needed, words) => {
  const [, comment] = printed([needed], [{ ...entry, reason: 'SHOP-7\nprocess.exit()' }])
  expect(comment).toContain(words)
  expect(comment).not.toContain('\n')
})

it('says why a trial has no entry, and that a cause which no report names need not be the mistake', () => {
  expect(printed([], [], ['no entry can accept no-progress'])).toEqual([expect.stringContaining('no-progress')])
  expect(printed([{ ...NEEDED, cause: 'stale-cache' }]).at(-1)).toContain('need not be the mistake')
})
