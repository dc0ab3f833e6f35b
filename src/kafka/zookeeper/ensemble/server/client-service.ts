/**
 * What a server does for its clients: it attaches sessions, reads from its own tree, and hands writes to the leader.
 * Requests of a session are answered in order, so reads and pings wait behind its writes (ZooKeeperServer,
 * CommitProcessor, FinalRequestProcessor).
 */
import { ZOOKEEPER_CLIENT_PORT, type ZooKeeperSettings } from '../../../../config/zookeeper.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import {
  NOTHING,
  type QuorumRequest,
  sendResponse,
  type ZkRequestFrame,
  type ZkRequests,
} from '../../../protocol/zookeeper/messages.ts'
import type { Code, Response } from '../../../protocol/zookeeper/operations.ts'
import type { Txn } from '../../../protocol/zookeeper/transactions.ts'
import { type Notify, OK } from './data-tree.ts'
import type { Database } from './database.ts'
import { Watches } from './watches.ts'

/** The way to the leader, which may be this server. */
export interface LeaderChannel {
  submit(request: QuorumRequest): void
  /** The client is alive. */
  touch(sessionId: number): void
  /** Asks whether a session still exists, and moves it here. The response is `ClientService#revalidated`. */
  revalidate(sessionId: number): void
  /** What this server knows of the session without asking. */
  check(sessionId: number): Code
}

interface Client {
  readonly connection: Connection
  readonly sessionId: number
  readonly watches: Watches
  /** The first one is a write that waits for its commit. */
  readonly waiting: ZkRequestFrame[]
  isAttached: boolean
}

const MIN_SESSION_TICKS = 2
const MAX_SESSION_TICKS = 20

const isWrite = ({ apiKey }: ZkRequestFrame): boolean => apiKey === ZkKey.ZkWrite || apiKey === ZkKey.ZkCloseSession

export class ClientService {
  private readonly env: Env
  private readonly settings: ZooKeeperSettings
  private readonly database: Database
  /** By session id. */
  private readonly clients = new Map<number, Client>()
  private quorum: LeaderChannel | undefined = undefined
  private lastSessionId: number

  constructor(env: Env, id: number, settings: ZooKeeperSettings, database: Database) {
    this.env = env
    this.settings = settings
    this.database = database
    // ZooKeeper makes ids unique by the server's id and its clock at the start, for which 53 bits have no room.
    this.lastSessionId = (id % 2 ** 12) * 2 ** 40 + env.incarnation * 2 ** 24
    env.network.listen(ZOOKEEPER_CLIENT_PORT, connection => {
      connection.onFrame = ({ body }) => this.connect(connection, body as ZkRequests['ZkConnect'])
    })
  }

  serve(quorum: LeaderChannel): void {
    this.quorum = quorum
  }

  /** A server without a leader has no clients. */
  stop(): void {
    this.quorum = undefined
    for (const client of this.clients.values()) this.drop(client)
  }

  /** Applies the next transaction. Watches fire before any response that shows the new state. */
  commitNext(): void {
    const txn = this.database.unapplied[0]!
    const response = this.database.commitNext(this.notify)
    const client = this.clients.get(txn.sessionId)
    if (client === undefined) return
    if (txn.body.type === 'createSession') return this.revalidated(txn.sessionId, true)
    this.completeWrite(client, txn, response)
    if (txn.body.type === 'closeSession') this.drop(client)
  }

  revalidated(sessionId: number, isValid: boolean): void {
    const client = this.clients.get(sessionId)
    if (client === undefined || client.isAttached) return
    const timeoutMs = isValid ? (this.database.tree.sessions.get(sessionId)?.timeoutMs ?? 0) : 0
    sendResponse(client.connection, ZkKey.ZkConnect, { sessionId, timeoutMs })
    client.isAttached = true
    if (timeoutMs === 0) this.drop(client)
  }

  private readonly notify: Notify = (type, path) => {
    for (const { watches } of this.clients.values()) watches.trigger(type, path)
  }

