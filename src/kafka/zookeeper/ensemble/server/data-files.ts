/** A server's data directory: files named by a zxid, records with a checksum, and the atomic replacement of a file. */
import { crc32c } from '../../../../base/crc32c.ts'
import type { Task } from '../../../../base/task.ts'
import type { Disk, File } from '../../../../simulator/api/disk.ts'
import { int32, putInt32 } from '../../../protocol/big-endian.ts'
import { decodeValue, encodeValue } from '../../../protocol/zookeeper/json-value.ts'

export const DATA_DIRECTORY = 'zookeeper/version-2'

/** Checksum and length. */
const HEADER_SIZE = 8

/** The files make no sense, and ZooKeeper refuses to run with them. */
export class CorruptDataError extends Error {
  override readonly name = 'CorruptDataError'
}

export type FileKind = 'log' | 'snapshot'

export const pathOf = (kind: FileKind, zxid: number): string => `${DATA_DIRECTORY}/${kind}.${zxid.toString(16)}`

/** The zxids in the names of the files of a kind, ascending. */
export function zxidsOf(disk: Disk, kind: FileKind): number[] {
  return disk
    .list(DATA_DIRECTORY)
    .filter(name => name.startsWith(`${kind}.`) && !name.endsWith('.tmp'))
    .map(name => Number.parseInt(name.slice(kind.length + 1), 16))
    .sort((a, b) => a - b)
}

export function openEmpty(disk: Disk, path: string): File {
  const file = disk.open(path)
  file.truncate(0)
  return file
}

export function appendRecord(file: File, value: object): void {
  const payload = encodeValue(value)
  const record = new Uint8Array(HEADER_SIZE + payload.length)
  putInt32(record, 0, crc32c(payload))
  putInt32(record, 4, payload.length)
  record.set(payload, HEADER_SIZE)
  file.append(record)
}

/**
 * The records of a file, with their positions. An incomplete record ends the file, since a crash tears the last one.
 * @throws CorruptDataError at a complete record with a wrong checksum
 */
export function readRecords<T extends object>(file: File): { readonly value: T; readonly start: number }[] {
  const bytes = file.view()
  const records: { value: T; start: number }[] = []
  for (let start = 0; start + HEADER_SIZE <= bytes.length;) {
    const length = int32(bytes, start + 4)
    const end = start + HEADER_SIZE + length
    if (length <= 0 || end > bytes.length) break
    const payload = bytes.subarray(start + HEADER_SIZE, end)
    if ((crc32c(payload) | 0) !== int32(bytes, start)) throw new CorruptDataError(`CRC check failed in ${file.path}`)
    records.push({ value: decodeValue<T>(payload), start })
    start = end
  }
  return records
}

/** AtomicFileOutputStream: after a crash the file has its old or its new content. */
export function* replaceFile(disk: Disk, path: string, value: object): Task<void> {
  const file = openEmpty(disk, `${path}.tmp`)
  appendRecord(file, value)
  yield* file.fsync()
  disk.rename(`${path}.tmp`, path)
  yield* disk.syncDirectory(DATA_DIRECTORY)
}
