/**
 * Locates PostgreSQL's shared memory within a PGlite process, and finds the parts in use. Shared memory is copied at
 * every switch between processes, so leaving out the unwritten parts saves time.
 */
import { invariant } from '../../../base/assert.ts'
import type { Range } from './memory-copies.ts'
import type { PostgresProcess } from './process.ts'
import { queryMessage } from './protocol.ts'
import { rowsOf } from './rows.ts'

/** The magic numbers at the start of the main segment and of the control segment of dynamic shared memory. */
const SEGMENT = 679_834_894
const CONTROL = 0x9a50_3d32
const CONTROL_SIZE = 8_192

/** Offsets in `dsm_control_header` and `dsm_control_item`, which list the segments of dynamic shared memory. */
const ITEM_COUNT = 4
const ITEMS = 12
const ITEM_SIZE = 24
const FIRST_PAGE = 8
const PAGE_COUNT = 12
const PAGE_SIZE = 4_096
/** PostgreSQL's free page manager keeps its lists in the first free pages, so this many more are copied. */
const MANAGER_PAGES = 16

const ROOM_FOR_SEGMENTS = "select off, allocated_size as size from pg_shmem_allocations where name = 'Preallocated DSM'"

export class SharedMemory {
  /** Both segments, in the order of their addresses. */
  readonly all: readonly Range[]
  readonly segment: Range
  private readonly control: Range
  /** The area reserved for dynamic segments, which are allocated from its start. */
  private readonly room: Range
  /** This is a high-water mark, because a freed page may still hold a list of the free page manager. */
  private usedPages = 0

  constructor(process: PostgresProcess) {
    const numbers = new Uint32Array(process.memory.buffer, 0, process.memoryEnd >>> 2)
    const segment = numbers.findIndex((value, at) => value === SEGMENT && numbers[at + 2]! > 1e6)
    const control = numbers.findIndex((value, at) => value === CONTROL && numbers[at + 2]! < 5_000)
    invariant(segment > 0 && control > 0, 'PostgreSQL has no shared memory')
    this.segment = [segment * 4, numbers[segment + 2]!]
    this.control = [control * 4, CONTROL_SIZE]
    this.all = [this.segment, this.control].sort(([a], [b]) => a - b)
    const [room] = rowsOf(process.handle(queryMessage(ROOM_FOR_SEGMENTS)))
    invariant(room !== undefined, 'PostgreSQL has no room for dynamic shared memory')
    this.room = [this.segment[0] + Number(room['off']), Number(room['size'])]
  }

  /** Returns the ranges in use. `process` must hold the current content of shared memory. */
  used(process: PostgresProcess): readonly Range[] {
    const [control] = this.control
    for (let index = process.read(control + ITEM_COUNT) - 1; index >= 0; index--) {
      const item = control + ITEMS + index * ITEM_SIZE
      this.usedPages = Math.max(this.usedPages, process.read(item + FIRST_PAGE) + process.read(item + PAGE_COUNT))
    }
    const [start, length] = this.segment
    const [room, size] = this.room
    const usedEnd = room + Math.min(size, (this.usedPages + MANAGER_PAGES) * PAGE_SIZE)
    return [[start, usedEnd - start], [room + size, start + length - room - size], this.control]
  }
}
