/**
 * Serves MongoDB in the simulation, from its start until it crashes. It makes each client command deterministic,
 * injects errors, lets commands wait in virtual time, runs them on the real server, and reports writes to the checks.
 */
import { msToUs } from '../../../base/time.ts'
import type { Timer } from '../../../simulator/api/env.ts'
import type { DependencyOperation } from '../../../simulator/api/injected-errors.ts'
import { idsIn } from '../../side-effects.ts'
import type { StoreClient, StoreMachine } from '../stores/store-machine.ts'
import type { Collections } from './collections.ts'
import {
  batchOf,
  collectionOf,
  hasChanged,
  isEqualUpdate,
  isInTransaction,
  isWritingPipeline,
  kindOf,
  resultOf,
  textOf,
} from './commands.ts'
import type { Cursors } from './cursors.ts'
import type { Document } from './documents.ts'
import { decode, encode, errorOf, failure, type Message, nameOf, sizeOf } from './messages.ts'
import { ALL, AT_ONCE, type Mongod } from './mongod.ts'
import { makeRepeatable, type Pins } from './repeatable-commands.ts'
import { helloResponse, repeatableResponse } from './repeatable-responses.ts'
import type { Transactions } from './transactions.ts'
import { type PendingWrite, tableOf } from '../../record/writes.ts'

/** The defaults of `transactionLifetimeLimitSeconds`, `ttlMonitorSleepSecs` and `maxAwaitTimeMS`. */
const TRANSACTION_LIFETIME_US = msToUs(60_000)
const TTL_PERIOD_US = msToUs(60_000)
const AWAIT_MS = 1_000
const DUPLICATE_KEY = 11_000

const INJECTED = {
  conflict: [112, 'WriteConflict', 'Write conflict during plan execution. Please retry your operation'],
  unavailable: [262, 'ExceededTimeLimit', 'operation exceeded time limit'],
  full: [14_031, 'OutOfDiskSpace', 'No space left on device'],
  'read-only': [10_107, 'NotWritablePrimary', 'not primary'],
} as const

const tableIn = (command: Document): string => tableOf(`collection ${collectionOf(command)}`) ?? ''

/** Returns the record ids that the writes have stored. Deletions store none. */
const storedIds = (writes: readonly PendingWrite[]): number[] =>
  writes.flatMap(({ ids, isDelete }) => (isDelete ? [] : [...ids]))

/** What outlives a crash of the store. */
export interface MongodbState {
  readonly mongod: Mongod
  readonly collections: Collections
  readonly transactions: Transactions
  readonly cursors: Cursors
  /** A client has asked for `w: 0` or `w: 1`. */
  hasWeakWrites?: true
}

interface Request {
  readonly client: StoreClient
  readonly message: Message
  /** The command as text, from before it was rewritten. */
  readonly text: string
  readonly timeoutMs: number
  timer?: Timer
}

export class MongodbProcess {
  private readonly machine: StoreMachine
  private readonly state: MongodbState
  /** The requests that wait for a transaction to end, or for data. A write keeps waiting even if its client is gone. */
  private readonly waiting = new Set<Request>()
  private writes = 0

  constructor(machine: StoreMachine, state: MongodbState) {
    this.machine = machine
    this.state = state
    state.transactions.abortAll()
    state.cursors.kill()
    if (!machine.isFirst && state.hasWeakWrites) machine.assume({ code: 'no-rollback', subject: 'MongoDB' })
    machine.listen(sizeOf, client => {
      // With too many clients, mongod closes a new connection without a response.
      if (client.injected(['store-connect'], 'a new connection') !== undefined) client.close()
      return { request: bytes => this.receive(client, bytes), closed() {} }
    })
    machine.timer(TTL_PERIOD_US, () => this.expire())
  }

  private get pins(): Pins {
    const { machine, state } = this
    return state.collections.pinsAt(machine.env.wallClock(), machine.refuse.bind(machine))
  }

  private receive(client: StoreClient, bytes: Buffer): void {
    const message = decode(bytes)
    if (message === undefined) return client.close()
    const command = message.body
    const kind = kindOf(command) ?? this.refuse(command)
    if (kind === 'hello')
      return client.send(encode(helloResponse(this.state.mongod.hello, command, client.id, this.pins.now), message))
    const request = { client, message, text: textOf(command), timeoutMs: Number(command['maxTimeMS'] ?? 0) }
    this.prepare(command)
    const commits = kind === 'write' ? !isInTransaction(command) : command['commitTransaction'] !== undefined
    if (this.isHitByFault(request, commits)) return
    if (commits) client.beginCommit(() => this.attempt(request))
    else this.attempt(request)
  }

