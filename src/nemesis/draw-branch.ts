/** A run of faults that begins at a given time: the moment at which an earlier trial has reached something rare. */
import fc, { type Arbitrary } from 'fast-check'
import type { Micros } from '../base/time.ts'
import { type FaultDraft, type FaultBounds, focusOf } from './draw-action.ts'
import { drawRun } from './draw-runs.ts'
import type { FaultAction } from './fault.ts'
import { eventDelay } from './moments.ts'
import { choice, FaultChoices } from './situation.ts'

/** @param server where the rare thing has happened: in half of the runs the first fault aims at this server */
export function drawBranch(bounds: FaultBounds, atUs: Micros, server: string | undefined): Arbitrary<FaultDraft[]> {
  const none = fc.constant(undefined)
  const aimed = server === undefined ? none : fc.oneof(none, faultAt(server, bounds))
  return fc.tuple(drawRun(bounds), aimed, eventDelay).map(([drafts, first, delayUs]) =>
    drafts.map(({ when, action }, index) => {
      // One microsecond later, because a fault at the same time would fire before the rare event.
      if (index === 0) return { when: { at: atUs + delayUs + 1 }, action: first ?? action }
      return { when: 'at' in when ? { at: atUs + 1 + (when.at % bounds.maxOutageUs) } : when, action }
    }),
  )
}

/** Stops the server or cuts it off; undefined if no such kind of fault is allowed. */
function faultAt(host: string, bounds: FaultBounds): Arbitrary<FaultAction | undefined> {
  return focusOf(bounds).chain(focus => {
    const { any, long, brief } = new FaultChoices(bounds, focus)
    const target = fc.constant({ host })
    const machine = bounds.machineCrashes ? fc.boolean() : fc.constant(false)
    const direction = fc.constantFrom('both' as const, 'in' as const, 'out' as const)
    const allowed = [
      choice('crash', { machine, target, durationUs: any }),
      choice('crash', { machine, target, durationUs: brief }),
      choice('pause', { target, durationUs: long }),
      choice('partition', { shape: fc.constant('one' as const), direction, target, durationUs: any }),
    ].filter(([kind]) => bounds.kinds.includes(kind))
    return allowed.length === 0 ? fc.constant(undefined) : fc.oneof(...allowed.map(([, action]) => action))
  })
}
