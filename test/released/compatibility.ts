/** The tests that the releases have in common. `cwd` is a copy of the project of one release. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { expect, it } from 'vitest'
import type { Plan } from '../../src/plan/plan.ts'
import { reproductionOf } from '../../src/campaign/replay/find-target.ts'
import { findPortableSeed } from '../../src/replay/run-store/find-seed.ts'
import { loadConfiguredWorkloads } from '../../src/trial/input/load-config.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { type Release, releaseOfBuild } from '../../src/stored/migrations/releases.ts'
import { BUILT_IN_WORKLOADS } from '../../workloads/index.ts'
import { trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { runAll } from './project.ts'

/** `run` is a token, a plan file or a run folder. */
type ReleasedRun = Readonly<Record<'what' | 'anomaly' | 'run', string>>

interface ReleasedSeed {
  readonly what: string
  readonly seed: string
  /** A digest of each field of the plan that the release generated from the seed. */
  readonly plan: object
}

export function itReplays(cwd: string, runs: readonly ReleasedRun[]): void {
  for (const released of runs) {
    const { what, anomaly, run } = released
    it(`${what}: the replay shows ${anomaly}`, LONG, async () => {
      const outcome = await trial(cwd, 'replay', run, '--no-report')
      expect(outcome, outcome.stderr).toMatchObject({
        code: 1,
        stdout: expect.stringMatching(`(FAIL|KNOWN) ${anomaly} `),
      })
    })
  }
}

/** Leaves out the fields that have no effect on the run. */
const digestsOf = ({ seed: _seed, swarm: _swarm, ...plan }: Plan) =>
  Object.fromEntries(
    Object.entries(plan)
      .filter(([, value]) => value !== undefined)
      .map(([field, value]) => [field, createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 8)]),
  )

export function itReadsSeeds(cwd: string, seeds: readonly ReleasedSeed[]): void {
  let configured: ReturnType<typeof loadConfiguredWorkloads> | undefined
  for (const { what, seed, plan } of seeds)
    it(`the seed of ${what} is read, and warns if it now gives another trial`, LONG, async () => {
      configured ??= loadConfiguredWorkloads(join(cwd, 'trial.config.ts'))
      const workloads = [...(await configured), ...BUILT_IN_WORKLOADS]
      const warnings: string[] = []
      const found = await reproductionOf({ source: findPortableSeed(seed, []), workloads }, text => warnings.push(text))
      expect(warnings[0]).toContain('may generate another trial')
      // Only a seed that holds a hash of its plan can tell for certain.
      const isKnownToDiffer = found.origin!.planBits !== 0 && !isDeepStrictEqual(digestsOf(found.plan), plan)
      expect(warnings.some(text => text.includes('now generates another trial'))).toBe(isKnownToDiffer)
    })
}

export function itRecognises(
  cwd: string,
  runs: readonly ReleasedRun[],
  { release, recordingFormat }: { readonly release: Release; readonly recordingFormat: number },
): void {
  it('tokens and recordings are recognised as those of the release', async () => {
    for (const { run } of runs.filter(token => /^t[56]/.test(token.run)))
      expect((await resolveToken(run, [])).release).toBe(release)
    const { build, plan } = readPlanFile(join(cwd, 'runs/real/repro.trial.json'))
    expect([releaseOfBuild(build), plan.served?.format]).toEqual([release, recordingFormat])
  })
}

export function itOpensRunFolder(cwd: string): void {
  it('a run folder is replayed, explained and rendered, and its history is checked', LONG, async () => {
    const outcomes = await runAll(
      cwd,
      'replay runs/unseen --no-report',
      'why runs/unseen',
      'report runs/unseen',
      'report runs/unseen --reporter html=page.html',
      'check runs/unseen/history.jsonl',
      'list runs --out runs',
    )
    expect(outcomes.map(({ code }) => code)).toEqual([1, 0, 0, 0, 1, 0])
    for (const index of [0, 2, 4, 5]) expect(outcomes[index]!.stdout).toContain('unseen')
  })
}
