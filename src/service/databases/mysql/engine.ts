/** Implements the store engine for MySQL, which lets simulated services use a real MySQL or MariaDB server. */
import type { StoreDefinition } from '../../definition/definition.ts'
import { ServerClock } from '../server-clock.ts'
import type { StoreEngine, StoreServer } from '../stores/engine.ts'
import type { FoundProgram } from '../stores/find-program.ts'
import { Databases, type Snapshot } from './databases.ts'
import { LockWaits } from './lock-waits.ts'
import { Mysqld } from './mysqld.ts'
import { sizeOf } from './packets.ts'
import type { SessionStatements } from './session-statements.ts'
import { MysqlSession } from './session.ts'
import { followMysql } from './transcript.ts'

function start(program: FoundProgram): StoreServer<StoreDefinition, Snapshot> {
  const mysqld = new Mysqld(program)
  const waits = new LockWaits(mysqld)
  const sessions = new Set<SessionStatements>()
  let databases: Databases
  const endSessions = (): void => {
    waits.cancelAll()
    for (const { connection } of sessions) connection.close()
    sessions.clear()
  }
  return {
    reset(_, snapshot, startMs) {
      endSessions()
      mysqld.holdPurge(false)
      databases = new Databases(mysqld, snapshot, startMs)
    },
    execute(script) {
      endSessions()
      databases.execute(script)
    },
    snapshot() {
      endSessions()
      return databases.snapshot()
    },
    seed: steps => databases.seed(steps),
    serve(machine) {
      endSessions()
      if (machine.isFirst) mysqld.holdPurge(true)
      const { env } = machine
      let draws = 0
      const draw = (): number => env.draw('mysql-rand', env.incarnation, ++draws)
      const process = { machine, clock: new ServerClock(env), mysqld, databases, waits, sessions, draw }
      machine.listen(sizeOf, client => new MysqlSession(process, client))
    },
    effects: () => databases.effects(),
    rows: () => databases.effects(true),
    skipGeneratedKeys: count => databases.skipGeneratedKeys(count),
    query: (sql, values) => databases.query(sql, values),
    stop: () => mysqld.real.remove(),
  }
}

export const MYSQL: StoreEngine<StoreDefinition, Snapshot> = {
  program: {
    names: ['mariadbd', 'mysqld'],
    install: 'apt install mariadb-server, or brew install mariadb',
    versionIn(output) {
      const version = /\b(?:mysqld|mariadbd)\S*\s+Ver (\d+\.\d+\.\d+)/.exec(output)?.[1]
      return version && `${output.includes('MariaDB') ? 'MariaDB' : 'MySQL'} ${version}`
    },
  },
  start,
  follow: followMysql,
}
