/** Runs of faults: each is set off by what the one before has led to. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Observation, RaftRole } from '../../src/simulator/api/observation.ts'
import { describeFault } from '../../src/nemesis/describe-fault.ts'
import { NO_COORDINATORS } from '../../src/nemesis/draw-action.ts'
import { faultSchedule } from '../../src/nemesis/draw-faults.ts'
import { CLUSTER_KINDS, type Fault, type FaultKind, type TriggerEvent } from '../../src/nemesis/fault.ts'
import { Nemesis } from '../../src/nemesis/nemesis.ts'
import { CAPABILITIES, type ClusterView, type WorldPort } from '../../src/nemesis/ports.ts'
import { LONG } from '../long.ts'

/** A world in which nothing but connections breaks, at once. */
function breaking(faults: readonly Fault[]) {
  const later: { delay: number; callback: () => void }[] = []
  const world = {
    hosts: ['broker-1', 'broker-2'],
    clients: [],
    capabilities: CAPABILITIES,
    network: { breakConnections: () => 0 },
    schedule: (delay: number, callback: () => void) => later.push({ delay, callback }),
    observeFault: () => undefined,
  } as unknown as WorldPort
  const nemesis = new Nemesis(
    world,
    { partitions: () => [], leaderOf: () => undefined } as unknown as ClusterView,
    faults,
    { maxLossy: 0, beyond: false },
  )
  nemesis.activate()
  return {
    tell: (event: Observation) => nemesis.observe(event, 'controller-1'),
    see: () => nemesis.observe({ kind: 'controller-active', epoch: 1 }, 'controller-1'),
    pass: () => later.splice(0).forEach(({ callback }) => callback()),
    fired: () => nemesis.fired.map(({ id }) => id),
  }
}

const breaks = (id: number, when: Fault['when'], host = 'broker-1'): Fault => ({
  id,
  when,
  action: { kind: 'break', target: { host } },
})
const onElection = (since?: number): Fault['when'] => ({
  on: { kind: 'controller-active' },
  nth: 1,
  after: 0,
  ...(since === undefined ? {} : { since }),
})

test('a fault waits for the one that it follows, and counts from there', () => {
  const { see, pass, fired } = breaking([breaks(0, { at: 5 }), breaks(1, onElection(0))])
  see()
  see()
  pass()
  expect(fired()).toEqual([0])
  see()
  pass()
  expect(fired()).toEqual([0, 1])
})

test('it need not have done anything, or exist', () => {
  const { see, pass, fired } = breaking([
    breaks(0, { at: 5 }, 'nobody'),
    breaks(1, onElection(0)),
    breaks(2, onElection(7)),
  ])
  pass()
  see()
  pass()
  expect(fired()).toEqual([1, 2])
})

test('nor be done: a moment is all that is left of it', () => {
  const { see, pass, fired } = breaking([{ ...breaks(0, { at: 5 }), isMoment: true }, breaks(1, onElection(0))])
  see()
  pass()
  see()
  pass()
  expect(fired()).toEqual([1])
})

test('one that is halved is over earlier', () => {
  const heals: number[] = []
  const world = {
    hosts: ['broker-1'],
    clients: [],
    capabilities: CAPABILITIES,
    machine: () => ({ isRunning: true, isPaused: false }),
    process: () => ({ isPaused: false, pause: () => undefined }),
    schedule: (delay: number, callback: () => void) => (delay > 0 ? heals.push(delay) : callback()),
    observeFault: () => undefined,
  } as unknown as WorldPort
  const pauses = (id: number): Fault => ({
    id,
    when: { at: 0 },
    action: { kind: 'pause', target: { host: 'broker-1' }, durationUs: 1_001 },
  })
  new Nemesis(world, {} as ClusterView, [pauses(0), { ...pauses(1), isHalved: true }], {
    maxLossy: 0,
    beyond: false,
  }).activate()
  expect(heals).toEqual([1_001, 501])
})

