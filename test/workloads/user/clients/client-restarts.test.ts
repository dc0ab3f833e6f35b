/** Tests how often a client that ends with an error of Kafka is started again. */
import { expect, it } from 'vitest'
import { defineWorkload, KafkaError, type ScriptContext } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { scenarioOf } from '../../../../src/plan/sweep/scenario.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../../long.ts'

async function consume(context: ScriptContext): Promise<void> {
  const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false })
  consumer.subscribe(['orders'])
  while (!context.isStopping) {
    await consumer.poll(100)
    await consumer.commit()
  }
  await consumer.shutDown()
}

const workloadOf = (billing: typeof consume) =>
  defineWorkload({ name: 'billing', topics: [{ name: 'orders', partitions: 2 }], clients: { billing } })
const options = { ...DEFAULT_GENERATE_OPTIONS, scenario: scenarioOf('isolate after OffsetCommit') }
let drawn: Promise<Plan> | undefined
const isolations = (): Promise<Plan> => (drawn ??= planOfSeed('a', options, workloadOf(consume)))

const failCommit = (): Promise<void> => Promise.reject(new KafkaError('COMMIT_FAILED', false))

it('passes a correct consumer whose commits fail in more than five isolations', LONG, async () => {
  const { verdict, results } = await runTrial(await isolations(), workloadOf(consume))
  expect(verdict).toBe('valid')
  expect(results.find(({ checker }) => checker === 'broker-assertion')!.counts['client-error']).toBeGreaterThan(5)
})

it('fails a client that goes on failing after the faults', LONG, async () => {
  const workload = workloadOf(context => (context.incarnation === 0 ? consume(context) : failCommit()))
  const { verdict, findings } = await runTrial(await isolations(), workload)
  expect([verdict, findings[0]]).toMatchObject(['invalid', { anomaly: 'client-error', status: 'bad' }])
})

it('fails a client that fails more than five times after one fault, even if it recovers', LONG, async () => {
  const fails = ({ incarnation }: ScriptContext): boolean => incarnation > 0 && incarnation < 15
  const workload = workloadOf(context => (fails(context) ? failCommit() : consume(context)))
  const { verdict, findings } = await runTrial(await isolations(), workload)
  expect([verdict, findings[0]]).toMatchObject(['invalid', { anomaly: 'client-error', status: 'bad' }])
})

it('fails a client that fails more than five times without a fault', LONG, async () => {
  const workload = workloadOf(context => (context.incarnation < 6 ? failCommit() : consume(context)))
  const { verdict, findings } = await runTrial({ ...(await isolations()), faults: [] }, workload)
  expect([verdict, findings[0]]).toMatchObject(['invalid', { anomaly: 'client-error', status: 'bad' }])
})
