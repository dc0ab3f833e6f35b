/** A row of `trial guarantees`, as the reporter `json` writes it. */
import { dirname, join } from 'node:path'
import type { RowOutcome } from '../../campaign/measure-row.ts'
import { PLAN_FILE } from '../../stored/run-folders/run-folder.ts'
import { issuesOfRow } from '../../campaign/row-issues.ts'
import { needsOf } from '../../plan/needs.ts'
import { trialsApart } from './matrix-rows.ts'
import type { RowReports } from './row-reports.ts'

export function rowJson(outcome: RowOutcome, reports: RowReports): object {
  const { row, verdict, totals, witness, knownIssues, missedMarks, notes, control, source, faced = [] } = outcome
  const report = reports.pageOf(row) ?? null
  return {
    id: row.id,
    configuration: row.configuration,
    claim: row.claim,
    expected: row.expected,
    verdict,
    trials: totals.trials,
    trialsWithKnownIssues: trialsApart(outcome),
    plan: source ?? null,
    faced,
    control:
      control === undefined
        ? null
        : { without: row.without!.what, anomaly: control.finding.anomaly, token: control.token ?? null },
    virtualHours: totals.virtualUs / 3.6e9,
    seen: totals.anomalies,
    knownIssues: knownIssues.map(({ first, ...issue }) => ({
      ...issue,
      seed: first.seed,
      report: reports.pageOf(row, issue.id) ?? null,
    })),
    footnotes: row.lacks === undefined ? issuesOfRow(row).map(({ id }) => id) : [],
    missedMarks,
    notes,
    witness:
      witness === undefined
        ? null
        : {
            token: witness.token ?? null,
            file: witness.token === undefined && report !== null ? join(dirname(report), PLAN_FILE) : null,
            report,
            anomaly: witness.finding.anomaly,
            title: witness.finding.title,
            knownIssue: witness.finding.known?.fix ?? null,
            size: witness.after,
            executions: witness.executions,
            cutShort: witness.cutShort,
            needs: needsOf(witness.plan, witness.finding.anomaly)?.settings ?? null,
          },
  }
}
