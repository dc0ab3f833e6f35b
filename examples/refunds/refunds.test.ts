/** Whatever faults occur, each order holds its payments minus its refunds. */
import * as fc from 'fast-check'
import { defineService, type EntityStep, fromResponse } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import { expect, test } from 'vitest'

const open: EntityStep = { name: 'open', path: '/orders' }
const event = fc
  .record({ type: fc.constantFrom('pay', 'refund'), cents: fc.integer({ min: 1, max: 10_000 }) })
  .map((fields): EntityStep => ({
    topic: 'payments',
    value: id => ({ id, order: fromResponse('open', 'body.orderId'), ...fields }),
  }))

const refunds = defineService({
  name: 'refunds',
  entry: './main.ts',
  postgres: { migrations: './schema.sql' },
  feeds: [{ name: 'payments' }],
  entities: [{ name: 'order', steps: fc.array(event, { maxLength: 6 }).map(events => [open, ...events]) }],
  // The model below takes the place of the default check.
  defaultCheck: false,
  check({ log, sql }) {
    const model = new Map<unknown, number>()
    for (const { value } of Object.values(log).flat()) {
      const { type, order, cents } = JSON.parse(value!)
      const next = (model.get(order) ?? 0) + (type === 'pay' ? cents : -cents)
      if (next >= 0) model.set(order, next)
    }
    for (const row of sql('SELECT id, cents FROM orders'))
      expect(row).toEqual({ ...row, cents: model.get(row.id) ?? 0 })
  },
})

test('orders hold what was paid', { timeout: 600_000 }, () => runTrials({ workload: refunds }))
