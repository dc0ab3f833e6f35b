/**
 * An engine is one instance of PostgreSQL's WebAssembly program (PGlite). This file loads it and redirects its clock,
 * random bytes, waits and client socket to the harness, so that it runs deterministically.
 */
import { invariant } from '../../../../base/assert.ts'
import type { EngineImports, EngineModule, EngineOptions, FileSystem, ImportedFunction } from './engine-module.ts'
import { archivesOf } from './extensions.ts'
import type { Health } from './health.ts'
import type { PglitePackage } from './pglite-package.ts'
import { BACKS_OFF, BEGINS_COMMIT, REGISTERS_CLEANUP } from './wait-hook.ts'
import { type Instance, type Memory, type Program, webAssembly } from './web-assembly.ts'

/** Supplies PostgreSQL with time, random bytes and timers in place of an operating system. */
export interface Outside {
  /** Wall clock in milliseconds, with a fraction. */
  clock(): number
  byte(): number
  /** Reports a sleep of `ms` in a statement that cannot be suspended. */
  sleep(ms: number): void
  /** Requests SIGALRM after `ms`, replacing any earlier request. Zero cancels the request. */
  alarm(ms: number): void
}

export interface BootOptions {
  readonly pglite: PglitePackage
  readonly program: Program
  /** The files that PostgreSQL is installed with. All processes read the same bytes. */
  readonly bundle: ArrayBuffer
  readonly settings: readonly string[]
  readonly extensions: readonly string[]
  /** Puts the data directory into the file system of the process. */
  readonly prepareFiles: (files: FileSystem) => void
}

/** `main` returns this status when the process is ready for statements. */
const READY = 99
/** The clock is frozen during checks, so a statement that waits for time to pass would never end. */
const MAX_CLOCK_READS = 10_000_000
const HALF_MICROSECOND_MS = 0.000_5

export class Engine {
  outside: Outside
  onWait: (ms?: number) => void = () => {}
  /** Called before the program reads the wall clock. This and `onCleanup` are the hooks into its start-up. */
  onClock: (() => void) | undefined = undefined
  /** Called when a part of PostgreSQL registers its cleanup with `on_shmem_exit`. */
  onCleanup: (() => void) | undefined = undefined
  /** Called when `CommitTransactionCommand` begins. @returns whether that function must return at once */
  onCommit: (() => boolean) | undefined = undefined
  onTransactionEvent: (event: number) => void = () => {}
  /** A pointer to a function for `RegisterXactCallback`, which calls `onTransactionEvent`. */
  transactionCallback = 0
  memory!: Memory
  exports!: Instance['exports']
  module!: EngineModule
  /** Address of the table of signal handlers. */
  readonly signalHandlers: number
  readonly health: Health
  private input: Uint8Array = new Uint8Array()
  private readAt = 0
  private output: Uint8Array[] = []
  private clockReads = 0

  constructor(outside: Outside, signalHandlers: number, health: Health) {
    this.outside = outside
    this.signalHandlers = signalHandlers
    this.health = health
  }

  /** Loads the program and starts it. */
  async start(options: BootOptions): Promise<void> {
    await this.create(options, () => {})
    this.onClock = undefined
    this.takeSocket()
  }

  /** Only loads the program, which is asynchronous. @returns a function that starts it synchronously */
  async load(options: BootOptions): Promise<() => void> {
    let main: (() => number) | undefined
    await this.create(options, () => {
      const { callMain } = this.module
      this.module.callMain = args => {
        main = () => callMain([...args])
        throw new Error('PGlite has no option to stop before main')
      }
    }).catch((error: unknown) => {
      if (main === undefined) throw error
    })
    this.takeSocket()
    const stack = this.module.stackSave()
    return () => {
      this.clockReads = 0
      this.module.stackRestore(stack)
      // Emscripten makes the status of `main` the exit code of Node.
      const { exitCode } = process
      const status = main!()
      process.exitCode = exitCode
      invariant(status === READY, 'a further process did not start')
      this.module._pgl_startPGlite()
    }
  }

  /** Calls a function that the program exports. */
  call(name: string, ...given: number[]): number {
    return (this.exports[name] as (...given: number[]) => number)(...given)
  }

  /** How much of the input is not handled yet, including what the program has in its own buffer. */
  get unreadBytes(): number {
    return this.input.length - this.readAt + this.module._pq_buffer_remaining_data()
  }

  /** The input that the program has not taken from its socket. */
  get restOfInput(): Uint8Array {
    return this.input.subarray(this.readAt)
  }

  /** Makes the program write what it has buffered. @returns the length of its output in this exchange */
  flush(): number {
    this.module._pgl_pq_flush()
    return this.output.reduce((sum, { length }) => sum + length, 0)
  }

  /** Lets the program read `input` from its socket during `work`. @returns what it has written there */
  exchange(input: Uint8Array, work: () => void): Uint8Array {
    this.input = input
    this.readAt = this.clockReads = 0
    this.output = []
    work()
    this.module._pgl_pq_flush()
    return Buffer.concat(this.output)
  }

  private clock(): number {
    invariant(++this.clockReads <= MAX_CLOCK_READS, 'a statement waits for time to pass while the clock is paused')
    return this.outside.clock()
  }

  private async create(options: BootOptions, onLoaded: () => void): Promise<void> {
    const { pglite, program, settings, extensions, prepareFiles } = options
    await pglite.PGlite.create({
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
              (module: EngineModule) => {
                const { FS } = (this.module = module)
                lookUpInFolders(FS)
                this.replaceRandomDevices(FS)
                prepareFiles(FS)
              },
            ],
            instantiateWasm: (imports: EngineImports, done: (instance: Instance, of: unknown) => void) => {
              this.replaceImports(imports)
              void webAssembly.instantiate(program, imports).then(instance => {
                this.exports = instance.exports
                done(instance, program)
              })
              return {}
            },
          },
        }),
        initialSyncFs: async () => onLoaded(),
        syncToFs: async () => {},
        closeFs: async () => {},
      },
    })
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
    this.transactionCallback = module.addFunction(event => this.onTransactionEvent(event), 'vii')
  }

  private replaceImports({ env, wasi_snapshot_preview1: wasi }: EngineImports): void {
    this.memory = env.memory
    const replace = (imports: Record<string, unknown>, name: string, code: (...given: never[]) => unknown): void => {
      const { sig } = imports[name] as ImportedFunction
      imports[name] = Object.assign(code, { sig })
    }
    replace(env, 'emscripten_date_now', () => {
      this.onClock?.()
      // `gettimeofday` cuts off the fraction, and a number this large can lie just below its microsecond.
      return this.clock() + HALF_MICROSECOND_MS
    })
    replace(env, 'emscripten_get_now', () => this.clock())
    replace(env, '_setitimer_js', (_timer: number, ms: number) => {
      this.outside.alarm(ms)
      return 0
    })
    // `withWaitHook` routes PostgreSQL's waits here. After this returns, the process checks its latch again.
    replace(env, '__syscall_poll', (_events: number, count: number, ms: number) => {
      if (count === BEGINS_COMMIT) return Number(this.onCommit?.() ?? false)
      if (count === REGISTERS_CLEANUP) this.onCleanup?.()
      if (count === BACKS_OFF) {
        // No other process can run meanwhile, so the pause is skipped. The reading counts towards the end of a loop.
        this.clock()
        return 1
      }
      if (ms !== 0) this.onWait(ms < 0 ? undefined : ms)
      return 0
    })
    replace(wasi, 'clock_time_get', (_clock: number, _precision: bigint, at: number) => {
      const ns = BigInt(Math.round(this.clock() * 1_000)) * 1_000n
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
