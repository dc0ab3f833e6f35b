/** Whole trials in ZooKeeper mode with damaged disks of the ensemble, and with a fix that only KRaft has. */
import { describe, expect, it } from 'vitest'
import type { Observation } from '../../src/simulator/api/observation.ts'
import type { Fault, FaultAction } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { LONG } from '../long.ts'

const MS = 1_000
const FIRST = 'zookeeper-201'
const SECOND = 'zookeeper-202'
const QUIET = generatePlan(
  'a',
  { ...DEFAULT_GENERATE_OPTIONS, metadata: 'zookeeper', profile: 'safe', small: 'no-faults' },
  produceConsume,
)

async function run(actions: readonly (readonly [atMs: number, FaultAction, permanent?: true])[], o?: Partial<Plan>) {
  const faults = actions.map(([atMs, action, permanent], id): Fault => {
    return { id, when: { at: atMs * MS }, action, ...(permanent && { permanent }) }
  })
  const lives: { readonly what: string; readonly time: number }[] = []
  const observe = (event: Observation, node: string, _: number, time: number): void => {
    if (node !== FIRST) return
    if (event.kind === 'process-stopped') lives.push({ what: event.how, time })
    if (event.kind === 'process-started' && event.wiped) lives.push({ what: 'wiped', time })
    if (event.kind === 'zk-role' && event.role !== 'looking') lives.push({ what: 'serves', time })
  }
  const plan = { ...QUIET, faults, timing: { ...QUIET.timing, chaosUs: 2_500 * MS }, ...o }
  const result = await runAttributed(plan, produceConsume, { observers: [{ observe }] })
  const steps = lives.map(({ what }) => what).filter((what, index, all) => what !== all[index - 1])
  return { ...result, lives, steps, skipped: result.skippedFaults.map(({ id }) => id) }
}

const on = (host: string, pick = 0) => ({ target: { host }, pick, durationUs: 500 * MS })
const flip = (host: string, pick = 0, covered = true): FaultAction => ({ kind: 'bit-flip', covered, ...on(host, pick) })
const crash = (host: string, ms: number): FaultAction => ({
  kind: 'crash',
  machine: false,
  target: { host },
  durationUs: ms * MS,
})

describe('a ZooKeeper server with a damaged disk', LONG, () => {
  it.each<[string, FaultAction]>([
    ['a flipped bit', flip(FIRST, 0)],
    ['a bad sector', { kind: 'bad-sector', ...on(FIRST, 0) }],
    ['a flipped bit in its other file', flip(FIRST, 1)],
  ])('does not start with %s, and serves again with an empty disk', async (_, damage) => {
    const { verdict, steps, skipped } = await run([
      [100, damage],
      [150, crash(FIRST, 10)],
    ])
    expect([verdict, skipped]).toEqual(['valid', []])
    expect(steps).toEqual(['serves', 'crash', 'halt', 'wiped', 'serves'])
  })

  it('does not start as a new server if its only file, a snapshot, is damaged', async () => {
    const { steps } = await run([
      [600, { kind: 'replace-disk', target: { host: FIRST }, durationUs: 10 * MS }],
      [1_200, flip(FIRST)],
      [1_250, crash(FIRST, 10)],
    ])
    expect(steps.slice(3)).toEqual(['serves', 'crash', 'halt', 'wiped', 'serves'])
  })

  it('keeps the disk until all others serve again', async () => {
    const { verdict, lives, faultPhase } = await run([
      [100, flip(FIRST)],
      [200, crash(SECOND, 900)],
    ])
    expect(verdict).toBe('valid')
    expect(lives.find(({ what }) => what === 'wiped')?.time).toBeGreaterThan(faultPhase!.beganAt + 1_100 * MS)
  })

  it('is the only one, and needs all others', async () => {
    const { skipped } = await run([
      [100, flip(FIRST)],
      [200, flip(SECOND)],
      [1_200, crash(SECOND, 500)],
      [1_300, flip(FIRST)],
    ])
    expect(skipped).toEqual([1, 3])
    const withLoss = await run([
      [100, flip(FIRST)],
      [200, crash(SECOND, 1), true],
    ])
    expect(withLoss.skipped).toEqual([0])
  })

  it('starts without a write if no checksum covers the damage, which is beyond the budget', async () => {
    const faults = [
      [100, { kind: 'misdirected-write', ...on(FIRST, 4) }],
      [150, crash(FIRST, 10)],
    ] as const
    expect((await run(faults)).skipped).toEqual([0])
    const { verdict, findings } = await run(faults, { beyondBudget: true })
    expect(verdict).toBe('valid')
    expect(findings.map(({ anomaly, known }) => [anomaly, known?.fix])).toEqual([
      ['divergent-znodes', 'served-beyond-crc'],
    ])
  })
})

it('a fix that only KRaft has changes nothing', LONG, async () => {
  const faults = [[100, { kind: 'restart', target: { host: 'broker-2' }, durationUs: 100 * MS }]] as const
  const plain = await run(faults)
  const fixed = await run(faults, { fixes: ['min-isr-applied-late'] })
  expect(fixed.digests).toEqual(plain.digests)
})
