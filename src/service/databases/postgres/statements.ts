/**
 * Runs statements in PGlite's processes, and lets a statement sleep or wait for a lock while others run. A waiting
 * statement keeps its locks and its place in PostgreSQL's lock queue, but its WebAssembly call stack cannot be saved.
 * So when it wakes, it is replayed from its initial snapshot, with the same clock readings and random bytes, up to the
 * wait. There the current shared memory and files are swapped in, and PostgreSQL continues.
 */
import { defined, invariant } from '../../../base/assert.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { type CommitWaits, PendingCommit } from './commit-waits.ts'
import { Suspended } from './pglite/health.ts'
import { MemoryCopy } from './pglite/memory-copies.ts'
import { type OwnState, placeOwn } from './pglite/own-state.ts'
import type { Outside, PostgresProcess } from './pglite/process.ts'
import type { Processes, SharedState } from './pglite/processes.ts'

/** `alarm` says that a timer of the process has expired, and `cancel` that the statement is to be cancelled. */
export type Signal = 'alarm' | 'cancel'

/** Each wait keeps a copy of shared memory and repeats all before it, so many more would take minutes and gigabytes. */
const MAX_WAITS = 250

/** A phase lasts from the start or the wake-up of a statement until the statement waits or ends. */
interface Phase {
  readonly shared: SharedState<MemoryCopy>
  readonly signal: Signal | undefined
  /** The clock readings and random bytes of this phase, recorded in order for the replay. */
  readonly answers: number[]
}

export interface Request {
  readonly messages: Uint8Array
  /** Whether it may sleep or meet a lock. That costs a snapshot of memory, but without it a wait would fail. */
  readonly mayWait: boolean
  /** Without this, no commit waits for the disk. */
  readonly commits?: CommitWaits
}

interface Statement {
  readonly request: Request
  readonly own: OwnState<MemoryCopy>
  readonly phases: Phase[]
  /** How long the statement sleeps, or undefined if it waits for another process. */
  sleepsMs?: number | undefined
}

export class Statements {
  private readonly processes: Processes
  private readonly waiting = new Map<PostgresProcess, Statement>()
  private readonly committing = new Map<PostgresProcess, PendingCommit>()
  private readonly alarmed = new Set<PostgresProcess>()
  private readonly told = new Set<PostgresProcess>()
  private readonly spare: MemoryCopy[] = []

  constructor(processes: Processes) {
    this.processes = processes
  }

  /** Runs a request of a client. @returns the response, or undefined if a statement or the commit waits */
  begin(process: PostgresProcess, request: Request, outside: Outside): Uint8Array | undefined {
    const { processes } = this
    const previous = processes.use(process)
    const isSignalled = this.alarmed.has(process) || this.told.has(process)
    process.outside = outside
    if (this.alarmed.delete(process)) process.signalAlarm()
    if (this.told.delete(process)) process.signalMessage()
    if (!request.mayWait) return this.handle(process.refuseWaits(), request)
    const own = processes.takeOwn(process, this.copy())
    if (previous === undefined || isSignalled)
      return this.run(process, { request, own, phases: [this.phase()] }, outside)
    // Few statements wait, and the previous process still has shared memory as it was before this one.
    const [shared, complete] = processes.takeSharedLater(this.copy(), previous)
    const response = this.run(process, { request, own, phases: [{ shared, signal: undefined, answers: [] }] }, outside)
    if (response === undefined) complete()
    return response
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

  /** Returns how long a waiting process sleeps, or undefined if it waits for another process. */
  sleepsMs(process: PostgresProcess): number | undefined {
    return this.waiting.get(process)?.sleepsMs
  }

  isWaiting(process: PostgresProcess | undefined): boolean {
    return process !== undefined && this.waiting.has(process)
  }

  /** Whether the process waits for the disk in the last commit of its request. */
  isCommitting(process: PostgresProcess | undefined): boolean {
    return process !== undefined && this.committing.has(process)
  }

  /** Completes a commit after its wait. As in PostgreSQL, no signal interrupts it. @returns the response */
  commit(process: PostgresProcess, outside: Outside): Uint8Array {
    const pending = this.takeCommit(process, outside)
    return process.refuseWaits().commit(pending)
  }

  /** Queues an alarm for an idle process, to be delivered with its next statement. */
  alarmLater(process: PostgresProcess): void {
    this.alarmed.add(process)
  }

  /** Queues SIGUSR1 for an idle process, so that it checks for notifications with its next statement. */
  tell(process: PostgresProcess): void {
    this.told.add(process)
  }

  /** Whether a waiting process can go on. */
  isWoken(process: PostgresProcess): boolean {
    return this.waiting.has(process) && this.processes.isWoken(process)
  }

  /** Continues a waiting statement. @returns the response, or undefined if the statement waits again */
  resume(process: PostgresProcess, outside: Outside, signal?: Signal): Uint8Array | undefined {
    const statement = defined(this.waiting.get(process), 'the process does not wait')
    this.waiting.delete(process)
    statement.phases.push(this.phase(signal))
    placeOwn(process, statement.own)
    this.processes.placeShared(process, statement.phases[0]!.shared)
    return this.run(process, statement, outside)
  }

  /** Ends all statements and commits that wait, because their sessions have ended. */
  endWaiting(outsideOf: (process: PostgresProcess) => Outside): void {
    for (const process of this.processes.all)
      if (this.isWaiting(process)) this.resume(process, outsideOf(process), 'cancel')
    for (const process of this.committing.keys()) {
      const pending = this.takeCommit(process, outsideOf(process))
      process.refuseWaits().abort(pending)
    }
  }

  /** Forgets all waiting statements and pending signals, before the database is reset. */
  clear(): void {
    for (const statement of this.waiting.values()) this.release(statement)
    this.waiting.clear()
    this.committing.clear()
    this.alarmed.clear()
    this.told.clear()
  }

  private takeCommit(process: PostgresProcess, outside: Outside): PendingCommit {
    const pending = defined(this.committing.get(process), 'the process does not commit')
    this.committing.delete(process)
    this.processes.use(process)
    process.outside = outside
    return pending
  }

  private handle(process: PostgresProcess, { messages, commits }: Request): Uint8Array | undefined {
    const result = commits === undefined ? process.handle(messages) : process.handleRequest(messages, commits)
    if (!(result instanceof PendingCommit)) return result
    this.committing.set(process, result)
    return undefined
  }

  private run(process: PostgresProcess, statement: Statement, outside: Outside): Uint8Array | undefined {
    const { request, phases } = statement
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
      if (current === MAX_WAITS)
        throw new TrialError(
          'config',
          `a statement of PostgreSQL has waited ${MAX_WAITS} times, and a trial cannot follow it further`,
          'if it polls with pg_sleep, let the service repeat it instead, or let it sleep longer',
        )
      if (current === phases.length - 1) throw new Suspended()
      invariant(given === phases[current]!.answers.length, 'a statement that ran again waited too early')
      const { shared, signal } = phases[++current]!
      given = 0
      this.processes.placeShared(process, shared)
      if (signal === 'alarm') process.signalAlarm()
      if (signal === 'cancel') process.cancel()
    }
    try {
      const result = this.handle(process, request)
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
