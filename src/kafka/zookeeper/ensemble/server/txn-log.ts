/**
 * The transaction log: files named by their first zxid (FileTxnLog). Unlike ZooKeeper 3.8.4, it fsyncs a truncation,
 * and the log that a restart finds in the page cache, so that a power failure undoes neither.
 */
import type { Task } from '../../../../base/task.ts'
import type { File } from '../../../../simulator/api/disk.ts'
import type { Env } from '../../../../simulator/api/env.ts'
import type { Txn } from '../../../protocol/zookeeper/transactions.ts'
import { appendRecord, DATA_DIRECTORY, openEmpty, pathOf, readRecords, zxidsOf } from './data-files.ts'

export class TxnLog {
  private readonly env: Env
  /** Undefined: the next write begins a file, so that nothing is ever appended to a torn one. */
  private file: File | undefined = undefined

  constructor(env: Env) {
    this.env = env
  }

  /** Appends a group of transactions, and makes them durable with one fsync. */
  *write(txns: readonly Txn[]): Task<void> {
    const { disk, defects } = this.env
    const isNew = this.file === undefined
    const file = (this.file ??= openEmpty(disk, pathOf('log', txns[0]!.zxid)))
    for (const txn of txns) appendRecord(file, txn)
    if (!defects.has('zab-without-fsync')) yield* file.fsync()
    if (isNew) yield* disk.syncDirectory(DATA_DIRECTORY)
  }

  roll(): void {
    this.file = undefined
  }

  /** The files that may hold this zxid or a later one. */
  filesFrom(zxid: number): File[] {
    const { disk } = this.env
    const firsts = zxidsOf(disk, 'log')
    return firsts.filter((_, at) => (firsts[at + 1] ?? Infinity) > zxid).map(first => disk.open(pathOf('log', first)))
  }

  /** @throws CorruptDataError */
  readFrom(zxid: number): Txn[] {
    const txns = this.filesFrom(zxid).flatMap(file => readRecords<Txn>(file).map(({ value }) => value))
    return txns.filter(txn => txn.zxid >= zxid)
  }

  /** Makes durable what an earlier process wrote last, since this one will vote with it. */
  *sync(): Task<void> {
    const last = this.filesFrom(0).at(-1)
    if (last === undefined) return
    // The name of a file that a crash has emptied would mislead the search for a zxid.
    if (readRecords(last).length === 0) this.env.disk.remove(last.path)
    else if (!this.env.defects.has('zab-without-fsync')) yield* last.fsync()
    yield* this.env.disk.syncDirectory(DATA_DIRECTORY)
  }

  /** Drops everything after this zxid, the newest first, so that a crash leaves no gap. */
  *truncate(zxid: number): Task<void> {
    const { disk } = this.env
    this.roll()
    for (const first of zxidsOf(disk, 'log').reverse()) if (first > zxid) disk.remove(pathOf('log', first))
    yield* disk.syncDirectory(DATA_DIRECTORY)
    for (const file of this.filesFrom(zxid)) {
      const dropped = readRecords<Txn>(file).find(({ value }) => value.zxid > zxid)
      if (dropped === undefined) continue
      file.truncate(dropped.start)
      yield* file.fsync()
    }
  }
}
