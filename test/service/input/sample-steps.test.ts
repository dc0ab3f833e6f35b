/** Samples as the steps of entities. */
import { expect, it } from 'vitest'
import { inputGroups, isEntityStep, isSingleSend } from '../../../src/config/input.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import type { ResolvedService } from '../../../src/service/definition/resolved-service.ts'
import { partOf } from '../../../src/service/feeds/fed-records.ts'
import { recordOfSample } from '../../../src/service/input/sample-steps.ts'
import { FIRST_ID } from '../../../src/service/side-effects.ts'
import { defineService } from '../../../src/service/workload/define-service.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { planOfSeed } from '../../../src/trial/users/scenario-trial.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { LONG } from '../../long.ts'

const [file, amounts] = ['./bookings.jsonl', ['value.cents']]
const BOOKINGS = { name: 'bookings', filtered: true, samples: { file, amounts, ids: ['key', 'value.bookingId'] } }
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
    entry: '../programs/booking-copier.cjs',
    strict: true,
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
  const workload = inVariant(service(more), variant)
  const definition = workload.serviceDefinition as ResolvedService
  const { operations } = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, operations: 100 }, workload)
  const entities = inputGroups(operations.filter(isEntityStep)).map(steps =>
    steps.map(step => ({ id: FIRST_ID + step.id, ...recordOfSample(definition, step) }) as Sent),
  )
  const singles = operations
    .filter(isSingleSend)
    .map(({ size, id }) => partOf(definition.feeds[size]!, 'value', FIRST_ID + id, null))
  return { operations, entities, singles: singles as Sent['value'][] }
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
  const feeds = [BOOKINGS, { ...REFUNDS, samples: { ...REFUNDS.samples, only: [3, 5] } }]
  const steps = inputOf(undefined, { feeds, ...stepsOf(1, 3, 5, 3, 5) }).entities.find(({ length }) => length === 5)!
  const ids = steps.slice(1).map(({ value }) => value['refundId'])
  expect(ids.map(id => ids.indexOf(id))).toEqual([0, 1, 0, 1])
})

it.each<[string, Partial<ServiceOptions>]>([
  ['a sample that the file lacks', stepsOf(1, 9)],
  ['unrelated samples', stepsOf(1, 4)],
  ['a feed without samples', { feeds: [BOOKINGS, { name: 'refunds' }] }],
  ['a definition that is not strict', { strict: false, feeds: [{ ...BOOKINGS, filtered: false }, REFUNDS] }],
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
