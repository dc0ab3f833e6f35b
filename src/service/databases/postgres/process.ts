/**
 * One process of PostgreSQL: an instance of the program with memory of its own. It asks the outside for time, random
 * bytes and input, and comes back here when it would have to wait.
 */
import { invariant } from '../../../base/assert.ts'
import type { EngineImports, EngineModule, EngineOptions, FileSystem, ImportedFunction } from './engine-module.ts'
import { archivesOf } from './extensions.ts'
import type { Range } from './memory-copies.ts'
import type { Pglite, PglitePackage } from './pglite-package.ts'
import { type Instance, type Memory, type Program, webAssembly } from './web-assembly.ts'

/** All that the program learns from outside. */
export interface Outside {
  /** Wall clock in milliseconds, with a fraction. */
  clock(): number
  /** A random byte. */
  byte(): number
  /** The process sleeps for so many milliseconds, where it cannot be suspended. */
  sleep(ms: number): void
  /** The process asks for a signal after `ms`, which replaces an earlier request; 0: no signal. */
  alarm(ms: number): void
}

/** The program leaves the code of a failed statement with this status. */
const STATEMENT_FAILED = 100
/** A cancelled statement may look at its latch a few times before it ends. */
const MAX_WAITS = 100

export interface BootOptions {
  readonly pglite: PglitePackage
  readonly program: Program
  /** The files that PostgreSQL is installed with. All processes read the same bytes. */
  readonly bundle: ArrayBuffer
  readonly settings: readonly string[]
  readonly extensions: readonly string[]
  /** Address of the table of signal handlers. */
  readonly signalHandlers: number
  /** Puts the data directory into the file system of the process. */
  readonly prepareFiles: (files: FileSystem) => void
  readonly outside: Outside
  /** Called before the process reads the clock during its start. */
  readonly onClock?: (process: PostgresProcess) => void
}

export class PostgresProcess {
  outside: Outside
  /** What happens when the process waits for another one, or sleeps for `ms`. */
  onWait: (ms?: number) => void = () => {}
  memory!: Memory
  /** Addresses of its process id: that of `pg_backend_pid()`, and those of `pg_locks` and `pg_stat_activity`. */
  idAddresses: readonly number[] = []
  /** Address of the latch with which other processes wake this one. */
  latch = 0
  private exports!: Instance['exports']
  private module!: EngineModule
  private pglite!: Pglite
  private onClock: ((process: PostgresProcess) => void) | undefined
  private readonly signalHandlers: number
  private input: Uint8Array = new Uint8Array()
  private readAt = 0
  private output: Uint8Array[] = []

  private constructor({ outside, onClock, signalHandlers }: BootOptions) {
    this.outside = outside
    this.signalHandlers = signalHandlers
    this.onClock = onClock
  }

  static async start(options: BootOptions): Promise<PostgresProcess> {
    const process = new PostgresProcess(options)
    const { pglite, program, settings, extensions, prepareFiles } = options
    process.pglite = await pglite.PGlite.create({
      pgliteWasmModule: program,
      fsBundle: { arrayBuffer: async () => options.bundle },
      extensions: archivesOf(pglite, extensions),
      startParams: [...pglite.PGlite.defaultStartParams, ...settings.flatMap(setting => ['-c', setting])],
      fs: {
        init: async (_pglite: unknown, given: EngineOptions) => ({
          emscriptenOpts: {
            ...given,
            preRun: [
              ...given.preRun,
              ({ FS }: EngineModule) => {
                lookUpInFolders(FS)
                process.replaceRandomDevices(FS)
                prepareFiles(FS)
              },
            ],
            instantiateWasm: (imports: EngineImports, done: (instance: Instance, of: unknown) => void) => {
              process.replaceImports(imports)
              void webAssembly.instantiate(program, imports).then(instance => {
                process.exports = instance.exports
                done(instance, program)
              })
              return {}
            },
          },
        }),
        initialSyncFs: async () => {},
        syncToFs: async () => {},
        closeFs: async () => {},
      },
    })
    process.onClock = undefined
    process.module = process.pglite.Module
    process.takeSocket()
    process.latch = process.read(process.addressOf('MyLatch'))
    return process
  }

  get files(): FileSystem {
    return this.module.FS
  }

  /** Address of a global variable of the program. */
  addressOf(name: string): number {
    return (this.exports[name] as { readonly value: number }).value
  }

  /** Where the memory in use ends. */
  get memoryEnd(): number {
    const pointer = (this.exports['emscripten_get_sbrk_ptr'] as () => number)()
    return this.read(pointer)
  }

  /** The part of the stack that no statement needs before it begins. */
  get freeStack(): Range {
    const start = this.addressOf('__heap_base') - STACK_SIZE
    return [start, this.module.stackSave() - start]
  }

  /** The value of a setting, in its base unit. Works in any state of a transaction. */
  setting(name: string): string {
    const { module } = this
    return this.withTexts([name], at => module.UTF8ToString(module._GetConfigOption(at, 1, 0)))
  }

