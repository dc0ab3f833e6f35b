/** What the fields of an action are drawn from: durations, and the hosts that a fault may aim at. */
import fc, { type Arbitrary } from 'fast-check'
import { type Micros, US_PER_MS } from '../base/time.ts'
import type { Role, Target } from './target.ts'

/** One partition of a topic. */
export interface Focus {
  readonly topic: string
  readonly partition: number
}

/** What a plan allows its faults. */
export interface FieldBounds {
  readonly topics: readonly { readonly name: string; readonly partitions: number }[]
  /** The measure for durations of faults: twice the session timeout. Some faults last longer (`FaultChoices.long`). */
  readonly maxOutageUs: Micros
  /** May machines lose power, and with it their unsynced writes? */
  readonly machineCrashes: boolean
}

/** Draws a duration of whole milliseconds, and returns it in microseconds. */
export const micros = (fromMs: number, toMs: number): Arbitrary<Micros> =>
  fc.integer({ min: fromMs, max: Math.max(fromMs, Math.floor(toMs)) }).map(ms => ms * US_PER_MS)

/** A number that chooses one of the hosts or files that there are when the fault fires: modulo their count. */
export const pick = fc.integer({ min: 0, max: 1_000_000 })

/** A host to be found by its role. A role that `roles` lists twice is drawn twice as often. */
export function target(roles: readonly Role[], focus?: Focus): Arbitrary<Target> {
  return fc.record({ role: fc.constantFrom(...roles), pick }).map(drawn => ({ ...drawn, ...focus }))
}

const BROKER_ROLES: readonly Role[] = ['leader', 'isr-follower', 'newest-isr-member', 'out-of-isr', 'any-broker']
const SERVER_ROLES: readonly Role[] = ['leader', 'isr-follower', 'any-broker', 'any-server', 'active-controller']

/**
 * Draws the fields of one action. `focus`: the partition that roles refer to. `roles`: replaces the usual roles of
 * targets.
 */
export class FieldSources {
  readonly bounds: FieldBounds
  private readonly focus: Focus | undefined
  private readonly roles: readonly Role[] | undefined

  constructor(bounds: FieldBounds, focus?: Focus, roles?: readonly Role[]) {
    this.bounds = bounds
    this.focus = focus
    this.roles = roles
  }

  broker(): Arbitrary<Target> {
    return target(this.roles ?? BROKER_ROLES, this.focus)
  }

  /** A broker or a controller, or one of `others`. */
  server(...others: readonly Role[]): Arbitrary<Target> {
    return target([...(this.roles ?? SERVER_ROLES), ...others], this.focus)
  }

  /** A controller, whatever `roles` are. */
  controller(): Arbitrary<Target> {
    return target(['active-controller', 'standby-controller'], this.focus)
  }

  /** Durations that hardly any timeout notices, and long durations. */
  outageUs(): Arbitrary<Micros> {
    return fc.oneof(micros(5, 300), micros(100, this.bounds.maxOutageUs / US_PER_MS))
  }

  /** Does the machine lose power, or only the process die? */
  powerFailure(): Arbitrary<boolean> {
    return this.bounds.machineCrashes ? fc.boolean() : fc.constant(false)
  }
}
