/** One term of a leader: discovery of the new epoch, synchronization of a majority, and then broadcast (Leader). */
import { Signal, type Task } from '../../../../base/task.ts'
import { ZOOKEEPER_QUORUM_PORT } from '../../../../config/zookeeper.ts'
import type { Timer } from '../../../../simulator/api/env.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import {
  NOTHING,
  sendRequest,
  sendResponse,
  type ZkFrame,
  type ZkRequests,
} from '../../../protocol/zookeeper/messages.ts'
import { Broadcast } from './broadcast.ts'
import { Learner } from './learner.ts'
import { isMajority, observeRole, type Peer, ticksUs } from './peer.ts'

/** The leader pings twice a tick. */
const PING_TICKS = 0.5

export class EnsembleLeader {
  private readonly peer: Peer
  private readonly learners = new Set<Learner>()
  private readonly progress = new Signal()
  /** The servers that have taken each step, with the leader. */
  private readonly introduced: Set<number>
  private readonly agreed: Set<number>
  private readonly synced: Set<number>
  private phase: 'introductions' | 'discovery' | 'synchronization' | 'ended' = 'introductions'
  private highestAccepted: number
  private broadcast: Broadcast | undefined = undefined
  /** Since the current step began. */
  private ticks = 0
  private timer: Timer | undefined = undefined
  private readonly stopListening: () => void

  constructor(peer: Peer) {
    this.peer = peer
    this.introduced = new Set([peer.id])
    this.agreed = new Set([peer.id])
    this.synced = new Set([peer.id])
    this.highestAccepted = peer.epochs.accepted
    this.stopListening = peer.env.network.listen(ZOOKEEPER_QUORUM_PORT, connection => this.accept(connection))
  }

  /** Returns when the server leads no longer. */
  *lead(onEstablished: () => void): Task<void> {
    const { peer } = this
    peer.database.takeSnapshot()
    this.scheduleTick()
    if (!(yield* this.majorityOf(this.introduced))) return
    yield* peer.epochs.accept(this.highestAccepted + 1)
    if (!this.enter('discovery')) return
    for (const learner of this.learners) if (learner.id >= 0) this.tellEpoch(learner)
    if (!(yield* this.majorityOf(this.agreed))) return
    yield* peer.epochs.enter(peer.epochs.accepted)
    if (!this.enter('synchronization')) return
    for (const learner of this.learners) this.synchronize(learner)
    if (!(yield* this.majorityOf(this.synced))) return
    this.broadcast = new Broadcast(peer, this.learners)
    onEstablished()
    observeRole(peer, 'leading', peer.id)
    peer.clients.serve(this.broadcast)
    for (const { isSynced, connection } of this.learners)
      if (isSynced) sendRequest(connection, ZkKey.ZabUpToDate, NOTHING)
    while (this.phase !== 'ended') yield* this.progress.wait()
  }

  /** Returns false if the term ends first. */
  private *majorityOf(servers: ReadonlySet<number>): Task<boolean> {
    while (this.phase !== 'ended' && !isMajority(this.peer, servers.size)) yield* this.progress.wait()
    return this.phase !== 'ended'
  }

  private enter(phase: 'discovery' | 'synchronization'): boolean {
    if (this.phase === 'ended') return false
    this.phase = phase
    this.ticks = 0
    return true
  }

  private accept(connection: Connection): void {
    const learner = new Learner(this.peer, connection)
    this.learners.add(learner)
    connection.onClose = () => this.drop(learner)
    connection.onFrame = frame => this.receive(learner, frame as ZkFrame)
  }

  private receive(learner: Learner, frame: ZkFrame): void {
    const { broadcast } = this
    learner.heard()
    if (frame.isResponse) {
      if (frame.apiKey === ZkKey.ZabPing) for (const sessionId of frame.body.sessions) broadcast?.touch(sessionId)
      return
    }
    switch (frame.apiKey) {
      case ZkKey.ZabFollowerInfo:
        return this.introduce(learner, frame.body)
      case ZkKey.ZabAckEpoch:
        return this.agree(learner, frame.body)
      case ZkKey.ZabAckNewLeader:
        learner.isSynced = true
        if (broadcast !== undefined) return sendRequest(learner.connection, ZkKey.ZabUpToDate, NOTHING)
        return this.count(this.synced, learner)
      case ZkKey.ZabAck:
        learner.acknowledged(frame.body.zxid)
        return broadcast?.commitAcknowledged()
      case ZkKey.ZabRequest:
        return broadcast?.submit(frame.body, learner.id)
      case ZkKey.ZabRevalidate: {
        const { sessionId } = frame.body
        const isValid = broadcast?.sessions.revalidate(sessionId, learner.id) === true
        return sendResponse(learner.connection, ZkKey.ZabRevalidate, { sessionId, isValid })
      }
    }
  }

  private introduce(learner: Learner, { id, acceptedEpoch }: ZkRequests['ZabFollowerInfo']): void {
    for (const other of this.learners) if (other.id === id) this.drop(other)
    learner.id = id
    if (this.phase !== 'introductions') return this.tellEpoch(learner)
    this.highestAccepted = Math.max(this.highestAccepted, acceptedEpoch)
    this.count(this.introduced, learner)
  }

  private tellEpoch({ connection }: Learner): void {
    sendRequest(connection, ZkKey.ZabLeaderInfo, { epoch: this.peer.epochs.accepted })
  }

  private agree(learner: Learner, summary: ZkRequests['ZabAckEpoch']): void {
    const { epochs, database } = this.peer
    learner.summary = summary
    if (this.phase === 'synchronization') return this.synchronize(learner)
    // A follower that had accepted the epoch before may have promised it to another leader.
    if (summary.currentEpoch < 0 || isMajority(this.peer, this.agreed.size)) return
    const isAhead = (summary.currentEpoch - epochs.current || summary.lastZxid - database.tree.lastZxid) > 0
    if (isAhead) this.drop(learner)
    else this.count(this.agreed, learner)
  }

  private count(servers: Set<number>, { id }: Learner): void {
    servers.add(id)
    this.progress.notifyAll()
  }

  private synchronize(learner: Learner): void {
    if (learner.summary !== undefined) this.peer.env.spawn('zk-learner-handler', learner.synchronize(learner.summary))
  }

  private drop(learner: Learner): void {
    learner.connection.close()
    this.learners.delete(learner)
  }

  private scheduleTick(): void {
    this.timer = this.peer.env.timer(ticksUs(this.peer, PING_TICKS), this.tick)
  }

  private readonly tick = (): void => {
    const { peer, broadcast } = this
    this.ticks += PING_TICKS
    let inTouch = 1
    for (const learner of this.learners) {
      if (!learner.survives(PING_TICKS)) this.drop(learner)
      else if (learner.isForwarding) inTouch++
    }
    if (broadcast === undefined) return this.ticks > peer.settings.initLimit ? this.end() : this.scheduleTick()
    if (Number.isInteger(this.ticks) && !isMajority(peer, inTouch)) return this.end()
    broadcast.expireSessions()
    for (const { isForwarding, connection } of this.learners)
      if (isForwarding) sendRequest(connection, ZkKey.ZabPing, NOTHING)
    this.scheduleTick()
  }

  private end(): void {
    this.phase = 'ended'
    this.timer?.cancel()
    this.stopListening()
    this.peer.database.onLogged = undefined
    this.peer.clients.stop()
    for (const learner of this.learners) this.drop(learner)
    this.progress.notifyAll()
  }
}
