/** Implements `FileHandle` and `Dir`, which `open` and `opendir` of `node:fs/promises` return to a service. */
import { EventEmitter } from 'node:events'
import { createInterface } from 'node:readline'
import { Readable, Writable } from 'node:stream'

type Given = readonly unknown[]
type Promised = Readonly<Record<string, (...given: Given) => Promise<unknown>>>

const PIECE = 2 ** 16

interface Place {
  readonly start?: number
  readonly end?: number
  readonly encoding?: BufferEncoding
  readonly highWaterMark?: number
}

/** Builds `open` and `opendir` on top of `calls`, which work with file descriptors and lists of entries. */
export function fileHandlesOf(calls: Promised) {
  class FileHandle extends EventEmitter {
    fd: number

    constructor(fd: number) {
      super()
      this.fd = fd
    }

    async read(...given: Given): Promise<object> {
      const [first] = given
      const options = (ArrayBuffer.isView(first) ? {} : (first ?? {})) as { readonly buffer?: NodeJS.ArrayBufferView }
      const buffer = ArrayBuffer.isView(first) ? first : (options.buffer ?? Buffer.alloc(PIECE / 4))
      const rest = ArrayBuffer.isView(first) ? given.slice(1) : [options]
      return { bytesRead: await calls['read']!(this.fd, buffer, ...rest), buffer }
    }

    async write(data: unknown, ...given: Given): Promise<object> {
      return { bytesWritten: await calls['write']!(this.fd, data, ...given), buffer: data }
    }

    async readv(buffers: unknown, position?: unknown): Promise<object> {
      return { bytesRead: await calls['readv']!(this.fd, buffers, position), buffers }
    }

    async writev(buffers: unknown, position?: unknown): Promise<object> {
      return { bytesWritten: await calls['writev']!(this.fd, buffers, position), buffers }
    }

    readFile = (options?: unknown) => calls['readFile']!(this.fd, options)
    writeFile = (data: unknown, options?: unknown) => calls['writeFile']!(this.fd, data, options)
    appendFile = (data: unknown, options?: unknown) => calls['appendFile']!(this.fd, data, options)
    stat = (options?: unknown) => calls['fstat']!(this.fd, options)
    truncate = (size?: unknown) => calls['ftruncate']!(this.fd, size)
    sync = () => calls['fsync']!(this.fd)
    datasync = () => calls['fdatasync']!(this.fd)
    chmod = (mode: unknown) => calls['fchmod']!(this.fd, mode)
    chown = (...given: Given) => calls['fchown']!(this.fd, ...given)
    utimes = (...given: Given) => calls['futimes']!(this.fd, ...given)

    async close(): Promise<void> {
      const { fd } = this
      if (fd < 0) return
      this.fd = -1
      await calls['close']!(fd)
      this.emit('close')
    }

    createReadStream(place?: Place): Readable {
      return readStreamOf(this, calls, place)
    }

    createWriteStream(place?: Place): Writable {
      return writeStreamOf(this, calls, place)
    }

    readLines(options?: Place) {
      return createInterface({ input: this.createReadStream(options), crlfDelay: Infinity })
    }

    [Symbol.asyncDispose ?? Symbol.for('nodejs.asyncDispose')](): Promise<void> {
      return this.close()
    }
  }
  return {
    open: async (...given: Given) => new FileHandle((await calls['open']!(...given)) as number),
    opendir: async (path: string, options?: object) =>
      openFolder(path, (await calls['readdir']!(path, { ...options, withFileTypes: true })) as unknown[]),
  }
}

interface Open {
  readonly fd: number
  close(): Promise<void>
}

function readStreamOf(handle: Open, calls: Promised, place: Place = {}): Readable {
  const { start, end = Infinity, encoding, highWaterMark = PIECE } = place
  const pieces = async function* (): AsyncGenerator<Uint8Array> {
    for (let at = start; ;) {
      const buffer = Buffer.alloc(Math.min(highWaterMark, end - (at ?? 0) + 1))
      const size = (await calls['read']!(handle.fd, buffer, 0, buffer.length, at ?? null)) as number
      if (size === 0) break
      yield buffer.subarray(0, size)
      if (at !== undefined) at += size
    }
    await handle.close()
  }
  return Readable.from(pieces(), { objectMode: false, ...(encoding === undefined ? {} : { encoding }) })
}

function writeStreamOf(handle: Open, calls: Promised, { start }: Place = {}): Writable {
  let at = start
  return new Writable({
    write: (chunk: Uint8Array, _encoding, done) => {
      calls['write']!(handle.fd, chunk, 0, chunk.length, at ?? null).then(() => done(), done)
      if (at !== undefined) at += chunk.length
    },
    final: done => void handle.close().then(() => done(), done),
  })
}

/** Returns a `Dir` object that iterates over the given entries. */
export function openFolder(path: string, entries: unknown[]) {
  const either = (value: unknown, done?: (error: null, value: unknown) => void): unknown =>
    done === undefined ? Promise.resolve(value) : process.nextTick(done, null, value)
  return {
    path,
    read: (done?: () => void) => either(entries.shift() ?? null, done),
    readSync: () => entries.shift() ?? null,
    close: (done?: () => void) => either(undefined, done),
    closeSync() {},
    async *[Symbol.asyncIterator]() {
      yield* entries.splice(0)
    },
  }
}
