/** A service whose results are rows or calls needs no topic. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'

it('a definition with only requests gets a plan, with a topic for the faults to aim at', async () => {
  const workload = defineService({ name: 'api', entry: './programs/forwarder.cjs', requests: [{ path: '/orders' }] })
  const { topics, operations } = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, workload: 'api' }, workload)
  expect([topics.length, operations.some(({ f }) => f === 'request')]).toEqual([1, true])
})
