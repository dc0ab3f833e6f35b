/** Reporter that makes an HTML page of the campaign, with links to the reports of its failures. */
import { dirname } from 'node:path'
import { type CampaignFailure, campaignHtml } from '../../../reports/html/campaign-html.ts'
import { conditionsHtml, risksHtml } from '../../../reports/html/conditions-html.ts'
import { sweepHtml } from '../../../reports/html/sweep-html.ts'
import { FAULT_KINDS } from '../../nemesis/fault.ts'
import { linkFrom } from '../../stored/run-folders/campaign-page.ts'
import { firedMark } from '../../trial/coverage/fault-coverage.ts'
import {
  allProblems,
  type CampaignOutcome,
  type DistinctFailure,
  othersOf,
  trialsWith,
} from '../../campaign/campaign-outcome.ts'
import { distinctRisks } from '../../campaign/campaign-risks.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines } from '../../campaign/summary/allowed-lines.ts'
import { noteLines, reachedMarks, sideEffectLines } from '../../campaign/summary/campaign-summary.ts'
import { conditionTablesOf } from '../../campaign/summary/condition-tables.ts'
import { sweepTablesOf } from '../../campaign/summary/sweep-lines.ts'
import { totalsOf } from '../../campaign/summary/totals-line.ts'
import { textReporter } from './reporter.ts'
import { defectLines, faultLines, workloadRows } from '../../campaign/summary/workload-table.ts'
import { completeSeedOf } from '../../stored/seeds/portable-seed.ts'
import { expectedLines } from '../../campaign/summary/expected-lines.ts'

export const HTML = textReporter<CampaignOutcome>('html', (outcome, path) => campaignPage(outcome, dirname(path ?? '')))

/** Links lead from the folder of the page to the reports. */
export function campaignPage(outcome: CampaignOutcome, folder: string): string {
  const linkTo = linkFrom(folder)
  const shown = (failure: DistinctFailure): CampaignFailure => ({
    story: [],
    why: '',
    faults: '',
    ...failure,
    ...failure.labelled,
    seed: completeSeedOf(failure),
    count: trialsWith([failure]),
    others: othersOf(failure) ?? '',
    report: failure.report === null ? null : linkTo(failure.report),
  })
  const { marks } = outcome.totals
  return campaignHtml({
    ...outcome,
    unknownTrials: outcome.unknownTrials.map(one => ({
      ...one,
      seed: completeSeedOf(one),
      report: one.report && linkTo(one.report),
    })),
    summary: totalsOf(outcome),
    baseSeed: outcome.campaign.baseSeed,
    build: outcome.campaign.build,
    problems: allProblems(outcome),
    warnings: [...expectedLines(outcome), ...warningLines(outcome), ...defectLines(outcome)],
    rows: workloadRows(outcome),
    belowRows: [...faultLines(outcome), ...lossLines(outcome.totals)],
    sideEffects: sideEffectLines(outcome, () => []),
    sweeps: [
      risksHtml(distinctRisks(outcome), linkTo),
      ...[...sweepTablesOf(outcome).values()].map(table => sweepHtml(table, linkTo)),
      ...conditionTablesOf(outcome).map(table => conditionsHtml(table, linkTo)),
    ],
    notes: noteLines(outcome),
    virtualSeconds: outcome.totals.virtualUs / 1e6,
    coverage: {
      faults: FAULT_KINDS.map(kind => [kind, marks[firedMark(kind)] ?? 0]),
      marks: reachedMarks(marks),
    },
    failures: outcome.failures.map(shown),
    clusterBugs: outcome.clusterBugs.map(shown),
  })
}
