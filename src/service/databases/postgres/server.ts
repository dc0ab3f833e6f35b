/**
 * The database as a process of the simulation, on port 5432 of its machine. What was committed outlives the process.
 * All else ends with it: sessions, open transactions and locks.
 */
import type { Task } from '../../../base/task.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { Env, Timer } from '../../../env/env.ts'
import type { PostgresDatabase } from './database.ts'
import type { PostgresProcess } from './process.ts'
import { errorFields, message, queryMessage, splitMessages, textsOf } from './protocol.ts'
import { ServerOutside } from './server-outside.ts'
import { Session } from './session.ts'
import type { Signal, Statements } from './statements.ts'
import type { Unit } from './units.ts'

export const POSTGRES_PORT = 5432

/** Statements outside of a transaction that only read. */
const ONLY_READS =
  /^\s*(?:select|show|set|reset|begin|start|rollback|abort|listen|unlisten|discard|explain|values|table)\b/i
const COMMITS = /^\s*(?:commit|end)\b/i
/** From when a commit is durable until the client is told. */
const TELL_US = { least: 50, range: 500 }
/** tcp_keepalives_idle, as operators set it: the locks of a client without power are free soon. */
const IDLE_US = 10_000_000
const LONGEST_WAIT_US = 30_000_000
const LOG = 'postgres/wal'
const NOTIFIES = /notify/i
/** What the database answers to a statement that has changed rows. */
const HAS_CHANGED = /^(?:INSERT 0|UPDATE|DELETE|MERGE|COPY) [1-9]/

interface Running {
  readonly session: Session
  readonly unit: Unit
  readonly isCommit: boolean
}

export class PostgresServer {
  private readonly env: Env
  private readonly changed: () => void
  private readonly database: PostgresDatabase
  private readonly sessions = new Set<Session>()
  private readonly outsides: ReadonlyMap<PostgresProcess, ServerOutside>
  /** The unit that each process runs. */
  private readonly running = new Map<PostgresProcess, Running>()
  private readonly greeting: Uint8Array
  private watch: Timer | undefined = undefined
  private opened = 0
  private told = 0

  /** `isFirst`: nothing has used the database since its reset. `changed` is called when a client has changed rows. */
  constructor(env: Env, database: PostgresDatabase, isFirst: boolean, changed: () => void = () => {}) {
    this.env = env
    this.changed = changed
    this.database = database
    const { statements, forClients } = database
    this.outsides = new Map(
      forClients.map((process, index) => [process, new ServerOutside(env, index, () => this.signal(process, 'alarm'))]),
    )
    if (!isFirst) {
      statements.endWaiting(process => this.outsides.get(process)!)
      for (const process of forClients) {
        // The alarm for which it had asked has ended with the server, and it would ask for no other.
        statements.alarmLater(process)
        this.clean(process)
      }
    }
    this.greeting = forClients[0]!.greet()
    env.network.listen(POSTGRES_PORT, connection => {
      connection.keepAlive?.(IDLE_US)
      this.sessions.add(new Session(++this.opened, this, connection))
    })
  }

  private get statements(): Statements {
    return this.database.statements
  }

  /** Lets a client in. Its number stands for a process id, with which it can cancel statements. */
  greet(session: Session): void {
    const id = Buffer.alloc(8)
    id.writeInt32BE(session.id)
    const { messages } = splitMessages(this.greeting)
    session.send(Buffer.concat(messages.map(({ type, bytes }) => (type === 'K' ? message('K', id) : bytes))))
  }

  closed(session: Session): void {
    // As in PostgreSQL, a statement that waits for a lock does not notice that its client has gone.
    if (!session.isBusy) this.end(session)
  }

  /** Begins all work for which there is a process. */
  work(): void {
    for (const session of this.sessions) {
      if (!session.hasWork) continue
      if (!this.provide(session)) {
        this.watch ??= this.env.timer(LONGEST_WAIT_US, () => this.refuseStandstill())
        continue
      }
      session.isBusy = true
      const unit = session.next()
      if (this.isCommit(session, unit)) this.env.spawn('commit', this.commit(session, unit))
      else this.begin(session, unit)
    }
  }

  /** Sessions that keep their process permanently, as with LISTEN, can leave none for the others. */
  private refuseStandstill(): void {
    this.watch = undefined
    const sessions = [...this.sessions]
    const keepers = sessions.filter(one => one.isBound && !one.isBusy && !one.isInTransaction)
    const { length } = this.database.forClients
    if (keepers.length < length || !sessions.some(one => one.hasWork && one.process === undefined)) return
    throw new TrialError(
      'config',
      `${length} sessions keep PostgreSQL for themselves, and no other can work`,
      'LISTEN, advisory locks and temporary tables need a session of their own; use fewer of them, or fewer workers',
    )
  }

  /** A client asks for the end of a statement of another session. */
  cancel(id: number): void {
    const session = [...this.sessions].find(one => one.id === id)
    if (session?.process !== undefined) this.signal(session.process, 'cancel')
  }

  private isCommit({ status, hasEffects }: Session, { statements }: Unit): boolean {
    if (status === 'I') return statements.some(sql => !ONLY_READS.test(sql))
    return (hasEffects || statements.length > 1) && statements.some(sql => COMMITS.test(sql))
  }

  /** The log reaches the disk before the commit counts. A crash before that undoes it. */
  private *commit(session: Session, unit: Unit): Task<void> {
    const { env } = this
    const client = session.connection.peer
    env.observe({ kind: 'database-commit', phase: 'begun', client })
    const log = env.disk.open(LOG)
    log.write(0, new Uint8Array(8))
    yield* log.fsync()
    this.begin(session, unit, true)
  }

