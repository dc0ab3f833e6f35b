/** Writes the reports to which the page of `trial guarantees` links: of each witness, and of each known issue. */
import { basename, dirname } from 'node:path'
import { findWorkload } from '../../../workloads/index.ts'
import { type ReportRequest, traceRun } from '../../replay/failure-report.ts'
import { runWhatIf, WHAT_IF_BUDGET } from '../../replay/what-if.ts'
import { PAGE_FILE, prepareReport } from '../../run-store/write-artifacts.ts'
import type { GuaranteeRow } from '../../campaign/guarantee-row.ts'
import type { KnownIssueOfRow } from '../../campaign/guarantee-trials.ts'
import type { RowOutcome } from '../../campaign/guarantees.ts'
import { generatePlan } from '../../plan/generate-plan.ts'
import type { CliOutput } from '../output.ts'

const keyOf = (row: GuaranteeRow, issue = ''): string => `${row.id} ${issue}`

export class RowReports {
  /** Undefined: nothing is written. */
  private readonly out: string | undefined
  private readonly output: CliOutput
  /** Paths of the pages; undefined for one that could not be written. */
  private readonly pages = new Map<string, string | undefined>()

  constructor(out: string | undefined, output: CliOutput) {
    this.out = out
    this.output = output
  }

  /** The page of a row's witness, or of one of its known issues. */
  pageOf(row: GuaranteeRow, issue?: string): string | undefined {
    return this.pages.get(keyOf(row, issue))
  }

  /** The same as a link from a page in the folder of all runs. */
  hrefOf(row: GuaranteeRow, issue?: string): string | undefined {
    const page = this.pageOf(row, issue)
    return page && `${encodeURIComponent(basename(dirname(page)))}/${PAGE_FILE}`
  }

  /** Writes the reports that the row does not have yet. `checkers`: those that judged its trials; absent: all. */
  async add({ row, witness, knownIssues }: RowOutcome, checkers?: readonly string[]): Promise<void> {
    for (const issue of knownIssues) {
      const isShared = knownIssues.find(({ first }) => first.seed === issue.first.seed) !== issue
      await this.write(keyOf(row, issue.id), () => ({ ...requestOf(issue, isShared), checkers }))
    }
    if (witness !== undefined)
      await this.write(keyOf(row), () => ({ ...witness, expected: witness.result.digests, checkers }))
  }

  private async write(key: string, request: () => ReportRequest): Promise<void> {
    if (this.out === undefined || this.pages.has(key)) return
    const asked = request()
    const workload = findWorkload(asked.plan.workload)!
    const run = await traceRun(asked, workload)
    const isShrunk = (asked.executions ?? 0) > 0
    const { report, isKept, write } = prepareReport(run, this.out, { trace: isShrunk })
    // The page compares the runs without each fault. `trial replay --what-if` adds those without an operation.
    const runs = isShrunk ? Math.min(asked.after!.faults, WHAT_IF_BUDGET.runs) : 0
    const whatIf = isKept ? undefined : await runWhatIf(run, workload, { ...WHAT_IF_BUDGET, runs })
    this.pages.set(key, this.output.attempt(() => void write(whatIf)) ? report : undefined)
  }
}

/**
 * The trial as it was: each smaller plan would need further runs to show that the issue is still the cause.
 * @param isShared the trial has a report of another issue, so this one needs another name for its folder
 */
function requestOf({ id, first: { seed, generate } }: KnownIssueOfRow, isShared: boolean): ReportRequest {
  const workload = findWorkload(generate.workload)!
  const plan = generatePlan(seed, generate, workload)
  return {
    plan: isShared ? { ...plan, seed: `${seed}-${id}` } : plan,
    token: undefined,
    choose: findings => findings.find(({ known }) => known?.mend === id),
  }
}
