/**
 * Runs SQLite for one simulated process, and implements its operating system interface (the VFS): files, locks, clock
 * and random numbers. SQLite writes and syncs its journals on the simulated disk, so it recovers from a crash as it
 * would on a real disk.
 */
import { DiskError } from '../../../simulator/api/disk.ts'
import { FileLocks } from './locks.ts'
import { CANTOPEN, FULL, IOERR, OK } from './result-codes.ts'
import { MemoryStorage, type Storage, type StoredFile } from './storage.ts'
import { type Imports, Wasm } from './wasm.ts'

export interface Machine {
  readonly storage: Storage
  /** Milliseconds since 1970. */
  now(): number
  /** Returns how far the machine's local time is ahead of UTC at that moment. */
  zoneOffsetMs(timeMs: number): number
  /** 32 random bits. */
  draw(): number
  /** Throws when the process has ended. */
  requireAlive(): void
}

export const OPEN_READONLY = 1
export const OPEN_READWRITE = 2
export const OPEN_CREATE = 4
export const OPEN_URI = 0x40

const [READ, SHORT_READ, WRITE, FSYNC, TRUNCATE, DELETE, ACCESS] = [1, 2, 3, 4, 6, 10, 13].map(
  detail => IOERR | (detail << 8),
) as [number, number, number, number, number, number, number]

/** Field offsets in `sqlite3_vfs` and `sqlite3_io_methods` (sqlite3.h), and in node-sqlite3-wasm's file struct. */
const VFS = { open: 24, sleep: 60 }
const METHODS = { characteristics: 48, index: 52, size: 68 }
const FILE_NUMBER = 4
const POWERSAFE_OVERWRITE = 0x1000
const LONGEST_PATH = 4_096
/** Position and length of the bytes of the header that are 2 in a database with a write-ahead log, and else 1. */
export const LOG_MARK = [18, 2] as const
/** Files with this prefix are in memory. */
const SCRATCH = '/dev/sqlite/'

interface OpenFile {
  readonly path: string
  readonly file: StoredFile
  readonly locks: FileLocks
}

export class Engine {
  readonly wasm: Wasm
  readonly machine: Machine
  /** Holds the temporary files for loading a database from bytes, or serializing one. */
  readonly scratch = new MemoryStorage()
  /** The address of space for two output parameters of a C call. */
  readonly results: number
  /** How long SQLite has asked to sleep for locks. It never really sleeps, as no other code could run meanwhile. */
  sleptUs = 0
  private readonly files = new Map<number, OpenFile>()
  /** Locks are keyed by file and not by path, because a new file of the same name has new locks. */
  private readonly locks = new WeakMap<StoredFile, FileLocks>()
  /** Counts the writes to each path, for `takeWrites`. */
  private readonly writes = new Map<string, number>()
  private numbers = 0

  constructor(machine: Machine) {
    this.machine = machine
    this.wasm = new Wasm({ ...this.systemCalls(), ...this.nameCalls(), ...this.fileCalls() })
    this.results = this.wasm.allocate(8)
    this.completeVfs()
  }

  scratchName(): string {
    return `${SCRATCH}${++this.numbers}`
  }

  /** True if the header of the database says that it has a write-ahead log. */
  hasLog(path: string): boolean {
    return (
      this.attempt(
        READ,
        () =>
          this.storageOf(path)
            .open(path, false)
            ?.read(...LOG_MARK)[0],
      ) === 2
    )
  }

  /** @returns how often the file was written to or truncated since the last call */
  takeWrites(path: string): number {
    const count = this.writes.get(path) ?? 0
    this.writes.delete(path)
    return count
  }

  private storageOf(path: string): Storage {
    return path.startsWith(SCRATCH) ? this.scratch : this.machine.storage
  }

  private opened(handle: number): OpenFile {
    return this.files.get(this.wasm.int(handle + FILE_NUMBER))!
  }

