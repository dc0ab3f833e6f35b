/**
 * Locates PostgreSQL's shared memory within a PGlite process, and finds the parts in use. Shared memory is copied at
 * every switch between processes, so leaving out the unwritten parts saves time.
 */
import { invariant } from '../../../../base/assert.ts'
import { others, type Range } from './memory-copies.ts'
import type { PostgresProcess } from './process.ts'
import { queryMessage } from '../protocol.ts'
import { rowsOf } from '../rows.ts'
import { UnusedEntries } from './unused-entries.ts'

/** The magic numbers at the start of the main segment and of the control segment of dynamic shared memory. */
const SEGMENT = 679_834_894
const CONTROL = 0x9a50_3d32
const CONTROL_SIZE = 8_192

/** Offsets in `dsm_control_header` and `dsm_control_item`, which list the segments of dynamic shared memory. */
const ITEM_COUNT = 4
const ITEMS = 12
const ITEM_SIZE = 24
/** This count is above 1 while the segment exists. */
const REFERENCES = 4
const FIRST_PAGE = 8
const PAGE_COUNT = 12
const PAGE_SIZE = 4_096
/** PostgreSQL's free page manager keeps its lists in the first free pages, so this many more are copied. */
const MANAGER_PAGES = 16

/** Offsets in a segment of a dynamic shared area. Its `FreePageManager` follows `dsa_segment_header`. */
const TREE_DEPTH = 44
const FIRST_FREE_PAGE = 52
const FREE_PAGES = 56
/** The first of several free pages begins with this magic number, and then the number of these pages. */
const FREE_SPAN = 0xea40_20f0

/** The offset of nextXid in PostgreSQL's TransamVariablesData, after nextOid and oidCount. */
const NEXT_XID_OFFSET = 8
/** The offset of maxMsgNum in PostgreSQL's SISeg. */
const MAX_MESSAGE_OFFSET = 4

const LOCK_TABLES = ['LOCK hash', 'PROCLOCK hash', 'PREDICATELOCKTARGET hash', 'PREDICATELOCK hash']

/** The names of PostgreSQL's SLRU caches. They take a fifth of shared memory, and most of their pages are empty. */
const CACHES =
  'transaction commit_timestamp subtransaction multixact_offset multixact_member serializable notify'.split(' ')
/** An entry of the index of shared memory has a name of this size, and then an address and a size. */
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
  readonly lockEntries: UnusedEntries
  /** The address of the transaction id that the next writing transaction will get. */
  readonly nextTransactionIdAt: number
  /** The address of the number of messages with which commits have announced changes to the system catalogs. */
  readonly invalidationsAt: number
  /** The address of `psh_barrierGeneration`, which has 64 bits. */
  private readonly barrierAt: number
  private readonly control: Range
  /** The area reserved for dynamic segments, which are allocated from its start. */
  private readonly room: Range
  /** This is a high-water mark, because a freed page may still hold a list of the free page manager. */
  private usedPages = 0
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
    this.nextTransactionIdAt = process.read(process.addressOf('TransamVariables')) + NEXT_XID_OFFSET
    this.invalidationsAt = this.rangeOf(process, 'shmInvalBuffer')[0] + MAX_MESSAGE_OFFSET
    this.barrierAt = this.rangeOf(process, 'ProcSignal')[0]
    this.cachePages = CACHES.flatMap(name => this.pagesOf(process, name))
    this.lockEntries = new UnusedEntries(
      process.memory,
      LOCK_TABLES.map(name => this.rangeOf(process, name)),
    )
  }

  private rangeOf(process: PostgresProcess, name: string): Range {
    const [start, length] = this.segment
    const entry = Buffer.from(process.sharedMemory.buffer, start, length).indexOf(name.padEnd(NAME_SIZE, '\0'))
    invariant(entry >= 0, `PostgreSQL has no shared memory called ${name}`)
    return [process.readShared(start + entry + NAME_SIZE), process.readShared(start + entry + NAME_SIZE + 4)]
  }

  private pagesOf(process: PostgresProcess, cache: string): CachePage[] {
    const [header] = this.rangeOf(process, cache)
    const pages = process.readShared(header + CACHE_PAGES)
    const statuses = process.readShared(header + CACHE_STATUSES)
    return Array.from({ length: process.readShared(header) }, (_, slot) => ({
      range: [process.readShared(pages + 4 * slot), CACHE_PAGE_SIZE],
      statusAt: statuses + 4 * slot,
    }))
  }

  /**
   * DROP DATABASE and DROP TABLESPACE wait until every process has passed a barrier and closed its files, but here an
   * idle process does not run. This gives the next barrier the number 0, which all have passed.
   */
  skipNextBarrier({ sharedMemory }: PostgresProcess): void {
    new DataView(sharedMemory.buffer).setBigInt64(this.barrierAt, -1n)
  }

  /** Returns the ranges in use. `process` must hold the current content of shared memory. */
  used(process: PostgresProcess): readonly Range[] {
    const [control] = this.control
    const [room, size] = this.room
    const unused = [...this.lockEntries.rangesIn(process.sharedMemory)]
    for (let index = process.readShared(control + ITEM_COUNT) - 1; index >= 0; index--) {
      const item = control + ITEMS + index * ITEM_SIZE
      this.usedPages = Math.max(
        this.usedPages,
        process.readShared(item + FIRST_PAGE) + process.readShared(item + PAGE_COUNT),
      )
      if (process.readShared(item + REFERENCES) > 1)
        unused.push(
          ...freePagesOf(
            process,
            room + process.readShared(item + FIRST_PAGE) * PAGE_SIZE,
            process.readShared(item + PAGE_COUNT),
          ),
        )
    }
    const [start, length] = this.segment
    const usedEnd = room + Math.min(size, (this.usedPages + MANAGER_PAGES) * PAGE_SIZE)
    // PostgreSQL overwrites the whole of an empty page when it takes the page into use.
    const numbers = new Uint32Array(process.sharedMemory.buffer)
    const empty = this.cachePages.filter(({ statusAt }) => numbers[statusAt >>> 2] === EMPTY).map(({ range }) => range)
    unused.push([usedEnd, room + size - usedEnd], ...empty)
    unused.sort((a, b) => a[0] - b[0])
    return [...others(unused, start + length, start), this.control]
  }
}

/** Returns the free pages of a segment if they lie side by side. The statistics fill only a small part of theirs. */
function freePagesOf(process: PostgresProcess, segment: number, pages: number): readonly Range[] {
  const first = process.readShared(segment + FIRST_FREE_PAGE)
  const count = process.readShared(segment + FREE_PAGES)
  if (process.readShared(segment + TREE_DEPTH) !== 0 || count < 2 || first + count > pages) return []
  const span = segment + first * PAGE_SIZE
  const isFree = process.readShared(span) === FREE_SPAN && process.readShared(span + 4) === count
  return isFree ? [[span + PAGE_SIZE, (count - 1) * PAGE_SIZE]] : []
}
