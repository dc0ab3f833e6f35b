/** Tests how arbitraries and entities become operations of a plan, and how they shrink. No service runs here. */
import fc from 'fast-check'
import { describe, expect, it, onTestFinished } from 'vitest'
import { inputGroups, isInputOperation } from '../../../../src/config/input.ts'
import type { PlanOperation } from '../../../../src/config/workload.ts'
import {
  defineService,
  type EntityStep,
  fromResponse,
  type ServiceOptions,
  type Workload,
} from '../../../../src/index.ts'
import { commandOf } from '../../../../src/service/hosting/workload/command-workload.ts'
import { allInputOf, generateBatches, RECORD_ADDING_CONDITIONS } from '../../../../src/trial/process/input-batches.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { shrinkWithInput } from '../../../../src/plan/shrink/shrink-with-input.ts'
import { packPlan, unpackPlan } from '../../../../src/stored/tokens/pack-plan.ts'
import { resolveReferences } from '../../../../src/service/definition/input/response-references.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import { loadData, showData, storeData, toJson } from '../../../../workloads/user/input/stored-data.ts'
import { LONG } from '../../../long.ts'
import { event, planOf, WALLET, wallet } from './wallet.ts'
import { addSecret, forgetSecrets } from '../../../../src/base/secrets/secrets.ts'
import { whyOutdated } from '../../../../src/trial/pins/outdated-input.ts'
import { hasChangedArbitraries } from '../../../../src/plan/shrink/shrink-values.ts'
import { missedSinks, requiredSinks } from '../../../../src/service/verdict/baseline/required-sinks.ts'
import { stepIn } from '../../verdict/model-service.ts'
import { ofCommand, ofUser } from '../../../workloads/of-kind.ts'

type Value = { readonly id: number; readonly cents: number; readonly type?: string }

const valuesIn = (operations: readonly PlanOperation[]) =>
  operations.filter(isInputOperation).map(operation => storedParts(operation).value as Value)
const withFeed = (feed: object) => ({ feeds: [{ name: 'events', ...feed }] })
const withSteps = (steps: unknown, more = {}) =>
  ({ ...withFeed({}), entities: [{ name: 'order', steps, ...more }] }) as Partial<ServiceOptions>
const step = (type: string): EntityStep => ({ topic: 'events', value: id => event(id).map(one => ({ ...one, type })) })

async function shrunk(
  workload: Workload,
  isBad: (values: readonly Value[]) => boolean,
  plan = planOf(workload),
  budget = 500,
) {
  const fails = ({ operations }: Plan): boolean => inputGroups(operations).some(group => isBad(valuesIn(group)))
  expect(fails(plan)).toBe(true)
  return shrinkWithInput(plan, ofUser(workload).input, { budget, fails })
}