  private write({ path, file }: OpenFile, position: number, bytes: Uint8Array): void {
    file.write(position, bytes)
    this.countWrite(path)
  }

  /** Cuts the file, or fills it up with zeros. */
  private resize(open: OpenFile, size: number): void {
    const { path, file } = open
    if (size > file.size) this.write(open, file.size, new Uint8Array(size - file.size))
    else if (size < file.size) {
      file.truncate(size)
      this.countWrite(path)
    }
  }

  private countWrite(path: string): void {
    this.writes.set(path, (this.writes.get(path) ?? 0) + 1)
  }

  /** Turns an exception into a result code. Unwinding through SQLite's C code would leave its state inconsistent. */
  private attempt(failure: number, code: () => number | void): number {
    try {
      this.machine.requireAlive()
      return code() ?? OK
    } catch (error) {
      return failure === WRITE && error instanceof DiskError && error.code === 'ENOSPC' ? FULL : failure
    }
  }

  private systemCalls(): Imports {
    return {
      emscripten_date_now: () => this.machine.now(),
      tzset_js() {},
      localtime_js: (seconds: bigint, fields: number) => {
        const timeMs = Number(seconds) * 1_000
        const date = new Date(timeMs + this.machine.zoneOffsetMs(timeMs))
        const time = [date.getUTCSeconds(), date.getUTCMinutes(), date.getUTCHours()]
        const day = [date.getUTCDate(), date.getUTCMonth(), date.getUTCFullYear() - 1_900, date.getUTCDay()]
        for (const [index, value] of [...time, ...day].entries()) this.wasm.setInt(fields + 4 * index, value)
        return OK
      },
      nodejsRandomness: (_vfs: number, length: number, target: number) => {
        for (let index = 0; index < length; index++) this.wasm.heap[target + index] = this.machine.draw() & 0xff
        return length
      },
      nodejs_max_path_length: () => LONGEST_PATH,
    }
  }

  private nameCalls(): Imports {
    const text = (address: number): string => this.wasm.text(address)!
    return {
      nodejsFullPathname: (_vfs: number, name: number, room: number, target: number) =>
        this.attempt(CANTOPEN, () => {
          const path = Buffer.from(`${this.machine.storage.pathOf(text(name))}\0`)
          if (path.length > room) return CANTOPEN
          this.wasm.heap.set(path, target)
          return OK
        }),
      nodejsAccess: (_vfs: number, name: number, _flags: number, result: number) =>
        this.attempt(ACCESS, () => {
          // As on Unix, an empty file counts as none.
          const size = this.storageOf(text(name)).open(text(name), false)?.size ?? 0
          this.wasm.setInt(result, size > 0 ? 1 : 0)
        }),
      nodejsDelete: (_vfs: number, name: number) =>
        this.attempt(DELETE, () => this.storageOf(text(name)).remove(text(name))),
      nodejs_open: (name: number, flags: number) =>
        this.attempt(-1, () => {
          const path = text(name)
          const file = this.storageOf(path).open(path, (flags & OPEN_CREATE) !== 0)
          if (file === undefined) return -1
          if (!this.locks.has(file)) this.locks.set(file, new FileLocks())
          this.files.set(++this.numbers, { path, file, locks: this.locks.get(file)! })
          return this.numbers
        }),
    }
  }

