/** A campaign as Markdown, for the summary of a CI job. */
import { sourceOf } from '../../../checkers/known-source.ts'
import { ONLY_IF_INTENDED } from '../../../reports/text/cause-lines.ts'
import { markdownCode, markdownText } from '../../../reports/text/markdown.ts'
import {
  allProblems,
  type CampaignOutcome,
  clusterBugLines,
  type DistinctFailure,
  othersOf,
} from '../../campaign/campaign-outcome.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines, noteLines, sideEffectLines } from './campaign-summary.ts'
import { anomalyOf } from './campaign-cases.ts'
import { count, timeSpan } from '../../base/words.ts'

function markdownTable(failures: readonly DistinctFailure[]): string[] {
  const rows = failures.map(failure => {
    const broke = [failure.title, failure.clusterNote, othersOf(failure)].flatMap(part => part ?? []).map(markdownText)
    if (failure.accept !== undefined) broke.push(`${ONLY_IF_INTENDED} ${markdownCode(failure.accept, true)}`)
    return `| ${markdownText(anomalyOf(failure))} | ${broke.join('<br>')} | ${markdownCode(failure.command, true)} |`
  })
  return rows.length === 0 ? [] : ['| anomaly | what broke | reproduce |', '|---|---|---|', ...rows, '']
}

const replayedBy = (command: string | undefined): string => (command === undefined ? '' : `; ${markdownCode(command)}`)

export function campaignMarkdown(outcome: CampaignOutcome): string {
  const { totals, failures, undecided, known } = outcome
  return [
    `## Kafka Trial: ${count(totals.trials, 'trial')}, ${totals.invalid} invalid, ${totals.unknown} unknown, ` +
      `${totals.known} known`,
    '',
    ...warningLines(outcome).flatMap(warning => [`**${markdownText(warning)}**`, '']),
    `${timeSpan(totals.virtualUs / 1000)} of virtual time.`,
    '',
    ...[...sideEffectLines(outcome), ...noteLines(outcome)].flatMap(line => [
      `${/^ */.exec(line)![0].replace(/ {2}$/, '- ')}${markdownText(line.trim())}`,
      '',
    ]),
    ...[...lossLines(totals), ...allProblems(outcome)].flatMap(problem => [`**${markdownText(problem)}**`, '']),
    ...markdownTable(failures),
    ...clusterBugLines(outcome).flatMap(line => [markdownText(line), '']),
    ...markdownTable(outcome.clusterBugs),
    ...undecided.map(
      ({ seed, reason, command }) =>
        `- unknown: seed ${markdownText(seed)}: ${markdownText(reason)}${replayedBy(command)}`,
    ),
    ...known.map(
      ({ seed, anomaly, mend, link, command }) =>
        `- ${sourceOf({ mend })}: seed ${markdownText(seed)}: ${markdownText(anomaly)} by ` +
        `[${markdownText(mend)}](${link})${replayedBy(command)}`,
    ),
    '',
  ].join('\n')
}
