/**
 * Represents one PostgreSQL backend process: its memory and open files within an engine (WebAssembly instance). The
 * harness uses it to run protocol messages, deliver signals, and read PostgreSQL's global variables.
 */
import { invariant } from '../../../../base/assert.ts'
import { CommitInterceptor, type CommitWaits, PendingCommit } from '../commit-waits.ts'
import type { EngineModule, FileSystem } from './engine-module.ts'
import type { Engine, Outside } from './engine.ts'
import type { Range } from './memory-copies.ts'
import { message } from '../protocol.ts'
import type { Instance, Memory } from './web-assembly.ts'

export type { Outside }

/** PGlite throws an exit with this status when a statement fails. */
const STATEMENT_FAILED = 100
/** A cancelled statement may look at its latch a few times before it ends. */
const MAX_WAITS = 100
const IN_TRANSACTION = Buffer.from(message('Z', Buffer.from('T')))
const FLUSH = message('H')

export class PostgresProcess {
  /** The addresses that hold its process id, for `pg_backend_pid()`, `pg_locks` and `pg_stat_activity`. */
  idAddresses: readonly number[] = []
  /** Address of the latch with which other processes wake this one. */
  latch = 0
  private readonly enter: () => Engine
  private readonly engine: () => Engine

  /**
   * `enter` returns the engine of the process, with the memory of the process in place. `engine` returns it as it is,
   * which is much cheaper if several processes share it.
   */
  constructor(enter: () => Engine, engine = enter) {
    this.enter = enter
    this.engine = engine
  }

  get outside(): Outside {
    return this.enter().outside
  }

  set outside(outside: Outside) {
    this.enter().outside = outside
  }

  /** Sets the callback for when the process waits for another process, or sleeps for `ms`. */
  set onWait(onWait: (ms?: number) => void) {
    this.enter().onWait = onWait
  }

  get memory(): Memory {
    return this.enter().memory
  }

  /** Use this only for addresses in shared memory. The rest may belong to another process at the moment. */
  get sharedMemory(): Memory {
    return this.engine().memory
  }

  private get module(): EngineModule {
    return this.enter().module
  }

  private get exports(): Instance['exports'] {
    return this.enter().exports
  }

  get files(): FileSystem {
    return this.module.FS
  }

  /** Address of a global variable of the program. */
  addressOf(name: string): number {
    return (this.engine().exports[name] as { readonly value: number }).value
  }

  /** Where the memory in use ends. */
  get memoryEnd(): number {
    const pointer = (this.exports['emscripten_get_sbrk_ptr'] as () => number)()
    return this.read(pointer)
  }

  /** Read-only data, which snapshots can leave out. The linker puts them first; a table of zlib is among the last. */
  get constants(): Range {
    return [DATA_START, this.addressOf('_length_code') - DATA_START]
  }

  /** The unused part of the stack, which snapshots can leave out. */
  get freeStack(): Range {
    const start = this.addressOf('__heap_base') - STACK_SIZE
    return [start, this.module.stackSave() - start]
  }

  /** The value of a setting, in its base unit. Works in any state of a transaction. */
  setting(name: string): string {
    const { module } = this
    return this.withTexts([name], at => module.UTF8ToString(module._GetConfigOption(at, 1, 0)))
  }

  /** Sets a custom setting, that is, one whose name has a dot. */
  setCustom(name: string, value: string): void {
    this.withTexts([name, value], (...at) => this.module._SetConfigOption(at[0]!, at[1]!, PGC_USERSET, PGC_S_SESSION))
  }

  /** Loads a library as `shared_preload_libraries` would, before the process can run statements. */
  preload(library: string): void {
    const load = this.exports['load_external_function'] as (...given: number[]) => number
    this.withTexts([library, '_PG_init'], (...names) => load(...names, 0, 0))
  }

  private withTexts<T>(texts: readonly string[], use: (...addresses: number[]) => T): T {
    const stack = this.module.stackSave()
    const result = use(...texts.map(text => this.module.stringToUTF8OnStack(text)))
    this.module.stackRestore(stack)
    return result
  }

  read(address: number): number {
    return new DataView(this.memory.buffer).getUint32(address, true)
  }

  readShared(address: number): number {
    return new DataView(this.sharedMemory.buffer).getUint32(address, true)
  }

  write(address: number, value: number): void {
    new DataView(this.memory.buffer).setUint32(address, value, true)
  }

  /** Delivers the SIGALRM that the process has requested. */
  signalAlarm(): void {
    this.signal(() =>
      (this.exports['_emscripten_timeout'] as (timer: number, now: number) => void)(0, this.outside.clock()),
    )
  }