  private refuse(command: Document): never {
    const name = nameOf(command)
    const hint = /^(?:sasl|authenticate)/.test(name)
      ? 'only the package mongodb 4 or later may have credentials; give another client {mongodb} in `env`'
      : 'leave it out when the service runs in a trial; the guide on databases lists the commands that run'
    return this.machine.refuse(`the command ${name}`, hint)
  }

  /** The only member of the replica set meets any concern, so it hides what a weak one risks. */
  private noteConcerns({ writeConcern, $readPreference }: Document): void {
    if (writeConcern?.w !== undefined && Number(writeConcern.w) <= 1) this.state.hasWeakWrites = true
    if (['secondary', 'secondaryPreferred', 'nearest'].includes($readPreference?.mode))
      this.machine.assume({ code: 'current-secondaries', subject: 'MongoDB' })
  }

  private prepare(command: Document): void {
    const { collections, transactions } = this.state
    const kind = kindOf(command)
    const open = transactions.count
    transactions.adopt(command)
    if (transactions.count < open) this.wake()
    if (kind !== 'status') this.noteConcerns(command)
    for (const field of ['$clusterTime', '$readPreference', 'maxTimeMS', 'writeConcern', 'commitQuorum'])
      delete command[field]
    if (kind === 'status') return
    // With a single member, `local` reads committed data, or the transaction's snapshot, and never waits.
    if (command['readConcern'] !== undefined) command['readConcern'] = { level: 'local' }
    const changes = kind === 'write' || kind === 'schema'
    if (kind === 'end' || (changes && !isInTransaction(command))) command['writeConcern'] = AT_ONCE
    if (command['listCollections'] !== undefined) command['cursor'] = { batchSize: ALL }
    if (command['renameCollection'] !== undefined)
      for (const field of ['renameCollection', 'to'])
        command[field] = String(command[field]).replace(/^[^.]+/, name => collections.databaseFor(name))
    else if (kind !== 'end' && command['listDatabases'] === undefined)
      command['$db'] = collections.databaseFor(command['$db'])
    makeRepeatable(command, this.pins)
  }

  private isHitByFault(request: Request, commits: boolean): boolean {
    const { client, message, text } = request
    const { transactions } = this.state
    const command = message.body
    const kind = kindOf(command)
    const operations: DependencyOperation[] = [
      ...(kind === 'write' ? (['store-write'] as const) : []),
      ...(kind === 'write' || (kind === 'read' && !('getMore' in command)) ? (['store-statement'] as const) : []),
      ...(commits ? (['store-commit'] as const) : []),
    ]
    const transaction = transactions.of(command)
    const earlier = storedIds(transaction?.writes ?? [])
    // Outside a transaction the server itself retries a write that meets a conflict.
    const impossible = isInTransaction(command) ? undefined : 'conflict'
    const error = client.injected(operations, text, new Set([...earlier, ...idsIn(text)]), impossible)
    if (error === undefined) return false
    if (error === 'closed' || error === 'too-many-clients') return true
    if (transaction !== undefined) {
      transactions.abort(transaction)
      this.wake()
    }
    const [code, name, words] = INJECTED[error]
    const isRetryable = command['txnNumber'] !== undefined && (error === 'unavailable' || error === 'read-only')
    const transient = error === 'full' ? undefined : 'TransientTransactionError'
    const label = isInTransaction(command) ? transient : isRetryable ? 'RetryableWriteError' : undefined
    this.respond(request, failure(code, name, words, label))
    return true
  }

  private attempt(request: Request): void {
    const { client, message } = request
    const { cursors, transactions } = this.state
    const command = message.body
    if (transactions.mustWait(command)) {
      const timedOut = failure(50, 'MaxTimeMSExpired', 'operation exceeded time limit')
      return this.wait(request, request.timeoutMs, timedOut)
    }
    const awaitsData = cursors.awaitsData(command)
    if (awaitsData && client.isClosed) return this.respond(request, { ok: 1 })
    const response = repeatableResponse(command, this.run(command))
    if (awaitsData && batchOf(response)?.length === 0)
      return this.wait(request, request.timeoutMs || AWAIT_MS, response)
    this.note(request, response)
    this.respond(request, response)
  }

  private run(command: Document): Document {
    const { cursors } = this.state
    const name = nameOf(command)
    // Drivers abort the transaction of a session before they end it.
    if (name === 'ping' || name === 'endSessions' || name === 'logout') return { ok: 1 }
    if (name === 'killCursors') return cursors.kill(command['cursors'])
    return name === 'getMore' ? cursors.more(command, this.writes, this.pins) : cursors.first(command, this.pins)
  }

