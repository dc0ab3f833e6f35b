/** Tests that the index of a send's feed is stored as `size`, and is `feedIndex` again when it has been read. */
import { expect, it } from 'vitest'
import { feedIndexOf, isSingleSend } from '../../src/config/input.ts'
import { defineService } from '../../src/index.ts'
import { planBitsOf } from '../../src/replay/plan-of-origin.ts'
import { experimentToken, readExperimentToken } from '../../src/stored/tokens/experiment-token.ts'
import { packPlan, unpackPlan } from '../../src/stored/tokens/pack-plan.ts'
import { bindFeeds } from '../../src/trial/input/bind-feeds.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import { SMALL } from '../plan/fixture.ts'
import { withStoredSends } from '../../src/stored/plans/stored-sends.ts'

const FEEDS = ['orders', 'refunds']
const workload = defineService({
  name: 'copier',
  entry: '../service/programs/copier.cjs',
  feeds: FEEDS.map(name => ({ name })),
})
const plan = baselinePlan(workload, 8)
const sends = plan.operations.filter(isSingleSend)

it('has no padding in the send of a service', () => {
  expect(new Set(sends.map(feedIndexOf))).toEqual(new Set([0, 1]))
  expect(sends.map(send => [send.size, FEEDS[feedIndexOf(send)]])).toEqual(sends.map(({ topic }) => [0, topic]))
})

it('stores a plan with the index in `size`, and reads it again', () => {
  const stored = unpackPlan(packPlan(plan))
  expect(JSON.stringify(stored)).not.toContain('feedIndex')
  expect(stored.operations.filter(isSingleSend).map(({ size }) => FEEDS[size])).toEqual(sends.map(({ topic }) => topic))
  expect(planBitsOf(plan)).toBe(planBitsOf(withStoredSends(plan)))
  expect(bindFeeds(stored, workload).operations).toEqual(plan.operations)
  // A recording is not bound to today's feeds.
  const recording = { ...stored, served: {} as never }
  expect(bindFeeds(recording, workload).operations).toEqual(plan.operations)
})

it('keeps the padding of other workloads', () => {
  expect(withStoredSends(SMALL)).toEqual(SMALL)
})

it('stores the input of real processes in the same way', () => {
  const pinned = (records: typeof sends) => ({
    workload: 'copier',
    anomaly: 'never-handled',
    instances: 1,
    experiments: [],
    input: [{ records, targets: [], trailers: records, backlog: records }],
  })
  const token = experimentToken(pinned(sends))
  expect(token).toBe(experimentToken(pinned(withStoredSends(plan).operations.filter(isSingleSend))))
  expect(readExperimentToken(token)).toEqual(pinned(sends))
})
