/** Tests the report of a run on real servers. A simulated run gives its history and trace. */
import { expect, it } from 'vitest'
import { NONE_TESTED } from '../../reports/fault-sentence.ts'
import { describeKafkaRun } from '../../src/replay/kafka-report.ts'
import { homeOf } from '../../src/replay/reproduce-lines.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { findWorkload } from '../../workloads/index.ts'

it('does not pass off the injected faults as needed', () => {
  const { plan } = readPlanFile('test/corpus/kip-101-truncation-to-high-watermark.trial.json')
  const workload = findWorkload(plan.workload)!
  const trace = new ColumnarTrace()
  const result = runPlan(plan, workload, { trace })
  const run = { plan, result, trace, version: '4.3.1', startedAt: '08:00:00.000', logs: {}, doubt: undefined }
  const options = { finding: result.findings[0], home: homeOf(workload, undefined), name: 'run', howFound: '' }
  const { whichFaults } = describeKafkaRun(run, workload, options).model.verdict
  expect(result.faults.length).toBeGreaterThan(1)
  for (const part of [...result.faults.map(({ text }) => text), NONE_TESTED]) expect(whichFaults).toContain(part)
})
