/**
 * Runs the regression plans in `test/corpus`. Each must give its recorded verdict, with the same digests in two
 * processes. Checkers do not change digests, so this process has them only for plans with a finding to explain.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'
import { corpusFiles, type Expectation } from '../../src/cli/commands/corpus.ts'
import { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { readPlanFile } from '../../src/trial/input/plan-file.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import type { Digests } from '../../src/trial/trial-result.ts'
import { findWorkload } from '../../workloads/index.ts'
import { shares } from '../long.ts'
import { expectSameWhenReworded } from '../reports/reworded-events.ts'
import { COMPILER_FLAGS, HEAP_FLAGS } from '../setup/v8-flags.ts'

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

/** Runs the plans in another process. The command fails when one verdict is wrong. */
async function runElsewhere(names: readonly string[]): Promise<Map<string, Printed>> {
  const args = [...COMPILER_FLAGS, ...HEAP_FLAGS, MAIN, 'corpus', 'run', ...names, '--dir', FOLDER, '--json']
  const { stdout } = await promisify(execFile)(process.execPath, args).catch(
    (error: Error & { readonly stdout: string }) => {
      if (error.stdout === '') throw error
      return error
    },
  )
  return new Map((JSON.parse(stdout) as readonly Printed[]).map(plan => [plan.name, plan]))
}

it('the corpus has its plans', () => expect(plans.length).toBeGreaterThan(100))

for (const [share, options] of shares(plans, plans.length)) {
  describe(`${share.length} plans of the corpus`, options, () => {
    const digests = new Map<string, Digests>()
    let other: Promise<Map<string, Printed>>

    // Not awaited: the other process works while this one runs the plans, too.
    beforeAll(() => {
      other = runElsewhere(share.map(({ name }) => name))
      other.catch(() => undefined)
    })

    for (const { name, plan, expect: expected } of share) {
      it(`${name} runs, and its explanations do not depend on the words of events`, async () => {
        const trace = new ColumnarTrace()
        const hasFinding = expected?.verdict !== 'valid' || (expected.known ?? []).length > 0
        const result = await runTrial(plan, findWorkload(plan.workload)!, {
          trace,
          coverage: false,
          ...(!hasFinding && { checkers: [] }),
        })
        digests.set(name, result.digests)
        expectSameWhenReworded({ plan, result, trace, isShipped: true })
      })
    }

    for (const { name, note, expect: expected } of share) {
      it(`${name}: ${note ?? 'no note'}`, async () => {
        expect(expected, 'says what it must give').toBeDefined()
        expect((await other).get(name)).toEqual({ name, ok: true, ...expected, digests: digests.get(name) })
      })
    }
  })
}