  private fileCalls(): Imports {
    return {
      nodejsRead: (handle: number, target: number, length: number, position: bigint) =>
        this.attempt(READ, () => {
          const { file } = this.opened(handle)
          const bytes = file.read(Math.min(Number(position), file.size), length)
          this.wasm.heap.fill(0, target + bytes.length, target + length).set(bytes, target)
          return bytes.length < length ? SHORT_READ : OK
        }),
      nodejsWrite: (handle: number, source: number, length: number, position: bigint) =>
        this.attempt(WRITE, () => {
          const open = this.opened(handle)
          if (position > open.file.size) this.resize(open, Number(position))
          this.write(open, Number(position), new Uint8Array(this.wasm.heap.subarray(source, source + length)))
        }),
      nodejsTruncate: (handle: number, size: bigint) =>
        this.attempt(TRUNCATE, () => this.resize(this.opened(handle), Number(size))),
      nodejsSync: (handle: number) => {
        const { path } = this.opened(handle)
        return this.attempt(FSYNC, () => this.storageOf(path).sync(path))
      },
      nodejsFileSize: (handle: number, result: number) => {
        this.wasm.heap.writeBigInt64LE(BigInt(this.opened(handle).file.size), result)
        return OK
      },
      nodejsLock: (handle: number, level: number) => this.opened(handle).locks.lock(handle, level),
      nodejsUnlock: (handle: number, level: number) => this.opened(handle).locks.unlock(handle, level),
      nodejsCheckReservedLock: (handle: number, result: number) => {
        this.wasm.setInt(result, this.opened(handle).locks.isReserved ? 1 : 0)
        return OK
      },
      nodejsClose: (handle: number) => {
        this.opened(handle).locks.unlock(handle, 0)
        this.files.delete(this.wasm.int(handle + FILE_NUMBER))
        return OK
      },
    }
  }

  /** Patches the VFS of node-sqlite3-wasm, which sleeps in real time and lacks shared memory for a write-ahead log. */
  private completeVfs(): void {
    const { wasm, results } = this
    wasm.lend(':memory:', name => wasm.call('open_v2', name, results, OPEN_READWRITE, 0))
    // The pointer to the VFS is the first field of a connection.
    const vfs = wasm.int(wasm.int(results))
    wasm.call('close_v2', wasm.int(results))
    const openPlainly = wasm.functionAt(wasm.int(vfs + VFS.open))
    let methods: number | undefined
    const open = (self: number, name: number, handle: number, flags: number, outFlags: number): number => {
      const code = openPlainly(self, name, handle, flags, outFlags)
      if (code === OK) wasm.setInt(handle, (methods ??= this.withSharedMemory(wasm.int(handle))))
      return code
    }
    const sleep = (_vfs: number, us: number): number => {
      this.sleptUs += us
      return us
    }
    wasm.setInt(vfs + VFS.open, wasm.pointerTo(open, 'int'))
    wasm.setInt(vfs + VFS.sleep, wasm.pointerTo(sleep, 'int'))
  }

  /** @returns a copy of a file's `sqlite3_io_methods`, extended to version 2 with the methods for shared memory */
  private withSharedMemory(plain: number): number {
    const { wasm } = this
    const map = (handle: number, region: number, size: number, extends_: number, result: number): number => {
      const { regions, readers } = this.opened(handle).locks
      readers.add(handle)
      if (extends_ !== 0) while (regions.length <= region) regions.push(wasm.allocate(size))
      wasm.setInt(result, regions[region] ?? 0)
      return OK
    }
    const lock = (handle: number, first: number, count: number, flags: number): number =>
      this.opened(handle).locks.lockSlots(handle, first, count, flags)
    const unmap = (handle: number, _deletes: number): number => {
      for (const region of this.opened(handle).locks.leaveIndex(handle)) wasm.call('free', region)
      return OK
    }
    const added = [
      wasm.pointerTo(map, 'int'),
      wasm.pointerTo(lock, 'int'),
      wasm.pointerTo(_barrier => {}, 'void'),
      wasm.pointerTo(unmap, 'int'),
    ]
    const methods = wasm.allocate(METHODS.size)
    wasm.heap.copyWithin(methods, plain, plain + METHODS.index)
    wasm.setInt(methods, 2)
    const characteristics = wasm.pointerTo(_handle => POWERSAFE_OVERWRITE, 'int')
    wasm.setInt(methods + METHODS.characteristics, characteristics)
    for (const [index, pointer] of added.entries()) wasm.setInt(methods + METHODS.index + 4 * index, pointer)
    return methods
  }
}
