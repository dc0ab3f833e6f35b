/** Whatever faults occur, each reading is in the total of its minute, unless that minute had closed. */
import * as fc from 'fast-check'
import { defineService, type EntityStep } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import { expect, test } from 'vitest'

// The times come in any order, so some readings are within the grace period, and others are late.
const reading = fc
  .record({ second: fc.nat(240), units: fc.integer({ min: 1, max: 100 }) })
  .map((fields): EntityStep => ({ topic: 'readings', value: id => ({ id, ...fields }) }))

const meters = defineService({
  name: 'meters',
  entry: './main.ts',
  postgres: { migrations: './schema.sql' },
  feeds: [{ name: 'readings' }],
  entities: [{ name: 'meter', steps: fc.array(reading, { minLength: 1, maxLength: 8 }) }],
  // The model below takes the place of the default check.
  defaultCheck: false,
  check({ log, sql }) {
    const newest: Record<string, number> = {}
    const totals: Record<string, number> = {}
    const late: Record<number, boolean> = {}
    for (const { key, value } of Object.values(log).flat()) {
      const { id, second, units } = JSON.parse(value!)
      if (id in late) continue
      const minute = Math.floor(second / 60)
      newest[key!] = Math.max(second, newest[key!] ?? 0)
      late[id] = newest[key!]! >= minute * 60 + 90
      const window = `${key}, minute ${minute}`
      if (!late[id]) totals[window] = (totals[window] ?? 0) + units
    }
    const stored = sql('SELECT * FROM totals').map(row => [`${row.meter}, minute ${row.minute}`, row.units])
    expect(Object.fromEntries(stored)).toEqual(totals)
    expect(Object.fromEntries(sql('SELECT * FROM readings').map(row => [row.id, row.late]))).toEqual(late)
  },
})

test('a closed minute keeps its total', { timeout: 600_000 }, () => runTrials({ workload: meters }))
