/**
 * Runs the regression plans in `test/corpus`. Each must give its recorded verdict, with the same digests in two
 * processes. Checkers do not change digests, so only the other process has them.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { corpusFiles, type Expectation } from '../../src/cli/commands/corpus.ts'
import { readPlanFile } from '../../src/trial/input/plan-file.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import type { Digests } from '../../src/trial/trial-result.ts'
import { findWorkload } from '../../workloads/index.ts'

interface Printed extends Expectation {
  readonly name: string
  readonly ok: boolean
  readonly digests: Digests
}

const FOLDER = fileURLToPath(new URL('../corpus', import.meta.url))
const MAIN = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))
const plans = corpusFiles(FOLDER).map(path => ({
  ...readPlanFile(path),
  name: path.slice(FOLDER.length + 1).replace('.trial.json', ''),
}))

/** Runs the whole corpus while this process runs it plan by plan. The command fails when one verdict is wrong. */
const other = promisify(execFile)(process.execPath, [MAIN, 'corpus', 'run', '--dir', FOLDER, '--json'])
  .catch((error: Error & { readonly stdout: string }) => {
    if (error.stdout === '') throw error
    return error
  })
  .then(({ stdout }) => new Map((JSON.parse(stdout) as readonly Printed[]).map(plan => [plan.name, plan])))
other.catch(() => undefined)

describe('the corpus', () => {
  const digests = new Map<string, Digests>()

  it('has its plans', () => expect(plans.length).toBeGreaterThan(100))

  for (const { name, plan } of plans) {
    it(`${name} runs`, async () => {
      digests.set(name, (await runTrial(plan, findWorkload(plan.workload)!, { checkers: [], coverage: false })).digests)
    })
  }

  for (const { name, note, expect: expected } of plans) {
    it(`${name}: ${note ?? 'no note'}`, async () => {
      expect(expected, 'says what it must give').toBeDefined()
      expect((await other).get(name)).toEqual({ name, ok: true, ...expected, digests: digests.get(name) })
    })
  }
})
