/** Tests which writes of a record a story takes for those that a finding is about. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { recordActivity } from '../../../reports/story/service/service-run.ts'
import { B, crash, delivered, ID, read, runOf, sql } from '../causes/cause-traces.ts'

const INSERT = `INSERT INTO bills VALUES (${ID})`
const STEPS = [...delivered, sql(INSERT, 'INSERT 0 1'), ...crash, read(0, B), sql(INSERT, 'INSERT 0 1', B)]

it.each([
  ['table bills', 2],
  // A trigger may have written this table.
  ['table audit', 2],
  ['file bills.csv', 0],
  ['GET https://bank/pay', 0],
])('a repeat in %s is blamed on %i statements', (place, expected) => {
  const finding = { anomaly: 'handled-twice', evidence: { id: ID, place, copies: 2 } } as unknown as Finding
  const record = { partition: 'orders-0', offset: 0 }
  const subject = { id: String(ID), name: `record ${ID}`, row: null, record }
  expect(recordActivity(subject, record, [], { ...runOf(STEPS), finding }).writes).toHaveLength(expected)
})
