/** The journal of a campaign on a fleet stays small, and gives the tally of all its trials. */
import { expect, it } from 'vitest'
import { trialsWith } from '../../../src/campaign/campaign-outcome.ts'
import { CampaignTally } from '../../../src/campaign/campaign-tally.ts'
import { Journal, readJournal } from '../../../src/campaign/fleet/journal.ts'
import { indexInCampaign } from '../../../src/campaign/subjects/core/shards.ts'
import { readRecord, type TrialRecord } from '../../../src/campaign/trial-record.ts'
import { LONG } from '../../long.ts'

const SHARD = { index: 1, of: 3 }

function recordOf(place: number): TrialRecord {
  const fails = place % 5 === 0
  const trial = {
    index: indexInCampaign(place, 1, SHARD),
    seed: `s${place}`,
    workload: 'w',
    marks: { m: place, 'at-work kill': 1 },
    notes: [{ kind: 'wait', amount: 6_000 - Math.abs(place - 1_001), text: 'waits' }],
  }
  const outcome = fails ? { verdict: 'invalid', failure: { isRepeated: place > 0 } } : { verdict: 'valid' }
  return readRecord({ ...trial, ...outcome }, 'test').trial
}

function stored(journal: Journal) {
  const { fields } = journal.changes(true)
  return readJournal(Object.fromEntries(fields.flatMap((name, at) => (at % 2 === 0 ? [[name, fields[at + 1]]] : []))))
}

it('has no more records after twice the trials, also across a resume, and loses no count', LONG, () => {
  const whole = new CampaignTally(true)
  const add = (journal: Journal, from: number, to: number): Journal => {
    for (let place = from; place < to; place++) for (const into of [journal, whole]) into.add(recordOf(place))
    return journal
  }
  const half = stored(add(new Journal('random', SHARD), 0, 3_000))
  const { folded, trials } = stored(add(new Journal('random', SHARD, half), 3_000, 6_000))
  expect([folded.count, trials.length]).toEqual([4_000, half.trials.length])
  const resumed = new CampaignTally(true)
  resumed.addFolded(folded)
  for (const trial of trials) resumed.add(trial)
  expect(resumed.totals).toEqual(whole.totals)
  expect(resumed.totals).toMatchObject({ faultsAtWork: { kill: 4_800 }, notes: [{ seed: 's1001', trials: 6_000 }] })
  expect(resumed.result.failures.map(({ seed }) => seed)).toEqual(['s0'])
  expect(trialsWith(resumed.result.failures)).toBe(1_200)
})

it('folds nothing beyond a trial that is still being shrunk', () => {
  const journal = new Journal('random', SHARD)
  for (let place = 0; place < 3_500; place++) if (place !== 600) journal.add(recordOf(place))
  expect(journal.changes(false).first).toBe(1)
  journal.add(recordOf(600))
  expect(journal.changes(false).first).toBe(3)
})
