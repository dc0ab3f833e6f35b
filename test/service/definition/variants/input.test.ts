/** The records and rows that each input variant derives from a definition. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { groupBy } from '../../../../src/base/group-by.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { partOf } from '../../../../src/service/definition/feeds/fed-records.ts'
import { seedsOf } from '../../../../src/service/definition/feeds/seeds.ts'
import { FIRST_ID } from '../../../../src/service/side-effects.ts'
import { baselinePlan } from '../../../../src/trial/users/control-runs.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import { ORDERS, PAYMENTS, stockroom, TRANSFERS } from './stockroom.ts'
import type { ResolvedService } from '../../../../src/service/definition/resolved-service.ts'
import { feedIndexOf } from '../../../../src/config/input.ts'
import { ofService, ofSimulated } from '../../../workloads/of-kind.ts'

function inputOf(variant: string, options?: Partial<ServiceOptions>) {
  const workload = ofService(inVariant(stockroom(options), variant))
  const definition = workload.serviceDefinition as ResolvedService
  const { operations } = baselinePlan(workload, 40)
  const records = operations.flatMap(send => {
    if (send.f !== 'send') return []
    const part = (name: 'key' | 'value') =>
      partOf(definition.feeds[feedIndexOf(send)]!, name, FIRST_ID + send.id, send.key)
    const text = Buffer.from(bytesOf(part('value')!)).toString()
    return { ...JSON.parse(text), text, key: part('key'), topic: send.topic, at: send.at }
  })
  const rows = seedsOf(definition, operations)?.steps.flatMap(step => ('row' in step ? [step.row] : [])) ?? []
  const valuesOf = (field: string) => new Set(records.map(record => record[field]))
  const stocks = records.map(({ sku }) => rows.flatMap(row => (row['sku'] === sku ? Number(row['available']) : [])))
  return { records, rows, valuesOf, stocks }
}

it('shares a field, seeds each shared row once, and keeps the digits of the sample', () => {
  const { records, valuesOf, stocks } = inputOf('shared:value.sku')
  expect(['sku', 'orderId', 'key'].map(field => valuesOf(field).size)).toEqual([8, 40, 40])
  expect(stocks).toEqual(records.map(() => [6000]))
  expect(valuesOf('at').size).toBeLessThan(20)
  expect(records[0].text).toContain('19.90')
})

it('lets a key follow only the field that it equals in the sample', () => {
  const { records, valuesOf } = inputOf('shared:value.accountId', { feeds: [TRANSFERS] })
  expect(records.filter(({ key, accountId }) => key !== String(accountId))).toEqual([])
  expect(valuesOf('transferId').size).toBe(40)
  expect(inputOf('shared:value.transferId', { feeds: [TRANSFERS] }).valuesOf('key').size).toBe(40)
})

it('makes related samples the steps of one entity, in both orders and at the same instant', () => {
  const entities = [...groupBy(inputOf('entities', { feeds: [ORDERS, PAYMENTS] }).records, one => one.orderId).values()]
  const orders = new Set(entities.map(steps => steps.map(({ topic }) => topic).join()))
  expect(orders).toEqual(new Set(['orders,payments', 'payments,orders']))
  expect(entities.filter(([first, second]) => first.at === second.at).length).toBeGreaterThan(10)
})

it('sends a kind that needs a row after a kind that needs none, under one key', () => {
  const value = (id: number) => ({ eventId: `e-${id}`, orderId: `o-${id}`, type: ['paid', 'placed'][id % 2] })
  const seed = (id: number) => (id % 2 === 0 ? { orders: { id: `o-${id}` } } : {})
  const { records, rows, valuesOf } = inputOf('entities', { feeds: [{ name: 'orders', value, seed, vary: true }] })
  const lives = [...groupBy(records, ({ key }) => key).values()].map(steps => steps.map(({ type }) => type).join())
  expect(new Set(lives)).toEqual(new Set(['placed,paid']))
  expect([valuesOf('eventId').size, rows.filter(row => valuesOf('orderId').has(row['id']))]).toEqual([40, []])
})

it('makes quantities small, but no keys or references', () => {
  expect(Math.max(...inputOf('small-seeds').stocks.flat())).toBeLessThanOrEqual(6)
  const seed = { halls: { id: 481, seats: 900 }, shows: { name: 'x', hall: 481 } }
  const [hall, show] = inputOf('small-seeds', { feeds: [PAYMENTS], seed }).rows
  expect([hall, show]).toEqual([{ id: 481, seats: 4 }, seed.shows])
})

it('undoes the sharing of samples, with a row for each record', () => {
  const feeds = [{ name: 'orders', samples: { ...ORDERS.samples, ids: ['value.orderId'], shared: ['value.sku'] } }]
  const seed = { stock: [0, 1, 2].map(n => ({ sku: `LAMP-900000${n}`, available: 50 })) }
  const { records, valuesOf, stocks } = inputOf('distinct', { feeds, seed })
  expect([valuesOf('sku').size, stocks]).toEqual([40, records.map(() => [50])])
})

it('gives some records large amounts, or values around an operand', () => {
  expect(inputOf('large-amounts').valuesOf('quantity')).toEqual(new Set([1, 2, 3, 100, 200, 300]))
  expect(inputOf('value:value.quantity=40').valuesOf('quantity')).toEqual(new Set([1, 2, 3, 39, 40, 41]))
  const types = inputOf('value:value.type="refund"', { feeds: [TRANSFERS] }).valuesOf('type')
  expect(types).toEqual(new Set(['deposit', 'refund']))
})

const order = (id: number) => ({ orderId: `o-${id}`, sku: `s-${id}` })

it('shares a field in the bodies of requests, unless their path has it', () => {
  const requests = [{ path: (id: number) => `/orders/o-${id}`, body: order, vary: true }]
  const { variants } = ofSimulated(stockroom({ feeds: [], writes: [{ name: 'orders' }], requests }))
  const { body } = (variants!.workload('shared:value.sku')!.serviceDefinition as ResolvedService).requests![0]!
  expect((body as typeof order)(FIRST_ID + 1)).toEqual({ orderId: 'o-1000001', sku: 's-8000000' })
  expect(variants!.workload('shared:value.orderId')).toBeUndefined()
})

it.each<[string, Partial<ServiceOptions>]>([
  ['a function', { feeds: [{ name: 'orders', value: order }] }],
  ['an arbitrary', { feeds: [{ name: 'orders', value: id => fc.constant(order(id)), vary: true }] }],
  ['samples that say so', { feeds: [{ ...ORDERS, vary: false }] }],
  ['the input of a check that replaces the default check', { check: () => [], defaultCheck: false }],
])('does not vary %s', (_, options) => {
  const workload = stockroom(options)
  expect(() => inVariant(workload, 'shared:value.sku')).toThrow(expect.objectContaining({ code: 'config' }))
})

it.each(['all', ['entities'], { entity: false }, { entities: true }])('refuses variants: %j', variants => {
  expect(() => stockroom({ variants } as never)).toThrow(expect.objectContaining({ code: 'config' }))
})
