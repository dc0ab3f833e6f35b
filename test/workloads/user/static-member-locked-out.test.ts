/** Known issue static-member-locked-out, as a user's consumer meets it. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { defineWorkload } from '../../../src/index.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { LONG } from '../../long.ts'

it.each([
  [[], { errors: ['UNRELEASED_INSTANCE_ID'], read: 0, refusals: 1 }],
  [['static-member-locked-out'], { errors: [], read: 3, refusals: 0 }],
] as const)(
  'a static member misses the response to its first heartbeat, with fixes %j',
  LONG,
  async (fixes, expected) => {
    const errors = new Set<string>()
    let read = 0
    let refusals = 0
    const workload = defineWorkload({
      name: 'static',
      records: [3, 3],
      producers: 1,
      clients: {
        async reader(context) {
          const consumer = context.consumer({
            groupId: 'g',
            groupProtocol: 'consumer',
            groupInstanceId: 'one',
            autoOffsetReset: 'earliest',
            requestTimeoutMs: 200,
          })
          consumer.subscribe(['events'])
          while (!context.isStopping) {
            try {
              read += (await consumer.poll(100)).length
            } catch (error) {
              errors.add((error as Error).message)
              await context.sleep(500)
            }
          }
        },
      },
    })
    const options = { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 2_000, workload: workload.name }
    const plan = generatePlan('x', options, workload)
    const faults: Fault[] = [
      {
        id: 0,
        when: { on: { kind: 'member-assigned' }, nth: 1, after: 0 },
        action: { kind: 'partition', shape: 'one', direction: 'in', target: { host: 'client-2' }, durationUs: 250_000 },
      },
    ]
    const observers = [{ observe: ({ kind }: Observation) => void (kind === 'static-member-locked-out' && refusals++) }]
    await runTrial({ ...plan, faults, fixes }, workload, { observers })
    expect({ errors: [...errors], read, refusals }).toEqual(expected)
  },
)
