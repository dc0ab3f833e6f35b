/**
 * Runs a real database server in a private temporary folder, and offers synchronous connections to its Unix socket.
 * Neither the process nor the folder outlives the thread. A server that dies or hangs is reported as an error of the
 * harness, not of the service.
 */
import { randomBytes } from 'node:crypto'
import { chmodSync, chownSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { WaitingTime } from '../../../base/runtime/waiting-time.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { Bridge, type Handle } from './bridge.ts'
import { Framer, type SizeOf } from './framer.ts'

/** It does not count the time for which a busy machine holds the server up. */
const WATCHDOG_MS = 60_000
const LOOK_EVERY_MS = 500
/** The path of a Unix socket has about 100 bytes at most. */
const MAX_TEMPORARY_PATH = 50
const RETRY_MS = 5
/** The end of a process is reported a moment after that of its sockets. */
const LAST_WORDS_MS = 200
const SHOWN_LINES = 6
/**
 * The user for servers that refuse to run as root. It is not the database's system account, which owns the user's real
 * data. Other programs run as `nobody` too, so only the group gives access to the folder, and its id is from a range
 * that systems leave unassigned.
 */
const NOBODY = { uid: 65_534, gid: 65_529 }

/** Whether all users can reach this path. */
export const isPublic = (path: string): boolean =>
  (statSync(path).mode & 1) === 1 && (path === dirname(path) || isPublic(dirname(path)))

/** Returns the directory in which each server's folder is created. */
export function serversFolder(): string {
  const temporary = resolve(tmpdir())
  return Buffer.byteLength(temporary) > MAX_TEMPORARY_PATH ? '/tmp' : temporary
}

/** @param wait returns false after so much real time */
function waitWithin(limitMs: number, wait: (ms: number) => boolean): boolean {
  const waited = new WaitingTime()
  while (!wait(LOOK_EVERY_MS)) if (waited.add(LOOK_EVERY_MS) >= limitMs) return false
  return true
}

export class RealServer {
  /** The working directory of the server's programs. Only the current user and the server can enter it. */
  readonly folder: string
  private readonly title: string
  private readonly watchdogMs: number
  private readonly bridge = Bridge.ofThread
  private readonly keeper: Handle
  private readonly owner: typeof NOBODY | undefined
  private process: Handle | undefined = undefined

  /**
   * Creates the folder. `title` names the server in messages, such as `Redis 7.0.15`. With `refusesRoot`, the programs
   * run as `nobody` if the harness runs as root.
   */
  constructor(title: string, watchdogMs = WATCHDOG_MS, refusesRoot = false) {
    this.title = title
    this.watchdogMs = watchdogMs
    this.owner = refusesRoot && process.getuid?.() === 0 ? NOBODY : undefined
    const parent = this.owner === undefined || isPublic(serversFolder()) ? serversFolder() : '/tmp'
    const path = (this.folder = join(parent, `trial-store-${randomBytes(6).toString('hex')}`))
    const keeper = (this.keeper = this.bridge.open(id => ({ kind: 'folder', id, path })))
    this.until(() => keeper.isOpened || keeper.end !== undefined, WATCHDOG_MS)
    if (!keeper.isOpened || keeper.end !== undefined)
      throw new TrialError('output', `the folder for ${title} could not be created in ${parent}`, keeper.end?.trim())
    if (this.owner === undefined) return
    try {
      chownSync(path, 0, this.owner.gid)
      chmodSync(path, 0o770)
    } catch (error) {
      this.remove()
      const what = `${title} does not run as root, and its folder could not be given to the group ${this.owner.gid}`
      throw new TrialError('config', what, `run the trial as another user (${String(error)})`)
    }
  }

  /**
   * Starts the server, which must stay in the foreground. Its output is kept for error messages. If `stopSignal` is
   * given, it is tried before SIGKILL.
   */
  start(path: string, args: readonly string[], stopSignal?: string): void {
    this.kill()
    const order = { folder: this.keeper.id, command: [path, ...args], owner: this.owner, stopSignal }
    this.process = this.bridge.open(id => ({ kind: 'spawn', id, ...order }))
  }

  /** Runs a program to its end, such as one that initializes the data. @returns its last output */
  run(path: string, args: readonly string[]): string {
    this.start(path, args)
    const process = this.process!
    if (!this.until(() => process.end !== undefined)) this.fail(`has not ended ${path}`)
    if (!process.end!.endsWith('exit status 0\n')) this.fail(`could not run ${path}`)
    this.process = undefined
    return process.end!
  }

  /** Connects as soon as the server listens. `socket` is a path relative to the folder. */
  connect(socket: string, sizeOf: SizeOf): Wire {
    const path = resolve(this.folder, socket)
    const waited = new WaitingTime()
    while (waited.add(RETRY_MS) < this.watchdogMs) {
      const handle = this.bridge.open(id => ({ kind: 'connect', id, path }))
      const wire = new Wire(this, handle, sizeOf)
      this.waitFor(() => handle.isOpened || handle.end !== undefined)
      if (handle.isOpened) return wire
      this.waitAtMost(RETRY_MS, () => false)
    }
    return this.fail(`does not listen after ${this.watchdogMs / 1_000} s`)
  }

  /** Waits until data from the server make the condition true, and fails if the server hangs. */
  waitFor(condition: () => boolean): void {
    if (!waitWithin(this.watchdogMs, ms => this.waitAtMost(ms, condition)))
      this.fail(`has not responded for ${this.watchdogMs / 1_000} s`)
  }

  /** Calls `isDone`, which may query the server, until it returns true, and fails if that takes too long. */
  poll(isDone: () => boolean, everyMs = 1): void {
    const waited = new WaitingTime()
    while (!isDone()) {
      if (waited.add(everyMs) >= this.watchdogMs) this.fail(`has not come to rest for ${this.watchdogMs / 1_000} s`)
      this.waitAtMost(everyMs, () => false)
    }
  }

  /** Waits up to `ms` of real time for the condition, which must not send anything. @returns whether it holds */
  waitAtMost(ms: number, condition: () => boolean): boolean {
    let holds = false
    this.bridge.until(() => (holds = condition()) || this.process?.end !== undefined, ms)
    if (!holds && this.process?.end !== undefined) this.fail('has ended')
    return holds
  }

  /** Ends the server. @throws TrialError('internal') */
  fail(what: string): never {
    const { process } = this
    const hasEnded = this.bridge.until(() => process?.end !== undefined, LAST_WORDS_MS)
    this.kill()
    const lines = process?.end?.trim().split('\n').slice(-SHOWN_LINES).join('\n')
    throw new TrialError(
      'internal',
      `the server of the trial, ${this.title}, ${hasEnded ? 'has ended' : what}`,
      `this says nothing about your service${lines ? `; the server wrote: ${lines}` : ''}`,
    )
  }

  /** Ends the server. The folder stays. */
  kill(): void {
    if (this.process !== undefined) this.end(this.process)
    this.process = undefined
  }

  /** Ends the server and removes the folder. */
  remove(): void {
    this.kill()
    this.end(this.keeper)
  }

  private end(handle: Handle): void {
    this.bridge.send({ kind: 'close', id: handle.id })
    this.until(() => handle.end !== undefined, WATCHDOG_MS)
  }

  private until(condition: () => boolean, limitMs = this.watchdogMs): boolean {
    return waitWithin(limitMs, ms => this.bridge.until(condition, ms))
  }
}

/** One connection to a real server. */
export class Wire {
  private readonly server: RealServer
  private readonly handle: Handle
  private readonly framer: Framer
  private message: Buffer | undefined = undefined

  constructor(server: RealServer, handle: Handle, sizeOf: SizeOf) {
    this.server = server
    this.handle = handle
    this.framer = new Framer(sizeOf)
    handle.onData = bytes => this.framer.push(bytes)
  }

  /** Never blocks. */
  write(bytes: Uint8Array): void {
    Bridge.ofThread.send({ kind: 'write', id: this.handle.id, bytes: new Uint8Array(bytes) })
  }

  /** Whether a whole message has arrived. Data are received only during a wait, on whichever connection. */
  get hasMessage(): boolean {
    return (this.message ??= this.framer.next()) !== undefined
  }

  get isClosed(): boolean {
    return this.handle.end !== undefined
  }

  /** Waits for the next whole message. */
  read(): Buffer {
    return this.readUnlessClosed() ?? this.server.fail('has closed a connection')
  }

  readUnlessClosed(): Buffer | undefined {
    if (!this.hasMessage) this.server.waitFor(() => this.hasMessage || this.isClosed)
    const { message } = this
    this.message = undefined
    return message
  }

  /** The server notices the close only a little later, so release any locks first. */
  close(): void {
    Bridge.ofThread.send({ kind: 'close', id: this.handle.id })
  }
}