  /** Delivers SIGUSR1, which makes the process check for messages from other processes, such as NOTIFY. */
  signalMessage(): void {
    const table = this.exports['__indirect_function_table'] as { get(at: number): (...given: number[]) => void }
    const handler = this.read(this.enter().signalHandlers + SIGUSR1 * HANDLER_SIZE)
    this.signal(() => table.get(handler)(SIGUSR1, 0, 0))
  }

  /** Signal handlers work only under the process id that Emscripten reports, so that id is set meanwhile. */
  private signal(deliver: () => void): void {
    const own = this.addressOf('MyProcPid')
    const id = this.read(own)
    this.write(own, COMMON_ID)
    deliver()
    this.write(own, id)
  }

  /** Cancels the waiting statement, which then fails with an error. */
  cancel(): void {
    this.write(this.addressOf('QueryCancelPending'), 1)
    this.write(this.addressOf('InterruptPending'), 1)
    this.write(this.latch, 1)
  }

  /**
   * Handles messages, and lets no commit wait.
   * @returns the response
   * @throws what `onWait` throws, which leaves the memory as it was at that point
   */
  handle(messages: Uint8Array): Uint8Array {
    return this.exchange(messages, engine => this.handleInput(engine))
  }

  /** Handles a request of a client as `handle` does, but stops at its last commit if that must wait. */
  handleRequest(messages: Uint8Array, waits: CommitWaits): Uint8Array | PendingCommit {
    const commits = new CommitInterceptor(this.enter(), this, waits)
    const output = this.exchange(messages, engine => this.handleInput(engine, commits))
    const { postponedAt } = commits
    if (postponedAt !== undefined) return new PendingCommit(output, postponedAt, this.enter().restOfInput)
    // PostgreSQL drops its snapshot of the catalogs before it waits for the client, but PGlite only at the next message.
    // CREATE INDEX CONCURRENTLY would wait for that snapshot.
    if (IN_TRANSACTION.equals(output.subarray(-IN_TRANSACTION.length))) this.handle(FLUSH)
    return output
  }

  /** Completes a postponed commit, which can still fail. @returns the whole response to its request */
  commit({ response, confirmation, unread }: PendingCommit): Uint8Array {
    let hasCommitted = false
    const rest = this.exchange(unread, engine => {
      hasCommitted = attempt(engine, () => engine.call('CommitTransactionCommand'))
      this.handleInput(engine)
    })
    return Buffer.concat(hasCommitted ? [response, confirmation, rest] : [response, rest])
  }

  /** Rolls back the transaction of a postponed commit. */
  abort({ unread }: PendingCommit): void {
    this.exchange(unread, engine => {
      engine.call('AbortCurrentTransaction')
      this.handleInput(engine)
    })
  }

  private exchange(input: Uint8Array, work: (engine: Engine) => void): Uint8Array {
    const engine = this.enter()
    return engine.health.guard(() => engine.exchange(input, () => work(engine)))
  }

  private handleInput(engine: Engine, commits?: CommitInterceptor): void {
    const { module } = engine
    engine.onCommit = commits && (() => commits.intercept())
    try {
      while (engine.unreadBytes > 0) {
        // After an error, only PostgreSQL's own transactions can commit before the response.
        if (!attempt(engine, () => module._PostgresMainLoopOnce())) engine.onCommit = undefined
        if (commits?.postponedAt !== undefined) return
      }
    } finally {
      engine.onCommit = undefined
    }
    module._PostgresSendReadyForQueryIfNecessary()
  }

  /** Lets the next messages wait for nothing. A statement that waits all the same fails, as if it were cancelled. */
  refuseWaits(): this {
    let waits = 0
    this.onWait = ms => {
      if (ms !== undefined) return this.outside.sleep(ms)
      invariant(++waits <= MAX_WAITS, 'PostgreSQL waits, although its statement is cancelled')
      this.cancel()
    }
    return this
  }

  /** Handles messages that should wait for nothing. */
  handleAtOnce(messages: Uint8Array): Uint8Array {
    return this.refuseWaits().handle(messages)
  }

  /** Returns the messages that a client gets after it has logged in. */
  greet(): Uint8Array {
    return this.enter().exchange(new Uint8Array(), () => this.module._pgl_sendConnData())
  }
}

/** Runs code of PostgreSQL, and lets PostgreSQL report an error in it to the client. @returns false after an error */
function attempt({ module }: Engine, work: () => void): boolean {
  const stack = module.stackSave()
  try {
    work()
    return true
  } catch (error) {
    module.stackRestore(stack)
    if ((error as { readonly status?: number }).status !== STATEMENT_FAILED) throw error
    module._PostgresMainLongJmp()
    return false
  }
}

const DATA_START = 4_096
const STACK_SIZE = 8 * 1024 * 1024
const PGC_USERSET = 6
const PGC_S_SESSION = 13
const COMMON_ID = 42
const SIGUSR1 = 10
const HANDLER_SIZE = 20
