/** What plans of `produce-consume` save, and that other workloads and earlier plan files save nothing. */
import { expect, test } from 'vitest'
import type { Fault } from '../../src/nemesis/fault.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { needsEmptyRecords } from '../../src/plan/savings.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { drawn, SMALL } from './fixture.ts'
import { LONG } from '../long.ts'

const plansOf = (workload: string): Plan[] => Array.from({ length: 60 }, (_, index) => drawn(index, { workload }))
const closeUps = (plans: Plan[]): number => plans.filter(({ swarm }) => swarm.includes('close-up')).length
const hasFewRecords = ({ cluster }: Plan): boolean => cluster.server.metadataMaxIdleIntervalMs > 500

test('produce-consume has more single-partition plans, fewer empty records and an early end than others', LONG, () => {
  const saving = plansOf('produce-consume')
  const other = plansOf('idempotent')
  expect(closeUps(saving)).toBeGreaterThan(closeUps(other) + 10)
  expect(saving.filter(hasFewRecords).length).toBeGreaterThan(8)
  expect(saving.every(({ timing }) => timing.endsWhenIdle === true)).toBe(true)
  expect(other.filter(plan => hasFewRecords(plan) || 'endsWhenIdle' in plan.timing)).toEqual([])
  expect(drawn(0, { chaosMs: 2_000 }).timing).not.toHaveProperty('endsWhenIdle')
})

const PAUSE = { kind: 'pause', target: { host: 'broker-1' }, durationUs: 1_000 } as const

test('several voters, snapshots and faults that wait for an append keep the empty records', () => {
  const waiting: Fault = { id: 0, when: { on: { kind: 'raft-append' }, nth: 1, after: 0 }, action: PAUSE }
  expect(needsEmptyRecords(1, {}, SMALL.faults)).toBe(false)
  expect(needsEmptyRecords(3, {}, [])).toBe(true)
  expect(needsEmptyRecords(1, { metadataLogMaxRecordBytesBetweenSnapshots: 300 }, [])).toBe(true)
  expect(needsEmptyRecords(1, {}, [waiting])).toBe(true)
})

/** Length of a trial in seconds. Its phase with faults may last 5 s and has one send. */
function secondsOf(faults: readonly Omit<Fault, 'id'>[], { endsWhenIdle = true, sendAt = 0 } = {}): number {
  const plan: Plan = {
    ...SMALL,
    operations: [{ id: 0, at: sendAt, client: 'client-1', f: 'send', topic: 'b', partition: 0, key: null, size: 0 }],
    faults: faults.map((fault, id) => ({ id, ...fault })),
    timing: { chaosUs: 5_000_000, settleUs: 60_000_000, ...(endsWhenIdle ? { endsWhenIdle } : {}) },
  }
  const { verdict, virtualUs, faults: injected } = runPlan(plan, produceConsume)
  expect([verdict, injected.length]).toEqual(['valid', faults.length])
  return virtualUs / 1e6
}

test('a trial ends early only if its plan says so, and not before its operations and faults are over', LONG, () => {
  const idle = secondsOf([])
  expect(secondsOf([], { endsWhenIdle: false }) - idle).toBeGreaterThan(4)
  const afterAppend = { on: { kind: 'raft-append' }, nth: 1, after: 3_000_000 } as const
  for (const seconds of [
    secondsOf([], { sendAt: 3_000_000 }),
    secondsOf([{ when: { at: 3_000_000 }, action: PAUSE }]),
    secondsOf([{ when: { at: 0 }, action: { ...PAUSE, durationUs: 3_000_000 } }]),
    secondsOf([{ when: afterAppend, action: PAUSE }], { sendAt: 600_000 }),
  ]) {
    expect(seconds - idle).toBeGreaterThan(2.5)
    expect(seconds - idle).toBeLessThan(4)
  }
})
