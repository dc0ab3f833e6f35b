/** Tests the external key-value database: what a traced run says about a row is what the transaction did. */
import { expect, test } from 'vitest'
import { type DatabaseTransaction, ExternalDatabase } from '../../../workloads/clients/databases/external-database.ts'
import { FakeEnv } from '../../kafka/client/fake-env.ts'

function open() {
  const env = new FakeEnv()
  Object.assign(env, { isTraced: true })
  const database = new ExternalDatabase()
  const observe = (work: (tx: DatabaseTransaction) => unknown): unknown[] => {
    const before = env.observations.length
    let line = 0
    database.transaction(env, work, () => `bank.ts:${++line}`)
    env.run(20)
    return env.observations.slice(before)
  }
  return { env, database, observe }
}

test('a transaction tells the rows that it reads, except those that it then writes', () => {
  const { observe } = open()
  const first = observe(tx => {
    tx.get('other')
    tx.put('total', Number(tx.get('total') ?? 0) + 1)
    tx.get('total')
    tx.delete('missing')
  })
  expect(first).toEqual([
    {
      kind: 'database-read',
      rows: [{ key: 'other', value: null, source: 'bank.ts:1' }],
      statements: [],
      source: 'bank.ts:1',
    },
    {
      kind: 'database-written',
      rows: [{ key: 'total', previous: null, value: '1', source: 'bank.ts:3' }],
      source: 'bank.ts:3',
    },
  ])
  expect(observe(tx => tx.get('total'))).toMatchObject([
    { kind: 'database-read', rows: [{ key: 'total', value: '1' }] },
  ])
})

test('a transaction that throws has read, but not written', () => {
  const { database, observe } = open()
  const observed = observe(tx => {
    tx.put('total', tx.get('total') ?? 1)
    throw new Error('no')
  })
  expect(observed).toMatchObject([{ kind: 'database-read', rows: [{ key: 'total', value: null }] }])
  expect(database.rows.size).toBe(0)
})

test('nothing is observed without a trace', () => {
  const { env, observe } = open()
  Object.assign(env, { isTraced: false })
  expect(observe(tx => tx.put('total', tx.get('other')))).toEqual([])
})

test('a transaction that awaits something is over', async () => {
  const { env, database } = open()
  const work = async (tx: DatabaseTransaction): Promise<void> => {
    tx.put('a', 1)
    await Promise.resolve()
    tx.put('b', 1)
  }
  const done = database.transaction(env, work, () => null)
  env.run(20)
  await expect(done.result()).rejects.toThrow('The transaction is over')
  expect([...database.rows.keys()]).toEqual(['a'])
})