describe('generated values', () => {
  it('depend on the seed, and survive a token', () => {
    const plan = planOf(wallet())
    expect(planOf(wallet())).toEqual(plan)
    expect(valuesIn(planOf(wallet(), 'b').operations).slice(0, 5)).not.toEqual(valuesIn(plan.operations).slice(0, 5))
    expect(unpackPlan(packPlan(plan)).operations).toEqual(plan.operations)
  })

  it('are stored without loss', () => {
    const data = { big: 2n ** 70n, at: new Date(5), raw: Buffer.of(0, 255), odd: [NaN, -0], own: { $bytes: 1, $$: 2 } }
    expect(loadData(storeData(data))).toEqual(data)
    const isKept = (value: unknown): boolean =>
      toJson(loadData(storeData({ value })), String) === toJson({ value }, String)
    fc.assert(fc.property(fc.anything({ withBigInt: true, withDate: true }), isKept), { seed: 1 })
  })

  it('leave the headers of the definition out of the plan', () => {
    const headers = { authorization: 'Bearer s3cr3tT0k3nValue' }
    const steps = [step('open'), { path: (id: number) => `/orders/${id}` }]
    const plan = planOf(wallet({ ...withSteps(steps, { headers }), ...withFeed({ value: event, headers }) }))
    expect(JSON.stringify(plan)).not.toContain('s3cr3t')
  })

  it('are shown without known secrets', () => {
    const secret = 'sk9Xw2Lq7Zr4Tn8Vb'
    onTestFinished(forgetSecrets)
    addSecret({ name: 'API_TOKEN', value: secret, source: 'environment' })
    expect(showData(Buffer.from(secret))).toBe(showData(Buffer.from('[API_TOKEN]******')))
  })

  it('never contain the id of another record', () => {
    const value = (id: number) => fc.record({ id: fc.constant(id), cents: fc.constantFrom(7, FIRST_ID + 900) })
    expect(new Set(valuesIn(planOf(wallet(withFeed({ value }))).operations).map(({ cents }) => cents))).toEqual(
      new Set([7]),
    )
  })

  it('shrink to the boundary, also in a second run after the budget has ended', async () => {
    const isLarge = ([value]: readonly Value[]): boolean => value!.cents >= 37
    const first = await shrunk(wallet(), isLarge, undefined, 16)
    expect(first).toMatchObject({ cutShort: true, executions: 16 })
    const { plan } = await shrunk(wallet(), isLarge, first.plan)
    expect(valuesIn(plan.operations)).toMatchObject([{ cents: 37, note: '' }])
  })

  it.each([
    ['single records', withFeed({ value: (id: number, key: string) => event(id).map(one => ({ ...one, key })) })],
    ['entities', withSteps([step('open'), step('pay')])],
  ])('of %s for a real process are not outdated under conditions', LONG, (_, more) => {
    const workload = ofCommand(defineService({ ...WALLET, command: ['node'], ...more }))
    const conditions = Object.fromEntries(RECORD_ADDING_CONDITIONS.map(name => [name, 5]))
    const operations = allInputOf(generateBatches(commandOf(workload), 'a', 1, conditions))
    expect(whyOutdated(operations, workload.input)).toBeUndefined()
  })

  const FIELDS = {
    cents: fc.nat(99),
    type: fc.constantFrom('pay', 'refund'),
    note: fc.string(),
    tags: fc.dictionary(fc.string({ minLength: 1 }), fc.nat(9), { maxKeys: 2 }),
    coupon: fc.option(fc.nat(9), { nil: undefined }),
  }
  const RENAMED = { cents: fc.constant(undefined), amount: fc.nat(99) }
  const withFields = (fields: object, encode = (data: object): unknown => data) =>
    wallet(withFeed({ value: (id: number) => fc.record({ id: fc.constant(id), ...FIELDS, ...fields }).map(encode) }))
  const isOutdated = (operations: readonly PlanOperation[], workload: Workload): boolean =>
    whyOutdated(operations, ofUser(workload).input) !== undefined

  it.each([
    ['a wider range', false, { cents: fc.nat(999), note: fc.string({ minLength: 1, maxLength: 30 }) }],
    ['one more choice', false, { type: fc.constantFrom('open', 'pay', 'refund') }],
    ['a new optional field', false, { reason: fc.option(fc.string(), { nil: undefined }) }],
    ['a renamed field', true, RENAMED],
    ['a renamed optional field', true, { coupon: fc.constant(undefined), voucher: FIELDS.coupon }],
    ['a renamed choice', true, { type: fc.constantFrom('payment', 'refund') }],
    ['another type', true, { cents: fc.nat(99).map(String) }],
  ])('after %s are outdated: %s', LONG, (_, expected, fields) => {
    for (const encode of [undefined, JSON.stringify]) {
      const stored = planOf(withFields({}, encode)).operations.filter(isInputOperation).slice(0, 6)
      const changed = withFields(fields, encode)
      expect(hasChangedArbitraries(stored, ofUser(changed).input)).toBe(true)
      expect(isOutdated(stored, changed)).toBe(expected)
    }
  })

  it('stay as they are if the arbitrary has changed', async () => {
    const stored = planOf(wallet())
    const changed = wallet(withFeed({ value: (id: number) => event(id).map(one => ({ ...one, added: 1 })) }))
    expect([wallet(), changed].map(ofUser).map(({ input }) => hasChangedArbitraries(stored.operations, input))).toEqual(
      [false, true],
    )
    const { plan } = await shrunk(changed, () => true, stored)
    expect(valuesIn(stored.operations)).toContainEqual(valuesIn(plan.operations)[0])
  })
})

