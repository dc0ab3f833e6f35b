/** A valid run that shows a known issue of Kafka has a report that explains it. */
import { expect, it } from 'vitest'
import { traceRun } from '../../src/replay/failure-report.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { findWorkload } from '../../workloads/index.ts'
import { LONG } from '../long.ts'

it('explains the known issue, and calls the run valid', LONG, async () => {
  const file = 'test/corpus/known-deleted-value-lives-on.trial.json'
  const { plan } = readPlanFile(file)
  const size = { operations: 0, faults: 0, servers: 0, partitions: 0, virtualUs: 0 }
  const run = await traceRun(
    { plan, token: undefined, before: size, after: size, executions: 0, cutShort: false, remaining: [] },
    findWorkload(plan.workload)!,
  )
  expect(run.finding).toBeUndefined()
  const { badge, anomaly, excuse, whatBroke, whatHappened } = run.model.verdict
  expect({ badge, anomaly, excuse }).toEqual({ badge: 'VALID', anomaly: 'valid', excuse: 'known' })
  expect(run.model.verdict.knownIssue).toBe(run.result.findings.find(({ known }) => known)!.known!.fix)
  expect(whatBroke).toMatch(/missed tombstone/)
  expect(whatHappened.length).toBeGreaterThan(2)
})
