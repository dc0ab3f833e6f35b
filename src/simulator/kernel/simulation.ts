/**
 * A simulated world: machines, the network between them, and one virtual timeline. It is a pure function of its options
 * and of the scheduled callbacks.
 */
import { defined, invariant } from '../../base/assert.ts'
import { END_OF_TIME } from '../../base/timer-wheel.ts'
import { type ClockRange, type Micros, type Millis, usToMs } from '../../base/time.ts'
import type { Timer } from '../api/env.ts'
import type { Observation } from '../api/observation.ts'
import type { FaultEffect } from '../api/observations/fault-effects.ts'
import { AsyncEdge } from './async-edge.ts'
import type { Digest } from './digest.ts'
import { Kernel } from './kernel.ts'
import { Machine } from './machine.ts'
import { SimNetwork } from './network.ts'
import type { FiredChoice, ProcessCrash, SimulationOptions } from './options.ts'

export class Simulation {
  readonly network: SimNetwork
  /** The boundary to users' `async` code. */
  readonly edge: AsyncEdge
  private readonly kernel: Kernel
  private readonly machines_ = new Map<string, Machine>()
  /** Sum of the steps of `stepClocks`. */
  private clockStepMs: Millis = 0

  constructor(options: SimulationOptions) {
    this.kernel = new Kernel(options)
    this.network = new SimNetwork(this.kernel, this.machines_)
    this.edge = new AsyncEdge(this.kernel)
  }

  /** True virtual time. */
  get now(): Micros {
    return this.kernel.now
  }

  /** Nothing happens before this time, unless something comes from outside. */
  get nextEvent(): Micros {
    return this.kernel.nextEvent
  }

  get machines(): ReadonlyMap<string, Machine> {
    return this.machines_
  }

  /** `events`: digest of all events so far; `count`: their number; `checkpoints`: the digest after every 1024th. */
  get digest(): Digest {
    return this.kernel.digest
  }

  /** Every probabilistic event that fired, in order. Use them as explicit choices to repeat the run. */
  get choicesFired(): readonly FiredChoice[] {
    return this.kernel.choices.fired
  }

  /** Errors that node code did not catch. Each ended a process. */
  get crashes(): readonly ProcessCrash[] {
    return this.kernel.crashes
  }

  /** `disks`: number of disks. */
  addMachine(host: string, disks = 1): Machine {
    invariant(!this.machines_.has(host), `there is a machine ${host} already`)
    const machine = new Machine(this.kernel, this.network, host, this.machines_.size + 1, disks)
    this.machines_.set(host, machine)
    if (this.clockStepMs !== 0) machine.clock.step(this.clockStepMs)
    return machine
  }

  /** The wall clock of a machine whose clock is right. */
  get wallClock(): Millis {
    return this.kernel.options.epochMs + this.clockStepMs + usToMs(this.now)
  }

  get clockRanges(): readonly ClockRange[] {
    return [...this.machines_.values()].map(({ clock }) => clock.range)
  }

  /** From the earliest to the latest time that any wall clock has shown, without the steps that all took together. */
  get clockSpanMs(): Millis {
    const ranges = this.clockRanges
    const span = Math.max(...ranges.map(({ until }) => until)) - Math.min(...ranges.map(({ from }) => from))
    return span - Math.abs(this.clockStepMs)
  }

  /** Steps the wall clocks of all machines, also of those that are added later. */
  stepClocks(ms: Millis): void {
    this.clockStepMs += ms
    for (const { clock } of this.machines_.values()) clock.step(ms)
  }

  machine(host: string): Machine {
    return defined(this.machines_.get(host), `no machine ${host}`)
  }

  /**
   * Schedules a harness callback after `delay` microseconds of true time. It belongs to no machine, and `run` throws
   * its errors.
   */
  schedule(delay: Micros, callback: () => void): Timer {
    return this.kernel.schedule(delay, callback)
  }

  slowSyncsEndAt(host: string): Micros {
    return this.kernel.slowSyncsEndAt.get(host) ?? -1
  }

  /** Publishes observations of the harness itself (faults). */
  observe(event: Observation, node = '', incarnation = -1): void {
    this.kernel.observe(event, node, incarnation)
  }

  /** Records what a fault changes, and then changes it. What follows from the change has this event as its cause. */
  disturb<T>(node: string, effect: FaultEffect, change: () => T): T {
    this.kernel.trace?.observation(this.now, node, -1, effect)
    return this.kernel.asConsequence(change)
  }

  /** From now on, until `calm`, the intermittent buggify sites of the plan act. */
  startForcing(): void {
    this.kernel.forcing.haveFaultsBegun = true
  }

  /** Ends random delays, broken connections and intermittent sites. Latencies and interleavings do not change. */
  calm(): void {
    this.kernel.choices.isActive = false
  }

  /**
   * Runs everything up to and including virtual time `until`, or until `stop` returns true. `stop` is checked before
   * each event.
   */
  run(until: Micros, stop?: () => boolean): void {
    const { kernel } = this
    invariant(until < END_OF_TIME, 'beyond the end of virtual time')
    kernel.runReady()
    if (stop === undefined) while (kernel.step(until));
    else while (!stop() && kernel.step(until));
  }

  /** Like `run`, but runs pending `async` code after every event that touched the edge. */
  runAsync(until: Micros, stop?: () => boolean): Promise<void> {
    invariant(until < END_OF_TIME, 'beyond the end of virtual time')
    return this.edge.run(until, stop ?? (() => false))
  }
}
