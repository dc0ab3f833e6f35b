/** Builds a sequence (chain) of faults in which each fault waits for an event that the previous one has caused. */
import fc, { type Random } from 'fast-check'
import type { Micros } from '../../base/time.ts'
import { type Focus, micros } from '../../nemesis/draw-fields.ts'
import type { Fault, FaultAction, Occurrence, Role, Target, Trigger, TriggerEvent } from '../../nemesis/fault.ts'
import type { ScenarioBounds } from './scenario.ts'
import { drawOne } from '../seed-random.ts'

/** `after` is the delay after the event. `within` limits the wait for the event, which is otherwise unlimited. */
type Timing = Partial<Pick<Occurrence, 'after' | 'within'>>

export const ACTIVE_CONTROLLER: Target = { role: 'active-controller', pick: 0 }
export const SUBJECT: Target = { role: 'subject', pick: 0 }
export const QUORUM_LED: TriggerEvent = { kind: 'raft-role', role: 'leader' }

export class FaultChain {
  readonly faults: Fault[] = []
  readonly bounds: ScenarioBounds
  private readonly random: Random

  constructor(bounds: ScenarioBounds, random: Random) {
    this.bounds = bounds
    this.random = random
  }

  /** A value that is listed twice is chosen twice as often. */
  oneOf<const T>(values: readonly T[]): T {
    return drawOne(fc.constantFrom(...values), this.random)
  }

  isDrawn(percent: number): boolean {
    return drawOne(fc.nat(99), this.random) < percent
  }

  duration(fromMs: number, toMs: number): Micros {
    return drawOne(micros(Math.floor(fromMs), toMs), this.random)
  }

  /** Returns the id of the fault. */
  add(when: Trigger, action: FaultAction): number {
    const id = this.bounds.firstId + this.faults.length
    this.faults.push({ id, when, action })
    return id
  }

  /** Returns a trigger for the first such event after the most recently added fault. */
  next(on: TriggerEvent, { after = 0, within }: Timing = {}): Occurrence {
    return { on, nth: 1, after, since: this.faults.at(-1)!.id, ...(within === undefined ? {} : { within }) }
  }

  /** Returns a trigger that fires together with the most recently added fault, even if that fault is skipped. */
  atOnce(): Occurrence {
    return this.next({ kind: 'fault' }, { within: 1 })
  }

  /** Ends the fault `id` at the first such event after the most recently added fault. */
  end(id: number, on: TriggerEvent, timing: Timing = {}): void {
    const index = id - this.bounds.firstId
    const { since, ...own } = this.next(on, timing)
    this.faults[index] = { ...this.faults[index]!, until: since === id ? own : this.next(on, timing) }
  }

  /** Holds the messages from one host to another until the event passed to `end`, or for one session timeout. */
  clog(when: Trigger, from: Target, to: Target): number {
    return this.add(when, { kind: 'clog', from, to, durationUs: this.bounds.maxOutageUs / 2 })
  }

  /** Cuts a controller off from the other voters. Meant to be ended by `end`. */
  cutVoter(when: Trigger, target: Target): number {
    const durationUs = this.bounds.maxOutageUs
    return this.add(when, { kind: 'partition', shape: 'voters-only', direction: 'both', target, durationUs })
  }

  moveLeader(when: Trigger, target: Target): void {
    this.add(when, { kind: 'move-leader', target, scope: 'partition' })
  }

  /** If a replica in the ISR lacks committed records from now on, it is elected before it can copy them. */
  electExposed(focus: Focus): void {
    const target = replica('exposed', focus)
    const durationUs = this.bounds.maxOutageUs / 2
    const cutOff: FaultAction = { kind: 'partition', shape: 'brokers-only', direction: 'in', target, durationUs }
    const cut = this.add(this.next({ kind: 'exposed' }), cutOff)
    this.moveLeader(this.atOnce(), target)
    this.end(cut, { kind: 'became-leader', ...focus })
  }

  /** Shuts the server down cleanly, and restarts it at once. */
  bounce(when: Trigger, target: Target): void {
    this.add(when, { kind: 'restart', target, durationUs: this.duration(1, 10) })
  }
}

/** The replica with this role for a partition. */
export function replica(role: Role, focus: Focus, pick = 0): Target {
  return { role, pick, ...focus }
}
