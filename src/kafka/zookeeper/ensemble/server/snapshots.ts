/**
 * Snapshots on the disk (FileSnap). Unlike the fuzzy snapshots of ZooKeeper 3.8.4, each holds the tree at one zxid and
 * is never ahead of the log, and older files are removed after a SNAP.
 */
import type { Task } from '../../../../base/task.ts'
import { type Disk, DiskError } from '../../../../simulator/api/disk.ts'
import type { Snapshot } from '../../../protocol/zookeeper/transactions.ts'
import { appendRecord, CorruptDataError, openEmpty, pathOf, readRecords, replaceFile, zxidsOf } from './data-files.ts'

export function newestValidSnapshot(disk: Disk): Snapshot | undefined {
  for (const zxid of zxidsOf(disk, 'snapshot').reverse()) {
    const file = disk.open(pathOf('snapshot', zxid))
    const snapshot = unlessDamaged(() => readRecords<Snapshot>(file)[0]?.value)
    if (snapshot !== undefined) return snapshot
  }
  return undefined
}

/** For reads that have an alternative. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof CorruptDataError || error instanceof DiskError) return undefined
    throw error
  }
}

/** Without fsync: a snapshot that a crash loses or tears is made up for by an older one and the log. */
export function writeSnapshot(disk: Disk, snapshot: Snapshot): void {
  appendRecord(openEmpty(disk, pathOf('snapshot', snapshot.zxid)), snapshot)
}

export function writeDurableSnapshot(disk: Disk, snapshot: Snapshot): Task<void> {
  return replaceFile(disk, pathOf('snapshot', snapshot.zxid), snapshot)
}

export function removeSnapshotsExcept(disk: Disk, kept: number): void {
  for (const zxid of zxidsOf(disk, 'snapshot')) if (zxid !== kept) disk.remove(pathOf('snapshot', zxid))
}
