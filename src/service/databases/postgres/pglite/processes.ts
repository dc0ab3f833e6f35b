/**
 * Runs several backend processes of one PostgreSQL in a single thread, although PGlite supports only one. All use the
 * data directory of the first process. Shared memory is emulated by copying it from the process that ran last to the
 * process that runs next. This file also takes and restores snapshots of the whole database.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CREATED_MS, DATA_DIRECTORY, dataDirectory, writeDataFiles } from './data-directory.ts'
import type { FileNode, FileSystem } from './engine-module.ts'
import { type BootOptions, Engine } from './engine.ts'
import { type FileImage, FileImages } from './file-images.ts'
import { FurtherProcesses } from './further-processes.ts'
import { Health } from './health.ts'
import { carry, type Copy, LastingCopy, MemoryCopy, type Pages } from './memory-copies.ts'
import { type OwnState, takeOwn } from './own-state.ts'
import type { PglitePackage } from './pglite-package.ts'
import { queryMessage } from '../protocol.ts'
import { type Outside, PostgresProcess } from './process.ts'
import { SIGNAL_FUNCTIONS } from '../session-signals.ts'
import { SharedMemory } from './shared-memory.ts'
import { signalHandlersOf, withWaitHook } from './wait-hook.ts'
import { type Memory, webAssembly } from './web-assembly.ts'

const SETTINGS = [
  'shared_buffers=1MB',
  // Shared memory is copied often and grows with the sum of these three limits, so only the first is generous.
  'max_connections=37',
  'autovacuum_worker_slots=1',
  'max_wal_senders=0',
  // A slot would miss changes, because idle processes do not learn that they must log them.
  'max_replication_slots=0',
  'log_startup_progress_interval=0',
  // Shared memory beyond this would be in files.
  'min_dynamic_shared_memory=3MB',
]

/** These libraries are always loaded, for functions in PL/pgSQL and for text search. */
const LIBRARIES = ['plpgsql', 'dict_snowball']

/**
 * This many processes, and the last one, start with a dedicated engine (WebAssembly instance). The others share an
 * engine, since many services never use them.
 */
const FIRST_ENGINES = 2

/** The first process id. It is an unlikely number, so that a search of memory finds only copies of the id. */
const FIRST_ID = 0x3a5c_7100

/** A clock that is frozen, and random bytes that are the same each time. */
export const standingStill = (): Outside => {
  let state = 1
  return {
    clock: () => CREATED_MS,
    byte: () => ((state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff) >>> 16) & 255,
    sleep() {},
    alarm() {},
  }
}

/** Memory and files that all processes share. */
export interface SharedState<C extends Copy = Copy> {
  readonly memory: C
  readonly files: FileImage
}

export interface ProcessesState {
  readonly current: PostgresProcess
  readonly shared: SharedState
  readonly own: ReadonlyMap<PostgresProcess, OwnState>
}

export class Processes {
  all: readonly PostgresProcess[] = []
  readonly health = new Health()
  private readonly libraries: readonly string[]
  private readonly signalHandlers: number
  /** How often a process reads the clock before it registers in shared memory. */
  private readings = 0
  private options!: BootOptions
  private further!: FurtherProcesses
  /** The files before any migration. */
  private firstFiles!: FileImage
  private shared!: SharedMemory
  private files!: FileImages
  private readonly pages: Pages = new Map()
  /** The process that ran last, and so holds the current content of shared memory. */
  private current!: PostgresProcess

  private constructor(extensions: readonly string[], signalHandlers: number) {
    this.libraries = [...LIBRARIES, ...extensions]
    this.signalHandlers = signalHandlers
  }

