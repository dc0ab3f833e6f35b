/** Saves and restores what one PostgreSQL process does not share with others: private memory and open files. */
import { restoreStreams, type StreamImage, takeStreams } from './file-images.ts'
import { type Copy, others, type Range } from './memory-copies.ts'
import type { PostgresProcess } from './process.ts'

export interface OwnState<C extends Copy = Copy> {
  readonly memory: C
  readonly end: number
  readonly streams: StreamImage
}

export function takeOwn<C extends Copy>(process: PostgresProcess, copy: C, shared: readonly Range[]): OwnState<C> {
  const end = process.memoryEnd
  const own = others([process.constants, process.freeStack, ...shared], end)
  return { memory: copy.take(process.memory, own), end, streams: takeStreams(process.files) }
}

export function placeOwn(process: PostgresProcess, { memory, end, streams }: OwnState): void {
  // PostgreSQL expects newly allocated memory to be zero, so clear what lies beyond the restored heap.
  new Uint8Array(process.memory.buffer).fill(0, end, Math.max(end, process.memoryEnd))
  memory.restore(process.memory)
  restoreStreams(process.files, streams)
}
