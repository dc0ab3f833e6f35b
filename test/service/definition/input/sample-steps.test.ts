/** Samples as the steps of entities. */
// @module-tag long
import { expect, it } from 'vitest'
import type { Conditions } from '../../../../src/config/conditions.ts'
import { feedIndexOf, inputGroups, isEntityStep, isSingleSend } from '../../../../src/config/input.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import type { ResolvedService } from '../../../../src/service/definition/resolved-service.ts'
import { partOf } from '../../../../src/service/definition/feeds/fed-records.ts'
import { recordOfSample, sampleStepOf, seedsOfSamples } from '../../../../src/service/definition/input/sample-steps.ts'
import { stepOrigins } from '../../../../src/service/definition/input/step-origins.ts'
import { entityStepsIn } from '../../../../src/service/verdict/observation/entity-effects.ts'
import type { ObservedStep } from '../../../../src/service/verdict/observation/observation.ts'
import { rowsOf } from '../../../../src/service/definition/variants/seed-rows.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { generateBatches } from '../../../../src/trial/process/input-batches.ts'
import { applyConditionsToBatches } from '../../../../src/trial/process/experiments/applied-conditions.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { LONG } from '../../../long.ts'
import { ofCommand, ofService } from '../../../workloads/of-kind.ts'

const file = './bookings.jsonl'
const amounts = ['value.cents']
const BOOKINGS = { name: 'bookings', filtered: [4], samples: { file, amounts, ids: ['key', 'value.bookingId'] } }
const REFUNDS = {
  name: 'refunds',
  samples: { file, amounts, only: [3], ids: ['key', 'value.refundId', 'value.booking'] },
}
const stepsOf = (...samples: number[]) => ({
  entities: [
    {
      name: 'booking',
      steps: samples.map(sample => ({ topic: sample === 3 || sample > 4 ? 'refunds' : 'bookings', sample })),
    },
  ],
})
const service = (more: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'bookings',
    entry: '../../programs/booking-copier.cjs',
    feeds: [BOOKINGS, REFUNDS],
    ...stepsOf(1, 2, 3),
    ...more,
  })

interface Sent {
  readonly id: number
  readonly key: string
  readonly value: Record<string, unknown>
}

function inputOf(variant?: string, more?: Partial<ServiceOptions>) {
  const workload = ofService(inVariant(service(more), variant))
  const definition = workload.serviceDefinition as ResolvedService
  const { operations } = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, operations: 100 }, workload)
  const entities = inputGroups(operations.filter(isEntityStep)).map(steps =>
    steps.map(step => ({ id: FIRST_ID + step.id, ...recordOfSample(definition, step) }) as Sent),
  )
  const singles = operations
    .filter(isSingleSend)
    .map(send => partOf(definition.feeds[feedIndexOf(send)]!, 'value', FIRST_ID + send.id, null))
  return { definition, operations, entities, singles: singles as Sent['value'][] }
}

it('sends no step without its predecessors, and stores no sample in the plan', () => {
  const { entities, singles, operations } = inputOf()
  const sequences = entities.map(steps => steps.map(({ value }) => value['type'] ?? 'refund').join())
  expect(new Set(sequences)).toEqual(new Set(['made,cancelled', 'made,cancelled,refund']))
  expect(new Set(singles.map(value => value['type']))).toEqual(new Set(['made', 'viewed']))
  expect(new Set(entities.map(([first]) => first!.key)).size).toBe(entities.length)
  expect(JSON.stringify(operations)).not.toContain('private')
})

it.each([undefined, 'large-amounts', 'mixed:large-amounts'])(
  'keeps equal values equal with the variant %s',
  variant => {
    const whole = inputOf(variant).entities.filter(({ length }) => length === 3)
    for (const [made, cancelled, refund] of whole) {
      const { key, value } = made!
      expect(cancelled).toMatchObject({ key, value: { bookingId: key } })
      expect(refund).toMatchObject({
        key: `of:${key}`,
        value: { booking: key, refundId: `rf-${refund!.id}`, cents: value['cents'] },
      })
    }
    expect(whole.some(([made]) => Number(made!.value['cents']) > 900)).toBe(variant !== undefined)
  },
)

