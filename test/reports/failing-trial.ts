/**
 * A failing trial with its trace, run once for all tests of its report. It is the first trial of a fixed campaign in
 * which clients notice that reads pass the high watermark.
 */
import type { Finding } from '../../checkers/contract.ts'
import { RULE_BOOKS } from '../../checkers/invariants/rules/rule-books.ts'
import { type TracedRun, traceRun } from '../../src/replay/failure-report.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { checkPlan } from '../../src/trial/check-plan.ts'
import type { ShrunkFailure } from '../../src/trial/shrink-failure.ts'
import type { TrialResult } from '../../src/trial/trial-result.ts'
import { findWorkload } from '../../workloads/index.ts'

export interface FailingTrial {
  readonly failure: ShrunkFailure
  readonly run: TracedRun
}

const OPTIONS: GenerateOptions = {
  ...DEFAULT_GENERATE_OPTIONS,
  defects: ['reads-beyond-high-watermark'],
  profile: 'acks-1',
  families: ['partition', 'crash'],
  faultRate: 'high',
  operations: 40,
  chaosMs: 2_000,
  brokers: 3,
}
const workload = findWorkload(OPTIONS.workload)!

/** A rule notices the defect in almost every trial. */
const firstBeyondRules = ({ findings }: TrialResult): Finding | undefined =>
  findings.find(({ status, checker }) => status === 'bad' && !RULE_BOOKS.some(({ name }) => name === checker))

/** The search goes on from this trial if a change of the generator makes it pass. */
const FIRST_FAILING = 24

async function find(): Promise<FailingTrial> {
  for (let index = FIRST_FAILING; index < FIRST_FAILING + 60; index++) {
    const drawn = generatePlan(trialSeed('d', index), OPTIONS, workload)
    const { failure } = await checkPlan(drawn, workload, { shrinkBudget: 60, select: firstBeyondRules })
    if (failure === undefined || failure.after.operations === failure.before.operations) continue
    const { plan, token, finding, before, after, executions, cutShort, remaining } = failure
    const run = await traceRun(
      { plan, token, finding, expected: failure.result.digests, before, after, executions, cutShort, remaining },
      workload,
    )
    return { failure, run }
  }
  throw new Error('none of sixty trials failed: has the defect lost its bite?')
}

let found: Promise<FailingTrial> | undefined

export function failingTrial(): Promise<FailingTrial> {
  return (found ??= find())
}