  private connect(connection: Connection, request: ZkRequests['ZkConnect']): void {
    const { quorum } = this
    // A client that has seen more than this server must try another one.
    if (quorum === undefined || request.lastZxid > this.database.tree.lastZxid) return connection.close()
    const sessionId = request.sessionId === 0 ? ++this.lastSessionId : request.sessionId
    const earlier = this.clients.get(sessionId)
    if (earlier !== undefined) this.drop(earlier)
    const client: Client = { connection, sessionId, watches: new Watches(connection), waiting: [], isAttached: false }
    this.clients.set(sessionId, client)
    connection.onClose = () => this.drop(client)
    connection.onFrame = frame => this.receive(client, frame as ZkRequestFrame, quorum)
    if (request.sessionId !== 0) return quorum.revalidate(sessionId)
    const tick = this.settings.tickTimeMs
    const timeoutMs = Math.min(Math.max(request.timeoutMs, MIN_SESSION_TICKS * tick), MAX_SESSION_TICKS * tick)
    quorum.submit({ sessionId, xid: 0, request: { op: 'createSession', timeoutMs, host: connection.peer } })
  }

  private receive(client: Client, frame: ZkRequestFrame, quorum: LeaderChannel): void {
    const { sessionId, waiting } = client
    quorum.touch(sessionId)
    // The leader has proposed the end of the session. Reads wait behind that write, whose commit closes the connection.
    if (!isWrite(frame) && quorum.check(sessionId) === 'SESSIONEXPIRED') return
    if (waiting.length === 0 && !isWrite(frame)) return this.answerLocally(client, frame)
    waiting.push(frame)
    const xid = frame.correlationId
    if (frame.apiKey === ZkKey.ZkWrite) quorum.submit({ sessionId, xid, request: frame.body })
    else if (frame.apiKey === ZkKey.ZkCloseSession) quorum.submit({ sessionId, xid, request: { op: 'closeSession' } })
  }

  private completeWrite(client: Client, { xid }: Txn, response: Response): void {
    const { waiting } = client
    // Otherwise the write came over an earlier connection, or is the expiry of the session.
    if (waiting[0]?.correlationId !== xid) return
    const { apiKey } = waiting.shift()!
    this.reply(client, apiKey === ZkKey.ZkWrite ? apiKey : ZkKey.ZkCloseSession, xid, response)
    while (waiting.length > 0 && !isWrite(waiting[0]!)) this.answerLocally(client, waiting.shift()!)
  }

  private answerLocally(client: Client, frame: ZkRequestFrame): void {
    const { tree } = this.database
    if (this.quorum?.check(client.sessionId) === 'SESSIONMOVED') return this.drop(client)
    if (frame.apiKey === ZkKey.ZkPing) sendResponse(client.connection, ZkKey.ZkPing, NOTHING)
    else if (frame.apiKey === ZkKey.ZkRead) {
      const response = tree.read(frame.body)
      if (frame.body.watch) client.watches.add(frame.body, response.code)
      this.reply(client, frame.apiKey, frame.correlationId, response)
    } else if (frame.apiKey === ZkKey.ZkSetWatches) {
      client.watches.restore(this.env, tree, frame.body)
      this.reply(client, frame.apiKey, frame.correlationId, OK)
    }
  }

  private reply(
    client: Client,
    apiKey: (typeof ZkKey)['ZkRead' | 'ZkWrite' | 'ZkSetWatches' | 'ZkCloseSession'],
    xid: number,
    response: Response,
  ): void {
    // The leader knows the session at another server, so the client must connect anew (ZOOKEEPER-710).
    if (response.code === 'SESSIONMOVED') this.drop(client)
    else sendResponse(client.connection, apiKey, { zxid: this.database.tree.lastZxid, response }, xid)
  }

  private drop(client: Client): void {
    client.connection.close()
    if (this.clients.get(client.sessionId) === client) this.clients.delete(client.sessionId)
  }
}
