/** Planners must allow for the traffic of a user's code, which the operations of a plan do not show. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { PlanOperation } from '../../../src/config/workload.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { bytesByClient, likelyWrites } from '../../../src/plan/scenarios/planned-traffic.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { defineWorkload } from '../../../workloads/user/define-workload.ts'
import { LONG } from '../../long.ts'

const SEND = { id: 0, at: 9, client: 'client-1', f: 'send', topic: 'log', partition: 1, key: null, size: 20 } as const

it("knows the bytes of built-in workloads, but not those of a user's code beside planned sends", () => {
  const operations: PlanOperation[] = [SEND, { id: 1, at: 0, client: 'client-2', f: 'write', topic: 'log', value: 1 }]
  expect(bytesByClient({ hasUserCode: false }, operations)).toEqual([120, 100])
  expect(bytesByClient({ hasUserCode: true }, operations)).toBeUndefined()
})

it('expects a write from a generated operation', () => {
  const operations: PlanOperation[] = [SEND, { id: 1, at: 4, client: 'client-2', f: 'request', route: 'n1' }]
  expect(likelyWrites(operations, [{ topic: 'log', partition: 0 }])).toEqual([
    { at: 4, topic: 'log', partition: 0 },
    { at: 9, topic: 'log', partition: 1 },
  ])
})

const hasQuota = ({ faults }: Plan): boolean => faults.some(({ action }) => action.kind === 'alter-client-quota')

it('passes a correct client that reads its own writes under a quota', LONG, async () => {
  const workload = defineWorkload({
    name: 'own-offsets',
    writes: [{ name: 'log', partitions: 1 }],
    generator: fc.constant({ f: 'generate' }),
    client(context) {
      const producer = context.producer()
      const consumer = context.consumer()
      consumer.assign([{ topic: 'log', partition: 0 }])
      return async () => {
        const { offset } = await producer.send({ topic: 'log', value: 'x' })
        while (!(await consumer.poll(100)).some(one => one.offset >= offset));
        return offset
      }
    },
    checkers: [{ name: 'unique-ids' }],
  })
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: ['config'], profile: 'safe' } as const
  const plans = Array.from({ length: 30 }, (_, index) => generatePlan(`quota-${index}`, options, workload))
  const verdicts = []
  for (const plan of plans.filter(hasQuota).slice(0, 3)) verdicts.push((await runTrial(plan, workload)).verdict)
  expect(verdicts).toEqual(['valid', 'valid', 'valid'])
})
