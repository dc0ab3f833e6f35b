/** Tests what the absent fields of a definition resolve to. */
import { expect, it } from 'vitest'
import { defineService } from '../../src/index.ts'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'
import { resolveService } from '../../src/service/definition/resolve-service.ts'

const BASE = { name: 'shop', entry: import.meta.filename, feeds: [{ name: 'orders' }] }
const resolve = (fields: Partial<ServiceDefinition>) => resolveService({ ...BASE, ...fields })

it('a definition without `sinks` and `conditions` means the same as one with empty ones', () => {
  expect({ ...resolve({}), conditions: {} }).toEqual(resolve({ sinks: {}, conditions: {} }))
})

it('`strict: true` stays valid, and changes nothing', () => {
  expect(defineService({ ...BASE, strict: true }).name).toBe('shop')
  expect(resolve({ strict: true })).toEqual({ ...resolve({}), strict: true })
})

it('a definition has the default bounds, unless it states others', () => {
  const defaults = { backlog: 100, kafkaOutage: 5_000, clockSkew: 100, latency: 50 }
  expect(resolve({}).resolvedConditions.bounds).toMatchObject(defaults)
  const { bounds } = resolve({ conditions: { backlog: 7, latency: false } }).resolvedConditions
  expect([bounds.backlog, bounds.kafkaOutage, bounds.latency]).toEqual([7, 5_000, undefined])
})

it('the default check runs beside a `check`, unless it is switched off', () => {
  const check = () => true
  expect([{ check }, { check, defaultCheck: false }].map(one => resolve(one).defaultCheck)).toEqual([true, false])
})

it('a service that has only an API needs no default check', () => {
  const api = { model: 'register', consistency: 'linearizable', operations: {} } as const
  expect(resolve({ feeds: [], api }).defaultCheck).toBe(false)
})

it.each<object>([
  { strict: 'yes' },
  { strict: false },
  { check() {}, defaultCheck: false, limits: { deadLetters: 0 } },
])('%j is refused', fields => {
  expect(() => defineService({ ...BASE, ...fields })).toThrow(expect.objectContaining({ code: 'config' }))
})

it.each(['waitMs', 'crashes', 'lastingRefusals'])('a `command` takes limits on damage, but refuses %s', name => {
  const real = { name: 'shop', command: [process.execPath], feeds: BASE.feeds }
  expect(defineService({ ...real, limits: { deadLetters: 0, copies: 3 } }).name).toBe('shop')
  expect(() => defineService({ ...real, limits: { deadLetters: 0, [name]: 1 } })).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringContaining(`limits.${name}`) }),
  )
})
