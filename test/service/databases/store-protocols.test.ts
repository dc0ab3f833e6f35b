/** The parts of MongoDB's and MySQL's protocols that need no server. `npm run test:e2e -- stores` has the servers. */
import { describe, expect, it } from 'vitest'
import { InjectedErrors } from '../../../src/simulator/api/injected-errors.ts'
import { textOf } from '../../../src/service/databases/mongodb/commands.ts'
import { bson, type Document, fromUser, plain } from '../../../src/service/databases/mongodb/documents.ts'
import { decode, encode } from '../../../src/service/databases/mongodb/messages.ts'
import { makeRepeatable } from '../../../src/service/databases/mongodb/repeatable-commands.ts'
import { repeatableResponse } from '../../../src/service/databases/mongodb/repeatable-responses.ts'
import { followMongodb } from '../../../src/service/databases/mongodb/transcript.ts'
import { command, loginPayload, okPayload, OWN_LOGIN, packets } from '../../../src/service/databases/mysql/packets.ts'
import { repeatableSql, secondsOf, statementsOfScript } from '../../../src/service/databases/mysql/sql.ts'
import { followMysql } from '../../../src/service/databases/mysql/transcript.ts'
import type { BeginStatement } from '../../../src/service/databases/stores/engine.ts'
import { missedDocument } from '../../../src/init/records/documents.ts'
import { changed, valueAt } from '../../../src/init/records/shape.ts'
import { acceptAnyMongodbUrl } from '../../../src/service/hosting/node/modules/mongodb-options.ts'

function refuse(what: string): never {
  throw Object.assign(new Error('refused'), { what })
}

function recorder() {
  const seen: object[] = []
  const begin: BeginStatement = (text, place, _, session) => outcome => seen.push({ text, place, session, ...outcome })
  return { seen, begin }
}

it('keeps an injected error for a statement that the real server could fail so', () => {
  const errors = new InjectedErrors()
  errors.inject({ operation: 'store-write', error: 'conflict', once: true })
  expect(errors.take(['store-write'], '', 'conflict')).toBeUndefined()
  expect(errors.take(['store-write'], '')).toMatchObject({ error: 'conflict' })
})

describe('MongoDB', () => {
  const now = new Date(5_000)
  const pinned = (one: Document): Document => {
    makeRepeatable(one, { now, newId: () => 'new', newTimestamp: () => 'later', refuse })
    return one
  }
  const upsert = (q: Document, u: Document): unknown =>
    pinned({ update: 'a', updates: [{ q, u, upsert: true }] })['updates'][0].u

  it('gives an upsert the time of the trial, and an id unless its filter has one', () => {
    expect(upsert({ a: 1 }, { $currentDate: { at: true } })).toEqual({
      $set: { at: now },
      $setOnInsert: { _id: 'new' },
    })
    expect(upsert({ $and: [{ _id: { $eq: 1 } }] }, { $inc: { n: 1 } })).toEqual({ $inc: { n: 1 } })
    expect(upsert({ _id: { $ne: 1 } }, [{ $set: { at: '$$NOW' } }])).toEqual([
      { $set: { at: now } },
      { $set: { _id: { $ifNull: ['$_id', 'new'] } } },
    ])
  })

  it('orders groups, and refuses chance in a pipeline but not in data', () => {
    expect(pinned({ aggregate: 'a', pipeline: [{ $group: { _id: '$k' } }] })['pipeline'][1]).toEqual({
      $sort: { _id: 1 },
    })
    expect(() => pinned({ aggregate: 'a', pipeline: [{ $lookup: { pipeline: [{ $sample: {} }] } }] })).toThrow(
      expect.objectContaining({ what: '$sample' }),
    )
    expect(pinned({ insert: 'a', documents: [{ _id: '$$NOW' }] })['documents']).toEqual([{ _id: '$$NOW' }])
  })

  it('takes the times and ids of the server out of a response', () => {
    const failed = (id: string) =>
      repeatableResponse({ find: 'a' }, { ok: 0, code: 251, errmsg: `session ${id}`, operationTime: id })
    expect(failed(new (bson().UUID)().toString())).toEqual(failed(new (bson().UUID)().toString()))
  })

  it('follows a transaction over two connections', () => {
    const { seen, begin } = recorder()
    const session = { lsid: { id: new (bson().UUID)() }, txnNumber: 1, autocommit: false }
    for (const one of [{ insert: 'orders', documents: [{ id: 7 }] }, { commitTransaction: 1 }]) {
      const transcript = followMongodb(begin)
      const request = encode({ ...one, ...session })
      transcript.request(request)
      transcript.response(encode({ n: 1, ok: 1 }, decode(request)))
    }
    const { session: number } = seen[0] as { session: number }
    expect(number).toBeLessThan(0)
    expect(seen).toMatchObject([
      { place: 'collection orders', rows: 1, isOpen: true },
      { place: null, session: number, isOpen: false, result: expect.stringMatching(/^COMMIT/) },
    ])
  })

  it('learns the document that a command has missed', () => {
    const wanted = { _id: { $oid: 'aaaaaaaaaaaaaaaaf1000007' }, state: 'new', number: 1_000_007 }
    const filter = fromUser({ ...wanted, deletedAt: { $exists: false } })
    const changes = missedDocument(
      { sql: textOf({ update: 'orders', updates: [{ q: filter, u: { $set: { a: 1 } } }] }), rows: 0, error: undefined },
      1_000_007,
    )
    expect(Object.values(valueAt(changed(new Map(), changes), 'rows', 1_000_007) as object)).toEqual([wanted])
    expect(plain(filter)).toMatchObject({ _id: wanted._id.$oid })
  })

  it('lets any connection string reach the server', () => {
    const driver = { parseOptions: (url: string) => ({ url, credentials: {}, replicaSet: 'other', tls: true }) }
    acceptAnyMongodbUrl('/a/node_modules/mongodb/lib/connection_string.js', driver)
    expect(driver.parseOptions('mongodb+srv://a.b.c')).toEqual({
      url: 'mongodb://a.b.c',
      tls: false,
      loadBalanced: false,
    })
  })
})

