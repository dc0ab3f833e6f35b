/** Runs plans of `test/corpus` with a trace, each once for all tests. */
import { fileURLToPath } from 'node:url'
import type { Finding } from '../../../checkers/contract.ts'
import { type TracedRun, traceRun } from '../../../src/replay/failure-report.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { sizeOf } from '../../../src/trial/plan-size.ts'
import { findWorkload } from '../../../workloads/index.ts'

const runs = new Map<string, Promise<TracedRun>>()

export const corpusFile = (name: string): string =>
  fileURLToPath(new URL(`../../corpus/${name}.trial.json`, import.meta.url))

/** @param choose the finding to explain; absent: the first bad one */
export function tracedPlan(name: string, choose?: (finding: Finding) => boolean): Promise<TracedRun> {
  let run = runs.get(name)
  if (run === undefined) {
    const { plan } = readPlanFile(corpusFile(name))
    const size = sizeOf(plan, 0)
    const request = {
      plan,
      token: undefined,
      before: size,
      after: size,
      executions: 0,
      cutShort: false,
      remaining: [],
      ...(choose === undefined ? {} : { choose: (findings: readonly Finding[]) => findings.find(choose) }),
    }
    runs.set(name, (run = traceRun(request, findWorkload(plan.workload)!)))
  }
  return run
}
