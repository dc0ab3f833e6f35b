/**
 * What a server knows: the tree, its recent commits, and the log and snapshots behind them (ZKDatabase). A thread of
 * its own writes the log, with one fsync for all that came meanwhile (SyncRequestProcessor).
 */
import { below } from '../../../../base/random.ts'
import { Signal, type Task } from '../../../../base/task.ts'
import type { ZooKeeperSettings } from '../../../../config/zookeeper.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { Response } from '../../../protocol/zookeeper/operations.ts'
import type { Snapshot, Txn } from '../../../protocol/zookeeper/transactions.ts'
import { CorruptDataError, pathOf, zxidsOf } from './data-files.ts'
import { DataTree, EMPTY_SNAPSHOT, type Notify } from './data-tree.ts'
import {
  newestValidSnapshot,
  removeSnapshotsExcept,
  unlessDamaged,
  writeDurableSnapshot,
  writeSnapshot,
} from './snapshots.ts'
import { TxnLog } from './txn-log.ts'

/** A DIFF is read from the log only while that is smaller than this share of a snapshot (snapshotSizeFactor). */
const SNAPSHOT_SIZE_FACTOR = 0.33

export class Database {
  tree = new DataTree(EMPTY_SNAPSHOT)
  /** The newest applied transactions (committedLog). */
  recent: Txn[] = []
  /** Given to the log, and not applied yet. */
  unapplied: Txn[] = []
  /** Of the newest snapshot on the disk. */
  snapshotZxid = 0
  /** Called when the log is durable up to a zxid. */
  onLogged: ((zxid: number) => void) | undefined = undefined
  /** Only for observations. */
  isLeading = false
  private readonly env: Env
  private readonly settings: ZooKeeperSettings
  private readonly log: TxnLog
  private queued: Txn[] = []
  private queuedCause = -1
  private isWriting = false
  private readonly written = new Signal()
  private writesToSnapshot = 0

  constructor(env: Env, settings: ZooKeeperSettings) {
    this.env = env
    this.settings = settings
    this.log = new TxnLog(env)
  }

  /** @throws CorruptDataError */
  *open(): Task<void> {
    const { disk } = this.env
    // With a damaged snapshot the server is not new: it has forgotten writes, and would vote with its old epoch.
    if (this.log.filesFrom(0).length === 0 && zxidsOf(disk, 'snapshot').length === 0)
      yield* writeDurableSnapshot(disk, EMPTY_SNAPSHOT)
    yield* this.log.sync()
    this.load('recovery')
    this.planSnapshot()
  }

  /** The newest valid snapshot and the whole log after it, also what was never committed. */
  load(source: 'recovery' | 'TRUNC'): void {
    const snapshot = newestValidSnapshot(this.env.disk)
    if (snapshot === undefined) throw new CorruptDataError('no valid snapshot found')
    this.snapshotZxid = snapshot.zxid
    this.reset(snapshot)
    for (const txn of this.log.readFrom(snapshot.zxid + 1)) if (txn.zxid > this.tree.lastZxid) this.apply(txn)
    this.observeState(source)
  }

  append(txn: Txn): void {
    this.unapplied.push(txn)
    this.queued.push(txn)
    this.queuedCause = this.env.cause
    if (this.isWriting) return
    this.isWriting = true
    this.env.spawn('zk-sync-thread', this.writeLog())
  }

  /** Applies the oldest transaction that is not applied yet. */
  commitNext(notify: Notify | undefined): Response {
    return this.apply(this.unapplied.shift()!, notify)
  }

  /** Waits until all that was appended is durable. */
  *flush(): Task<void> {
    while (this.isWriting) yield* this.written.wait()
  }

  /** Before an election the tree catches up with the log, since the server votes and synchronizes by its tree. */
  *fastForward(): Task<void> {
    yield* this.flush()
    const logged = this.unapplied.splice(0)
    if (!this.env.defects.has('ZOOKEEPER-2845')) for (const txn of logged) this.apply(txn)
  }

  *truncate(zxid: number): Task<void> {
    yield* this.log.truncate(zxid)
    this.load('TRUNC')
  }

  /** Takes over the leader's snapshot, so far only in memory. */
  install(snapshot: Snapshot): void {
    this.reset(snapshot)
    this.observeState('SNAP')
  }

  /** Makes an installed snapshot durable. The older files go, since nothing leads from them to it. */
  *storeInstalled(): Task<void> {
    const { disk } = this.env
    yield* writeDurableSnapshot(disk, this.tree.snapshot())
    this.snapshotZxid = this.tree.lastZxid
    removeSnapshotsExcept(disk, this.snapshotZxid)
    yield* this.log.truncate(0)
  }

  takeSnapshot(): void {
    if (this.tree.lastZxid === this.snapshotZxid) return
    writeSnapshot(this.env.disk, this.tree.snapshot())
    this.snapshotZxid = this.tree.lastZxid
  }

  /** The applied transactions after this one; undefined if it is unknown here, or so old that a snapshot is cheaper. */
  committedAfter(zxid: number): Txn[] | undefined {
    const oldest = this.recent[0]?.zxid
    if (oldest === undefined) return undefined
    const older = zxid < oldest ? unlessDamaged(() => this.loggedBetween(zxid, oldest)) : undefined
    const known = [...(older ?? []), ...this.recent]
    const at = known.findIndex(txn => txn.zxid === zxid)
    return at < 0 ? undefined : known.slice(at + 1)
  }

  private loggedBetween(from: number, before: number): Txn[] | undefined {
    const size = this.log.filesFrom(from).reduce((sum, file) => sum + file.size, 0)
    if (size > this.env.disk.open(pathOf('snapshot', this.snapshotZxid)).size * SNAPSHOT_SIZE_FACTOR) return undefined
    const logged = this.log.readFrom(from)
    const end = logged.findIndex(txn => txn.zxid === before)
    return end < 0 ? undefined : logged.slice(0, end)
  }

  private *writeLog(): Task<void> {
    const { env } = this
    while (this.queued.length > 0) {
      yield* env.pause('zk-log')
      const group = this.queued
      this.queued = []
      env.cause = this.queuedCause
      yield* this.log.write(group)
      const { zxid } = group.at(-1)!
      this.writesToSnapshot -= group.length
      // A snapshot that is ahead of the log would leave a gap in it after a crash.
      if (this.writesToSnapshot <= 0 && this.tree.lastZxid <= zxid) {
        this.log.roll()
        this.takeSnapshot()
        this.planSnapshot()
      }
      env.observe({ kind: 'zk-logged', zxid, asLeader: this.isLeading })
      this.onLogged?.(zxid)
    }
    this.isWriting = false
    this.written.notifyAll()
  }

  /** At random, so that the servers do not all take theirs at once. */
  private planSnapshot(): void {
    const half = Math.ceil(this.settings.snapCount / 2)
    this.writesToSnapshot = half + below(this.env.draw('zk-snapshot', this.env.incarnation, this.snapshotZxid), half)
  }

  private apply(txn: Txn, notify?: Notify): Response {
    if (this.recent.push(txn) > this.settings.commitLogCount + 1) this.recent.shift()
    return this.tree.apply(txn, notify)
  }

  private reset(snapshot: Snapshot): void {
    this.tree = new DataTree(snapshot)
    this.recent = []
    this.unapplied = []
  }

  private observeState(source: 'recovery' | 'TRUNC' | 'SNAP'): void {
    this.env.observe({ kind: 'zk-state-loaded', source, lastZxid: this.tree.lastZxid })
  }
}
