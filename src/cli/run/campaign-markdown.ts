/** A campaign as Markdown, for the summary of a CI job. */
import { sourceText } from '../../../checkers/known-source.ts'
import { ONLY_IF_INTENDED } from '../../../reports/text/cause-lines.ts'
import { markdownCode, markdownText } from '../../../reports/text/markdown.ts'
import {
  allProblems,
  type CampaignOutcome,
  clusterBugLines,
  type DistinctFailure,
  othersOf,
} from '../../campaign/campaign-outcome.ts'
import { distinctRisks } from '../../campaign/campaign-risks.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines } from '../../campaign/summary/allowed-lines.ts'
import { noteLines, sideEffectLines } from '../../campaign/summary/campaign-summary.ts'
import { anomalyOf } from './campaign-cases.ts'
import { count, timeSpan } from '../../base/text/words.ts'
import { ExitCode } from '../../base/exit-code.ts'
import type { SweepTable } from '../../plan/sweep/sweep-table.ts'
import { sweepTablesOf, sweepTexts } from '../../campaign/summary/sweep-lines.ts'
import { seedOf } from '../../stored/seeds/portable-seed.ts'
import { escapedTable } from '../../base/text/table.ts'
import { expectedLines } from '../../campaign/summary/expected-lines.ts'

function markdownTable(failures: readonly DistinctFailure[]): string[] {
  const rows = failures.map(failure => {
    const broke = [failure.title, failure.clusterNote, othersOf(failure)].flatMap(part => part ?? []).map(markdownText)
    if (failure.accept) broke.push(`${ONLY_IF_INTENDED} ${markdownCode(failure.accept, true)}`)
    return [markdownText(anomalyOf(failure)), broke.join('<br>'), markdownCode(failure.command, true)]
  })
  return rows.length === 0 ? [] : [escapedTable([['anomaly', 'what broke', 'reproduce'], ...rows]), '']
}

function markdownRisks(outcome: CampaignOutcome): string[] {
  const rows = distinctRisks(outcome).map(({ workload, text, require, command }) => [
    markdownText(`${workload}: ${text}`),
    markdownCode(require, true),
    markdownCode(command, true),
  ])
  return rows.length === 0 ? [] : [escapedTable([['risk', 'a failure with', 'reproduce'], ...rows]), '']
}

function markdownSweep(sweep: SweepTable): string[] {
  const { columns, rows, below } = sweepTexts(sweep)
  const header = ['injection point', ...columns]
  const table = escapedTable([header, ...rows].map(cells => cells.map(markdownText)))
  return [markdownText(sweep.title), table, ...below.map(markdownText)].flatMap(block => [block, ''])
}

const replayedBy = (command: string | undefined): string => (command === undefined ? '' : `; ${markdownCode(command)}`)

export function campaignMarkdown(outcome: CampaignOutcome, code: ExitCode): string {
  const { totals, failures, unknownTrials, known } = outcome
  return [
    `## Kafka Trial: ${count(totals.trials, 'trial')}, ${totals.invalid} invalid, ${totals.unknown} unknown, ` +
      `${totals.known} known${code === ExitCode.Valid ? '' : ` (exit code ${code})`}`,
    '',
    ...[...expectedLines(outcome), ...warningLines(outcome)].flatMap(warning => [`**${markdownText(warning)}**`, '']),
    `${timeSpan(totals.virtualUs / 1000)} of virtual time.`,
    '',
    ...[...sideEffectLines(outcome, () => []), ...noteLines(outcome)].flatMap(line => [
      `${/^ */.exec(line)![0].replace(/ {2}$/, '- ')}${markdownText(line.trim())}`,
      '',
    ]),
    ...[...sweepTablesOf(outcome).values()].flatMap(markdownSweep),
    ...[...lossLines(totals), ...allProblems(outcome)].flatMap(problem => [`**${markdownText(problem)}**`, '']),
    ...markdownTable(failures),
    ...markdownRisks(outcome),
    ...clusterBugLines(outcome).flatMap(line => [markdownText(line), '']),
    ...markdownTable(outcome.clusterBugs),
    ...unknownTrials.map(
      ({ seed, origin, reason, command }) =>
        `- unknown: seed ${markdownCode(seedOf({ seed, origin }))}: ${markdownText(reason)}${replayedBy(command)}`,
    ),
    ...known.map(
      ({ seed, anomaly, source, fix, link, command }) =>
        `- ${sourceText(source)}: seed ${markdownText(seed)}: ${markdownText(anomaly)} by ` +
        `[${markdownText(fix)}](${link})${replayedBy(command)}`,
    ),
    '',
  ].join('\n')
}
