/** Tests that traces tell what a service asked of PostgreSQL, and what it got. */
import { accessOf } from '../../../src/base/sql/classify.ts'
import { expect, it } from 'vitest'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { errorMessage, message, queryMessage } from '../../../src/service/databases/postgres/protocol.ts'
import { statementMessages } from '../../../src/service/databases/postgres/rows.ts'
import { ObservedStatements } from '../../../src/service/databases/observed-statements.ts'

const ENCRYPT = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47])
const START = Buffer.concat([Buffer.from([0, 0, 0, 17, 0, 3, 0, 0]), Buffer.from('user\0me\0\0')])
const READY = message('Z', Buffer.from('I'))
const IN_TRANSACTION = message('Z', Buffer.from('T'))

/** A result with one column of text. */
function rows(name: string, ...values: readonly string[]): Uint8Array {
  const column = Buffer.alloc(18)
  column.writeInt32BE(25, 6)
  const cells = values.map(value => {
    const head = Buffer.from([0, 1, 0, 0, 0, value.length])
    return message('D', Buffer.concat([head, Buffer.from(value)]))
  })
  return Buffer.concat([message('T', Buffer.from([0, 1]), name, column), ...cells])
}

it('observes statements with their values, results and errors', () => {
  const seen: Observation[] = []
  const env = { cause: -1, observe: (event: Observation) => seen.push(event) } as unknown as Env
  let count = 0
  const tap = new ObservedStatements(
    env,
    () => ({ source: 'billing.js:20' }),
    () => ++count,
  )
  let sent = 0
  const ask = (bytes: Uint8Array, ...answer: readonly Uint8Array[]): void => {
    // In two pieces, as a network may deliver them.
    tap.sends(bytes.subarray(0, 3), () => sent++)
    tap.sends(bytes.subarray(3), () => sent++)
    const all = Buffer.concat(answer)
    tap.received(all.subarray(0, 2))
    tap.received(all.subarray(2))
  }
  ask(ENCRYPT, Buffer.from('N'))
  ask(START, message('R', Buffer.alloc(4)), READY)
  ask(queryMessage('begin'), message('C', 'BEGIN'), IN_TRANSACTION)
  ask(
    statementMessages('select state from jobs where id = $1 and owner = $2', [1_000_017, "o'neill"]),
    Buffer.concat([message('1'), message('2'), rows('state', 'new')]),
    message('C', 'SELECT 1'),
    IN_TRANSACTION,
  )
  ask(queryMessage('update jobs set id = 1'), errorMessage('ERROR', '40001', 'could not serialize'), READY)
  expect(sent).toBe(10)
  expect(env.cause).toBe(-1)
  const source = 'billing.js:20'
  const queried = (id: number, sql: string) => ({
    kind: 'service-queried',
    id,
    connection: 1,
    sql,
    source,
    access: accessOf(sql),
  })
  const ended = (id: number, result: string, error: string | null, isOpen: boolean) => ({
    kind: 'service-query-ended',
    id,
    result,
    error,
    isOpen,
    source,
  })
  expect(seen).toEqual([
    queried(2, 'begin'),
    ended(2, 'BEGIN', null, true),
    queried(3, "select state from jobs where id = 1000017 and owner = 'o''neill'"),
    ended(3, 'SELECT 1 {"state":"new"}', null, true),
    queried(4, 'update jobs set id = 1'),
    ended(4, '', '40001 could not serialize', false),
  ])
})

it('reads binary values, and ends pipelined statements with their own Sync', () => {
  const seen: Observation[] = []
  const env = { cause: -1, observe: (event: Observation) => seen.push(event) } as unknown as Env
  let count = 0
  const tap = new ObservedStatements(
    env,
    () => ({ source: null }),
    () => ++count,
  )
  const hex = (text: string): Buffer => Buffer.from(text, 'hex')
  const select = (value: string): Uint8Array =>
    Buffer.concat([
      message('P', '', 'select $1', hex('0000')),
      message('B', '', '', hex(`000100010001${(value.length / 2).toString(16).padStart(8, '0')}${value}0000`)),
      message('E', '', hex('00000000')),
      message('S'),
    ])
  const values = {
    '000f4241': '1000001',
    '00000000000f4241': '1000001',
    '3ff8000000000000': '1.5',
    '00030001000000020064000109c4': '1000001.25',
    '017b7d': "'{}'",
    '000000010000000000000017000000010000000100000004000f4241': "'{1000001}'",
    '000f4241000040008000000000000001': "'000f4241-0000-4000-8000-000000000001'",
  }
  tap.sends(START, () => {})
  tap.received(READY)
  tap.sends(Buffer.concat(Object.keys(values).map(select)), () => {})
  expect(seen.splice(0)).toMatchObject(Object.values(values).map(text => ({ sql: `select ${text}` })))
  tap.received(Buffer.concat([message('C', 'SELECT 1'), READY]))
  expect(seen.splice(0)).toMatchObject([{ id: 2, result: 'SELECT 1' }])
  tap.received(Buffer.concat([errorMessage('ERROR', '40001', 'no'), READY]))
  expect(seen).toMatchObject([{ id: 3, error: '40001 no' }])
})
