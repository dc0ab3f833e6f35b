/**
 * A machine: a host name, one or more disks, clocks, and at most one process at a time. Power and process are separate.
 * After a process crash, the operating system still responds (peers see resets, connects are refused) and the page
 * cache is kept. After a machine crash, peers see silence, and unsynced data may be lost.
 *
 * A paused process gets nothing: its timers, deliveries and tasks are deferred and run, in order, when it resumes.
 */
import { invariant } from '../../base/assert.ts'
import { draw32 } from '../../base/random.ts'
import type { Micros } from '../../base/time.ts'
import type { Env } from '../api/env.ts'
import { InjectedErrors } from '../api/injected-errors.ts'
import { MachineClock } from './clock.ts'
import { DigestKind } from './digest.ts'
import { SimDisk } from './disk.ts'
import { Interleaver } from './interleaver.ts'
import type { Kernel } from './kernel.ts'
import type { ProcessNetwork } from './network.ts'
import { SimProcess } from './process.ts'
import { Stalls } from './stalls.ts'

/** An action for a process that is deferred while the process is paused. */
export interface Deferrable {
  /** See Kernel#cause. */
  readonly cause: number
  perform(): void
}

export type EndOfProcess = 'crash' | 'machine-crash' | 'halt' | 'shutdown'

/** The part of the network that a machine needs. */
export interface NetworkOfMachine {
  open(process: SimProcess): ProcessNetwork
  /** The process has ended: closes its connections according to `how`. */
  processEnded(process: SimProcess, how: EndOfProcess): void
  /** Drops everything that the machine still had to send. */
  powerLost(machine: Machine): void
}

export class Machine {
  readonly host: string
  /** Number of the machine, which stands for its name in the digest. */
  readonly index: number
  readonly kernel: Kernel
  readonly clock: MachineClock
  /** Key of the random draws of its processes (`Env.draw`). */
  readonly drawKey: number
  /** By series: the next result of `Env.nextDrawIndex`. */
  readonly drawIndices = new Map<string, number>()
  /** Delays tasks at pause points; undefined: never. */
  readonly interleaver: Interleaver | undefined
  /** Undefined until a fault stalls a task, or waits for one at a pause point. */
  stalls: Stalls | undefined = undefined
  readonly injectedErrors = new InjectedErrors()
  /** Whether the operating system responds. */
  isPowered = true
  isPaused = false
  /** Row of the trace at which the last process ended; -1: none has, or no trace. */
  stoppedBy = -1
  private readonly network: NetworkOfMachine
  private disks_: readonly SimDisk[]
  private replacements = 0
  /** True if all disks were replaced after the last process ended. */
  private wiped = false
  private process_: SimProcess | undefined = undefined
  private starts = 0
  /** Undefined unless the process is paused, or catches up after a pause. */
  private deferred: Deferrable[] | undefined = undefined

  constructor(kernel: Kernel, network: NetworkOfMachine, host: string, index: number, disks = 1) {
    this.kernel = kernel
    this.network = network
    this.host = host
    this.index = index
    this.drawKey = draw32(kernel.rootKey, 'node', host)
    this.clock = new MachineClock(kernel, kernel.options.epochMs, value => {
      kernel.digest.event(DigestKind.Clock, kernel.now, index)
      kernel.digest.add(value)
    })
    this.interleaver = Interleaver.of(kernel, host)
    // The original disks have the replacement number 0; `replaceDisk` counts from 1 on.
    this.disks_ = Array.from({ length: disks }, (_, slot) => new SimDisk(kernel, this, 0, slot))
  }

  /** The first disk. */
  get disk(): SimDisk {
    return this.disks_[0]!
  }

  get disks(): readonly SimDisk[] {
    return this.disks_
  }

  get process(): SimProcess | undefined {
    return this.process_
  }

  get isRunning(): boolean {
    return this.process_ !== undefined
  }

  /** Number of the running process, or of the last process; -1 before the first. */
  get incarnation(): number {
    return this.starts - 1
  }

  /** Whether actions for the process must be deferred. */
  get isDeferring(): boolean {
    return this.deferred !== undefined
  }

