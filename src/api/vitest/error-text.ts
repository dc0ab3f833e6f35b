/** The message of the error that `runTrials` throws. */
import { plainText } from '../../base/text/plain-text.ts'
import { reasonLine } from '../../../checkers/verdict.ts'
import { field } from '../../../reports/text/cause-lines.ts'
import { count } from '../../base/text/words.ts'
import {
  type CampaignOutcome,
  type DistinctFailure,
  failureText,
  problemLines,
} from '../../campaign/campaign-outcome.ts'
import { isMinor } from '../../campaign/subjects/simulation/simulated-subject.ts'
import { statsLines } from '../../history/operation-stats.ts'
import { seedOfUnknown } from '../../campaign/print-unknown.ts'
import { keepLine } from './keep-line.ts'
import type { TestOutput } from './test-output.ts'
import { expiredLines } from '../../campaign/summary/expected-lines.ts'
import { proposedLines } from '../../campaign/summary/proposed-entries.ts'

const MAX_OTHERS = 10

/** Test runners show the first line in their summary, so the worst finding comes first. */
export const worstFirst = ({ failures }: CampaignOutcome): DistinctFailure[] =>
  failures.toSorted((a, b) => Number(isMinor(a.anomaly)) - Number(isMinor(b.anomaly)))

/** Test runners print it as it is. */
export const errorText = (outcome: CampaignOutcome, output: TestOutput): string => plainText(textOf(outcome, output))

function textOf(outcome: CampaignOutcome, output: TestOutput): string {
  const found = worstFirst(outcome).map(one => failureText({ ...one, text: [one.text, ...keepLine(one)].join('\n') }))
  if (found.length > 0)
    return [...found, ...expiredLines(outcome), ...proposedLines(outcome), ...output.errors].join('\n')
  const unknown = unknownLines(outcome)
  const [first] = outcome.unknownTrials
  const shown = first === undefined ? [] : [reasonLine(first), first.report]
  const further = output.lines.filter(
    line => !unknown.includes(line) && !shown.some(text => line.endsWith(`: ${text}`)),
  )
  // No single trial shows what is wrong, so the reader needs the option that repeats them all.
  const all = first === undefined ? [`  the option \`seed\` was '${outcome.campaign.baseSeed}'`] : []
  return [...unknown, ...problemLines(outcome), ...further, ...operationTexts(outcome), ...output.errors, ...all].join(
    '\n',
  )
}

/** A verdict covers only the operations that have worked, so the reader must see how many did. */
const operationTexts = ({ workloads }: CampaignOutcome): string[] =>
  Object.entries(workloads).flatMap(([name, { stats, trials }]) =>
    stats === undefined
      ? []
      : [`operations of ${name} in ${count(trials, 'trial')}:`, ...statsLines(stats)].join('\n  '),
  )

export function unknownLines({ unknownTrials: [first, ...others], totals }: CampaignOutcome): string[] {
  if (first === undefined) return []
  const seed = seedOfUnknown(first)
  return [
    `${totals.unknown} of ${totals.trials} trials are unknown; the first: seed ${seed}: ${reasonLine(first)}`,
    ...field('report', first.report),
    ...field('replay', first.command),
    // The trial is not shrunk, so its token may be very long.
    ...(first.report === undefined ? [] : keepLine(first)),
    ...field('others', others.slice(0, MAX_OTHERS).map(seedOfUnknown).join(', ')),
  ]
}
