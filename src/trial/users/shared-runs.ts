/**
 * Lets the threads of a campaign share reference runs. A simulated run depends only on its workload, plan and settings,
 * and these are its key, so a thread gets from another just the record that it would have made itself.
 */
import { createHash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { deserialize, serialize } from 'node:v8'
import type { RunRecord } from '../../../workloads/run-record.ts'
import { timesRevealed } from '../../base/secrets/secrets.ts'

/** The record is in shared memory, so it exists once however many threads have it. */
export type SharedRun = readonly [key: string, record: Uint8Array]

/** The inputs that trials have in common are small. */
const MAX_RECORD_BYTES = 1 << 20

export interface OtherThreads {
  readonly runs: ReadonlyMap<string, Uint8Array>
  readonly offer: (run: SharedRun) => void
}

let others: OtherThreads | undefined

/** @param threads undefined if this thread is the only one of its campaign */
export function shareRunsWith(threads: OtherThreads | undefined): void {
  others = threads
}

/** @param name plain data with all that the run depends on */
export async function sharedRun(name: unknown, run: () => Promise<RunRecord>): Promise<RunRecord> {
  const threads = others
  if (threads === undefined) return run()
  const key = createHash('sha256').update(JSON.stringify(name)).digest('base64')
  const known = threads.runs.get(key)
  // The buffers of a record would otherwise be views of the shared memory.
  if (known !== undefined) return deserialize(known.slice())
  const before = timesRevealed()
  const record = await run()
  // Only this thread has learned to mask the secrets that the run has revealed.
  const bytes = timesRevealed() === before ? exactCopyOf(record) : undefined
  if (bytes !== undefined) threads.offer([key, bytes])
  return record
}

/** @returns undefined if the record is large, or holds a value of the user that a copy would change, such as a class's */
function exactCopyOf(record: RunRecord): Uint8Array | undefined {
  let bytes: Buffer
  try {
    bytes = serialize(record)
  } catch {
    return undefined
  }
  if (bytes.length > MAX_RECORD_BYTES || !isDeepStrictEqual(deserialize(bytes), record)) return undefined
  const shared = new Uint8Array(new SharedArrayBuffer(bytes.length))
  shared.set(bytes)
  return shared
}

/** The runs that the threads of one campaign have offered. */
export class OfferedRuns {
  readonly runs = new Map<string, Uint8Array>()
  /** The first trials of a campaign have the inputs that later ones repeat, so no run makes room for a later one. */
  private freeBytes = 64 * MAX_RECORD_BYTES

  add([key, record]: SharedRun): void {
    if (this.runs.has(key) || record.length > this.freeBytes) return
    this.runs.set(key, record)
    this.freeBytes -= record.length
  }
}