  /** Sets a setting of our own, whose name has a dot. */
  setCustom(name: string, value: string): void {
    this.withTexts([name, value], (...at) => this.module._SetConfigOption(at[0]!, at[1]!, PGC_USERSET, PGC_S_SESSION))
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

  write(address: number, value: number): void {
    new DataView(this.memory.buffer).setUint32(address, value, true)
  }

  /** Delivers the signal that the process has asked for. */
  signalAlarm(): void {
    this.signal(() =>
      (this.exports['_emscripten_timeout'] as (timer: number, now: number) => void)(0, this.outside.clock()),
    )
  }

  /** Lets the process look for what others have told it. */
  signalMessage(): void {
    const table = this.exports['__indirect_function_table'] as { get(at: number): (...given: number[]) => void }
    const handler = this.read(this.signalHandlers + SIGUSR1 * HANDLER_SIZE)
    this.signal(() => table.get(handler)(SIGUSR1, 0, 0))
  }

  /** The process takes signals only if it has the id that Emscripten gives to all. */
  private signal(deliver: () => void): void {
    const own = this.addressOf('MyProcPid')
    const id = this.read(own)
    this.write(own, COMMON_ID)
    deliver()
    this.write(own, id)
  }

  /** Ends the statement with an error, while it waits. */
  cancel(): void {
    this.write(this.addressOf('QueryCancelPending'), 1)
    this.write(this.addressOf('InterruptPending'), 1)
    this.write(this.latch, 1)
  }

  /**
   * Handles messages of a client.
   * @returns the response
   * @throws what `onWait` throws, which leaves the memory as it was at that point
   */
  handle(messages: Uint8Array): Uint8Array {
    const { module } = this
    this.input = messages
    this.readAt = 0
    this.output = []
    while (this.readAt < messages.length || module._pq_buffer_remaining_data() > 0) {
      const stack = module.stackSave()
      try {
        module._PostgresMainLoopOnce()
      } catch (error) {
        module.stackRestore(stack)
        if ((error as { readonly status?: number }).status !== STATEMENT_FAILED) throw error
        module._PostgresMainLongJmp()
      }
    }
    module._PostgresSendReadyForQueryIfNecessary()
    module._pgl_pq_flush()
    return Buffer.concat(this.output)
  }

  /**
   * Handles messages that should wait for nothing. A statement that waits all the same fails, as if it were cancelled.
   */
  handleAtOnce(messages: Uint8Array): Uint8Array {
    let waits = 0
    this.onWait = ms => {
      if (ms !== undefined) return this.outside.sleep(ms)
      invariant(++waits <= MAX_WAITS, 'PostgreSQL waits, although its statement is cancelled')
      this.cancel()
    }
    return this.handle(messages)
  }

  /** What a client gets after it has logged in. */
  greet(): Uint8Array {
    this.output = []
    this.module._pgl_sendConnData()
    this.module._pgl_pq_flush()
    return Buffer.concat(this.output)
  }

  private takeSocket(): void {
    const { module } = this
    const read = module.addFunction((at, length) => {
      const bytes = this.input.subarray(this.readAt, this.readAt + length)
      this.readAt += bytes.length
      new Uint8Array(this.memory.buffer).set(bytes, at)
      return bytes.length
    }, 'ipi')
    const write = module.addFunction((at, length) => {
      this.output.push(new Uint8Array(this.memory.buffer).slice(at, at + length))
      return length
    }, 'ipi')
    module._pgl_set_rw_cbs(read, write)
  }

  private replaceImports({ env, wasi_snapshot_preview1: wasi }: EngineImports): void {
    this.memory = env.memory
    const replace = (imports: Record<string, unknown>, name: string, code: (...given: never[]) => unknown): void => {
      const { sig } = imports[name] as ImportedFunction
      imports[name] = Object.assign(code, { sig })
    }
    replace(env, 'emscripten_date_now', () => {
      this.onClock?.(this)
      return this.outside.clock()
    })
    replace(env, 'emscripten_get_now', () => this.outside.clock())
    replace(env, '_setitimer_js', (_timer: number, ms: number) => {
      this.outside.alarm(ms)
      return 0
    })
    // See `withWaitHook`. Afterwards the process looks at its latch again.
    replace(env, '__syscall_poll', (_events: number, _count: number, ms: number) => {
      if (ms !== 0) this.onWait(ms < 0 ? undefined : ms)
      return 0
    })
    replace(wasi, 'clock_time_get', (_clock: number, _precision: bigint, at: number) => {
      const ns = BigInt(Math.round(this.outside.clock() * 1_000)) * 1_000n
      new DataView(this.memory.buffer).setBigUint64(at, ns, true)
      return 0
    })
    replace(wasi, 'random_get', (at: number, length: number) => {
      this.fillRandom(new Uint8Array(this.memory.buffer, at, length))
      return 0
    })
  }

  private replaceRandomDevices(files: FileSystem): void {
    for (const name of ['random', 'urandom']) {
      const { rdev } = files.lookupPath(`/dev/${name}`).node as unknown as { readonly rdev: number }
      files.getDevice(rdev).stream_ops.read = (_stream, buffer, offset, length) => {
        this.fillRandom(buffer.subarray(offset, offset + length))
        return length
      }
    }
  }

  private fillRandom(bytes: Uint8Array): void {
    for (let index = 0; index < bytes.length; index++) bytes[index] = this.outside.byte()
  }
}

const STACK_SIZE = 8 * 1024 * 1024
const PGC_USERSET = 6
const PGC_S_SESSION = 13
const COMMON_ID = 42
const SIGUSR1 = 10
const HANDLER_SIZE = 20

/**
 * Finds entries through their folder, not through a table of all names. A folder can then be exchanged, or belong to
 * the file systems of several processes.
 */
function lookUpInFolders(files: FileSystem): void {
  files.lookupNode = (folder, name) => {
    const entries = folder.contents as Record<string, never> | undefined
    return entries !== undefined && Object.hasOwn(entries, name) ? entries[name]! : files.lookup(folder, name)
  }
  files.hashAddNode = () => {}
  files.hashRemoveNode = () => {}
}
