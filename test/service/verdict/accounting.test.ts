/** Tests what a result says about the conditions of its run, and about a run with little to check. */
import { expect, it } from 'vitest'
import { LONGEST_PAUSE_MS } from '../../../src/config/conditions.ts'
import { appliedConditions } from '../../../src/service/verdict/accounting/applied-conditions.ts'
import { whyNothingChecked } from '../../../src/service/verdict/accounting/unknown-reasons.ts'
import { checkedRunOf } from '../../../src/service/verdict/ids/id-findings.ts'
import { withoutFaults } from '../../../src/service/verdict/observation/notes.ts'
import { attemptsIn } from '../../../src/service/verdict/progress/recovery.ts'
import { newServiceState, serviceRecordOf } from '../records.ts'
import { type Handler, idOf, upTo, verdictOf } from './model-service.ts'

const recordUnder = (conditions: object) => serviceRecordOf(newServiceState(), { facts: { conditions } })
const bills: Handler = ({ id }, world) => world.put('bills', { key: id })

it.each([
  [LONGEST_PAUSE_MS, {}],
  [LONGEST_PAUSE_MS + 1, { reducedConditions: { idleTime: LONGEST_PAUSE_MS } }],
])('an idle time of %i ms is reported as %j', (idleTime, applied) => {
  expect(appliedConditions(recordUnder({ idleTime }))).toEqual(applied)
})

it.each([
  [9, {}],
  [10, { writesBatches: true }],
])('a write with %i ids of a backlog is reported as %j', (count, applied) => {
  const writes = [{ sink: 'topic bills', ids: new Set(upTo(count).map(idOf)), hasChanged: true, time: 0 }]
  expect(appliedConditions({ ...recordUnder({ backlog: 100 }), writes })).toEqual(applied)
})

it('no record has waited in a run in which no service has started', () => {
  expect(withoutFaults(recordUnder({}), Infinity, { waitMs: 1 })).toEqual({ notes: [], findings: [] })
})

it('a trial without checked records has checked something only if it has calls of an API', async () => {
  const { compared } = await verdictOf({ handle: bills, step: () => ({ checks: 'none' }) }, upTo(2))
  const whyWith = (calls: readonly never[]) =>
    whyNothingChecked(
      checkedRunOf(compared.definition, { ...compared.run, calls }, compared.comparison),
      undefined,
      true,
    )
  expect([whyWith([]), whyWith([{} as never])]).toEqual([expect.stringContaining('did not have to process'), undefined])
})

it('a dead letter counts as a refusal when recovery is checked', async () => {
  const handle: Handler = (record, world) => (record.fault ? world.send('dlq', record.id) : bills(record, world))
  const sinks = { 'topic dlq': { role: 'dead-letter' } } as const
  const { compared, baseline } = await verdictOf({ handle, sinks }, [0, [1, 'refused']])
  expect(attemptsIn(compared.definition, compared.run, baseline)).toMatchObject([
    { isAccepted: true },
    { isAccepted: false, refusal: 'a dead letter in topic dlq' },
  ])
})
