/**
 * Starts further processes in the middle of a trial. Loading an engine is asynchronous and a trial cannot wait for it,
 * so these processes take turns in one engine. That works because a process keeps no call stack between statements.
 */
import { InvariantError } from '../../../base/assert.ts'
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

export class FurtherProcesses {
  private readonly engine: Engine
  private readonly main: () => void
  private readonly shared: readonly Range[]
  /** Stands for whichever process is in the engine. */
  private readonly present = new PostgresProcess(() => this.engine)
  private readonly saved = new WeakMap<PostgresProcess, OwnState<MemoryCopy>>()
  private resident: PostgresProcess | undefined = undefined
  /** Each start begins with this state, so that none depends on an earlier trial. */
  private unstarted: OwnState | undefined = undefined
  /** An engine loads a library only once, at one address. So all processes continue from this state. */
  private withLibraries: OwnState | undefined = undefined

  /** `main` starts the program in the engine. `shared`: where shared memory is. */
  constructor(engine: Engine, main: () => void, shared: readonly Range[]) {
    this.engine = engine
    this.main = main
    this.shared = shared
  }

  start({ outside, readings, libraries, join }: Joining): PostgresProcess {
    const { engine, present } = this
    const process: PostgresProcess = new PostgresProcess(() => this.enter(process))
    this.enter(process)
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
        // A standalone process would now run crash recovery, which ends the open transactions of the others.
        this.setUnderPostmaster(true)
      } else if (present.read(present.addressOf('CacheMemoryContext')) !== 0) {
        // InitPostgres creates the caches after the recovery, and before it would authenticate a client.
        this.setUnderPostmaster(false)
        engine.onClock = undefined
      }
    }
    this.main()
    return process
  }

  private loadLibraries(libraries: readonly string[]): void {
    const { present } = this
    if (this.withLibraries === undefined) for (const library of libraries) present.preload(library)
    placeOwn(present, (this.withLibraries ??= takeOwn(present, new MemoryCopy(), this.shared)))
  }

  private setUnderPostmaster(value: boolean): void {
    // IsUnderPostmaster is not exported. In globals.c it is the byte before this one.
    new Uint8Array(this.engine.memory.buffer)[this.present.addressOf('IsBinaryUpgrade') - 1] = Number(value)
  }

  private enter(process: PostgresProcess): Engine {
    const { resident, present, saved } = this
    if (resident === process) return this.engine
    if (resident !== undefined)
      saved.set(resident, takeOwn(present, saved.get(resident)?.memory ?? new MemoryCopy(), this.shared))
    const state = saved.get(process)
    if (state !== undefined) placeOwn(present, state)
    this.resident = process
    return this.engine
  }
}
