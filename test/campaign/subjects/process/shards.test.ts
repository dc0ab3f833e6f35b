/**
 * Tests the shards of a sweep of real processes, whose baselines may differ, and whether `trial merge` notices what
 * they have left out.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { Scheduler } from '../../../../src/campaign/subjects/core/scheduler.ts'
import { MergedFiles } from '../../../../src/campaign/merge-files.ts'
import type { InjectionPoint } from '../../../../src/config/injection-point.ts'
import type { Experiment } from '../../../../src/plan/sweep/experiment.ts'
import { EXPERIMENT_FAULTS } from '../../../../src/plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { whyIncomplete } from '../../../../src/campaign/subjects/process/incomplete-sweep.ts'
import { PlannedSweep } from '../../../../src/campaign/subjects/process/planned-sweep.ts'
import { joinShards } from '../../../../src/plan/sweep/join-shards.ts'
import type { Sweep } from '../../../../src/plan/sweep/sweep.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'

const write = (topic: string, isUncertain = false): InjectionPoint[] =>
  ['before', 'after'].map(phase => ({
    name: `${phase} Produce ${topic}`,
    kind: 'write',
    protocol: 'kafka',
    isUncertain,
  }))
const POINTS = [...write('a'), ...write('b')]

afterAll(removeFolders)

function shardOf(index: number, points: readonly InjectionPoint[], maxExperiments = Infinity, of = 2): Sweep {
  const scheduler = new Scheduler<Experiment>({ name: 'a', capabilities: [], async run() {} }, { shard: { index, of } })
  const sweep = new PlannedSweep(scheduler, points, planSweep(points, { faults: EXPERIMENT_FAULTS, seed: 'a' }))
  while (scheduler.waiting.length > 0 && sweep.tried.length < maxExperiments)
    sweep.tried.push({ experiment: sweep.take()!, isInjected: true, verdict: 'valid', seconds: 1 })
  return sweep.coverage()
}

/** Returns what a merge of these shards reports as missing. Each shard has ended at its time limit. */
function missingIn(shards: readonly Sweep[], changes: object = {}): readonly string[] {
  const path = join(emptyFolder(), 'shards.jsonl')
  const lines = shards.flatMap((pass, at) => {
    const name = { baseSeed: 'a', settings: 'settings', build: 'build' }
    const campaign = { ...name, trials: 1, shard: `${at + 1}/2`, sweeps: ['a'], hasOnlySweeps: true, ...changes }
    return [
      { index: -1, seed: 'a', workload: 'a', verdict: 'valid', pass, campaign },
      { ended: 'time', trials: 1, planned: 1, campaign },
    ]
  })
  writeFileSync(path, lines.map(line => JSON.stringify(line)).join('\n'))
  const merged = new MergedFiles()
  expect([...merged.trialsIn(path)]).toHaveLength(shards.length)
  return merged.missing
}

it('two shards together try each experiment once', () => {
  const names = ({ tried }: Sweep) => tried.map(({ round }) => round).sort()
  const shards = [shardOf(0, POINTS), shardOf(1, POINTS)]
  expect(Math.min(...shards.map(({ planned }) => planned))).toBeGreaterThan(3)
  expect(names(joinShards(shards))).toEqual(names(shardOf(0, POINTS, Infinity, 1)))
})

it.each([
  ['has its points in another order', true, [...write('b'), ...write('a')], Infinity],
  ['has an extra, optional point', true, [...write('c', true), ...POINTS], Infinity],
  ['lacks a point', false, write('a'), Infinity],
  ['runs out of time', false, POINTS, 2],
])('if one shard %s, the merge covers the sweep: %s', (_, isCovered, points, maxExperiments) => {
  const shards = [shardOf(0, POINTS), shardOf(1, points, maxExperiments)]
  expect(joinShards(shards).isComplete).toBe(isCovered)
  expect(missingIn(shards)).toHaveLength(isCovered ? 0 : 1)
})

it.each([
  ['another service', { sweeps: ['a', 'b'] }],
  ['the simulated trials', { hasOnlySweeps: false }],
  ["a user's simulated workload", { ownWorkloads: ['a', 'b'] }],
])('a merge notices that %s never ran', (_, changes) => {
  expect(missingIn([shardOf(0, POINTS), shardOf(1, POINTS)], changes)).toHaveLength(1)
})

it('a shard that has only optional points is valid even if no fault fires', () => {
  const points = [...write('c', true), ...POINTS]
  const options = { faults: ['kill'], seed: 'a', switches: { allowUnisolated: true } } as const
  const shard = { index: 0, of: 1_000 }
  const scheduler = new Scheduler<Experiment>({ name: 'a', capabilities: [], async run() {} }, { shard })
  const planned = new PlannedSweep(scheduler, points, planSweep(points, options))
  while (scheduler.waiting.length > 0)
    planned.tried.push({ experiment: planned.take()!, isInjected: false, verdict: 'valid', seconds: 1 })
  expect(planned.tried.length).toBeGreaterThan(0)
  expect(
    whyIncomplete(options, { name: 'a', scheduler, planned, points, pinned: undefined, isTimeOver: false }),
  ).toEqual([])
})
