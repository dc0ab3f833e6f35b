/** One term of a follower: it accepts the leader's epoch and history, and then logs and applies (Follower, Learner). */
import type { Task } from '../../../../base/task.ts'
import { msToUs } from '../../../../base/time.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import {
  NOTHING,
  type QuorumRequest,
  sendRequest,
  sendResponse,
  type Sync,
  type ZkFrame,
} from '../../../protocol/zookeeper/messages.ts'
import type { Code } from '../../../protocol/zookeeper/operations.ts'
import { epochOf, type Txn } from '../../../protocol/zookeeper/transactions.ts'
import type { LeaderChannel } from './client-service.ts'
import { LeaderLink } from './leader-link.ts'
import { observeRole, type Peer, ticksUs } from './peer.ts'

const MAX_CONNECT_ATTEMPTS = 5
const NOBODY_HEARD = { sessions: [] }

/** Returns when the server follows no longer: true if it has served clients. */
export function* follow(peer: Peer, leader: number, onEstablished: () => void): Task<boolean> {
  const { env, settings, servers } = peer
  const { host } = servers.find(({ nodeId }) => nodeId === leader)!
  for (let attempt = 1; ; attempt++) {
    const link = new LeaderLink(env, host, ticksUs(peer, settings.initLimit))
    if (yield* link.opens()) return yield* new Follower(peer, link).follow(leader, onEstablished)
    if (!link.isRefused || attempt === MAX_CONNECT_ATTEMPTS) return false
    // The leader may still wait for a better vote. ZooKeeper's pause is half as long as that wait.
    yield* env.sleep(msToUs(settings.electionFinalizeWaitMs / 2)).wait()
  }
}

class Follower implements LeaderChannel {
  private readonly peer: Peer
  private readonly link: LeaderLink
  /** Sessions heard since the last ping. */
  private readonly touched = new Set<number>()
  /** The tree is the leader's snapshot, of which the disk knows nothing yet. */
  private isSnapshotUnstored = false

  constructor(peer: Peer, link: LeaderLink) {
    this.peer = peer
    this.link = link
  }

  *follow(leader: number, onEstablished: () => void): Task<boolean> {
    const { peer, link } = this
    const { env, database, clients } = peer
    const isUpToDate = (yield* this.register()) && (yield* this.synchronize())
    if (isUpToDate) {
      onEstablished()
      observeRole(peer, 'following', leader)
      clients.serve(this)
      yield* link.readAll(frame => this.receive(frame))
    }
    link.close()
    clients.stop()
    database.onLogged = undefined
    if (this.isSnapshotUnstored && !env.defects.has('ZOOKEEPER-3642')) database.load('recovery')
    return isUpToDate
  }

  submit(request: QuorumRequest): void {
    sendRequest(this.link.connection, ZkKey.ZabRequest, request)
  }

  touch(sessionId: number): void {
    this.touched.add(sessionId)
  }

  revalidate(sessionId: number): void {
    sendRequest(this.link.connection, ZkKey.ZabRevalidate, { sessionId })
  }

  check(): Code {
    return 'OK'
  }

  private *register(): Task<boolean> {
    const { id, epochs, database } = this.peer
    const { connection } = this.link
    sendRequest(connection, ZkKey.ZabFollowerInfo, { id, acceptedEpoch: epochs.accepted })
    const frame = yield* this.link.read()
    if (frame?.apiKey !== ZkKey.ZabLeaderInfo || frame.body.epoch < epochs.accepted) return false
    const isNew = frame.body.epoch > epochs.accepted
    if (isNew) yield* epochs.accept(frame.body.epoch)
    sendRequest(connection, ZkKey.ZabAckEpoch, {
      currentEpoch: isNew ? epochs.current : -1,
      lastZxid: database.tree.lastZxid,
      snapshotZxid: database.snapshotZxid,
    })
    return true
  }

  /** Returns true at UPTODATE. Proposals wait in memory until NEWLEADER, and commits until UPTODATE. */
  private *synchronize(): Task<boolean> {
    const { database, clients } = this.peer
    const first = yield* this.link.read()
    if (first?.apiKey !== ZkKey.ZabSync) return false
    const sync = first.body
    if (sync.mode === 'TRUNC') yield* database.truncate(sync.zxid)
    if (sync.mode === 'SNAP') database.install(sync.snapshot)
    this.isSnapshotUnstored = sync.mode === 'SNAP'
    let unlogged: Txn[] | undefined = sync.mode === 'DIFF' ? [...sync.txns] : []
    let commits = unlogged.length
    for (let frame = yield* this.link.read(); frame !== undefined; frame = yield* this.link.read()) {
      if (frame.apiKey === ZkKey.ZabCommit) commits++
      else if (frame.apiKey === ZkKey.ZabProposal) {
        if (unlogged === undefined) database.append(frame.body)
        else unlogged.push(frame.body)
      } else if (frame.apiKey === ZkKey.ZabNewLeader) {
        yield* this.acceptLeader(frame.body.epoch, unlogged ?? [], sync.mode)
        unlogged = undefined
      } else if (frame.apiKey === ZkKey.ZabUpToDate) {
        for (; commits > 0; commits--) clients.commitNext()
        return true
      }
    }
    return false
  }

  /** NEWLEADER. With the new epoch on its disk, this server wins elections against all that have an older one. */
  private *acceptLeader(epoch: number, unlogged: readonly Txn[], mode: Sync['mode']): Task<void> {
    const { env, database, epochs, settings } = this.peer
    const { connection } = this.link
    yield* env.pause('zk-new-leader')
    if (this.isSnapshotUnstored) yield* database.storeInstalled()
    this.isSnapshotUnstored = false
    const acknowledge = (zxid: number): void => sendRequest(connection, ZkKey.ZabAck, { zxid })
    // Only writes of earlier epochs are vouched for by the epoch; each of the new one needs its own acknowledgement.
    const inherited = unlogged.filter(({ zxid }) => epochOf(zxid) < epoch).at(-1)
    const logsFirst = inherited !== undefined && env.fixes.has('ZOOKEEPER-4785')
    if (logsFirst) {
      for (const txn of unlogged) database.append(txn)
      yield* database.flush()
    } else if (inherited !== undefined) env.observe({ kind: 'zk-epoch-before-log', epoch, zxid: inherited.zxid })
    yield* epochs.enter(epoch)
    yield* env.pause('zk-epoch-stored')
    this.link.setTimeout(ticksUs(this.peer, settings.syncLimit))
    database.onLogged = acknowledge
    if (!logsFirst) for (const txn of unlogged) database.append(txn)
    sendRequest(connection, ZkKey.ZabAckNewLeader, NOTHING)
    if (logsFirst) acknowledge(unlogged.at(-1)!.zxid)
    env.observe({ kind: 'zk-new-leader-acked', epoch, mode })
  }

  private receive(frame: ZkFrame): void {
    const { database, clients } = this.peer
    if (frame.apiKey === ZkKey.ZabPing) {
      const heard = this.touched.size === 0 ? NOBODY_HEARD : { sessions: [...this.touched] }
      if (heard !== NOBODY_HEARD) this.touched.clear()
      sendResponse(this.link.connection, ZkKey.ZabPing, heard)
    } else if (frame.apiKey === ZkKey.ZabProposal) database.append(frame.body)
    else if (frame.apiKey === ZkKey.ZabCommit) clients.commitNext()
    else if (frame.apiKey === ZkKey.ZabRevalidate && frame.isResponse)
      clients.revalidated(frame.body.sessionId, frame.body.isValid)
  }
}
