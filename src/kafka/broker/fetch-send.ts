/**
 * A fetch response does not hold its records, only their place in a segment file. The network thread reads the bytes
 * when it writes them to the socket (Kafka: FileRecords#writeTo), and the log may have been truncated in between. If
 * the file is shorter now, the connection is closed. If it has grown again, the response contains whatever bytes are
 * there: followers reject them by their CRC or by their newer leader epoch (KAFKA-18723).
 *
 * Only a stall makes this time long enough, so without one the records are sent as they were read.
 */
import type { Task } from '../../base/task.ts'
import { DiskError, type File } from '../../simulator/api/disk.ts'
import type { Env } from '../../simulator/api/env.ts'
import { isStorageError } from '../storage/directories/guarded-disk.ts'
import type { FetchResult } from './fetch-read.ts'

/** Returns the results with the bytes that the socket sends; undefined if it cannot send them. */
export function* readAtSend(env: Env, results: readonly FetchResult[]): Task<FetchResult[] | undefined> {
  yield* env.pause('fetch-send')
  const sent: FetchResult[] = []
  for (const result of results) {
    const { slice, records: read } = result
    const records = slice === undefined ? read : bytesAt(slice.file, slice.position, read.length)
    if (records === undefined || records.length < read.length) {
      env.observe({ kind: 'mark', name: 'fetch-response-truncated-in-send' })
      return undefined
    }
    if (records.some((byte, index) => byte !== read[index]))
      env.observe({ kind: 'mark', name: 'fetch-response-rewritten-in-send' })
    sent.push({ ...result, records })
  }
  return sent
}

function bytesAt(file: File, position: number, length: number): Uint8Array | undefined {
  try {
    return file.read(position, length)
  } catch (error) {
    if (error instanceof DiskError || isStorageError(error)) return undefined
    throw error
  }
}
