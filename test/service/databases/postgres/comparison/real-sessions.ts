/** Runs schedules on a private copy of the installed PostgreSQL. It learns from the server when a statement waits. */
import type { EventEmitter } from 'node:events'
import { createRequire } from 'node:module'
import { setImmediate } from 'node:timers/promises'
import { ControlConnection } from '../../../../../src/service/databases/postgres/real/connection.ts'
import { findPostgres } from '../../../../../src/service/databases/postgres/real/installation.ts'
import { Postmaster } from '../../../../../src/service/databases/postgres/real/postmaster.ts'
import { type Schedule, SCHEMA } from './schedules.ts'

interface Client extends EventEmitter {
  readonly processID: number
  connect(): Promise<void>
  query(sql: string): Promise<unknown>
  end(): Promise<void>
}

interface Session {
  readonly client: Client
  readonly status: string
  readonly isBusy: boolean
}

export const DRIVER = '../../../programs/postgres-schedule.cjs'
const require = createRequire(import.meta.url)
const pg = require('pg') as { Client: new (options: object) => Client }
const { runSchedule } = require(DRIVER) as { runSchedule(server: object, schedule: Schedule): Promise<string[]> }

/** With these, a session reports that it waits once it has looked for a deadlock, and again when it has the lock. */
const OPTIONS = '-c deadlock_timeout=2ms -c log_lock_waits=on -c client_min_messages=log -c timezone=UTC'

export class RealSessions {
  private readonly postmaster = new Postmaster(findPostgres('postgres', '.'))
  private readonly control: ControlConnection
  private readonly clients = new Set<Client>()
  private readonly waiting = new Set<Client>()
  /** The clients whose statement has got a lock or has failed after a wait, since the last step. */
  private readonly resumed = new Set<Client>()
  private reports = 0

  constructor() {
    this.postmaster.startEmpty()
    this.control = new ControlConnection(this.postmaster.real, 'postgres')
  }

  /** Ends early at a step that lets two waiting statements go on, because these race on a real server. */
  async run(schedule: Schedule): Promise<{ readonly lines: string[]; readonly hasRace: boolean }> {
    this.control.execute(`drop schema public cascade; create schema public; ${SCHEMA}`)
    // Other connections matter only to the processes of the simulation.
    const lines = await runSchedule(this, { ...schedule, others: 0 })
    this.control.execute(`select pg_terminate_backend(pid) from pg_stat_activity where usename = 'postgres'`)
    for (const client of this.clients) await this.end(client)
    return { lines, hasRace: lines.length < schedule.first.length + schedule.steps.length }
  }

  async connect(): Promise<Client> {
    const client = new pg.Client({
      host: this.postmaster.real.folder,
      port: 5432,
      user: 'postgres',
      database: 'postgres',
      ssl: false,
      options: OPTIONS,
    })
    client.on('error', () => {})
    client.on('notice', ({ message }: Error) => {
      if (!/^process \d+ /.test(message)) return
      this.reports++
      if (message.includes('still waiting')) this.waiting.add(client)
      else if (this.waiting.delete(client)) this.resumed.add(client)
    })
    await client.connect()
    this.clients.add(client)
    return client
  }

  crowd(): void {}

  async end(client: Client): Promise<void> {
    await client.end()
    this.clients.delete(client)
    this.waiting.delete(client)
    this.postmaster.real.poll(
      () => !this.holds(`exists (select from pg_stat_activity where pid = ${client.processID})`),
    )
  }

  async settle(sessions: readonly Session[], sender: Session): Promise<'race' | undefined> {
    while (!(await this.isSettled(sessions))) await new Promise(resolve => setTimeout(resolve, 1))
    // A process sends its notifications before it answers the next request.
    for (const { client, isBusy, status } of sessions) if (!isBusy && status === 'I') await client.query('')
    this.resumed.delete(sender.client)
    const count = this.resumed.size
    this.resumed.clear()
    return count > 1 ? 'race' : undefined
  }

  stop(): void {
    this.postmaster.real.remove()
  }

  private async isSettled(sessions: readonly Session[]): Promise<boolean> {
    const busy = sessions.filter(({ isBusy }) => isBusy).map(({ client }) => client)
    const { reports } = this
    const isBlocked = ({ processID }: Client): boolean =>
      this.holds(`array_remove(pg_blocking_pids(${processID}), pg_backend_pid()) <> '{}'`)
    if (!busy.every(client => this.waiting.has(client)) || !busy.every(isBlocked)) return false
    // A statement may have got one lock and wait for the next. Its report is then in the socket.
    await setImmediate()
    await setImmediate()
    return reports === this.reports
  }

  private holds(condition: string): boolean {
    return this.control.query(`select ${condition} as holds`)[0]!['holds'] === true
  }
}