  static async start(pglite: PglitePackage, count: number, extensions: readonly string[]): Promise<Processes> {
    const bytes = readFileSync(join(pglite.folder, 'pglite.wasm'))
    const processes = new Processes(extensions, signalHandlersOf(bytes))
    const program = await webAssembly.compile(withWaitHook(bytes))
    const data = await dataDirectory(pglite, program)
    const bundle = new Uint8Array(readFileSync(join(pglite.folder, 'pglite.data'))).buffer
    const common = { pglite, program, bundle, settings: SETTINGS, extensions }
    const first = await processes.boot({ ...common, prepareFiles: files => writeDataFiles(files, data) }, process => {
      processes.readings++
      processes.giveId(process)
    })
    processes.shared = new SharedMemory(first)
    processes.files = new FileImages(first.files, DATA_DIRECTORY)
    first.handle(queryMessage(SIGNAL_FUNCTIONS))
    processes.findAddresses(first)
    processes.options = { ...common, prepareFiles: own => processes.shareFiles(own) }
    while (processes.all.length < FIRST_ENGINES) await processes.startNext()
    processes.further = await processes.loadFurther(processes.newEngine())
    processes.firstFiles = processes.files.take()
    while (processes.all.length < count - 1) processes.grow()
    // Which process makes the checkpoint decides how often it later reads the clock, and so the digests of trials.
    processes.use(processes.all[FIRST_ENGINES - 1]!)
    await processes.startNext()
    return processes
  }

  /**
   * Moves each process that was often swapped in to a dedicated engine, and in that case restores `state`. The process
   * keeps its memory byte for byte, so a trial cannot tell in which engine it runs.
   */
  async addEngines(state: ProcessesState): Promise<void> {
    for (const process of state.own.keys()) {
      if (!this.further.needsEngine(process)) continue
      const engine = this.newEngine()
      const further = await this.loadFurther(engine)
      this.restore(state)
      // A start loads the libraries, at the same addresses as in the engine that the process leaves.
      this.grow(further)
      this.further.move(process, engine)
      this.restore(state)
    }
  }

  private async loadFurther(engine: Engine): Promise<FurtherProcesses> {
    return new FurtherProcesses(engine, await engine.load(this.options), this.shared.all)
  }

  /** Adds a process while the others may have open transactions. `restore` removes it again. */
  grow(further = this.further): PostgresProcess {
    const { readings, libraries } = this
    const present = this.takeShared(new MemoryCopy(), this.shared.all)
    // Until it joins, the process acts as a new server and removes files that the others need.
    this.files.restore(this.firstFiles)
    const process = this.health.guard(() =>
      further.start({
        outside: standingStill(),
        readings,
        libraries,
        join: joining => {
          this.giveId(joining)
          this.placeShared(joining, present)
        },
      }),
    )
    this.all = [...this.all, process]
    this.findAddresses(process)
    return process
  }

  /**
   * Starts a process in a dedicated engine. The process creates fresh shared memory and then registers in it. It reads
   * the clock between those steps, and that hook swaps in the shared memory of the running processes.
   */
  private async startNext(): Promise<void> {
    const { current, shared } = this
    current.handle(queryMessage('checkpoint'))
    let seen = 0
    const next = await this.boot(this.options, process => {
      if (++seen !== this.readings) return
      this.giveId(process)
      carry(current.memory, process.memory, shared.all)
    })
    this.findAddresses(next)
  }

  /** `onClock` is called whenever the process reads the clock before it has registered in shared memory. */
  private async boot(options: BootOptions, onClock: (process: PostgresProcess) => void): Promise<PostgresProcess> {
    const engine = this.newEngine()
    const process = new PostgresProcess(() => engine)
    engine.onClock = () => void (this.isUnregistered(process) && onClock(process))
    await engine.start(options)
    // A library that is loaded later would be missing in restored memory.
    for (const library of this.libraries) process.handle(queryMessage(`load '${library}'`))
    this.all = [...this.all, process]
    this.current = process
    return process
  }

  private newEngine(): Engine {
    return new Engine(standingStill(), this.signalHandlers, this.health)
  }

  private shareFiles(own: FileSystem): void {
    own.mkdirTree('/pglite')
    ;(own.lookupPath('/pglite').node.contents as Record<string, FileNode>)['data'] = this.files.root
  }