test('one may be over with an occurrence, but not with one before it fired', () => {
  const heals: string[] = []
  const later: (() => void)[] = []
  const world = {
    hosts: ['broker-1'],
    clients: [],
    capabilities: CAPABILITIES,
    machine: () => ({ isRunning: true, isPaused: false }),
    process: () => ({ isPaused: false, pause: () => undefined }),
    schedule: (delay: number, callback: () => void) => (delay < 1_000 ? later.push(callback) : 0),
    observeFault: (phase: string) => heals.push(phase),
  } as unknown as WorldPort
  const pass = (): void => later.splice(0).forEach(callback => callback())
  const nemesis = new Nemesis(
    world,
    {} as ClusterView,
    [
      {
        id: 0,
        when: { at: 5 },
        action: { kind: 'pause', target: { host: 'broker-1' }, durationUs: 1_001 },
        until: { on: { kind: 'controller-active' }, nth: 1, after: 7 },
      },
    ],
    { maxLossy: 0, beyond: false },
  )
  nemesis.activate()
  const see = (): void => nemesis.observe({ kind: 'controller-active', epoch: 1 }, 'controller-1')
  see()
  pass()
  expect(heals).toEqual(['start'])
  see()
  pass()
  expect(heals).toEqual(['start', 'stop'])
})

test('one may hit whom the one before it hit', () => {
  const { see, pass, fired } = breaking([
    breaks(0, { at: 5 }),
    { id: 1, when: onElection(0), action: { kind: 'break', target: { role: 'struck', pick: 0 } } },
    { id: 2, when: { at: 5 }, action: { kind: 'break', target: { role: 'struck', pick: 0 } } },
  ])
  pass()
  see()
  pass()
  expect(fired()).toEqual([0, 1])
})

test('is told', () => {
  expect(describeFault(breaks(1, onElection(0)))).toBe(
    'at the first new active controller after the earlier fault, connections of broker-1 are reset',
  )
  expect(describeFault({ ...breaks(1, { at: 5 }), until: { on: { kind: 'broker-unfenced' }, nth: 1, after: 0 } })).toBe(
    '5 µs into the fault phase, connections of broker-1 are reset, or until the first unfencing of a broker',
  )
})

const bounds = {
  chaosUs: 6_000_000,
  topics: [{ name: 'orders', partitions: 2 }],
  minFaults: 1,
  maxFaults: 9,
  maxOutageUs: 2_200_000,
  machineCrashes: true,
  expendable: [],
  underTest: [],
  coordinators: NO_COORDINATORS,
  voters: 3,
  runs: { shortest: 2, longest: 4, share: 4, mostGroups: 9 },
}

test('schedules are drawn so that faults follow earlier ones, of allowed kinds', LONG, () => {
  fc.assert(
    fc.property(
      fc
        .subarray([...CLUSTER_KINDS], { minLength: 1 })
        .chain(kinds => fc.tuple(fc.constant(kinds), faultSchedule({ ...bounds, kinds }))),
      ([kinds, faults]) => {
        expect(faults.length).toBeLessThanOrEqual(bounds.maxFaults)
        faults.forEach(({ id, when, action }, index) => {
          expect(id).toBe(index)
          expect(kinds).toContain(action.kind satisfies FaultKind)
          if ('on' in when && when.since !== undefined) expect(when.since).toBe(id - 1)
        })
      },
    ),
    { seed: 1, numRuns: 300 },
  )
})

test('a fault that has waited long enough for what it follows fires without', () => {
  const waits = (id: number, since?: number): Fault => breaks(id, { ...onElection(since), within: 7 })
  const { see, pass, fired } = breaking([breaks(0, { at: 5 }), waits(1, 0), waits(2)])
  pass()
  expect(fired()).toEqual([0, 2])
  pass()
  expect(fired()).toEqual([0, 2, 1])
  see()
  pass()
  expect(fired()).toEqual([0, 2, 1])
})

test('and not again when it has come', () => {
  const { see, pass, fired } = breaking([breaks(0, { ...onElection(), within: 7 })])
  see()
  pass()
  pass()
  expect(fired()).toEqual([0])
})

test('occurrences are told apart by who appended and by the role that was taken', () => {
  const by = (on: TriggerEvent) => breaking([breaks(0, { on, nth: 1, after: 0 })])
  const append = (asLeader: boolean) =>
    ({ kind: 'raft-append', baseOffset: 0, lastOffset: 0, epoch: 1, crc: 0, asLeader }) as const
  const role = (taken: RaftRole) =>
    ({ kind: 'raft-role', role: taken, epoch: 1, leaderId: 1, votedFor: 1, isVoter: true }) as const
  for (const [on, other, wanted] of [
    [{ kind: 'raft-append', asLeader: true }, append(false), append(true)],
    [{ kind: 'raft-append', asLeader: false }, append(true), append(false)],
    [{ kind: 'raft-role', role: 'leader' }, role('candidate'), role('leader')],
  ] as const) {
    const { tell, pass, fired } = by(on)
    tell(other)
    pass()
    expect(fired()).toEqual([])
    tell(wanted)
    pass()
    expect(fired()).toEqual([0])
  }
})
