/**
 * A situation is a typical trouble of a cluster, such as a leader that stops. It has the moments at which a fault may
 * fire, and the faults that can cause this trouble, of which one is drawn. A run of faults is a chain of situations
 * (draw-runs.ts).
 */
import fc, { type Arbitrary } from 'fast-check'
import { type Micros, US_PER_MS } from '../base/time.ts'
import { actionWith, drawAction, type DrawnAction, type FaultBounds } from './draw-action.ts'
import { type Focus, micros, target } from './draw-fields.ts'
import { FAULT_FAMILIES, type FaultAction, type FaultKind } from './fault.ts'
import type { TriggerPoint } from './moments.ts'
import type { Direction, PartitionShape } from './partition-shapes.ts'
import type { Role, Target } from './target.ts'

export type Choice = readonly [FaultKind, Arbitrary<FaultAction>]

export interface SituationStep {
  /** The events at which these faults do most harm. */
  readonly moments: readonly TriggerPoint[]
  /** Fires without delay, before the message arrives that the moment has caused. */
  readonly isAtOnce?: boolean
  /** The faults to choose from; only allowed kinds are drawn. */
  readonly choices: (faults: FaultChoices) => readonly Choice[]
}

export interface Situation extends SituationStep {
  readonly name: string
  /** How often it is drawn: first in a run, after a situation that cuts hosts off, after one that stops a leader. */
  readonly weight: readonly [first: number, afterCut: number, afterStop: number]
  /** Replaces `moments` if the previous situation has stopped a leader. */
  readonly momentsAfterStop?: readonly TriggerPoint[]
  /** Does it usually end a leadership? Otherwise it counts as a situation that only cuts hosts off. */
  readonly isStop?: boolean
}

/** A list with each moment as many times as its weight, because a run draws each element equally often. */
export function weighted(weights: { readonly [M in TriggerPoint]?: number }): readonly TriggerPoint[] {
  return Object.entries(weights).flatMap(([moment, weight]) => Array<TriggerPoint>(weight).fill(moment as TriggerPoint))
}

type Roles = readonly Role[]

/** Faults around one partition: roles such as `leader` refer to it. */
export class FaultChoices {
  /**
   * From 0.5 to 1.5 times `maxOutageUs`, which is twice the session timeout. Such a fault often outlasts every timeout.
   */
  readonly long: Arbitrary<Micros>
  /** So short that hardly any timeout expires. */
  readonly brief: Arbitrary<Micros>
  /** Two of three times `long`, otherwise `brief`. */
  readonly any: Arbitrary<Micros>
  private readonly bounds: FaultBounds
  private readonly focus: Focus
  /** The partition with the state of the coordinator; `focus` if the run is not around a coordinator. */
  private readonly state: Focus

  constructor(bounds: FaultBounds, focus: Focus, state: Focus = focus) {
    const outageMs = bounds.maxOutageUs / US_PER_MS
    this.long = micros(outageMs / 2, outageMs * 1.5)
    this.brief = micros(5, Math.max(6, outageMs / 4))
    this.any = fc.oneof({ weight: 2, arbitrary: this.long }, { weight: 1, arbitrary: this.brief })
    this.bounds = bounds
    this.focus = focus
    this.state = state
  }

  /** The same faults around the partition with the state of the coordinator. */
  get atCoordinator(): FaultChoices {
    return new FaultChoices(this.bounds, this.state)
  }

  target(roles: Roles): Arbitrary<Target> {
    return target(roles, this.focus)
  }

  clog(from: Roles, to: Roles, durationUs: Arbitrary<Micros>): Choice {
    return this.clogBetween(this.target(from), this.target(to), durationUs)
  }

  clogBetween(from: Arbitrary<Target>, to: Arbitrary<Target>, durationUs: Arbitrary<Micros>): Choice {
    return choice('clog', { from, to, durationUs })
  }

  cut(shape: PartitionShape, roles: Roles, directions: readonly Direction[], durationUs: Arbitrary<Micros>): Choice {
    const direction = fc.constantFrom(...directions)
    return choice('partition', { shape: fc.constant(shape), direction, target: this.target(roles), durationUs })
  }

  pause(roles: Roles, durationUs: Arbitrary<Micros>): Choice {
    return choice('pause', { target: this.target(roles), durationUs })
  }

  crash(roles: Roles, durationUs: Arbitrary<Micros>): Choice {
    const machine = this.bounds.machineCrashes ? fc.boolean() : fc.constant(false)
    return choice('crash', { machine, target: this.target(roles), durationUs })
  }

  restart(roles: Roles, durationUs: Arbitrary<Micros>): Choice {
    return choice('restart', { target: this.target(roles), durationUs })
  }

  breakConnections(roles: Roles): Choice {
    return choice('break', { target: this.target(roles) })
  }

  slow(roles: Roles, durationUs: Arbitrary<Micros>): Choice {
    return choice('slow', { target: this.target(roles), extraUs: micros(5, 300), durationUs })
  }

  /** A fault of any allowed kind except clock faults, which harm no replica in particular. */
  anyKind(roles: Roles): readonly Choice[] {
    const kinds = this.bounds.kinds.filter(kind => !FAULT_FAMILIES.clock.includes(kind))
    return kinds.map(kind => [kind, drawAction(kind, this.bounds, this.focus, roles)])
  }
}

export function choice<K extends FaultKind>(kind: K, fields: DrawnAction<K>): Choice {
  return [kind, actionWith(kind, fields)]
}
