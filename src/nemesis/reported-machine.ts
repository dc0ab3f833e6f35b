/**
 * The machine that a fault gets in a run with a trace. It passes every change on to the machine behind it, and first
 * reports the change to the trace together with the id of the fault (reported-world.ts).
 */
import type { Micros, Millis } from '../base/time.ts'
import type { FaultEffect } from '../simulator/api/observations/fault-effects.ts'
import type { ClockPort, DiskPort, ProcessPort, ThreadsPort, WorldPort } from './ports.ts'

/** An effect without the id of its fault. */
type EffectOf<E> = E extends FaultEffect ? Omit<E, 'fault'> : never

/** Reports an effect, and then makes the change. */
export type Disturb = <T>(node: string, effect: EffectOf<FaultEffect>, change: () => T) => T

type How<K extends FaultEffect['kind']> = Extract<FaultEffect, { readonly kind: K; readonly how: string }>['how']

export function reportedProcess(world: WorldPort, host: string, disturb: Disturb): ProcessPort {
  const process = world.process(host)
  const report = (how: How<'host-disturbed'>, change: () => void): void =>
    disturb(host, { kind: 'host-disturbed', how }, change)
  return {
    get isRunning() {
      return process.isRunning
    },
    get isPaused() {
      return process.isPaused
    },
    crashProcess: () => (process.isRunning ? report('killed', () => process.crashProcess()) : undefined),
    crashMachine: () => report('power-cut', () => process.crashMachine()),
    pause: () => report('paused', () => process.pause()),
    resume: () => report('resumed', () => process.resume()),
    // Every replaced disk is reported before the first is replaced. Since `disturb` makes a report and then calls
    // `change`, the calls are nested: each `change` makes the next report, and the innermost one replaces the disks.
    replaceDisk(only) {
      const replaced = world.disks(host).flatMap((_, slot) => (only === undefined || only === slot ? [slot + 1] : []))
      let replace = (): void => process.replaceDisk(only)
      for (const disk of replaced.reverse()) {
        const next = replace
        replace = () => disturb(host, { kind: 'disk-replaced', disk }, next)
      }
      replace()
    },
  }
}

export function reportedThreads(threads: ThreadsPort, host: string, disturb: Disturb): ThreadsPort {
  return {
    watch: (point, reached) => threads.watch(point, reached),
    stall(point, eachUs) {
      const end = disturb(host, { kind: 'host-disturbed', how: 'stalled' }, () => threads.stall(point, eachUs))
      return () => disturb(host, { kind: 'host-disturbed', how: 'released' }, end)
    },
  }
}

export function reportedClock(clock: ClockPort, host: string, disturb: Disturb): ClockPort {
  const report = (aheadMs: Millis, driftPpm: number, change: () => void): void =>
    disturb(host, { kind: 'clock-disturbed', aheadMs, driftPpm }, change)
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

/** `number`: counts the disks of the host from 1. */
export function reportedDisk(disk: DiskPort, host: string, number: number, disturb: Disturb): DiskPort {
  const report = <T>(how: How<'disk-disturbed'>, extraUs: Micros, change: () => T): T =>
    disturb(host, { kind: 'disk-disturbed', disk: number, how, extraUs }, change)
  const reportDamage = (path: string, position: number, change: () => void): void =>
    disturb(host, { kind: 'file-damaged', disk: number, path, position }, change)
  return {
    id: disk.id,
    setFull: on => report(on ? 'full' : 'works-again', 0, () => disk.setFull(on)),
    setFailingSync: on => report(on ? 'fsync-fails' : 'works-again', 0, () => disk.setFailingSync(on)),
    setFailing: on => report(on ? 'fails' : 'works-again', 0, () => disk.setFailing(on)),
    failWrites(fails) {
      const end = report('write-fails', 0, () => disk.failWrites(fails))
      return () => report('works-again', 0, end)
    },
    slowSync: extraUs => report(extraUs > 0 ? 'slow' : 'works-again', extraUs, () => disk.slowSync(extraUs)),
    files: () => disk.files(),
    read: path => disk.read(path),
    damage: (path, position, bytes) => reportDamage(path, position, () => disk.damage(path, position, bytes)),
    spoil: path => reportDamage(path, -1, () => disk.spoil(path)),
  }
}
