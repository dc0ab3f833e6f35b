/** Turns the trials of a campaign into the cases of an `Outcome`. */
import { sourceText } from '../../../checkers/known-source.ts'
import { NOT_YOUR_CODE } from '../../../reports/cluster-bug-words.ts'
import type { OutcomeCase } from '../../base/outcome.ts'
import { count } from '../../base/text/words.ts'
import { allProblems, type CampaignOutcome, failureText } from '../../campaign/campaign-outcome.ts'
import { risksOf } from '../../campaign/campaign-risks.ts'
import type { ReportedFailure } from '../../replay/run-store/report-failure.ts'
import { noteLines, sideEffectLines } from '../../campaign/summary/campaign-summary.ts'
import { seedOf } from '../../stored/seeds/portable-seed.ts'
import { expectedLines } from '../../campaign/summary/expected-lines.ts'

export const anomalyOf = ({ anomaly, isClusterBug }: ReportedFailure): string =>
  isClusterBug === true ? `${NOT_YOUR_CODE} ${anomaly}` : anomaly

export function failureCase(failure: ReportedFailure): OutcomeCase {
  const { workload, seed, isClusterBug, title, text, command, report } = failure
  // A cluster bug is no case of the user's workload.
  const name = isClusterBug === true ? `simulated cluster, seed ${seed}` : `${workload} seed ${seed}`
  return { name, status: 'invalid', anomaly: anomalyOf(failure), message: title, details: text, command, report }
}

export function campaignCases(outcome: CampaignOutcome): OutcomeCase[] {
  const { totals, failures, clusterBugs, unknownTrials, known } = outcome
  const covered = [...sideEffectLines(outcome), ...noteLines(outcome)].join('\n')
  return [
    { name: `${count(totals.valid, 'trial')} without a violation`, status: 'valid', details: covered },
    ...allProblems(outcome).map((message): OutcomeCase => ({ name: 'campaign', status: 'unknown', message })),
    ...failures.map(failure => ({ ...failureCase(failure), details: failureText(failure) })),
    ...clusterBugs.map((bug): OutcomeCase => ({ ...failureCase(bug), status: 'warning', details: failureText(bug) })),
    ...risksOf(outcome).map(({ workload, text, title, command, report }): OutcomeCase => ({
      name: `risk of ${workload}`,
      status: 'warning',
      message: text,
      details: title,
      command,
      report,
    })),
    ...unknownTrials.map(({ seed, workload, reason, isFailing, command, origin, report }): OutcomeCase => ({
      name: `${workload} seed ${seed}`,
      status: isFailing ? 'unknown' : 'skipped',
      message: isFailing ? `unknown: ${reason}` : reason,
      ...(origin && { details: `seed ${seedOf({ seed, origin })}` }),
      ...(report !== undefined && { report }),
      command,
    })),
    ...expectedLines(outcome).map((message): OutcomeCase => ({ name: 'expected failure', status: 'skipped', message })),
    ...known.map(({ seed, workload, anomaly, source, fix, link, command }): OutcomeCase => ({
      name: `${workload} seed ${seed}`,
      status: 'skipped',
      message: `known: ${anomaly} by ${fix} (${sourceText(source)}), ${link}`,
      command,
    })),
  ]
}
