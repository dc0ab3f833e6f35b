/** Tests that the warm-up of real brokers works with the settings that plans have. */
import { expect, it } from 'vitest'
import { fitToKafka } from '../../../src/backend/kafka/fit-plan.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { rehearse } from '../../../src/trial/confirm/rehearse.ts'
import { withoutFaults } from '../../../src/trial/same-failure.ts'
import { planOfSeed } from '../../../src/trial/users/scenario-trial.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'

it('ends although `message.max.bytes` is too small for the records of coordinators', LONG, async () => {
  const workload = findWorkload('produce-consume')!
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, profile: 'safe', operations: 5 } as const
  const plan = withoutFaults(await planOfSeed('warm-up', options, workload))
  const server = { ...plan.cluster.server, messageMaxBytes: 200 }
  const { result } = await rehearse(fitToKafka({ ...plan, cluster: { ...plan.cluster, server } }), workload)
  expect(result.verdict).toBe('valid')
})
