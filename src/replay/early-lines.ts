/**
 * The lines that announce a failure as soon as it is confirmed. Shrinking it and telling its story may take minutes,
 * and a user or a CI job that ends the campaign meanwhile must be left with a command that reproduces it. They name no
 * cause, because shrinking may change that.
 */
import { closingLines, field } from '../../reports/text/cause-lines.ts'
import type { Workload } from '../../workloads/contract.ts'
import { maskedSentences } from '../base/secrets/secrets.ts'
import { seedOf } from '../stored/seeds/portable-seed.ts'
import type { SeededFailure } from './run-store/report-failure.ts'
import { labelledTitle } from './user-code.ts'
import { shortened } from '../base/text/shortened.ts'
import { asUserWorkload } from '../../workloads/kinds.ts'

/** A user's check may put whole rows into a title. The story has all of it. */
const LONGEST_TITLE = 300

export function shortTitle(finding: SeededFailure['finding'], plan: SeededFailure['plan'], workload: Workload): string {
  const title = maskedSentences(labelledTitle(finding, plan, asUserWorkload(workload)?.userCode))
  return shortened(title.replace(/\s+/g, ' '), LONGEST_TITLE)
}

/** @param command undefined if only the report will be able to reproduce the failure */
export function earlyLines(
  { finding, plan, origin }: Pick<SeededFailure, 'finding' | 'plan' | 'origin'>,
  workload: Workload,
  command: string | undefined,

  willShrink = false,
): string {
  const title = shortTitle(finding, plan, workload)
  return [
    `found ${finding.anomaly} in ${workload.name}, seed ${seedOf({ ...plan, origin })}: ${title}`,

    ...field('note', willShrink && command !== undefined ? 'This plan is not shrunk yet.' : null),
    ...(command === undefined ? [] : closingLines(null, command)),
  ].join('\n')
}
