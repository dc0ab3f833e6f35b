/** Tests `flush.messages` and `flush.ms` by what a power failure leaves of a topic on one broker. */
// @module-tag long
import { expect, it } from 'vitest'
import { answersOf } from '../../../src/campaign/subjects/cluster-config/topic-answers.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { probe } from '../../../workloads/probe/probe.ts'
import { clusterOf, placedTopic, serversIn, trialsOf } from '../../campaign/subjects/cluster-config/described.ts'
import { LONG } from '../../long.ts'

const NODE = { ...clusterOf(serversIn(1, ['broker', 'controller'], [null]), {}), topics: [placedTopic('a', [[1]])] }
const FAILS_AT_US = 42_000_000

/** Records are sent at 0, 5, ..., 40 s. The first check of `flush.ms` comes 30 s after the start of the broker. */
async function run(
  configs: Record<string, string>,
  server = {},
  kind: 'broker-power' | 'broker-killed' = 'broker-power',
) {
  const whole = (await trialsOf(NODE).of([kind]))[0]!.run!.plan
  const plan: Plan = {
    ...whole,
    cluster: { ...whole.cluster, server: { ...whole.cluster.server, ...server } },
    topics: [placedTopic('a', [[1]], configs)],
    operations: whole.operations.map(operation => ({ ...operation, bursts: [] })),
    faults: whole.faults.map(fault => ({ ...fault, when: { at: FAILS_AT_US } })),
  }
  const result = runPlan(plan, probe, { checkers: [], coverage: false })
  const { records } = answersOf(plan, result).get('a')!
  return { lost: records.outcome === 'lost' ? records.lost : 0, history: result.digests.history }
}

it.each([
  [{}, {}, 9],
  [{ 'flush.messages': '1' }, {}, 0],
  [{ 'flush.messages': '4' }, {}, 1],
  [{ 'flush.ms': '100' }, {}, 9],
  [{ 'flush.ms': '100' }, { logFlushSchedulerIntervalMs: 500 }, 0],
  [{ 'flush.ms': '600000' }, { logFlushSchedulerIntervalMs: 500 }, 9],
])('with %j and %j, %i of nine records are lost', async (configs, server, lost) => {
  expect((await run(configs, server)).lost).toBe(lost)
})

it('changes nothing that clients see without a power failure', LONG, async () => {
  const flushed = { 'flush.messages': '1' }
  const unflushed = { 'flush.messages': '999' }
  expect(await run(flushed, {}, 'broker-killed')).toEqual(await run(unflushed, {}, 'broker-killed'))
})
