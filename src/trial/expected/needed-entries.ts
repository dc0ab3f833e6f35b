/**
 * Finds the entries of `expectedFailures` that failing runs need. Each run is checked as it will be once they are
 * pasted, and gets an entry for whatever the others do not accept. So the same code offers and applies an entry.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { asUserWorkload } from '../../../workloads/kinds.ts'
import { backendOf } from '../../backend/backend.ts'
import { type ExpectedFailure, type FailureEvidence, whyNoEntry } from '../../config/expected-failure.ts'
import type { Plan } from '../../plan/plan.ts'
import { runWithKnownIssues } from '../attribution/attribute-findings.ts'
import type { MarkCounts } from '../coverage/coverage.ts'
import type { RunOptions } from '../run-plan.ts'
import { type TrialResult, whyUnknown } from '../trial-result.ts'
import { entriesInForce, tracingOf, withoutExpected } from './expect-failures.ts'
import { neededMarks } from './expected-marks.ts'
import { isFailure } from './match-findings.ts'

export class NeededEntries {
  private readonly needed: FailureEvidence[] = []
  /** Why a run would not pass even with these entries. */
  private readonly obstacles = new Set<string>()
  /** The definition's entries, followed by the needed ones. */
  private readonly entries: ExpectedFailure[]
  private readonly results = new Map<string | Plan, TrialResult>()
  private readonly workload: Workload
  private readonly given: RunOptions

  private constructor(workload: Workload, options: RunOptions) {
    this.workload = workload
    this.given = options
    this.entries = [...entriesInForce(workload)]
  }

  /** @returns undefined if no entry applies: to a built-in workload, or on real brokers */
  static of(workload: Workload, plan: Plan, options: RunOptions = {}): NeededEntries | undefined {
    const applies = asUserWorkload(workload) !== undefined && backendOf(plan, options).isDeterministic
    return applies ? new NeededEntries(workload, options) : undefined
  }

  /** The options of a run that has the entries so far, and adds none. */
  get options(): Pick<RunOptions, 'given' | 'addedEntries'> {
    return { given: { seeksEntries: true }, addedEntries: this.needed.map(one => ({ ...one, reason: '' })) }
  }

  get count(): number {
    return this.needed.length
  }

  get marks(): MarkCounts {
    return neededMarks(this.needed, [...this.obstacles])
  }

  /** Adds the entries that this plan needs. @returns its result with them */
  async accept(plan: Plan): Promise<TrialResult> {
    const key = plan.served === undefined ? JSON.stringify(plan) : plan
    if (!this.results.has(key)) this.results.set(key, await this.run(plan))
    return this.results.get(key)!
  }

  private async run(plan: Plan): Promise<TrialResult> {
    const { workload, entries } = this
    const options = { ...this.given, ...this.options }
    const { tracing, traced } = tracingOf(plan)
    const run = traced(await runWithKnownIssues(plan, workload, { ...options, ...tracing }))
    const add = (evidence: FailureEvidence): void => {
      this.needed.push(evidence)
      entries.push({ ...evidence, reason: '' })
    }
    const mayAccept = (anomaly: string): boolean => whyNoEntry(anomaly) === undefined
    const result = await withoutExpected(run, workload, { entries, mayAccept, add }, options)
    for (const obstacle of whyNotAccepted(result)) this.obstacles.add(obstacle)
    return result
  }
}

function whyNotAccepted(result: TrialResult): readonly string[] {
  const left = result.findings.filter(isFailure).map(({ anomaly }) => anomaly)
  const refused = left.flatMap(anomaly => whyNoEntry(anomaly) ?? [])
  if (refused.length > 0) return refused
  if (left.length > 0)
    return left.map(anomaly => `no entry can accept ${anomaly} in a trial that was not fully checked`)
  // The reason itself differs from trial to trial, and would be printed for each.
  const code = result.verdict === 'unknown' ? whyUnknown(result)?.reasonCode : undefined
  return code === undefined ? [] : [`the new entries make one of the failing trials unknown, and not pass [${code}]`]
}

/** The marks of the entries that these plans need. A mistake in this search must not cost the user the failure. */
export async function marksOfNeededEntries(workload: Workload, plans: readonly Plan[]): Promise<MarkCounts> {
  const needed = plans[0] && NeededEntries.of(workload, plans[0])
  try {
    for (const plan of plans) await needed?.accept(plan)
    return needed?.marks ?? {}
  } catch (error) {
    return marksOfFailedSearch(error)
  }
}

export const marksOfFailedSearch = (error: unknown): MarkCounts =>
  neededMarks([], [`the search for the entries of a trial has failed: ${String(error).split('\n')[0]}`])