describe('entities', () => {
  const lists = fc
    .array(fc.constantFrom(step('pay'), step('note'), step('refund')))
    .map(rest => [step('open'), ...rest])

  it.each([false, true])('keep their ids, key and order beside single records (exotic: %s)', LONG, exotic => {
    const workload = wallet({ ...withSteps([step('open'), step('pay')]), ...withFeed({ value: event }), backlog: 5 })
    for (const seed of 'abcdefgh') {
      const { operations } = planOf(workload, seed, exotic)
      expect(new Set(operations.map(({ id }) => id)).size).toBe(operations.length)
      expect(valuesIn(operations).map(({ id }) => id - FIRST_ID)).toEqual(
        operations.filter(isInputOperation).map(({ id }) => id),
      )
      const entities = inputGroups(operations).filter(([first]) => first!.input!.entity)
      expect(
        new Set(
          entities.map(steps =>
            valuesIn(steps)
              .map(({ type }) => type)
              .join(),
          ),
        ),
      ).toEqual(new Set(['open,pay']))
    }
  })

  it('shrink to the steps that are needed, and keep the step that their arbitrary always has', async () => {
    const isBad = (values: readonly Value[]): boolean =>
      values.some(
        (one, at) => one.type === 'refund' && one.cents >= 20 && values.slice(0, at).some(({ type }) => type === 'pay'),
      )
    const { plan } = await shrunk(wallet(withSteps(lists)), isBad)
    expect(valuesIn(plan.operations)).toMatchObject([
      { type: 'open', cents: 0 },
      { type: 'pay', cents: 0 },
      { type: 'refund', cents: 20 },
    ])
  })

  it('must reach the sinks of their own kind of step', () => {
    const record = (kind: string, ...places: string[]) => stepIn(places, 'events', kind)
    const required = requiredSinks([record('open', 'table log'), record('pay', 'table log', 'topic mails')])
    expect(['open', 'pay'].map(kind => missedSinks(required, record(kind, 'table log')))).toEqual([[], ['topic mails']])
  })

  it('take fields and headers from a response', () => {
    const responses = new Map([
      ['open', { status: 201, headers: { location: '/o/7' }, body: '{"items":[{"n":7}],"id":9007199254740993}' }],
    ])
    const n = fromResponse('open', 'body.items.0.n')
    const data = { n, path: `${fromResponse('open', 'headers.Location')}/${n}` }
    expect(resolveReferences(data, responses)).toEqual({ n: 7, path: '/o/7/7' })
    expect(resolveReferences(fromResponse('open', 'body.id'), responses)).toBe('9007199254740993')
    const missing = () => resolveReferences(fromResponse('open', 'body.n'), responses)
    expect(missing).toThrow(expect.objectContaining({ code: 'config' }))
    const masked = new Map([['open', { ...responses.get('open')!, headers: { token: '[masked:abcdefghijkl]' } }]])
    const hidden = () => resolveReferences(fromResponse('open', 'headers.token'), masked)
    expect(hidden).toThrow(expect.objectContaining({ code: 'config' }))
  })
})

it.each<[string, Partial<ServiceOptions>]>([
  ['an arbitrary in a field', withFeed({ value: (id: number) => ({ id, cents: fc.nat() }) })],
  ['values without the id', withFeed({ value: fc.nat(9) })],
  ['a few values without the id', withFeed({ value: (id: number) => fc.option(event(id), { freq: 9 }) })],
  ['a step for an unknown topic', withSteps([{ topic: 'event', value: event }])],
  ['a misspelled field of a step', withSteps([{ topic: 'events', value: event, header: {} }])],
  ['a response of no earlier step', withSteps([{ path: fromResponse('open', 'body'), body: event }])],
  ['a credential in a step', withSteps([{ path: '/', body: event, headers: { authorization: 'Bearer s3cr3tT0k3n' } }])],
  ['steps that are random', withSteps([{ topic: 'events', value: (id: number) => [id, Math.random()] }])],
  ['only empty lists', withSteps(fc.constant([]))],
  ['a backlog of steps', { ...withSteps([step('open')]), backlog: 9 }],
  ['no check at all', { defaultCheck: false }],
])('refuses %s', (_, options) => {
  expect(() => planOf(wallet(options))).toThrow(expect.objectContaining({ code: 'config' }))
})