  private begin(session: Session, unit: Unit, isCommit = false): void {
    const process = session.process!
    const mayWait = [...this.sessions].some(
      other =>
        other !== session && (other.isInTransaction || other.isBound || this.statements.isWaiting(other.process)),
    )
    this.running.set(process, { session, unit, isCommit })
    const bytes = Buffer.concat([...session.missing, unit.bytes])
    this.settle(process, this.statements.begin(process, bytes, this.outsides.get(process)!, mayWait))
  }

  /** `answer` undefined: the unit waits for a lock. */
  private settle(process: PostgresProcess, answers: Uint8Array | undefined): void {
    if (answers !== undefined) {
      const { session, unit, isCommit } = this.running.get(process)!
      const answer = withoutUnits(answers, session.missing.length)
      session.missing = []
      this.running.delete(process)
      session.note(unit, answer)
      this.observe(session, unit, answer)
      if (isCommit && !session.isInTransaction && hasCommitted(answer))
        this.env.observe({ kind: 'database-commit', phase: 'durable', client: session.connection.peer })
      const outside = this.outsides.get(process)!
      this.database.nowMs = outside.latest
      const slept = outside.takeSleep()
      const delay = slept + TELL_US.least + (this.env.draw('postgres-tell', ++this.told) % TELL_US.range)
      this.env.timer(delay, () => this.finish(session, unit, answer))
    }
    this.wakeNext()
  }

  /** Continues a statement that waited for a lock, if the lock has become free. */
  private wakeNext(): void {
    const process = this.database.forClients.find(one => this.statements.isWoken(one))
    if (process !== undefined) this.settle(process, this.statements.resume(process, this.outsides.get(process)!))
  }

  private finish(session: Session, unit: Unit, answer: Uint8Array): void {
    session.isBusy = false
    // The client knows already that it may send rows.
    const { messages } = splitMessages(answer)
    session.send(Buffer.concat(messages.flatMap(one => (one.type === 'G' ? [] : [one.bytes]))))
    if (messages.some(one => one.type === 'C' && HAS_CHANGED.test(textsOf(one.bytes, 5)[0]!))) this.changed()
    if (session.isClosed) this.end(session)
    else if (session.isLeaving) session.close()
    // A session that listens may have missed something while it was busy.
    const mayNotify = session.isListening || unit.statements.some(sql => !ONLY_READS.test(sql) || NOTIFIES.test(sql))
    if (!session.isInTransaction && mayNotify) this.notifyListeners()
    this.work()
  }

  private signal(process: PostgresProcess, signal: Signal): void {
    if (this.statements.isWaiting(process))
      this.settle(process, this.statements.resume(process, this.outsides.get(process)!, signal))
    else if (signal === 'alarm') this.statements.alarmLater(process)
  }

  /** Sends what others have notified. PostgreSQL knows which sessions listen. */
  private notifyListeners(): void {
    for (const session of this.sessions) {
      const { process } = session
      if (!session.isListening || session.isBusy || session.isInTransaction || process === undefined) continue
      this.statements.tell(process)
      const { messages } = splitMessages(this.run(process, message('S')))
      session.send(Buffer.concat(messages.flatMap(({ type, bytes }) => (type === 'A' ? [bytes] : []))))
    }
  }

  /** Gives the session a process: a free one, or that of a session which needs none now. */
  private provide(session: Session): boolean {
    if (session.process !== undefined) return true
    const { forClients } = this.database
    const taken = new Map([...this.sessions].map(one => [one.process, one]))
    const process = forClients.find(one => !taken.has(one)) ?? forClients.find(one => taken.get(one)!.canLend)
    if (process === undefined) return false
    const lender = taken.get(process)
    if (lender !== undefined) {
      lender.process = undefined
      this.clean(process)
    }
    session.process = process
    session.missing = session.restored()
    return true
  }

  private end(session: Session): void {
    if (!this.sessions.delete(session)) return
    if (session.process !== undefined) this.clean(session.process)
    this.wakeNext()
    this.work()
  }

  /** Ends the transaction, and forgets all that a session has set. */
  private clean(process: PostgresProcess): void {
    // After an error, PostgreSQL ignores everything up to a Sync.
    this.run(process, message('S'))
    for (const sql of ['rollback', 'discard all']) this.run(process, queryMessage(sql))
  }

  private run(process: PostgresProcess, messages: Uint8Array): Uint8Array {
    return this.statements.begin(process, messages, this.outsides.get(process)!, false)!
  }

  private observe({ connection }: Session, { statements }: Unit, answer: Uint8Array): void {
    if (!this.env.isTraced) return
    const results = splitMessages(answer).messages.flatMap(one =>
      one.type === 'C' ? [textsOf(one.bytes, 5)[0]!] : one.type === 'E' ? [errorFields(one).get('M') ?? 'error'] : [],
    )
    for (const [index, sql] of statements.entries())
      this.env.observe({ kind: 'database-statement', client: connection.peer, sql, result: results[index] ?? '' })
  }
}

/** A COMMIT after an error is answered with ROLLBACK. */
const hasCommitted = (answer: Uint8Array): boolean =>
  !splitMessages(answer).messages.some(
    ({ type, bytes }) => type === 'E' || (type === 'C' && textsOf(bytes, 5)[0] === 'ROLLBACK'),
  )

/** Drops the responses to the first units. */
function withoutUnits(answers: Uint8Array, count: number): Uint8Array {
  if (count === 0) return answers
  const { messages } = splitMessages(answers)
  const ends = messages.flatMap(({ type }, index) => (type === 'Z' ? [index] : []))
  return Buffer.concat(messages.slice(ends[count - 1]! + 1).map(({ bytes }) => bytes))
}
