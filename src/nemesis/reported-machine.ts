/**
 * The machine that a fault gets in a run with a trace. It passes every change on to the machine behind it, and first
 * reports the change to the trace together with the id of the fault (reported-world.ts).
 */
import type { Micros, Millis } from '../base/time.ts'
import type { FaultEffect } from '../env/observations/fault-effects.ts'
import type { ClockPort, DiskPort, MachinePort } from './ports.ts'

/** An effect without the id of its fault. */
type EffectOf<E> = E extends FaultEffect ? Omit<E, 'fault'> : never

/** Reports an effect, and then makes the change. */
export type Disturb = <T>(node: string, effect: EffectOf<FaultEffect>, change: () => T) => T

type How<K extends FaultEffect['kind']> = Extract<FaultEffect, { readonly kind: K; readonly how: string }>['how']

export class ReportedMachine implements MachinePort {
  readonly clock: ClockPort
  private readonly host: string
  private readonly machine: MachinePort
  private readonly disturb: Disturb

  constructor(host: string, machine: MachinePort, disturb: Disturb) {
    this.host = host
    this.machine = machine
    this.disturb = disturb
    this.clock = this.reportedClock()
  }

  get isRunning(): boolean {
    return this.machine.isRunning
  }

  get isPaused(): boolean {
    return this.machine.isPaused
  }

  get disk(): DiskPort {
    return this.disks[0]!
  }

  get disks(): readonly DiskPort[] {
    return this.machine.disks.map((disk, slot) => new ReportedDisk(this.host, slot + 1, disk, this.disturb))
  }

  crashProcess(): void {
    if (this.isRunning) this.report('killed', () => this.machine.crashProcess())
  }

  crashMachine(): void {
    this.report('power-cut', () => this.machine.crashMachine())
  }

  pause(): void {
    this.report('paused', () => this.machine.pause())
  }

  resume(): void {
    this.report('resumed', () => this.machine.resume())
  }

  stall(point: string, eachUs: Micros | undefined): () => void {
    const end = this.disturb(this.host, { kind: 'host-disturbed', how: 'stalled' }, () =>
      this.machine.stall(point, eachUs),
    )
    return () => this.report('released', end)
  }

  /**
   * `only`: index of the disk; absent: all disks. Every replaced disk is reported before the first is replaced. Since
   * `disturb` makes a report and then calls `change`, the calls are nested: each `change` makes the next report, and
   * the innermost one replaces the disks.
   */
  replaceDisk(only?: number): void {
    const replaced = this.machine.disks.flatMap((_, slot) => (only === undefined || only === slot ? [slot + 1] : []))
    let replace = (): void => this.machine.replaceDisk(only)
    for (const disk of replaced.reverse()) {
      const next = replace
      replace = () => this.disturb(this.host, { kind: 'disk-replaced', disk }, next)
    }
    replace()
  }

  private report(how: How<'host-disturbed'>, change: () => void): void {
    this.disturb(this.host, { kind: 'host-disturbed', how }, change)
  }

  private reportedClock(): ClockPort {
    const { clock } = this.machine
    const report = (aheadMs: Millis, driftPpm: number, change: () => void): void =>
      this.disturb(this.host, { kind: 'clock-disturbed', aheadMs, driftPpm }, change)
    return {
      get aheadMs() {
        return clock.aheadMs
      },
      get driftPpm() {
        return clock.driftPpm
      },
      step: ms => report(clock.aheadMs + Math.round(ms), clock.driftPpm, () => clock.step(ms)),
      setDriftPpm: ppm => report(clock.aheadMs, ppm, () => clock.setDriftPpm(ppm)),
    }
  }
}

class ReportedDisk implements DiskPort {
  readonly id: string
  private readonly host: string
  private readonly number: number
  private readonly disk: DiskPort
  private readonly disturb: Disturb

  constructor(host: string, number: number, disk: DiskPort, disturb: Disturb) {
    this.id = disk.id
    this.host = host
    this.number = number
    this.disk = disk
    this.disturb = disturb
  }

  setFull(on: boolean): void {
    this.report(on ? 'full' : 'works-again', 0, () => this.disk.setFull(on))
  }

  setFailingSync(on: boolean): void {
    this.report(on ? 'fsync-fails' : 'works-again', 0, () => this.disk.setFailingSync(on))
  }

  setFailing(on: boolean): void {
    this.report(on ? 'fails' : 'works-again', 0, () => this.disk.setFailing(on))
  }

  failWrites(fails: (path: string) => boolean): () => void {
    const end = this.report('write-fails', 0, () => this.disk.failWrites(fails))
    return () => this.report('works-again', 0, end)
  }

  slowSync(extraUs: Micros): void {
    this.report(extraUs > 0 ? 'slow' : 'works-again', extraUs, () => this.disk.slowSync(extraUs))
  }

  files(): readonly string[] {
    return this.disk.files()
  }

  read(path: string): Uint8Array {
    return this.disk.read(path)
  }

  damage(path: string, position: number, bytes: Uint8Array): void {
    this.reportDamage(path, position, () => this.disk.damage(path, position, bytes))
  }

  spoil(path: string): void {
    this.reportDamage(path, -1, () => this.disk.spoil(path))
  }

  private report<T>(how: How<'disk-disturbed'>, extraUs: Micros, change: () => T): T {
    return this.disturb(this.host, { kind: 'disk-disturbed', disk: this.number, how, extraUs }, change)
  }

  private reportDamage(path: string, position: number, change: () => void): void {
    this.disturb(this.host, { kind: 'file-damaged', disk: this.number, path, position }, change)
  }
}
