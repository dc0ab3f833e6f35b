/** Tests how long a trial waits for late work. */
import { expect, it } from 'vitest'
import { message, queryMessage } from '../../../../src/service/databases/postgres/protocol.ts'
import { SentWrites } from '../../../../src/service/databases/postgres/sent-writes.ts'
import { LateWork, type LateWorkOptions } from '../../../../src/service/hosting/traffic/late-work.ts'

const ID = 1_000_001

/** @param work what happens in each second; true: something is written. @returns the second in which the wait ends */
function endOf(work: (late: LateWork, second: number) => unknown, options: Partial<LateWorkOptions> = {}): number {
  let second = 0
  let workedAt = 0
  const late = new LateWork(() => second * 1e6, { waitsLong: false, expectsRecords: false, ...options })
  late.fetched([ID])
  for (; second < 1_000; second++) {
    if (work(late, second) === true) workedAt = second * 1e6
    if (late.isOver(workedAt)) break
  }
  return second
}

const sends = (late: LateWork, sql: string): void =>
  late.followStatements(undefined, new SentWrites()).sends(queryMessage(sql), () => {})
const inserts = (late: LateWork): void => sends(late, `INSERT INTO outbox VALUES (${ID})`)

it('is short when each record has been written somewhere', () => {
  expect(endOf(inserts)).toBe(8)
  expect(endOf((late, second) => second === 20 && late.left('POST /mail', [ID]))).toBe(28)
})

it('is long for a record that was only looked up, or still has to reach a topic, and on request', () => {
  expect(endOf(late => sends(late, `SELECT * FROM seen WHERE id = ${ID}`))).toBe(65)
  expect(endOf(inserts, { expectsRecords: true })).toBe(65)
  expect(endOf(inserts, { waitsLong: true })).toBe(65)
})

it('is long once a timer has written a result, on request', () => {
  const retries = (late: LateWork, second: number) => second === 21 && late.left('POST /mail', [ID])
  expect([endOf(retries), endOf(retries, { waitsForTimers: true })]).toEqual([29, 65])
  expect(endOf(inserts, { waitsForTimers: true })).toBe(8)
})

it('ends although a heartbeat goes on, also one with the same id or with numbers that look like ids', () => {
  const beats = (late: LateWork, second: number): boolean => {
    late.left('POST /alive', [ID, ID + second])
    return true
  }
  expect(endOf(beats, { waitsLong: true })).toBe(130)
})

it('takes the values of a prepared write for progress, and those of a locking read for none', () => {
  const binds = (name: string) => (late: LateWork) => {
    const tap = late.followStatements(undefined, new SentWrites())
    const bytes = Buffer.concat([
      Buffer.of(0, 0, 0, 9, 0, 3, 0, 0, 0),
      message('P', 'write', 'insert into bills values ($1)'),
      message('P', 'read', 'select * from bills where id = $1 for update'),
      message('B', '', name, String(ID)),
    ])
    for (const byte of bytes) tap.sends(Buffer.of(byte), () => {})
  }
  expect([endOf(binds('write')), endOf(binds('read'))]).toEqual([8, 65])
})

it('waits for a slow worker that moves records to another table, but not for endless updates', () => {
  const committed: { table: string; ids: Set<number>; time: number }[] = []
  const work = (_: LateWork, second: number): boolean =>
    committed.push({ table: second === 100 ? 'thumbnails' : 'jobs', ids: new Set([ID]), time: second * 1e6 }) > 0
  expect(endOf(work, { waitsLong: true, rows: { committed } })).toBe(230)
})