  /**
   * Starts `main` as a new process, and powers the machine on if necessary. Throws when a process is already running.
   */
  start(main: (env: Env) => void): void {
    invariant(this.process_ === undefined, `a process runs on ${this.host} already`)
    const incarnation = this.starts++
    this.isPowered = true
    const process = new SimProcess(this, incarnation, owner => this.network.open(owner))
    this.process_ = process
    this.note(DigestKind.Start, incarnation)
    this.kernel.trace?.process('started', this.kernel.now, this.host, incarnation, '')
    this.kernel.asConsequence(() => {
      this.kernel.observe({ kind: 'process-started', wiped: this.wiped }, this.host, incarnation)
      this.wiped = false
      process.call(() => main(process))
    })
  }

  /** Kills the process as SIGKILL does: the page cache stays, peers see resets. No-op when none runs. */
  crashProcess(): void {
    this.end('crash', 'killed')
  }

  /** Cuts the power. Peers see silence; files and directories lose a drawn suffix of their unsynced operations. */
  crashMachine(): void {
    this.end('machine-crash', 'power cut')
    this.isPowered = false
    this.network.powerLost(this)
    for (const disk of this.disks_) disk.crash()
  }

  /** Ends the process as after an orderly shutdown. No-op when none runs. */
  stop(): void {
    this.end('shutdown', 'stopped')
  }

  /** Freezes the process. */
  pause(): void {
    invariant(this.process_ !== undefined && !this.isPaused, `${this.host} does not run`)
    this.isPaused = true
    this.deferred ??= []
    this.note(DigestKind.Pause, 1)
    this.kernel.trace?.process('paused', this.kernel.now, this.host, this.incarnation, '')
  }

  resume(): void {
    invariant(this.isPaused, `${this.host} is not paused`)
    this.isPaused = false
    this.note(DigestKind.Pause, 0)
    this.kernel.trace?.process('resumed', this.kernel.now, this.host, this.incarnation, '')
    // Actions that arrive before `catchUp` runs are queued after the deferred actions.
    this.kernel.schedule(0, () => this.catchUp())
  }

  /** See Stalls#begin. */
  stall(point: string, eachUs: Micros | undefined): () => void {
    return (this.stalls ??= new Stalls()).begin(point, eachUs, this.kernel.cause)
  }

  /** See Stalls#watch. */
  watch(point: string, reached: () => void): void {
    this.stalls ??= new Stalls()
    this.stalls.watch(point, reached)
  }

  defer(item: Deferrable): void {
    this.deferred!.push(item)
  }

  /** Replaces all disks, or only one, by empty disks with new ids. Only while no process runs. */
  replaceDisk(only?: number): void {
    invariant(this.process_ === undefined, `the disk of ${this.host} is in use`)
    const replacement = ++this.replacements
    this.disks_ = this.disks_.map((disk, slot) =>
      only === undefined || only === slot ? new SimDisk(this.kernel, this, replacement, slot) : disk,
    )
    if (only === undefined) this.wiped = true
  }

  /** Ends the process and everything that belongs to it. No-op when none runs. */
  end(how: EndOfProcess, reason: string): void {
    const process = this.process_
    if (process === undefined) return
    process.isAlive = false
    this.process_ = undefined
    this.isPaused = false
    this.deferred = undefined
    // The length of the word differs for each `how`, so it serves as a number for the digest.
    this.note(DigestKind.Stop, how.length)
    this.kernel.trace?.process('stopped', this.kernel.now, this.host, process.incarnation, reason)
    this.stoppedBy = this.kernel.lastRow
    this.kernel.asConsequence(() => {
      this.network.processEnded(process, how)
      this.kernel.observe({ kind: 'process-stopped', how, reason }, this.host, process.incarnation)
    })
  }

  private catchUp(): void {
    const items = this.deferred
    if (items === undefined || this.isPaused) return
    let done = 0
    while (done < items.length) {
      const item = items[done++]!
      this.kernel.cause = item.cause
      item.perform()
      if (this.deferred !== items) return
      // Code of a service goes on after an `await` before it gets the next item, so that it can still cancel a timer.
      const mustWait = this.kernel.hasJobs && done < items.length
      if (this.isPaused || mustWait) {
        this.deferred = items.slice(done)
        if (!this.isPaused) this.kernel.schedule(0, () => this.catchUp())
        return
      }
    }
    this.deferred = undefined
  }

  private note(kind: number, detail: number): void {
    this.kernel.digest.event(kind, this.kernel.now, this.index)
    this.kernel.digest.add(detail)
  }
}
