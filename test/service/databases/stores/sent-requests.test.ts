/** A store runs the requests that a client has sent just before it closed, and gives each its own time. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { EPOCH_MS } from '../../../../src/base/time.ts'
import { encode } from '../../../../src/service/databases/mongodb/messages.ts'
import * as mysql from '../../../../src/service/databases/mysql/packets.ts'
import { ENGINES } from '../../../../src/service/databases/store-engines.ts'
import { findProgram } from '../../../../src/service/databases/stores/find-program.ts'
import { StoreMachine } from '../../../../src/service/databases/stores/store-machine.ts'
import { type StoreName, STORES } from '../../../../src/service/definition/stores.ts'
import { LONG } from '../../../long.ts'
import { trial } from '../../hosting/node/programs.ts'
import { newServiceState } from '../../records.ts'

const NUMBERS = Array.from({ length: 20 }, (_, index) => index)

async function sendAndClose(store: StoreName, requests: readonly Buffer[], migration?: string) {
  const engine = ENGINES[store]!
  const server = engine.start(findProgram(store, engine.program, undefined, '.'))
  onTestFinished(() => server.stop())
  server.reset({}, undefined, EPOCH_MS)
  if (migration !== undefined) server.execute(migration)
  const bytes = `Buffer.from('${Buffer.concat(requests).toString('hex')}', 'hex')`
  const client = `require('node:net').connect(${STORES[store].port}, 'store').resume().end(${bytes})`
  const { simulation, run } = trial({ client, store: '' })
  const machine = simulation.machine('store')
  machine.stop()
  machine.start(env =>
    server.serve(new StoreMachine({ store, env, runState: newServiceState(), isFirst: true, guarded: work => work() })),
  )
  await run(1)
  expect(simulation.crashes).toEqual([])
  return server
}

describe('requests that are sent at once, just before the close', LONG, () => {
  it('all run in Redis', async () => {
    const server = await sendAndClose(
      'redis',
      NUMBERS.map(() => Buffer.from('*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n')),
    )
    expect(server.query('GET', 'n')).toBe('20')
  })

  it('get different microseconds in MySQL', async () => {
    const insert = mysql.packets([mysql.command(mysql.COMMAND.query, 'insert into shop.stamps values (now(6))')], 0)
    const login = mysql.packets([mysql.loginPayload(mysql.OWN_LOGIN)], 1)
    const migration = 'create database shop; use shop; create table stamps (at datetime(6))'
    const server = await sendAndClose('mysql', [login, ...NUMBERS.map(() => insert)], migration)
    expect(server.query('select count(distinct at) as count from shop.stamps')).toEqual([{ count: 20 }])
  })

  it('get different timestamps in MongoDB', async () => {
    const u = { $currentDate: { at: { $type: 'timestamp' } } }
    const upserts = NUMBERS.map(_id =>
      encode({ update: 'stamps', updates: [{ q: { _id }, u, upsert: true }], $db: 'shop' }),
    )
    const documents = (await sendAndClose('mongodb', upserts)).query('shop.stamps') as { at: unknown }[]
    expect(new Set(documents.map(({ at }) => JSON.stringify(at))).size).toBe(20)
  })
})
