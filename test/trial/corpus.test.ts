/** Runs the regression plans in `test/corpus`. Each must give its recorded verdict, and the same digests elsewhere. */
// @module-tag long
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { corpusFiles, expectationOf } from '../../src/cli/commands/corpus.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { findWorkload } from '../../workloads/index.ts'
import { trial } from '../cli/run-cli.ts'
import { expectSameWhenReworded } from '../reports/reworded-events.ts'

const FOLDER = fileURLToPath(new URL('../corpus', import.meta.url))
const plans = corpusFiles(FOLDER).map(path => ({
  ...readPlanFile(path),
  name: path.slice(FOLDER.length + 1).replace('.trial.json', ''),
}))

it('the corpus has its plans', () => expect(plans.length).toBeGreaterThan(100))

for (const { name, note, plan, expect: expected } of plans) {
  const workload = findWorkload(plan.workload)!
  let digests: object | undefined

  it(`${name} gives its verdict, and is explained alike in other words: ${note ?? 'no note'}`, async () => {
    const trace = new ColumnarTrace()
    const result = await runAttributed(plan, workload, { trace })
    digests = result.digests
    expect(expectationOf(result)).toEqual(expected)
    expectSameWhenReworded({ plan, result, trace, isShipped: true })
  })

  it(`${name} has the same digests in the command line`, async () => {
    digests ??= (await runAttributed(plan, workload, { trace: new ColumnarTrace(), checkers: [] })).digests
    const { stdout } = await trial(FOLDER, 'corpus', 'run', name, '--dir', '.', '--reporter', 'json')
    expect(JSON.parse(stdout)).toEqual([{ name, ok: true, ...expected, digests }])
  })
}
