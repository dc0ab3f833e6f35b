/**
 * Generates the small plans in which `trial guarantees` searches for counterexamples. Each has three brokers, one
 * controller, a few operations, constant latencies, and a fixed sequence (an outline) of at most three faults. The
 * times and durations of the faults, the client settings and the operations are random.
 */
import fc, { type Arbitrary } from 'fast-check'
import { US_PER_MS } from '../base/time.ts'
import { micros, pick } from '../nemesis/draw-fields.ts'
import type { Fault, FaultAction } from '../nemesis/fault.ts'
import type { Role, Target } from '../nemesis/target.ts'
import type { Trigger, TriggerEvent } from '../nemesis/trigger.ts'
import type { SmallPlan } from './generate-options.ts'
import { drawStallInWork } from './scenarios/groups/member-faults.ts'
import { SCENARIOS } from './scenarios/index.ts'
import type { Scenario, ScenarioBounds } from './scenarios/scenario.ts'
import { drawOne } from './seed-random.ts'

/** How long applications process the records of a poll. A fault can interrupt this only if it takes time. */
const WORK_MS = 40
/** Eight days: one more than Kafka's default retention. */
const PAST_RETENTION_MS = 8 * 24 * 3_600_000

type Step = readonly [when: Arbitrary<Trigger>, action: Arbitrary<FaultAction>]

/** Returns the triggers and actions from which the sequences are built. They target the first partition. */
function partsOf({ topics, clients, chaosUs, maxOutageUs }: ScenarioBounds) {
  const focus = { topic: topics[0]!.name, partition: 0 }
  const outageMs = maxOutageUs / US_PER_MS
  const target = (role: Role): Arbitrary<Target> => pick.map(chosen => ({ role, ...focus, pick: chosen }))
  return {
    focus,
    target,
    firstClient: { host: clients[0]!.host },
    early: micros(0, chaosUs / US_PER_MS / 4).map((at): Trigger => ({ at })),
    /** Triggers up to `toMs` after the first or second such event, counting from the fault `since` if it is set. */
    on: (
      on: TriggerEvent,
      toMs: number,
      { fromMs = 0, since }: { fromMs?: number; since?: number } = {},
    ): Arbitrary<Trigger> =>
      fc.record({
        on: fc.constant(on),
        nth: fc.constantFrom(1, 1, 2),
        after: micros(fromMs, toMs),
        ...(since === undefined ? {} : { since: fc.constant(since) }),
      }),
    /** A `long` fault lasts at least until the controller has fenced an unreachable broker. */
    short: micros(5, outageMs / 4),
    long: micros(Math.ceil(outageMs * 0.6), outageMs * 1.2),
    throughout: fc.constant(chaosUs),
    cut: (shape: 'one' | 'brokers-only' | 'survivor', role: Role, durationUs: Arbitrary<number>) =>
      fc
        .record({ target: target(role), durationUs })
        .map((drawn): FaultAction => ({ kind: 'partition', shape, direction: 'both', ...drawn })),
    crash: (role: Role, durationUs: Arbitrary<number>, machine = false) =>
      fc
        .record({ target: target(role), durationUs })
        .map((drawn): FaultAction => ({ kind: 'crash', machine, ...drawn })),
  }
}

const outline =
  (steps: (parts: ReturnType<typeof partsOf>) => readonly Step[]): Scenario['draw'] =>
  (bounds, random) => ({
    operations: bounds.operations.map(one => (one.f === 'run' ? { ...one, workUs: WORK_MS * US_PER_MS } : one)),
    faults: steps(partsOf(bounds)).map(([when, action], id): Fault => ({
      id,
      ...drawOne(fc.record({ when, action }), random),
    })),
  })

const OUTLINES: Readonly<Record<SmallPlan, Scenario['draw']>> = {
  'no-faults': () => ({}),
  'isolated-leader': outline(({ early, cut, long }) => [[early, cut('one', 'leader', long)]]),
  'lost-response': outline(({ on, focus, target }) => [
    [
      on({ kind: 'log-append', ...focus, asLeader: true }, 1),
      target('leader').map(leader => ({ kind: 'break', target: leader })),
    ],
  ]),
  'lone-leader-loses-power': outline(({ early, on, focus, cut, crash, long, short }) => [
    [early, cut('brokers-only', 'leader', long)],
    [on({ kind: 'high-watermark', ...focus, asLeader: true }, 20, { since: 0 }), crash('leader', short, true)],
  ]),
  'last-replica-loses-power': outline(({ on, focus, cut, crash, long, short }) => [
    [on({ kind: 'high-watermark', ...focus, asLeader: true }, 20), cut('brokers-only', 'leader', long)],
    [on({ kind: 'isr-committed', ...focus }, 20, { since: 0 }), crash('leader', short, true)],
  ]),
  'stale-replica-survives': outline(({ early, on, focus, cut, throughout }) => [
    [early, cut('brokers-only', 'isr-follower', throughout)],
    [
      on({ kind: 'high-watermark', ...focus, asLeader: true }, 100, { since: 0 }),
      cut('survivor', 'struck', throughout),
    ],
  ]),
  'two-leaders-crash': outline(({ on, focus, crash, long }) => [
    [on({ kind: 'high-watermark', ...focus, asLeader: true }, 2), crash('leader', long)],
    [on({ kind: 'leader-elected', ...focus }, 3, { since: 0 }), crash('leader', long)],
  ]),
  'lagging-replica-is-elected': outline(({ early, on, focus, cut, throughout }) => [
    [early, cut('brokers-only', 'isr-follower', throughout)],
    [on({ kind: 'log-append', ...focus, asLeader: true }, 300, { since: 0 }), cut('survivor', 'struck', throughout)],
  ]),
  'member-dies-in-work': outline(({ on, crash, short }) => [
    [on({ kind: 'mark', name: 'member-begins-work' }, WORK_MS), crash('subject', short)],
  ]),
  'member-dies-after-work': outline(({ on, crash, short }) => [
    [on({ kind: 'mark', name: 'member-begins-work' }, 2 * WORK_MS, { fromMs: WORK_MS }), crash('subject', short)],
  ]),
  'worker-dies-with-leases': outline(({ on, firstClient, short }) => [
    [
      on({ kind: 'share-records', change: 'acquired' }, WORK_MS),
      short.map(durationUs => ({ kind: 'crash', machine: false, target: firstClient, durationUs })),
    ],
  ]),
  'member-stalls-in-work': (bounds, random) => drawStallInWork(bounds, random, 100),
  'client-is-cut-off': outline(({ early, firstClient: target, long }) => [
    [early, long.map(durationUs => ({ kind: 'partition', shape: 'one', direction: 'both', target, durationUs }))],
  ]),
  'leader-clock-days-ahead': outline(({ on, focus, target, throughout }) => [
    [
      on({ kind: 'high-watermark', ...focus, asLeader: true }, 20),
      fc.record({
        kind: fc.constant('clock-step' as const),
        target: target('leader'),
        stepMs: fc.constant(PAST_RETENTION_MS),
        durationUs: throughout,
      }),
    ],
  ]),
}

/** These scenarios choose the transaction version and the group protocol. */
const SETTINGS = SCENARIOS.filter(({ stream }) => stream === 'transactions' || stream === 'groups')

/** The scenarios that a small plan has in the place of all others. */
export const smallScenarios = (small: SmallPlan): readonly Scenario[] => [
  ...SETTINGS,
  { stream: 'small', draw: OUTLINES[small], faults: 'alone' },
]
