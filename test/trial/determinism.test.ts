/**
 * Tests that the same plan gives the same digest: when repeated, with or without observers, in another process, and
 * with messages as objects or as bytes. Any changed message, disk write or random draw must change the digest.
 */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { type RunOptions, runPlan } from '../../src/trial/run-plan.ts'
import type { TrialResult } from '../../src/trial/trial-result.ts'
import type { Workload } from '../../workloads/contract.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { LONG } from '../long.ts'
import { COMPILER_FLAGS } from '../setup/v8-flags.ts'

interface Sample {
  readonly seed: string
  readonly workload: Workload
}

const SAMPLES: readonly Sample[] = Array.from({ length: 8 }, (_, index) => ({
  seed: trialSeed('determinism', index),
  workload: WORKLOADS[index % WORKLOADS.length]!,
}))
const nameOf = ({ seed, workload }: Sample): string => `${seed}:${workload.name}`
const planOf = ({ seed, workload }: Sample, options: Partial<GenerateOptions> = {}): Plan =>
  generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, ...options, workload: workload.name }, workload)
const run = (sample: Sample, options: RunOptions = {}, generate: Partial<GenerateOptions> = {}): TrialResult =>
  runPlan(planOf(sample, generate), sample.workload, options)

const first = new Map<string, TrialResult>()
function firstRun(sample: Sample): TrialResult {
  const known = first.get(nameOf(sample))
  if (known !== undefined) return known
  const result = run(sample)
  first.set(nameOf(sample), result)
  return result
}

describe('the same plan', () => {
  it('gives the same digests in another process as here with a trace, observers and no checkers', LONG, () => {
    const program = fileURLToPath(new URL('./digests.mjs', import.meta.url))
    const args = [...COMPILER_FLAGS, program, ...SAMPLES.map(nameOf)]
    const elsewhere = JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as TrialResult[]
    for (const [index, sample] of SAMPLES.entries()) {
      let events = 0
      const observers = [{ observe: () => void events++ }]
      const { digests, checkpoints } = run(sample, { trace: new ColumnarTrace(), observers, checkers: [] })
      expect(events).toBeGreaterThan(100)
      expect(elsewhere[index], nameOf(sample)).toMatchObject({ digests, checkpoints })
    }
    expect(SAMPLES.slice(0, 3).map(firstRun)).toMatchObject(elsewhere.slice(0, 3))
  })

  it('gives the same digests when every message is encoded and decoded', LONG, () => {
    for (const sample of SAMPLES.slice(0, 4)) {
      const bytes = run(sample, {}, { wire: 'bytes' })
      expect(bytes.digests, nameOf(sample)).toEqual(firstRun(sample).digests)
      expect(bytes.verdict).toBe(firstRun(sample).verdict)
    }
  })

  it('survives JSON', () => {
    const sample = SAMPLES[1]!
    const copy = JSON.parse(JSON.stringify(planOf(sample))) as Plan
    expect(runPlan(copy, sample.workload).digests).toEqual(firstRun(sample).digests)
  })

  it('gives another digest with another seed, and with another fault', LONG, () => {
    const [one, , two] = SAMPLES
    expect(firstRun(one!).digests.events).not.toBe(firstRun(two!).digests.events)
    const plan = planOf(one!)
    expect(plan.faults.length).toBeGreaterThan(0)
    expect(runPlan({ ...plan, faults: plan.faults.slice(1) }, one!.workload).digests.events).not.toBe(
      firstRun(one!).digests.events,
    )
  })
})

describe('the event digest', () => {
  // The longest sample, so that it reaches the 300th write. It has configured voters: a quorum that records its voters
  // never starts when its first writes, the formatting of the log, are damaged.
  const sample = Array.from({ length: 8 }, (_, index): Sample => ({
    seed: trialSeed('flipped', index),
    workload: WORKLOADS[0]!,
  }))
    .filter(one => planOf(one).cluster.server.quorumKraftVersion === 0)
    .reduce((a, b) => (planOf(b).timing.chaosUs > planOf(a).timing.chaosUs ? b : a))
  for (const kind of ['frame', 'disk', 'draw'] as const) {
    it.each([{ places: [60] }, { places: [1, 7, 60, 300] }])(`changes if ${kind} $places flips`, LONG, ({ places }) => {
      const { digests } = firstRun(sample)
      const seen = new Set([digests.events])
      for (const nth of places) {
        // Not checked: a flipped write may give a record an offset that no history can hold.
        const flipped = run(sample, { flip: { kind, nth }, checkers: [] })
        expect(seen.has(flipped.digests.events), `${kind} ${nth}`).toBe(false)
        // A flipped message changes only the digest. A flipped write or draw also changes the run.
        if (kind === 'frame') expect(flipped.digests.history).toBe(digests.history)
        seen.add(flipped.digests.events)
      }
    })
  }

  it('does not change when what would be flipped never comes', LONG, () => {
    expect(run(sample, { flip: { kind: 'frame', nth: 100_000_000 } }).digests).toEqual(firstRun(sample).digests)
  })

  it('has checkpoints that name the first difference', LONG, () => {
    const { checkpoints } = firstRun(sample)
    const flipped = run(sample, { flip: { kind: 'frame', nth: 60 } })
    const differs = checkpoints.findIndex((checkpoint, index) => checkpoint !== flipped.checkpoints[index])
    expect(differs).toBeGreaterThanOrEqual(0)
    const late = run(sample, { flip: { kind: 'frame', nth: 400 } })
    expect(checkpoints.findIndex((checkpoint, index) => checkpoint !== late.checkpoints[index])).toBeGreaterThanOrEqual(
      differs,
    )
  })
})
