/** Tests which checks reject damaged copies of a trial, and that a damage reaches nothing but these copies. */
import assert from 'node:assert/strict'
import { expect, it } from 'vitest'
import { ExternalDatabase } from '../../../workloads/clients/databases/external-database.ts'
import type { JudgedTrial, UserCheck } from '../../../workloads/user/scripts/finished-trial.ts'
import { ACCEPTED_DAMAGE, REJECTED_DAMAGE } from '../../../workloads/user/damage/test-check.ts'
import { runUserCheck } from '../../../workloads/user/scripts/user-check.ts'
import type { UserRecord } from '../../../workloads/user/user-record.ts'

const IDS = [1, 2, 3]
const orderOf = (id: number): string => JSON.stringify({ id, cents: 100 * id })

function finished() {
  const record = {
    hosts: {},
    topics: ['orders', 'dead-letters'],
    log: {
      'orders-0': IDS.map(id => ({ offset: id, id, value: orderOf(id), record: { value: Buffer.from(orderOf(id)) } })),
    },
    history: IDS.flatMap(id =>
      ['invoke', 'ok'].map((type, at) => ({
        index: 2 * id + at,
        time: id,
        process: 0,
        type,
        f: 'next',
        value: at ? id : null,
      })),
    ),
  } as unknown as UserRecord
  const database = new ExternalDatabase()
  for (const id of IDS) database.rows.set(`bills/${id}`, 1)
  const asked: unknown[] = []
  const bills = IDS.map(id => ({ id, cents: 100 * id }))
  function sql(statement: string, [id]: readonly unknown[] = []) {
    asked.push(statement)
    return statement === 'wrong bills' ? [] : bills.filter(bill => id === undefined || bill.id === id)
  }
  const databases = {
    sql,
    sqlite: [{ program: 'a', host: 'b', file: 'c', sql }],
    store: () => (asked.push('redis'), '3'),
  }
  const calls = IDS.map(id => ({ body: orderOf(id), status: 200 })) as never
  const requests = IDS.map(id => ({ id, response: { status: 201 } })) as never
  return { record, asked, bills, data: { database, sqlDatabase: undefined, databases, calls, requests } }
}

async function outcomeOf(check: UserCheck, more = {}, { record, data } = finished()) {
  const result = await runUserCheck({ name: 'a', check, ...more }, record, data, true)
  if ('error' in result) throw result.error
  expect(result.findings).toEqual([])
  return Object.keys(result.damageMarks ?? {})[0]
}

const orders = ({ log }: JudgedTrial) => log['orders-0']!.map(({ value }) => JSON.parse(value!))
const results = ({ history }: JudgedTrial) =>
  history.filter(({ type }) => type === 'ok').map(({ value }) => Number(value))

it.each<[string, UserCheck]>([
  ['that each order has a row', trial => orders(trial).every(({ id }) => trial.database.has(`bills/${id}`))],
  ['that no counter exceeds 1', ({ database }) => [...database.values()].every(times => Number(times) <= 1)],
  ['that no row is repeated', ({ sql }) => new Set(sql('bills').map(({ id }) => id)).size === sql('bills').length],
  ['that no amount is negative', ({ sqlite }) => sqlite[0]!.sql('bills').every(({ cents }) => Number(cents) >= 0)],
  ['each order with its own query', trial => orders(trial).every(({ id }) => trial.sql('bill', [id]).length > 0)],
  ['a limit in Redis', ({ redis }) => Number(redis('GET', 'total')) < 1_000],
  ['that results only grow', trial => results(trial).every((one, at, all) => at === 0 || one >= all[at - 1]!)],
  ['that no operation fails', ({ history }) => history.every(({ type }) => type !== 'fail')],
  ['that a topic stays empty', ({ log }) => log['dead-letters-0'] === undefined],
  ['the bytes of records', ({ log }) => log['orders-0']!.every(one => JSON.parse(`${one.record!.value}`).cents > 0)],
  ['the bodies of calls', ({ calls }) => calls.forEach(({ body }) => assert.ok(JSON.parse(body).cents > 0))],
  ['the responses', ({ requests }) => requests.every(({ response }) => response!.status < 500)],
])('a check of %s rejects a damage', async (_, check) => {
  expect(await outcomeOf(check)).toBe(REJECTED_DAMAGE)
})

it.each<[string, UserCheck]>([
  [
    'reads a misspelled partition',
    ({ log, database }) => (log['order-0'] ?? []).every(one => database.has(`${one.id}`)),
  ],
  ['compares a misspelled field', trial => orders(trial).every(({ cent }) => !(cent < 0))],
  ['only stumbles over a missing row', ({ sql }) => void sql('bills')[0]!['cents']],
  ['forgets to assert', trial => void (results(trial).length === 3)],
])('a check that %s accepts every damage', async (_, check) => {
  expect(await outcomeOf(check)).toBe(ACCEPTED_DAMAGE)
  expect(await outcomeOf(check, { narrowCheck: true })).toBeUndefined()
})

it('does not count a finding that the definition allows', async () => {
  const check: UserCheck = ({ database }) =>
    database.size === 3 ? [] : [{ anomaly: 'lost', title: 'A bill is lost.' }]
  expect([await outcomeOf(check), await outcomeOf(check, { allowed: ['lost'] })]).toEqual([
    REJECTED_DAMAGE,
    ACCEPTED_DAMAGE,
  ])
})

it.each<[string, UserCheck]>([
  ['nothing of the trial', () => true],
  ['a query without rows', trial => orders(trial) && trial.sql('wrong bills').length === 0],
])('says nothing about a check that reads %s', async (_, check) => {
  expect(await outcomeOf(check)).toBeUndefined()
})

it('asks no database again, and leaves the record and the rows as they were', async () => {
  const tested = finished()
  let calls = 0
  const check: UserCheck = trial => {
    for (const { id } of orders(trial)) trial.sql('bill', [id])
    trial.redis('INCR', 'total')
    const rows = trial.database as Map<string, unknown>
    const all = trial.sql('bills')
    if (calls++ === 0) return
    rows.clear()
    for (const one of [...all, ...trial.history, ...trial.calls]) Object.assign(one, { id: 0, f: '', body: '' })
  }
  expect(await outcomeOf(check, {}, tested)).toBe(ACCEPTED_DAMAGE)
  expect(calls).toBeGreaterThan(20)
  expect(tested.asked).toEqual(['bill', 'bill', 'bill', 'redis', 'bills'])
  const stateOf = ({ record, bills, data }: typeof tested) => [record, bills, data.database.rows, data.calls]
  expect(stateOf(tested)).toEqual(stateOf(finished()))
})

it("refuses a topic's name in `log`, also of a topic without records", async () => {
  for (const topic of ['orders', 'dead-letters'])
    await expect(outcomeOf(({ log }) => (log[topic] ?? []).length === 0)).rejects.toMatchObject({
      code: 'config',
      message: expect.stringContaining(`reads the topic '${topic}' in \`log\`, whose keys are partitions`),
      hint: expect.stringContaining(`log['${topic}-0']`),
    })
})
