/** A leader that serves: it proposes writes, commits them in order when a majority has logged them, and ends sessions. */
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import { type QuorumRequest, sendRequest } from '../../../protocol/zookeeper/messages.ts'
import type { Code } from '../../../protocol/zookeeper/operations.ts'
import {
  changedPaths,
  changesOf,
  extendHistory,
  firstZxidOf,
  type Txn,
  type TxnBody,
} from '../../../protocol/zookeeper/transactions.ts'
import type { LeaderChannel } from './client-service.ts'
import type { Learner } from './learner.ts'
import { isMajority, type Peer } from './peer.ts'
import { OutstandingChanges, refuse } from './prepare-writes.ts'
import { SessionTracker } from './session-tracker.ts'

export class Broadcast implements LeaderChannel {
  readonly sessions: SessionTracker
  private readonly peer: Peer
  private readonly learners: ReadonlySet<Learner>
  private readonly changes: OutstandingChanges
  private nextZxid: number
  private history: number
  private loggedZxid = 0

  constructor(peer: Peer, learners: ReadonlySet<Learner>) {
    this.peer = peer
    this.learners = learners
    this.sessions = new SessionTracker(peer)
    this.changes = new OutstandingChanges(peer.database.tree)
    this.nextZxid = firstZxidOf(peer.epochs.current)
    this.history = peer.database.tree.history
    peer.database.onLogged = zxid => {
      this.loggedZxid = zxid
      this.commitAcknowledged()
    }
  }

  submit(request: QuorumRequest, server = this.peer.id): void {
    const { env, database } = this.peer
    const zxid = this.nextZxid++
    const body = this.prepare(request, server, zxid)
    const txn: Txn = { zxid, sessionId: request.sessionId, xid: request.xid, time: env.wallClock(), body }
    const history = (this.history = extendHistory(this.history, txn))
    env.observe({ kind: 'zk-proposed', zxid, sessionId: txn.sessionId, changes: changesOf(txn), history })
    for (const learner of this.learners) if (learner.isForwarding) learner.propose(txn)
    database.append(txn)
  }

  touch(sessionId: number): void {
    this.sessions.touch(sessionId)
  }

  revalidate(sessionId: number): void {
    this.peer.clients.revalidated(sessionId, this.sessions.revalidate(sessionId, this.peer.id))
  }

  check(sessionId: number): Code {
    return this.sessions.check(sessionId, this.peer.id)
  }

  expireSessions(): void {
    const { env } = this.peer
    const { cause } = env
    this.sessions.forEachExpired(({ id: sessionId, host }) => {
      env.cause = env.observe({ kind: 'zk-session-expired', sessionId, host })
      this.submit({ sessionId, xid: 0, request: { op: 'closeSession' } })
      env.cause = cause
    })
  }

  commitAcknowledged(): void {
    const { env, database, clients } = this.peer
    for (let txn = database.unapplied[0]; txn !== undefined && this.hasMajority(txn); txn = database.unapplied[0]) {
      const { zxid, sessionId } = txn
      env.observe({ kind: 'zk-committed', zxid, sessionId, operation: txn.body.type, paths: changedPaths(txn) })
      for (const { isForwarding, connection } of this.learners)
        if (isForwarding) sendRequest(connection, ZkKey.ZabCommit, { zxid })
      clients.commitNext()
      this.changes.applied(zxid)
    }
  }

  /** Acknowledgements end with their connection: a follower that returns may be told to drop those proposals. */
  private hasMajority({ zxid }: Txn): boolean {
    let count = this.loggedZxid >= zxid ? 1 : 0
    for (const learner of this.learners) if (learner.loggedZxid >= zxid) count++
    return isMajority(this.peer, count)
  }

  private prepare({ sessionId, request }: QuorumRequest, server: number, zxid: number): TxnBody {
    if (request.op === 'createSession') {
      const { timeoutMs, host } = request
      this.sessions.add({ id: sessionId, timeoutMs, host }, server)
      return { type: 'createSession', timeoutMs, host }
    }
    if (request.op === 'closeSession') {
      this.sessions.remove(sessionId)
      return this.changes.closeSession(sessionId, zxid)
    }
    const code = this.sessions.check(sessionId, server)
    return code === 'OK' ? this.changes.prepare(request, sessionId, zxid) : refuse(request, code)
  }
}