it('keeps two refunds of one booking apart', () => {
  const steps = twoRefunds().entities.find(({ length }) => length === 5)!
  const ids = steps.slice(1).map(({ value }) => value['refundId'])
  expect(ids.map(id => ids.indexOf(id))).toEqual([0, 1, 0, 1])
  expect(steps[1]!.key).toBe(`of:${steps[0]!.key}`)
})

function twoRefunds() {
  const seed = (id: number) => ({ refunds: { id: `rf-${id}` } })
  const feeds = [BOOKINGS, { ...REFUNDS, seed, samples: { ...REFUNDS.samples, only: [3, 5] } }]
  return inputOf(undefined, { feeds, postgres: {}, ...stepsOf(1, 3, 5, 3, 5) })
}

it('seeds the row of each shared value once', () => {
  const { definition, operations, entities } = twoRefunds()
  const seeded = seedsOfSamples(definition, operations)
    .flatMap(rowsOf)
    .map(({ row }) => row['id'])
  const needed = new Set(entities.flat().flatMap(({ value }) => value['refundId'] ?? []))
  expect(seeded.sort()).toEqual([...needed].sort())
})

it('finds the entity of a row that has only a second shared value', () => {
  const { definition, operations, entities } = twoRefunds()
  const steps = [...stepOrigins(definition, operations)].map(([id, origin]) => ({ id, ...origin }) as ObservedStep)
  const whole = entities.find(({ length }) => length === 5)!
  const found = entityStepsIn(steps)({ text: String(whole[2]!.value['refundId']) })
  expect(found.map(({ id }) => id)).toEqual(whole.map(({ id }) => id))
})

function stepsOfProcesses(conditions: Conditions) {
  const workload = ofCommand(
    defineService({
      name: 'a',
      command: ['node', 'main.js'],
      feeds: [BOOKINGS, REFUNDS],
      ...stepsOf(1, 2, 3),
    }),
  )
  const command = commandOf(workload)
  const plan = { ...generatePlan('a', DEFAULT_GENERATE_OPTIONS, service()), conditions }
  const batches = applyConditionsToBatches(generateBatches(command, 'a', 1, conditions), {
    ...command,
    facts: workload.facts,
    plan,
  })
  return batches
    .at(-1)!
    .records.filter(isEntityStep)
    .map(step => ({ ...step, ...sampleStepOf(command.definition, step) }))
}

it('sends later steps twice to real processes with repeatedEvents', () => {
  const repeated = stepsOfProcesses({ repeatedEvents: 1 }).filter(step => step.repeatsAfterUs !== undefined)
  expect(repeated.map(({ sample }) => sample)).toEqual([2, 3])
})

it('gives real processes no time between topics with overtakingSteps', () => {
  expect([{}, { overtakingSteps: 1 }].map(one => stepsOfProcesses(one).some(({ at }) => at > 0))).toEqual([true, false])
})

it.each<[string, Partial<ServiceOptions>]>([
  ['a sample that the file lacks', stepsOf(1, 9)],
  ['unrelated samples', stepsOf(1, 4)],
  ['a feed without samples', { feeds: [BOOKINGS, { name: 'refunds' }] }],
  ['a filter for a sample that the file lacks', { feeds: [{ ...BOOKINGS, filtered: [9] }, REFUNDS] }],
])('refuses %s', (_, changes) => {
  expect(() => service(changes)).toThrow(expect.objectContaining({ code: 'config' }))
})

for (const [MISTAKE, verdict] of [
  ['swallows', 'invalid'],
  ['', 'valid'],
] as const)
  it(`a trial in which cancellations are refused is ${verdict}`, LONG, async () => {
    const workload = service({ feeds: [BOOKINGS], ...stepsOf(1, 2), env: { MISTAKE }, records: [12, 12] })
    const scenario = [{ fault: 'refuse', point: 'before DELETE /bookings/bk-{id}' }] as const
    const result = await runTrial(await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, scenario }, workload), workload)
    expect([result.verdict, result.faults.length > 0]).toEqual([verdict, true])
    expect(result.results.flatMap(one => Object.keys(one.sideEffects?.filtered ?? {}))).toEqual([
      'sample 4 of bookings',
    ])
  })