  /** Tells the trial what the command has done. */
  private note({ client, message: { body: command }, text }: Request, response: Document): void {
    const { collections, transactions } = this.state
    const kind = kindOf(command)
    const before = transactions.of(command)
    if (isInTransaction(command)) transactions.ran(command, response)
    const open = transactions.of(command)
    if (open !== undefined && before === undefined)
      this.machine.timer(TRANSACTION_LIFETIME_US, () => {
        transactions.abort(open)
        this.wake()
      })
    if (kind === 'schema') collections.schemaChanged()
    const writes = open?.writes ?? []
    if (kind === 'write' && (errorOf(response) === undefined || (!isInTransaction(command) && hasChanged(response)))) {
      writes.push({
        table: tableIn(command),
        ids: idsIn(text),
        isDelete: command['delete'] !== undefined || command['remove'] === true,
        hasChanged: hasChanged(response),
        isEqual: isEqualUpdate(command, response),
        overwrites: command['update'] !== undefined,
        ...client.position(),
      })
    }
    const isCommit = command['commitTransaction'] !== undefined && errorOf(response) === undefined
    const durable = isCommit ? (before?.writes ?? []) : isInTransaction(command) ? [] : writes
    this.machine.rowWrites.commit(durable, this.machine.env.now())
    if (kind !== 'status') this.noteOutcome(client, command, text, errorOf(response), before?.writes ?? [])
    const hasWritten = durable.some(write => write.hasChanged)
    if (hasWritten) {
      client.changed(storedIds(durable))
      client.committed()
    }
    const changes = hasWritten || kind === 'schema' || command['pipeline']?.at(-1)?.$merge !== undefined
    if (changes) this.writes++
    if (changes || (before !== undefined && open === undefined)) this.wake()
  }

  /** Reports errors, searches and pipeline writes. `pending` has the writes of the command's transaction. */
  private noteOutcome(
    client: StoreClient,
    command: Document,
    text: string,
    error: Document | undefined,
    pending: readonly PendingWrite[],
  ): void {
    const { rowWrites, env } = this.machine
    const time = (rowWrites.lastStatementAt = env.now())
    const tables = kindOf(command) === 'write' ? [tableIn(command)] : isWritingPipeline(command) ? [''] : []
    if (error !== undefined) {
      const code = Number(error['code'])
      const refusal = { code: String(code), message: String(error['errmsg']), isConflict: code === DUPLICATE_KEY }
      if ('commitTransaction' in command) rowWrites.failCommit(pending, refusal, time)
      else rowWrites.fail(tables, idsIn(text), refusal, time)
    } else if (isWritingPipeline(command))
      rowWrites.commit(
        [{ table: '', ids: idsIn(text), hasChanged: true, overwrites: true, ...client.position() }],
        time,
      )
    else if (('find' in command || 'findAndModify' in command) && idsIn(text).size === 0)
      rowWrites.search(tableIn(command), time)
  }

  /** Holds a request until `wake` retries it. A `timeoutMs` of 0 means no timeout. */
  private wait(request: Request, timeoutMs: number, atTimeout: Document): void {
    request.client.hold()
    this.waiting.add(request)
    if (timeoutMs > 0) request.timer ??= this.machine.timer(msToUs(timeoutMs), () => this.respond(request, atTimeout))
  }

  private wake(): void {
    if (this.waiting.size === 0) return
    this.machine.timer(0, () => {
      for (const request of this.waiting) this.attempt(request)
    })
  }

  private respond(request: Request, response: Document): void {
    const { client, message, text } = request
    request.timer?.cancel()
    if (this.waiting.delete(request)) client.release()
    if (kindOf(message.body) !== 'status')
      client.ran(() => ({ sql: text, result: errorOf(response)?.['errmsg'] ?? resultOf(response) }))
    if (!message.wantsResponse) return
    const send = (): void => client.send(encode(response, message))
    const delayMs = this.state.transactions.delayMsOf(message.body, response)
    // A delay cannot reorder responses, because drivers have only one request in flight on a connection.
    if (delayMs > 0) this.machine.timer(msToUs(delayMs), send)
    else send()
  }

  private expire(): void {
    const { collections, transactions } = this.state
    if (collections.expire(this.machine.env.wallClock(), namespace => transactions.hasWritten(namespace))) {
      this.writes++
      this.wake()
    }
    this.machine.timer(TTL_PERIOD_US, () => this.expire())
  }
}
