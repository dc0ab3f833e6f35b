/** Test suite of a user, for the workloads of `examples/trial.config.ts`. */
import { expect, it } from 'vitest'
import { replayToken, runTrials } from 'kafka-trial/vitest'
import { careless, ordersToDatabase } from './trial.config.ts'

it('finds nothing wrong with a right consumer', async () => {
  expect((await runTrials({ workload: ordersToDatabase, seeds: 5 })).trials).toBe(5)
}, 300_000)

it('finds the orders that a careless consumer loses, and replays the loss', async () => {
  const failure: unknown = await runTrials({
    workload: careless,
    seeds: 200,
    faults: ['crash'],
    faultRate: 'high',
  }).catch((error: unknown) => error)
  expect(String(failure)).toContain('lost-order')
  const [token] = /\bt6\w{40,}/.exec(String(failure)) ?? []
  expect((await replayToken(token!, { expect: 'lost-order', workloads: [careless] })).verdict).toBe('invalid')
}, 300_000)
