/** Implements the sockets and pipes of sockets.c with the sockets of Node. */
import type { Socket } from 'node:net'
import type { Context, Host } from './host.ts'
import type { Memory } from './memory.ts'
import type { Threads } from './threads.ts'

/** The numbers of WASI. */
const ERRNO = { EAGAIN: 6, EBADF: 8, ECONNREFUSED: 14, ECONNRESET: 15, EHOSTUNREACH: 23, EPIPE: 64, ETIMEDOUT: 73 }
const POLLIN = 1
const POLLOUT = 2
const POLLERR = 0x1000
/** The size of `struct pollfd` and of `struct iovec`. */
const ENTRY_BYTES = 8
const FIRST_FD = 10

interface File {
  readonly isPipe: boolean
  readonly received: Buffer[]
  socket?: Socket
  isWritable: boolean
  hasEnded: boolean
  errno: number
  /** The address of the `poll` that last looked at this file. */
  poller?: number
}

/** Returns the context of the call that has caused a request of a client, if any has. */
export type CauseOf = (client: number, request: Buffer) => Context | undefined

export class Sockets {
  private readonly host: Host
  private readonly memory: Memory
  private readonly threads: Threads
  private readonly causeOf: CauseOf
  private readonly files = new Map<number, File>()
  private readonly names: string[] = []
  /** Threads also run beneath calls of the service. What they do must not seem to come from the line of that call. */
  private readonly actions: (() => void)[] = []
  private nextFd = FIRST_FD

  constructor(host: Host, memory: Memory, threads: Threads, causeOf: CauseOf) {
    this.host = host
    this.memory = memory
    this.threads = threads
    this.causeOf = causeOf
  }

  /** Carries out what the threads have done with their sockets. */
  flush(): void {
    for (const action of this.actions.splice(0)) action()
  }

  readonly imports = {
    resolve: (at: number): number => {
      const name = this.memory.text(at)
      return this.names.indexOf(name) + 1 || this.names.push(name)
    },
    nameOf: (address: number, at: number, size: number): void => {
      const { bytes } = this.memory
      bytes[at + bytes.write(this.names[address - 1] ?? '', at, size - 1)] = 0
    },
    open: (kind: number): number => {
      const isPipe = kind !== 0
      this.files.set(this.nextFd, { isPipe, received: [], isWritable: isPipe, hasEnded: false, errno: 0 })
      return this.nextFd++
    },
    connect: (fd: number, address: number, port: number): void => {
      const file = this.files.get(fd)!
      this.actions.push(() => this.connect(file, this.names[address - 1]!, port))
    },
    close: (fd: number): void => {
      const file = this.files.get(fd)
      this.files.delete(fd)
      if (file?.isPipe === false) this.actions.push(() => file.socket?.destroy())
    },
    error: (fd: number): number => this.files.get(fd)?.errno ?? ERRNO.EBADF,
    send: (fd: number, at: number, count: number): number => {
      const file = this.files.get(fd)
      return file === undefined ? -ERRNO.EBADF : this.send(file, Buffer.concat(this.piecesAt(at, count)))
    },
    receive: (fd: number, at: number, count: number): number => {
      const file = this.files.get(fd)
      return file === undefined ? -ERRNO.EBADF : receive(file, this.piecesAt(at, count))
    },
    ready: (at: number, count: number): number => {
      const { bytes } = this.memory
      let ready = 0
      for (let entry = at; entry < at + count * ENTRY_BYTES; entry += ENTRY_BYTES) {
        const file = this.files.get(bytes.readInt32LE(entry))
        const events = file === undefined ? 0 : eventsOf(file, bytes.readInt16LE(entry + 4))
        if (file !== undefined) file.poller = at
        bytes.writeInt16LE(events, entry + 6)
        if (events !== 0) ready++
      }
      return ready
    },
  }

  private piecesAt(at: number, count: number): Buffer[] {
    const { memory } = this
    return Array.from({ length: count }, (_, index) => {
      const start = memory.int(at + index * ENTRY_BYTES)
      return memory.bytes.subarray(start, start + memory.int(at + index * ENTRY_BYTES + 4))
    })
  }

  private connect(file: File, name: string, port: number): void {
    const socket = (file.socket = this.host.connect(name, port))
    const changes =
      <T>(change: (value: T) => unknown) =>
      (value: T): void => {
        change(value)
        this.changed(file)
      }
    socket.on(
      'connect',
      changes(() => {
        // The threads of a native library keep no process alive.
        socket.unref()
        file.isWritable = true
      }),
    )
    socket.on(
      'data',
      changes<Buffer>(chunk => file.received.push(chunk)),
    )
    socket.on(
      'end',
      changes(() => (file.hasEnded = true)),
    )
    socket.on(
      'error',
      changes<NodeJS.ErrnoException>(({ code }) => (file.errno = errnoOf(code))),
    )
  }

  private changed({ poller }: File): void {
    if (poller !== undefined) this.threads.wake(poller)
  }

  private send(file: File, bytes: Buffer): number {
    if (file.errno !== 0) return -file.errno
    if (file.isPipe) {
      file.received.push(bytes)
      this.changed(file)
    } else {
      const write = (): void => void file.socket!.write(bytes)
      const context = this.causeOf(this.threads.client, bytes)
      this.actions.push(context === undefined ? write : () => context(write))
    }
    return bytes.length
  }
}

const errnoOf = (code = ''): number => ERRNO[code as keyof typeof ERRNO] ?? ERRNO.EHOSTUNREACH

function eventsOf({ errno, received, hasEnded, isWritable }: File, wanted: number): number {
  if (errno !== 0) return POLLERR | wanted
  return wanted & ((received.length > 0 || hasEnded ? POLLIN : 0) | (isWritable ? POLLOUT : 0))
}

function receive({ received, errno, hasEnded }: File, pieces: readonly Buffer[]): number {
  if (received.length === 0) return errno !== 0 ? -errno : hasEnded ? 0 : -ERRNO.EAGAIN
  let total = 0
  for (const piece of pieces) {
    for (let filled = 0; filled < piece.length && received.length > 0;) {
      const chunk = received[0]!
      const size = chunk.copy(piece, filled)
      if (size === chunk.length) received.shift()
      else received[0] = chunk.subarray(size)
      filled += size
      total += size
    }
  }
  return total
}
