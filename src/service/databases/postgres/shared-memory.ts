/**
 * Locates PostgreSQL's shared memory within a PGlite process, and finds the parts in use. Shared memory is copied at
 * every switch between processes, so leaving out the unwritten parts saves time.
 */
import { invariant } from '../../../base/assert.ts'
import { others, type Range } from './memory-copies.ts'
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

/** The names of PostgreSQL's SLRU caches. They take a fifth of shared memory, and most of their pages are empty. */
const CACHES =
  'transaction commit_timestamp subtransaction multixact_offset multixact_member serializable notify'.split(' ')
/** An entry of the index of shared memory has a name of this size, and then an address. */
const NAME_SIZE = 48
/** Offsets in `SlruSharedData`, which begins with the number of pages. */
const CACHE_PAGES = 4
const CACHE_STATUSES = 8
const CACHE_PAGE_SIZE = 8_192
const EMPTY = 0

interface CachePage {
  readonly range: Range
  readonly statusAt: number
}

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
  /** In the order of their addresses, which lie after `room`. */
  private readonly cachePages: readonly CachePage[]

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
    this.cachePages = CACHES.flatMap(name => this.pagesOf(process, name)).sort((a, b) => a.range[0] - b.range[0])
  }

  private pagesOf(process: PostgresProcess, cache: string): CachePage[] {
    const [start, length] = this.segment
    const entry = Buffer.from(process.memory.buffer, start, length).indexOf(cache.padEnd(NAME_SIZE, '\0'))
    invariant(entry >= 0, `PostgreSQL has no cache called ${cache}`)
    const header = process.read(start + entry + NAME_SIZE)
    const [pages, statuses] = [process.read(header + CACHE_PAGES), process.read(header + CACHE_STATUSES)]
    return Array.from({ length: process.read(header) }, (_, slot) => ({
      range: [process.read(pages + 4 * slot), CACHE_PAGE_SIZE],
      statusAt: statuses + 4 * slot,
    }))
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
    // PostgreSQL overwrites the whole of an empty page when it takes the page into use.
    const numbers = new Uint32Array(process.memory.buffer)
    const empty = this.cachePages.filter(({ statusAt }) => numbers[statusAt >>> 2] === EMPTY).map(({ range }) => range)
    return [...others([[usedEnd, room + size - usedEnd], ...empty], start + length, start), this.control]
  }
}
