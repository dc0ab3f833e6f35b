/** Writes the reports to which the page of `trial guarantees` links: of each witness, and of each known issue. */
import { basename, dirname } from 'node:path'
import { findWorkload } from '../../../workloads/index.ts'
import { type ReportRequest, traceRun } from '../../replay/failure-report.ts'
import { runWhatIf, WHAT_IF_BUDGET } from '../../replay/what-if.ts'
import { PAGE_FILE, prepareReport } from '../../replay/run-store/write-artifacts.ts'
import type { GuaranteeRow } from '../../campaign/guarantee-row.ts'
import type { KnownIssueOfRow } from '../../campaign/guarantee-trials.ts'
import type { RowOutcome } from '../../campaign/measure-row.ts'
import type { CliOutput } from '../output.ts'

const keyOf = (row: GuaranteeRow, issue = ''): string => `${row.id} ${issue}`

export class RowReports {
  /** Undefined: nothing is written. */
  private readonly out: string | undefined
  private readonly output: CliOutput
  /** False: no what-if runs and no reports of known issues, which take longer than the stored plans of all rows. */
  private readonly isThorough: boolean
  /** The name of the table's page, to which each report links. */
  private readonly campaignPage: string
  /** Paths of the pages; undefined for one that could not be written. */
  private readonly pages = new Map<string, string | undefined>()

  constructor(out: string | undefined, output: CliOutput, isThorough: boolean, campaignPage: string) {
    this.campaignPage = campaignPage
    this.isThorough = isThorough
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

  /** Writes the reports that the row does not have yet. `checkers`: the checkers of its trials; undefined: all. */
  async add(
    { row, witness, knownIssues }: RowOutcome,
    checkers: readonly string[] | undefined,
    onWrite: () => void,
  ): Promise<void> {
    for (const issue of this.isThorough ? knownIssues : []) {
      const isShared = knownIssues.find(({ first }) => first.seed === issue.first.seed) !== issue
      await this.write(keyOf(row, issue.id), { ...requestOf(issue, isShared), checkers }, onWrite)
    }
    if (witness !== undefined)
      await this.write(keyOf(row), { ...witness, expected: witness.result.digests, checkers }, onWrite)
  }

  private async write(key: string, asked: ReportRequest, onWrite: () => void): Promise<void> {
    if (this.out === undefined || this.pages.has(key)) return
    onWrite()
    const workload = findWorkload(asked.plan.workload)!
    const run = await traceRun(asked, workload)
    const isShrunk = (asked.remaining?.length ?? 0) > 0
    const { report, isKept, write } = prepareReport(run, this.out, { trace: isShrunk, campaignPage: this.campaignPage })
    // The page compares the runs without each fault. `trial replay --what-if` adds those without an operation.
    const runs = isShrunk ? Math.min(asked.after!.faults, WHAT_IF_BUDGET.runs) : 0
    const whatIf = isKept || !this.isThorough ? undefined : await runWhatIf(run, workload, { ...WHAT_IF_BUDGET, runs })
    this.pages.set(key, this.output.attempt(() => void write(whatIf)) ? report : undefined)
  }
}

/**
 * The trial as it was: each smaller plan would need further runs to show that the issue is still the cause.
 * @param isShared the trial has a report of another issue, so this one needs another name for its folder
 */
function requestOf({ id, first: plan }: KnownIssueOfRow, isShared: boolean): ReportRequest {
  return {
    plan: isShared ? { ...plan, seed: `${plan.seed}-${id}` } : plan,
    token: undefined,
    choose: findings => findings.find(({ known }) => known?.fix === id),
  }
}
