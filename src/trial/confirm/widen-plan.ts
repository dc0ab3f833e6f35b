/** Random changes to a plan that may widen the window in which it fails. Rehearsals decide which of them stay. */
import { below } from '../../base/random.ts'
import { type Micros, US_PER_MS, US_PER_SECOND } from '../../base/time.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Rehearsal } from './rehearse.ts'
import { anchored } from './visible-triggers.ts'

export interface Widening {
  readonly plan: Plan
  /** One that has failed, if any has. */
  readonly rehearsal: Rehearsal
  /** A user's scripts and checks may count on the operations that they get. */
  readonly mayAddOperations: boolean
  /** A new random number at each call. */
  readonly draw: () => number
}

type Change = (widening: Widening) => Plan

const STEPS_US = [10, 40, 150, 600, 2_000, 6_000].map(ms => ms * US_PER_MS)
const LANDMARKS_BACK = 5
const COPIES = 4

const choose = <T>(among: readonly T[], draw: () => number): T => among[below(draw(), among.length)]!
const moved = (time: Micros, draw: () => number): Micros =>
  Math.max(0, time + choose([-1, 1, 1], draw) * choose(STEPS_US, draw))

/** Changes one element of a list. */
const one = <T>(list: readonly T[], draw: () => number, change: (element: T) => T): readonly T[] => {
  const index = below(draw(), Math.max(1, list.length))
  return list.map((element, at) => (at === index ? change(element) : element))
}

const ofFault =
  (change: (fault: Fault, widening: Widening) => Fault): Change =>
  widening => ({ ...widening.plan, faults: one(widening.plan.faults, widening.draw, fault => change(fault, widening)) })

const longer = (plan: Plan, byUs: Micros): Plan => ({
  ...plan,
  timing: { ...plan.timing, chaosUs: plan.timing.chaosUs + byUs },
})

const CHANGES: readonly Change[] = [
  ofFault(
    (fault, { plan, rehearsal, draw }) => anchored(fault, below(draw(), LANDMARKS_BACK), plan, rehearsal) ?? fault,
  ),
  ofFault((fault, { draw }) => {
    const { when } = fault
    if ('at' in when) return { ...fault, when: { at: moved(when.at, draw) } }
    const after = choose([0, Math.floor(when.after / 2), 2 * when.after, moved(when.after, draw)], draw)
    return { ...fault, when: { ...when, after } }
  }),
  ofFault((fault, { draw }) =>
    'at' in fault.when
      ? fault
      : { ...fault, when: { ...fault.when, nth: Math.max(1, fault.when.nth + choose([-1, 1], draw)) } },
  ),
  widening => {
    const byUs = choose([2, 5, 10], widening.draw) * US_PER_SECOND
    const lasting = ofFault(({ action, ...fault }) => ({
      ...fault,
      action: 'durationUs' in action ? { ...action, durationUs: action.durationUs + byUs } : action,
    }))
    return longer(lasting(widening), byUs)
  },
  ({ plan, draw }) => longer(plan, choose([3, 10], draw) * US_PER_SECOND),
  ({ plan, draw }) => ({ ...plan, operations: one(plan.operations, draw, op => ({ ...op, at: moved(op.at, draw) })) }),
  // All from some moment on comes later, so that what came before has time to settle.
  ({ plan, draw }) => {
    const from = choose(plan.operations, draw)?.at ?? 0
    const byUs = choose(STEPS_US.slice(3), draw)
    const later = (at: Micros): Micros => (at >= from ? at + byUs : at)
    const operations = plan.operations.map(op => ({ ...op, at: later(op.at) }))
    const faults = plan.faults.map(fault =>
      'at' in fault.when ? { ...fault, when: { at: later(fault.when.at) } } : fault,
    )
    return longer({ ...plan, operations, faults }, byUs)
  },
  // One of several records is more likely to meet the window than a single one.
  ({ plan, draw, mayAddOperations }) => {
    const send = choose(
      plan.operations.filter(({ f }) => f === 'send'),
      draw,
    )
    if (send === undefined || !mayAddOperations) return plan
    const id = Math.max(...plan.operations.map(op => op.id)) + 1
    const everyUs = choose(STEPS_US.slice(0, 5), draw)
    const copies = Array.from({ length: COPIES }, (_, n) => ({ ...send, id: id + n, at: send.at + (n + 1) * everyUs }))
    return { ...plan, operations: [...plan.operations, ...copies] }
  },
  ({ plan }) => ({
    ...plan,
    operations: plan.operations.map(op => (op.f === 'run' && op.workUs ? { ...op, workUs: 2 * op.workUs } : op)),
  }),
  // A power failure takes all that is not synced.
  ({ plan, plan: { choices } }) => {
    if (choices.mode !== 'explicit') return plan
    const fired = choices.fired.map(choice => (/^lossy:.*\.log:/.test(choice.key) ? { ...choice, value: 0 } : choice))
    return { ...plan, choices: { ...choices, fired } }
  },
  ({ plan, draw }) => ({ ...plan, redraw: 1 + below(draw(), 1_000) }),
]

/** One or two changes. The result may equal the plan. */
export function widened(widening: Widening): Plan {
  const { draw } = widening
  const first = choose(CHANGES, draw)(widening)
  const plan = below(draw(), 3) === 0 ? choose(CHANGES, draw)({ ...widening, plan: first }) : first
  return { ...plan, operations: plan.operations.toSorted((a, b) => a.at - b.at) }
}