describe('MySQL', () => {
  const rewritten = (sql: string) => repeatableSql(sql, { connectionId: 3, isMariadb: true, refuse })

  it('cuts a script into statements, but not a text or a routine', () => {
    const routine =
      'create trigger t before insert on a for each row begin if 1 then do case 1 when 1 then 2 end; end if; end'
    const script = `begin; select ';\\''; -- a;\n${routine};\nDELIMITER //\ndo 1; do 2//\nDELIMITER ;\ncommit;`
    expect(statementsOfScript(script).map(sql => sql.replace('-- a;', '').trim())).toEqual([
      'begin',
      "select ';\\''",
      routine,
      'do 1; do 2',
      'commit',
    ])
  })

  it('replaces calls of UUID, and gives their columns the names that were written', () => {
    const { sql, rename } = rewritten('select UUID()')
    expect(sql).toContain('rand()')
    expect(rename(sql.slice('select '.length))).toBe('UUID()')
    const others = "create table a (uuid text default 'uuid()', key uuid (uuid))"
    expect(rewritten(others).sql).toBe(others)
    expect(() => rewritten('select uuid_short()')).toThrow(expect.objectContaining({ what: 'UUID_SHORT' }))
  })

  it('takes waits out of the server', () => {
    expect(rewritten("select get_lock(concat('a', 'b'), 5)").sql).toBe("select get_lock(concat('a', 'b'),0*( 5))")
    expect(secondsOf('get_lock', "select get_lock(concat('a', 'b'), 5)")).toBe(5)
    expect(secondsOf('sleep', 'select sleep(1) from orders')).toBeNaN()
  })

  it('follows a prepared statement with its values', () => {
    const { seen, begin } = recorder()
    const transcript = followMysql(begin)
    const exchange = (request: Buffer, ...responses: Buffer[]): void => {
      transcript.request(packets([request], 0))
      for (const response of responses) transcript.response(packets([response], 1))
    }
    const bytes = (hex: string): Buffer => Buffer.from(hex.replaceAll(' ', ''), 'hex')
    const parameter = bytes('03646566 00 00 00 013f 00 0c 3f00 00000000 fd 8000 00 0000')
    exchange(loginPayload(OWN_LOGIN), command(10), okPayload(2))
    const prepared = bytes('00 01000000 0000 0200 00 0000')
    exchange(command(22, "insert into a values ('?', ?, ?)"), prepared, parameter, parameter, bytes('fe00000200'))
    exchange(bytes('17 01000000 00 01000000 00 01 0300 fd00 f9ffffff 026127'), bytes('00 01 00 0300 0000'))
    expect(seen).toMatchObject([{ text: "insert into a values ('?', -7, 'a''')", rows: 1, isOpen: true }])
  })
})
