/** A follower as its leader sees it, and how it is brought up to date (LearnerHandler). */
import type { Task } from '../../../../base/task.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import { sendRequest, type Sync, type ZkRequests } from '../../../protocol/zookeeper/messages.ts'
import type { Txn } from '../../../protocol/zookeeper/transactions.ts'
import type { Database } from './database.ts'
import type { Peer } from './peer.ts'

type Summary = ZkRequests['ZabAckEpoch']

function chooseSync(database: Database, { lastZxid, snapshotZxid }: Summary): Sync {
  const own = database.tree.lastZxid
  if (lastZxid === own) return { mode: 'DIFF', txns: [] }
  // Truncating the log cannot undo what a snapshot holds.
  if (lastZxid > own && snapshotZxid <= own) return { mode: 'TRUNC', zxid: own }
  // A follower with a tail that the leader lacks is not found here: to cut it would cross an epoch.
  const txns = database.committedAfter(lastZxid)
  return txns === undefined ? { mode: 'SNAP', snapshot: database.tree.snapshot() } : { mode: 'DIFF', txns }
}

export class Learner {
  readonly connection: Connection
  /** -1 until it has introduced itself. */
  id = -1
  /** Its response to the new epoch. */
  summary: Summary | undefined = undefined
  /** It gets every proposal and commit. */
  isForwarding = false
  /** It has acknowledged NEWLEADER. */
  isSynced = false
  loggedZxid = 0
  private readonly peer: Peer
  private proposedZxid = 0
  /** Counted by the leader's loop, so that they stand still with a paused process. */
  private silentTicks = 0
  private ticksWithoutAck = 0

  constructor(peer: Peer, connection: Connection) {
    this.peer = peer
    this.connection = connection
  }

  *synchronize(summary: Summary): Task<void> {
    const { env, database, epochs } = this.peer
    if (!this.connection.isOpen) return
    const sync = chooseSync(database, summary)
    env.cause = env.observe({
      kind: 'zk-sync',
      follower: this.id,
      mode: sync.mode,
      followerZxid: summary.lastZxid,
      leaderZxid: database.tree.lastZxid,
    })
    sendRequest(this.connection, ZkKey.ZabSync, sync)
    for (const txn of database.unapplied) this.propose(txn)
    this.isForwarding = true
    yield* env.pause('zk-sync-sent')
    sendRequest(this.connection, ZkKey.ZabNewLeader, { epoch: epochs.current })
  }

  propose(txn: Txn): void {
    this.proposedZxid = txn.zxid
    sendRequest(this.connection, ZkKey.ZabProposal, txn)
  }

  heard(): void {
    this.silentTicks = 0
  }

  acknowledged(zxid: number): void {
    this.loggedZxid = zxid
    this.ticksWithoutAck = 0
  }

  /** Returns false if the follower is silent for too long, or responds to pings but logs nothing (SyncLimitCheck). */
  survives(ticks: number): boolean {
    const { initLimit, syncLimit } = this.peer.settings
    this.silentTicks += ticks
    if (this.isSynced && this.loggedZxid < this.proposedZxid) this.ticksWithoutAck += ticks
    return this.silentTicks <= (this.isSynced ? syncLimit : initLimit) && this.ticksWithoutAck <= syncLimit
  }
}
