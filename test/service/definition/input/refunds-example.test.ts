/** Runs the suite of examples/refunds in vitest, as the manual shows it, and then its pin against the manual's fix. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { inputGroups } from '../../../../src/config/input.ts'
import { withoutHolds } from '../../../../src/nemesis/holds.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import { emptyFolder, removeFolders } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
/** Vite would transform a linked package, which it does not do with an installed one. */
const CONFIG = 'export default { test: { server: { deps: { external: [/dist/] } } } }'

afterAll(removeFolders)

function copyExample(): string {
  const folder = emptyFolder()
  cpSync(join(ROOT, 'examples/refunds'), folder, { recursive: true })
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'))
  for (const name of ['kafkajs', 'pg', 'fast-check', 'vitest', 'kafka-trial-pglite'])
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name))
  writeFileSync(join(folder, 'vitest.config.mjs'), CONFIG)
  return folder
}

it('finds the mistake that needs three steps and a fault, and passes after the fix', LONG, () => {
  const cwd = copyExample()
  const vitest = () => spawnSync(process.execPath, ['node_modules/vitest/vitest.mjs', 'run'], { cwd, encoding: 'utf8' })
  const replace = (file: string, from: string, to: string): void =>
    writeFileSync(join(cwd, file), readFileSync(join(cwd, file), 'utf8').replace(from, to))

  const failed = vitest()
  expect(failed).toMatchObject({ status: 1, stderr: expect.stringContaining('check-failed') })
  // An unknown trial has a folder, too.
  const [report] = /reports\/runs\/\w+\/report\.html/.exec(failed.stderr)!
  const pin = join(cwd, dirname(report), 'repro.trial.json')
  const { plan } = JSON.parse(readFileSync(pin, 'utf8')) as { readonly plan: Plan }
  expect(inputGroups(plan.operations).map(steps => steps.map(step => storedParts(step)))).toMatchObject([
    [{ path: '/orders' }, { value: { type: 'pay', cents: 2 } }, { value: { type: 'refund', cents: 1 } }],
  ])
  expect(withoutHolds(plan.faults)).toHaveLength(1)

  replace('main.ts', 'await refund(id, order, cents)', 'await pool.query(APPLY_ONCE, [id, order, -cents])')
  replace('refunds.test.ts', 'workload: refunds', `workload: refunds, seeds: 2, regressions: [${JSON.stringify(pin)}]`)
  const fixed = vitest()
  expect(fixed.status, fixed.stderr).toBe(0)
})
