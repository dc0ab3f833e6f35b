/**
 * Runs the statements of several processes, of which some wait for others.
 *
 * A statement that sleeps, or must wait for a lock, keeps its locks and its place in PostgreSQL's queue, but the code
 * that waits cannot be kept. When it is woken, the statement runs again from the state in which it began, with the same
 * responses from outside, up to the point where it waited. There the present state is put in place, and PostgreSQL goes
 * on with it.
 */
import { defined, invariant } from '../../../base/assert.ts'
import { Suspended } from './health.ts'
import { MemoryCopy } from './memory-copies.ts'
import { type OwnState, placeOwn } from './own-state.ts'
import type { Outside, PostgresProcess } from './process.ts'
import type { Processes, SharedState } from './processes.ts'

/** `alarm`: the time has come for which the process asked; `cancel`: the client no longer wants the statement. */
export type Signal = 'alarm' | 'cancel'

/** From the begin of the statement, or from when it was woken, until it waits or ends. */
interface Phase {
  readonly shared: SharedState<MemoryCopy>
  readonly signal: Signal | undefined
  /** Of the outside, in order. */
  readonly answers: number[]
}

interface Statement {
  readonly messages: Uint8Array
  readonly own: OwnState<MemoryCopy>
  readonly phases: Phase[]
  /** For how long it sleeps now; undefined: it waits for another process. */
  sleepsMs?: number | undefined
}

export class Statements {
  private readonly processes: Processes
  private readonly waiting = new Map<PostgresProcess, Statement>()
  private readonly alarmed = new Set<PostgresProcess>()
  private readonly told = new Set<PostgresProcess>()
  private readonly spare: MemoryCopy[] = []

  constructor(processes: Processes) {
    this.processes = processes
  }

  /**
   * Runs messages of a client. `mayWait`: other processes may have locks, or the statement may sleep. That costs a copy
   * of the memory; without it, a statement that must wait fails.
   * @returns the response; undefined: the statement waits
   */
  begin(process: PostgresProcess, messages: Uint8Array, outside: Outside, mayWait: boolean): Uint8Array | undefined {
    const { processes } = this
    processes.use(process)
    process.outside = outside
    if (this.alarmed.delete(process)) process.signalAlarm()
    if (this.told.delete(process)) process.signalMessage()
    if (!mayWait) return process.handleAtOnce(messages)
    const own = processes.takeOwn(process, this.copy())
    return this.run(process, { messages, own, phases: [this.phase()] }, outside)
  }

  /**
   * Runs messages of the server itself. A pending alarm stays pending: if it ended an idle session, PostgreSQL would
   * exit, and with it all processes.
   */
  runOwn(process: PostgresProcess, messages: Uint8Array, outside: Outside): Uint8Array {
    this.processes.use(process)
    process.outside = outside
    if (this.told.delete(process)) process.signalMessage()
    return process.handleAtOnce(messages)
  }

  /** For how long a waiting process sleeps; undefined: it waits for another one. */
  sleepsMs(process: PostgresProcess): number | undefined {
    return this.waiting.get(process)?.sleepsMs
  }

  isWaiting(process: PostgresProcess | undefined): boolean {
    return process !== undefined && this.waiting.has(process)
  }

  /** The time has come for which a process asked that does nothing now. It learns of it with its next statement. */
  alarmLater(process: PostgresProcess): void {
    this.alarmed.add(process)
  }

  /** Others have told a process something that does nothing now. It learns of it with its next statement. */
  tell(process: PostgresProcess): void {
    this.told.add(process)
  }

  /** Whether a waiting process can go on. */
  isWoken(process: PostgresProcess): boolean {
    return this.waiting.has(process) && this.processes.isWoken(process)
  }

  /** Continues a statement that waits. @returns the response; undefined: it waits again */
  resume(process: PostgresProcess, outside: Outside, signal?: Signal): Uint8Array | undefined {
    const statement = defined(this.waiting.get(process), 'the process does not wait')
    this.waiting.delete(process)
    statement.phases.push(this.phase(signal))
    placeOwn(process, statement.own)
    this.processes.placeShared(process, statement.phases[0]!.shared)
    return this.run(process, statement, outside)
  }

  /** Ends all statements that wait, because their sessions have ended. */
  endWaiting(outsideOf: (process: PostgresProcess) => Outside): void {
    for (const process of this.processes.all)
      if (this.isWaiting(process)) this.resume(process, outsideOf(process), 'cancel')
  }

  /** Forgets all statements that wait, because the whole state is exchanged. */
  clear(): void {
    for (const statement of this.waiting.values()) this.release(statement)
    this.waiting.clear()
    this.alarmed.clear()
    this.told.clear()
  }

  private run(process: PostgresProcess, statement: Statement, outside: Outside): Uint8Array | undefined {
    const { messages, phases } = statement
    let current = 0
    let given = 0
    const answer = (ask: () => number): number => {
      const { answers } = phases[current]!
      if (current === phases.length - 1) answers.push(ask())
      invariant(given < answers.length, 'a statement that ran again took another way')
      return answers[given++]!
    }
    process.outside = {
      clock: () => answer(() => outside.clock()),
      byte: () => answer(() => outside.byte()),
      sleep() {},
      alarm: ms => void (current === phases.length - 1 && outside.alarm(ms)),
    }
    process.onWait = ms => {
      statement.sleepsMs = ms
      if (current === phases.length - 1) throw new Suspended()
      invariant(given === phases[current]!.answers.length, 'a statement that ran again waited too early')
      const { shared, signal } = phases[++current]!
      given = 0
      this.processes.placeShared(process, shared)
      if (signal === 'alarm') process.signalAlarm()
      if (signal === 'cancel') process.cancel()
    }
    try {
      const result = process.handle(messages)
      this.release(statement)
      return result
    } catch (error) {
      if (!(error instanceof Suspended)) throw error
      this.waiting.set(process, statement)
      return undefined
    }
  }

  private phase(signal?: Signal): Phase {
    return { shared: this.processes.takeShared(this.copy()), signal, answers: [] }
  }

  private copy(): MemoryCopy {
    return this.spare.pop() ?? new MemoryCopy()
  }

  private release({ own, phases }: Statement): void {
    this.spare.push(own.memory, ...phases.map(({ shared }) => shared.memory))
  }
}
