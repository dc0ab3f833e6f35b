/** Whatever the payment service replies, each order ends either charged and paid, or voided and cancelled. */
import * as fc from 'fast-check'
import { defineService } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import { expect, test } from 'vitest'

const card = fc.constantFrom('prompt', 'late', 'twice', 'never')

const checkout = defineService({
  name: 'checkout',
  entry: './main.ts',
  services: { payments: { entry: './payments.ts', instances: 1 } },
  postgres: { migrations: './schema.sql' },
  feeds: [{ name: 'orders', value: id => fc.record({ order: fc.constant(id), card }) }],
  writes: [{ name: 'commands' }, { name: 'replies' }],
  // The check reads every record as JSON.
  conditions: { brokenRecords: false },
  // A fault can delay any reply beyond the deadline, so an order need not end as it does without faults.
  defaultCheck: false,
  check({ log, sql }) {
    const records = Object.values(log).flatMap(partition => partition.map(({ value }) => JSON.parse(value!)))
    const has = (type: string, order: number) => records.some(record => record.type === type && record.order === order)
    const outcome = (order: number) => (has('void', order) ? 'cancelled' : has('charged', order) ? 'paid' : 'undecided')
    const states = Object.fromEntries(sql('SELECT id, state FROM orders').map(row => [row.id, row.state]))
    expect(states).toEqual(Object.fromEntries(records.map(({ order }) => [order, outcome(order)])))
  },
})

test('no order is both paid and voided', { timeout: 600_000 }, () => runTrials({ workload: checkout }))
