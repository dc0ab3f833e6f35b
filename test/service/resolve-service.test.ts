/** Tests what `strict`, and the fields that stood for it in released definitions, resolve to. */
import { expect, it } from 'vitest'
import { defineService } from '../../src/index.ts'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'
import { resolveService } from '../../src/service/definition/resolve-service.ts'

const BASE = { name: 'shop', entry: import.meta.filename, feeds: [{ name: 'orders' }] }
const resolve = (fields: Partial<ServiceDefinition>) => resolveService({ ...BASE, ...fields })

it.each([{}, { check: () => true }])('`strict` means the same as empty `sinks` and `conditions`', more => {
  expect(resolve({ ...more, strict: true })).toEqual(resolve({ ...more, sinks: {}, conditions: {} }))
})

it.each([
  [{}, false, 'guessed', 'warning', 'warning'],
  [{ conditions: {} }, false, 'guessed', 'warning', 'warning'],
  [{ sinks: {} }, false, 'declared', 'failure', 'warning'],
  [{ strict: true }, true, 'declared', 'failure', 'failure'],
])('%j keeps its roles and severities', (fields, strict, roles, wrongState, wrongTime) => {
  expect(resolve(fields)).toMatchObject({ strict, roles, severities: { wrongState, wrongTime } })
})

it('a `check` replaces the default check only if the definition is not strict', () => {
  expect([false, true].map(strict => resolve({ strict, check: () => true }).defaultCheck)).toEqual([false, true])
})

it('a service that has only an API can be strict without the default check', () => {
  const api = { model: 'register', consistency: 'linearizable', operations: {} } as const
  expect(resolve({ feeds: [], api, strict: true })).toMatchObject({ strict: true, defaultCheck: false })
})

it.each<object>([{ strict: 'yes' }, { strict: false, sinks: {} }, { check() {}, limits: { deadLetters: 0 } }])(
  '%j is refused',
  fields => {
    expect(defineService({ ...BASE, strict: true }).name).toBe('shop')
    expect(() => defineService({ ...BASE, ...fields })).toThrow(expect.objectContaining({ code: 'config' }))
  },
)

it.each(['waitMs', 'crashes', 'lastingRefusals'])('a `command` takes limits on damage, but refuses %s', name => {
  const real = { name: 'shop', command: [process.execPath], feeds: BASE.feeds }
  expect(defineService({ ...real, limits: { deadLetters: 0, copies: 3 } }).name).toBe('shop')
  expect(() => defineService({ ...real, limits: { deadLetters: 0, [name]: 1 } })).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringContaining(`limits.${name}`) }),
  )
})
