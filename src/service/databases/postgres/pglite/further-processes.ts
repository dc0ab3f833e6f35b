/**
 * Runs additional PostgreSQL backend processes in one shared engine (WebAssembly instance), by swapping their private
 * memory in and out. That works because a process keeps no call stack between statements. Such a process starts quickly
 * and synchronously, so it can be added in the middle of a trial, when no engine can be loaded.
 */
import { InvariantError } from '../../../../base/assert.ts'
import type { Engine, Outside } from './engine.ts'
import { MemoryCopy, type Range } from './memory-copies.ts'
import { type OwnState, placeOwn, takeOwn } from './own-state.ts'
import { PostgresProcess } from './process.ts'

export interface Joining {
  readonly outside: Outside
  /** How often a process reads the clock before it registers in shared memory. */
  readonly readings: number
  readonly libraries: readonly string[]
  /** Gives the process the present shared memory and files. */
  join(process: PostgresProcess): void
}

/** Swapping a process in this many times takes about as long as loading an engine for it. */
const TURNS_PER_ENGINE = 250

interface Guest {
  readonly copy: MemoryCopy
  /** The state to swap in when the process runs next. */
  saved?: OwnState
  turns: number
  ownEngine?: Engine
}

export class FurtherProcesses {
  private readonly engine: Engine
  private readonly main: () => void
  private readonly shared: readonly Range[]
  /** Gives access to whichever process is swapped in at the moment. */
  private readonly present = new PostgresProcess(() => this.engine)
  private readonly guests = new WeakMap<PostgresProcess, Guest>()
  private readonly firstMemorySize: number
  private resident: Guest | undefined = undefined
  /** Each process starts from this state, so that no start depends on an earlier trial. */
  private unstarted: OwnState | undefined = undefined
  /** An engine loads a library only once, at one address. So all processes continue from this state. */
  private withLibraries: OwnState | undefined = undefined

  /** `main` starts the program in the engine. `shared` has the address ranges of shared memory. */
  constructor(engine: Engine, main: () => void, shared: readonly Range[]) {
    this.engine = engine
    this.main = main
    this.shared = shared
    this.firstMemorySize = engine.memory.buffer.byteLength
  }

  start({ outside, readings, libraries, join }: Joining): PostgresProcess {
    const { engine, present } = this
    const guest: Guest = { copy: new MemoryCopy(), turns: 0 }
    const process = new PostgresProcess(
      () => guest.ownEngine ?? this.enter(guest),
      () => guest.ownEngine ?? engine,
    )
    this.guests.set(process, guest)
    this.enter(guest)
    placeOwn(present, (this.unstarted ??= takeOwn(present, new MemoryCopy(), [])))
    let seen = 0
    engine.outside = outside
    engine.onWait = () => {
      throw new InvariantError('a further process cannot start while a system catalog is locked')
    }
    engine.onClock = () => {
      if (++seen === readings) {
        this.loadLibraries(libraries)
        join(process)
        this.skipRecovery()
      } else if (present.read(present.addressOf('CacheMemoryContext')) !== 0) {
        // InitPostgres creates the caches after the recovery, and before it would authenticate a client.
        this.setUnderPostmaster(false)
        engine.onClock = undefined
      }
    }
    this.main()
    return process
  }

  /** Restores a process. If it shares the engine, the copying is put off until the process next runs. */
  restore(process: PostgresProcess, state: OwnState): void {
    const guest = this.guests.get(process)
    if (guest === undefined || guest.ownEngine !== undefined) return placeOwn(process, state)
    if (this.resident === guest) this.resident = undefined
    guest.saved = state
  }

  needsEngine(process: PostgresProcess): boolean {
    const { turns = 0, ownEngine } = this.guests.get(process) ?? {}
    // Copies of a memory that has grown may not fit into a new engine.
    const fits = this.engine.memory.buffer.byteLength === this.firstMemorySize
    return ownEngine === undefined && turns >= TURNS_PER_ENGINE && fits
  }

  /** Assigns a dedicated engine to the process, which must be restored before it runs there. */
  move(process: PostgresProcess, engine: Engine): void {
    this.guests.get(process)!.ownEngine = engine
  }

  private loadLibraries(libraries: readonly string[]): void {
    const { present } = this
    if (this.withLibraries === undefined) for (const library of libraries) present.preload(library)
    placeOwn(present, (this.withLibraries ??= takeOwn(present, new MemoryCopy(), this.shared)))
  }

  /**
   * A standalone process runs crash recovery, which would end the open transactions of the others. A process under a
   * postmaster does not, but there `InitSync` leaves the removal of files to a checkpointer, and TRUNCATE would wait
   * for it without end. So the process counts as under a postmaster only from the step after `InitSync`.
   */
  private skipRecovery(): void {
    let cleanups = 0
    this.engine.onCleanup = () => {
      // The first cleanup is that of `InitProcess`, and the second that of `InitBufferManagerAccess`.
      if (++cleanups < 2) return
      this.setUnderPostmaster(true)
      this.engine.onCleanup = undefined
    }
  }

  private setUnderPostmaster(value: boolean): void {
    // IsUnderPostmaster is not exported. In globals.c it is the byte before this one.
    new Uint8Array(this.engine.memory.buffer)[this.present.addressOf('IsBinaryUpgrade') - 1] = Number(value)
  }

  private enter(guest: Guest): Engine {
    const { resident, present } = this
    if (resident === guest) return this.engine
    if (resident !== undefined) {
      resident.saved = takeOwn(present, resident.copy, this.shared)
      guest.turns++
    }
    if (guest.saved !== undefined) placeOwn(present, guest.saved)
    this.resident = guest
    return this.engine
  }
}
