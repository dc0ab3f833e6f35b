/**
 * Tests that the seeds, tokens, plans and interface of the released commit 701697b0 go on working. `seeds.json` has a
 * digest of each field of the plan that the release generated from a seed.
 */
import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { readFailures } from '../../../src/campaign/earlier/failure-store.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { readPortableSeed } from '../../../src/replay/portable-seed.ts'
import { planOfOrigin } from '../../../src/replay/seed-origin.ts'
import { loadConfiguredWorkloads } from '../../../src/trial/input/load-config.ts'
import { resolveToken } from '../../../src/trial/input/resolve-token.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { removeFolders } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { itKeepsInterface, itReplays } from '../compatibility.ts'
import { releasedProject, runAll } from '../project.ts'
import released from './interface.json' with { type: 'json' }
import seeds from './seeds.json' with { type: 'json' }
import tokens from './tokens.json' with { type: 'json' }

afterAll(removeFolders)

const cwd = releasedProject('701697b0')
const STORED = fileURLToPath(new URL('project/earlier/.seeds', import.meta.url))
const { seed: failing } = seeds.find(({ what }) => what.endsWith('with `requires`'))!

itReplays(cwd, [...tokens.runs, { what: 'a seed', anomaly: 'nonlinearizable', run: failing }])
itKeepsInterface(cwd, released, LONG)

it('tokens are recognised as those of the release', async () => {
  for (const { run } of tokens.runs) expect((await resolveToken(run, [])).release).toBe('701697b0')
})

/** Leaves out the fields that have no effect on the run. */
const digestsOf = ({ seed: _seed, swarm: _swarm, ...plan }: Plan) =>
  Object.fromEntries(
    Object.entries(plan)
      .filter(([, value]) => value !== undefined)
      .map(([field, value]) => [field, createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 8)]),
  )

let configured: ReturnType<typeof loadConfiguredWorkloads> | undefined

for (const { what, seed, plan } of seeds)
  it(`the seed of ${what} generates the plan that it gave in the release`, LONG, async () => {
    configured ??= loadConfiguredWorkloads(join(cwd, 'trial.config.ts'))
    const origin = readPortableSeed(seed)
    const workload = [...(await configured), ...BUILT_IN_WORKLOADS].find(({ name }) => name === origin.workload)!
    const warn = vi.fn<() => void>()
    expect(digestsOf(await planOfOrigin(origin, workload, warn))).toEqual(plan)
    expect(warn).not.toHaveBeenCalled()
  })

it('the plan of a module fails until the module is fixed', LONG, async () => {
  const replay = 'replay ids.trial.json --exact --no-report'
  expect(await runAll(cwd, replay)).toMatchObject([{ code: 1 }])
  vi.stubEnv('FIXED', '1')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await runAll(cwd, replay)).toMatchObject([{ code: 0 }])
})

it('a program that uses the new exports and options compiles and runs', LONG, async () => {
  expect((await import('./program.ts')).workload.name).toBe('own')
})

for (const workload of ['ids', 'register'])
  it(`a campaign of ${workload} begins with the failure that the release has stored`, LONG, async () => {
    const [campaign] = await runAll(cwd, `run ${workload} -x 1 --jobs 1 --no-shrink --out earlier --reporter json`)
    const [stored] = readdirSync(STORED).flatMap(name =>
      readFailures(join(STORED, name)).filter(({ origin }) => origin?.workload === workload),
    )
    expect(JSON.parse(campaign!.stdout)).toMatchObject({ trials: 1, failures: [{ seed: stored!.seed }] })
  })