  /** Assigns a unique process id. PostgreSQL tells processes apart by id, but Emscripten gives all the same. */
  private giveId(process: PostgresProcess): void {
    process.write(process.addressOf('MyProcPid'), FIRST_ID + this.all.length)
  }

  private findAddresses(process: PostgresProcess): void {
    const [start, length] = this.shared.segment
    const numbers = new Uint32Array(this.current.memory.buffer, start, length >>> 2)
    const id = FIRST_ID + this.all.indexOf(process)
    const found = [process.addressOf('MyProcPid')]
    for (let at = -1; (at = numbers.indexOf(id, at + 1)) >= 0;) found.push(start + 4 * at)
    process.idAddresses = found
    process.latch = process.read(process.addressOf('MyLatch'))
  }

  /** Sets the process id to the id of the session that the process serves, or by default to the original id. */
  rename(process: PostgresProcess, id = FIRST_ID + this.all.indexOf(process)): void {
    this.use(process)
    for (const address of process.idAddresses) process.write(address, id)
  }

  private isUnregistered(process: PostgresProcess): boolean {
    return process.read(process.addressOf('MyProc')) === 0
  }

  /** Takes a snapshot of the memory of all processes, and of all files. */
  take(): ProcessesState {
    const { all, current } = this
    const copy = (): Copy => new LastingCopy(this.pages)
    const shared = this.takeShared(copy(), this.shared.all)
    return { current, shared, own: new Map(all.map(process => [process, this.takeOwn(process, copy())])) }
  }

  restore({ current, shared, own }: ProcessesState): void {
    this.health.failure = undefined
    this.all = [...own.keys()]
    for (const [process, state] of own) this.further.restore(process, state)
    this.placeShared(current, shared)
  }

  /** Copies what the processes share: memory and files. */
  takeShared<C extends Copy>(copy: C, ranges = this.shared.used(this.current)): SharedState<C> {
    return { memory: copy.take(this.current.sharedMemory, ranges), files: this.files.take() }
  }

  /** Puts shared memory and files in place, for this process. */
  placeShared(process: PostgresProcess, { memory, files }: SharedState): void {
    this.shared.lockEntries.reset(process.memory)
    memory.restore(process.memory)
    this.current = process
    const moveStreams = this.files.restore(files)
    moveStreams(process.files)
  }

  takeOwn<C extends Copy>(process: PostgresProcess, copy: C): OwnState<C> {
    return takeOwn(process, copy, this.shared.all)
  }

  /** The transaction id that the next writing transaction will get. */
  get nextTransactionId(): number {
    return this.current.readShared(this.shared.nextTransactionIdAt)
  }

  /** A number that changes whenever a commit has changed the definition of a table. */
  get schemaVersion(): number {
    return this.current.readShared(this.shared.invalidationsAt)
  }

  /** Whether another process has set the latch of this waiting process. */
  isWoken(process: PostgresProcess): boolean {
    return this.current.readShared(process.latch) !== 0
  }

  /**
   * Like `takeShared`, but memory is copied only by a call of the returned function, which must come before another
   * process runs. `equal` is the memory of another engine that has the present content of shared memory.
   */
  takeSharedLater(copy: MemoryCopy, equal: Memory): readonly [SharedState<MemoryCopy>, () => void] {
    const ranges = this.shared.used(this.current)
    return [{ memory: copy, files: this.files.take() }, () => void copy.take(equal, ranges)]
  }

  /** Copies shared memory into the process that is about to run. @returns the source of the copy, if any */
  use(process: PostgresProcess): Memory | undefined {
    this.shared.skipNextBarrier(this.current)
    if (this.current === process) return undefined
    const previous = this.current
    const from = previous.sharedMemory
    const to = process.sharedMemory
    const used = this.shared.used(previous)
    this.current = process
    if (from === to) return undefined
    this.shared.lockEntries.reset(to)
    carry(from, to, used)
    return from
  }
}
