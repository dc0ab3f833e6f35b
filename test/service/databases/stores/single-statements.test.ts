/** A write outside a transaction takes time to commit in MySQL, as it does on a real server. */
import { beforeAll, describe, expect, it } from 'vitest'
import { EPOCH_MS } from '../../../../src/base/time.ts'
import { MYSQL } from '../../../../src/service/databases/mysql/engine.ts'
import * as mysql from '../../../../src/service/databases/mysql/packets.ts'
import { findProgram } from '../../../../src/service/databases/stores/find-program.ts'
import { StoreMachine } from '../../../../src/service/databases/stores/store-machine.ts'
import { denialNotes } from '../../../../src/service/verdict/observation/notes.ts'
import { noteTexts } from '../../../../src/trial/users/notes.ts'
import { LONG } from '../../../long.ts'
import { trial } from '../../hosting/node/programs.ts'
import { newServiceState, serviceRecordOf } from '../../records.ts'

const repeated = (times: number, ...statements: string[]) => Array.from({ length: times }, () => statements).flat()

/** A program that sends all statements at once, and prints the bytes of the responses. */
function sessionOf(statements: readonly string[]): string {
  const login = mysql.packets([mysql.loginPayload(mysql.OWN_LOGIN)], 1)
  const queries = ['use shop', ...statements].map(sql => mysql.packets([mysql.command(mysql.COMMAND.query, sql)], 0))
  return `require('node:net').connect(3306, 'store').on('data', bytes => print(bytes.toString('hex')))
    .write(Buffer.from('${Buffer.concat([login, ...queries]).toString('hex')}', 'hex'));`
}

describe('a single statement in MySQL', LONG, () => {
  let server: ReturnType<typeof MYSQL.start>
  beforeAll(() => {
    server = MYSQL.start(findProgram('mysql', MYSQL.program, undefined, '.'))
    return () => server.stop()
  })

  async function runSessions(...sessions: readonly string[][]) {
    server.reset({}, undefined, EPOCH_MS)
    server.execute(`create database shop; use shop;
      create table outbox (id int auto_increment primary key, n int);
      create table notes (id int auto_increment primary key, value int)`)
    const { simulation, run, lines } = trial({ client: sessions.map(sessionOf).join('\n'), store: '' })
    const machine = simulation.machine('store')
    const runState = newServiceState()
    machine.stop()
    machine.start(env =>
      server.serve(new StoreMachine({ store: 'mysql', env, runState, isFirst: true, guarded: work => work() })),
    )
    await run(1)
    expect(simulation.crashes).toEqual([])
    const notes = server.query('select value from shop.notes order by id') as { value: number }[]
    return { notes: notes.map(({ value }) => value), responses: lines['client']!.join(''), runState }
  }

  it('becomes visible out of the order of ids, so that a relay with `id > last` skips rows', async () => {
    const writer = repeated(25, 'insert into outbox (n) values (1)')
    const poll =
      'select @relayed + count(*), coalesce(max(id), @last) into @relayed, @last from outbox where id > @last'
    const { notes } = await runSessions(writer, writer, writer, writer, [
      'set @relayed = 0, @last = 0',
      ...repeated(60, poll, 'do sleep(0.0005)'),
      'do sleep(0.5)',
      poll,
      'insert into notes (value) values ((select count(*) from outbox)), (@relayed)',
    ])
    const [written, relayed] = notes
    expect(written).toBe(100)
    expect(relayed).toBeLessThan(100)
  })

  it('keeps its locks until it has committed, and loses no update', async () => {
    const writer = repeated(10, 'insert into notes values (1, 1) on duplicate key update value = value + 1')
    expect((await runSessions(writer, writer, writer)).notes).toEqual([30])
  })

  it('meets no deadlock if all take their rows in one order', async () => {
    const addToNine = 'update notes set value = value + 1 where id = 9'
    const addToBoth = 'insert into notes values (5, 1), (9, 1) on duplicate key update value = value + 1'
    const { notes } = await runSessions(
      ['insert into notes values (9, 0)', 'begin', addToNine, 'do sleep(0.2)', 'commit'],
      ['do sleep(0.05)', addToNine],
      ['do sleep(0.07)', addToBoth],
      ['do sleep(0.09)', addToBoth],
    )
    expect(notes).toEqual([2, 4])
  })

  it("gets an ordinary error for the server's state, after which a library such as Flyway goes on", async () => {
    const probes = ['select * from performance_schema.global_variables', 'show master status']
    const { notes, responses, runState } = await runSessions([...probes, 'insert into notes (value) values (7)'])
    const denied = mysql.errorPayload(1227, '42000', 'Access denied').toString('hex')
    expect([responses.split(denied).length - 1, notes]).toEqual([probes.length, [7]])
    expect(noteTexts(denialNotes(serviceRecordOf(runState)))).toEqual([
      expect.stringContaining('denied a statement with PERFORMANCE_SCHEMA (error 1227)'),
      expect.stringContaining('denied a statement with SHOW MASTER (error 1227)'),
    ])
  })

  it('leaves its session as a real server does', async () => {
    const { notes, responses } = await runSessions([
      'lock tables outbox write',
      'insert into outbox (n) values (1), (2), (3)',
      'select row_count(), last_insert_id() into @inserted, @id',
      'insert into notes (value) values (-1)',
      'unlock tables',
      'insert into outbox (id) values (1)',
      'set @autocommit = @@autocommit',
      'begin',
      'delete from outbox where n < 3',
      'select row_count() into @deleted',
      'commit',
      'insert into notes (value) values (@inserted), (@id), (@autocommit), (@deleted)',
    ])
    // The note -1 is refused, since its table is not among the locked ones.
    expect(notes).toEqual([3, 1, 1, 2])
    const threeRowsFromIdOneInAutocommit = '0003010200'
    expect(responses).toContain(threeRowsFromIdOneInAutocommit)
  })
})
