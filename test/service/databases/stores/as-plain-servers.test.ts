/** MongoDB and MySQL respond in a trial as plain servers do. */
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Cursors } from '../../../../src/service/databases/mongodb/cursors.ts'
import { bson, type Document, plain } from '../../../../src/service/databases/mongodb/documents.ts'
import { MONGODB } from '../../../../src/service/databases/mongodb/engine.ts'
import { Mongod } from '../../../../src/service/databases/mongodb/mongod.ts'
import { makeRepeatable } from '../../../../src/service/databases/mongodb/repeatable-commands.ts'
import { MYSQL } from '../../../../src/service/databases/mysql/engine.ts'
import { Mysqld } from '../../../../src/service/databases/mysql/mysqld.ts'
import { findProgram } from '../../../../src/service/databases/stores/find-program.ts'
import { LONG } from '../../../long.ts'

const replace = (k: number, u: Document) => ({ q: { k }, u, upsert: true })

describe('a replacement with upsert', LONG, () => {
  let mongod: Mongod
  let databases = 0
  beforeAll(() => {
    mongod = new Mongod(findProgram('mongodb', MONGODB.program, undefined, '.'))
    return () => mongod.real.remove()
  })

  /** Responses and change events, with ids that are numbered by their first appearance. */
  function outcome(commands: readonly Document[], isTrial: boolean): unknown {
    const $db = `d${++databases}`
    const lsid = mongod.newSession()
    const ids = [] as string[]
    let count = 0
    const newId = () => new (bson().ObjectId)(String(++count).padStart(24, 'f'))
    const pins = { now: new Date(0), newId, newTimestamp: expect.unreachable, refuse: expect.unreachable }
    mongod.call($db, { createIndexes: 'c', indexes: [{ name: 'k', key: { k: 1 }, unique: true }] })
    const { cursor } = mongod.call($db, { aggregate: 'c', pipeline: [{ $changeStream: {} }], cursor: {} })
    const responses = structuredClone(commands).map(given => {
      const command = { ...given, lsid, txnNumber: BigInt(given['txnNumber'] ?? 1), $db: given['$db'] ?? $db }
      if (isTrial) makeRepeatable(command, pins)
      const response = isTrial ? new Cursors(mongod).first(command, pins) : mongod.ask(command)
      const errors = response['writeErrors']?.map(({ index, code }: Document) => [index, code])
      return [
        errors,
        ...'ok n nModified upserted retriedStmtIds value lastErrorObject'.split(' ').map(key => response[key]),
      ]
    })
    mongod.waitForMajority()
    const { nextBatch } = mongod.call($db, { getMore: cursor.id, collection: 'c' })['cursor']
    const events = nextBatch.map(({ operationType, fullDocument }: Document) => ({ operationType, fullDocument }))
    expect(events).toContainEqual(expect.objectContaining({ operationType: 'replace' }))
    const text = JSON.stringify(plain({ responses, events })).replace(/[\da-f]{24}/g, id => {
      expect(id.startsWith('ffff')).toBe(isTrial)
      return String(ids.includes(id) ? ids.indexOf(id) : ids.push(id) - 1)
    })
    return JSON.parse(text)
  }

  // The server reports the result of a pipeline as `update` only if the change is smaller than the document.
  const [old, next] = [1, 2].map<Document>(version => ({ k: 1, version, text: 'x'.repeat(200) })) as [
    Document,
    Document,
  ]
  const updates = [replace(1, old), replace(1, next), replace(2, old), replace(3, { $set: { a: 1 } })]
  const bulk = { update: 'c', updates }
  const modify = { findAndModify: 'c', query: { k: 1 }, upsert: true, new: true }
  it.each(
    Object.entries<Document[]>({
      alone: [old, next, next].map((u, txnNumber) => ({ update: 'c', updates: [replace(1, u)], txnNumber })),
      'in an ordered bulk with an error': [bulk],
      'in an unordered bulk that is retried': [1, 2].map(() => ({ ...structuredClone(bulk), ordered: false })),
      'in findAndModify': [old, old, next].map(update => ({ ...modify, update, txnNumber: update['version'] })),
      'in a transaction': [
        { update: 'c', updates: updates.slice(0, 2), startTransaction: true, autocommit: false },
        { commitTransaction: 1, autocommit: false, $db: 'admin' },
      ],
    }),
  )('has the responses and change events of a plain server: %s', (_, commands) => {
    expect(outcome(commands, true)).toEqual(outcome(commands, false))
  })
})

it('MySQL knows time zones by their names', LONG, () => {
  const { control, real } = new Mysqld(findProgram('mysql', MYSQL.program, undefined, '.'))
  onTestFinished(() => real.remove())
  const timeOf = (sql: string) => control.rows(`select date_format(${sql}, '%H:%i') as time`)[0]!['time']
  expect(timeOf("convert_tz('2024-03-31 00:59:59', 'UTC', 'Europe/Berlin')")).toBe('01:59')
  expect(timeOf("convert_tz('2024-03-31 01:00:00', 'UTC', 'europe/berlin')")).toBe('03:00')
  expect(timeOf("convert_tz('2030-07-01 12:00:00', 'America/New_York', 'Asia/Kolkata')")).toBe('21:30')
  expect(timeOf("convert_tz('2024-01-01 12:00:00', 'UTC', 'No/Where')")).toBeNull()
  control.call(["set time_zone = 'Asia/Tokyo'"])
  expect(timeOf('from_unixtime(86400)')).toBe('09:00')
})
