/** Tests the drain of pipelines with an input whose write has timed out at its producer and reaches the log late. */
import { expect, it } from 'vitest'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import { IMPORT } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { encodeRecord, plainPayload } from '../../workloads/clients/records.ts'
import type { ClientRecorder, DrainContext, Workload } from '../../workloads/contract.ts'
import { copyExactlyOnce, outboxWorkloads, rebalance } from '../../workloads/pipeline-workload.ts'
import { LONG } from '../long.ts'
import { withAnyState } from '../../workloads/kinds.ts'

const LATE_ID = 900_000
const MAX_PLANS = 100

const planOf = (workload: Workload, index: number): Plan =>
  generatePlan(
    trialSeed('late', index),
    { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, families: [] },
    workload,
  )

/** Runs the plan, and writes to partition 0 of `topic` when the drain first records an operation with `field`. */
function runWithLateWrite(plan: Plan, workload: Workload, topic: string, field: 'drain' | 'replica') {
  let offset: number | undefined
  const drain = (context: DrainContext) => {
    const { env, bootstrapServers } = context
    const producer = new Producer(env, { ...DEFAULT_PRODUCER_CONFIG, bootstrapServers, enableIdempotence: false })
    let isSent = false
    const recorder: ClientRecorder = {
      invoke(f, value, extra) {
        if (!isSent && extra?.[field] !== undefined) {
          isSent = true
          context.recorder.invoke('send', [['send', `${topic}-0`, LATE_ID]]).info('TIMEOUT')
          const { key, value: bytes, headers } = encodeRecord({ id: LATE_ID, key: null, size: 0 }, plainPayload)
          const sent = producer.send({ topic, partition: 0, key, value: bytes, headers })
          sent.onSettled(() => {
            const result = sent.result()
            if (result.ok) offset = result.offset
          })
        }
        return context.recorder.invoke(f, value, extra)
      },
    }
    return withAnyState(workload).drain({ ...context, recorder })
  }
  const result = runPlan(plan, { ...workload, drain })
  return { result, offset }
}

it.each([copyExactlyOnce, ...outboxWorkloads, rebalance])(
  '$name processes an input that arrives after the last instance has ended',
  LONG,
  workload => {
    const plan = planOf(workload, 1)
    const topic = plan.topics[0]!.name
    const { result, offset } = runWithLateWrite(plan, workload, topic, 'drain')
    const outputs = result.history.findLast(({ f }) => f === 'read-outputs')!.value as Json[]
    expect(outputs).toContainEqual([`${topic}-0`, offset])
    expect(result.verdict).toBe('valid')
  },
)

it('the import job ends although a record arrives after the drain has read its topic', LONG, () => {
  let index = 0
  while (index < MAX_PLANS && !planOf(rebalance, index).swarm.includes('import job')) index++
  const { result, offset } = runWithLateWrite(planOf(rebalance, index), rebalance, IMPORT.topic, 'replica')
  expect(offset).toBeGreaterThan(0)
  expect(result.history.map(({ f }) => f)).toContain('read-outputs')
})
