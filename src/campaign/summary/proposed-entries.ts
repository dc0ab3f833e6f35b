/** Offers the entries of `expectedFailures` that the failing trials of a campaign need, as lines to paste. */
import {
  entryLine,
  type ExpectedFailure,
  type FailureEvidence,
  matches,
  quoted,
} from '../../config/expected-failure.ts'
import type { MarkCounts } from '../../trial/coverage/coverage.ts'
import { entriesIn, neededIn, obstaclesIn } from '../../trial/expected/expected-marks.ts'
import type { CampaignOutcome } from '../campaign-outcome.ts'

/** Each trial has found its entries by itself, so the entry of one may accept the failure of another. */
export function proposedEntries(marks: MarkCounts): readonly FailureEvidence[] {
  const needed = neededIn(marks)
  const isCoveredBy = (entry: FailureEvidence, other: FailureEvidence, isEarlier: boolean): boolean =>
    matches(other, entry) && (isEarlier || !matches(entry, other))
  return needed.filter((entry, at) => !needed.some((other, nth) => isCoveredBy(entry, other, nth < at)))
}

export const proposedLines = ({ workloads, failures }: Pick<CampaignOutcome, 'workloads' | 'failures'>): string[] =>
  Object.entries(workloads).flatMap(([name, { marks }]) => {
    const proposed = proposedEntries(marks)
    const toldCauses = failures.flatMap(({ workload, causes = [] }) => (workload === name ? causes : []))
    const hasUntoldCause = proposed.some(({ cause }) => cause && !toldCauses.some(({ code }) => code === cause))
    const lines = proposed.flatMap(entry => [
      ...[whyStillFailing(entry, entriesIn(marks)), alsoAccepted(entry)].flatMap(text => (text ? `  // ${text}` : [])),
      `  ${entryLine(entry)},`,
    ])
    return [
      ...obstaclesIn(marks).map(why => `in \`expectedFailures\` of ${name}, ${why}`),
      ...(lines.length === 0
        ? []
        : [
            `to accept these failing trials for now, add to \`expectedFailures\` of ${name}, with your reason:`,
            ...lines,
          ]),
      ...(hasUntoldCause ? ['  // `cause` only helps to recognize a failure, and need not be the mistake.'] : []),
    ]
  })

/** A user who has accepted a failure like this one must learn what is different, before they accept it too. */
function whyStillFailing(needed: FailureEvidence, entries: readonly ExpectedFailure[]): string | undefined {
  const loosely = ({ call: _, ...evidence }: FailureEvidence): FailureEvidence => ({ ...evidence, needsFault: false })
  // An entry that matches has expired, which has a line of its own.
  const alike = entries.find(entry => matches(loosely(entry), loosely(needed)) && !matches(entry, needed))
  if (alike === undefined) return undefined
  const entry = `The entry with the reason ${quoted(alike.reason)}`
  const isOtherCall = alike.call !== needed.call
  // Entries of earlier versions have neither field.
  if (alike.needsFault === undefined && alike.call === undefined) {
    const lack = isOtherCall ? 'name its call' : 'say that its failure needs no fault'
    return `${entry} is refused, because it does not ${lack}. If this is the same bug, replace that entry.`
  }
  return `${entry} does not accept this, because it ${isOtherCall ? 'has another call' : 'occurs without faults'}. It may be a new bug.`
}

function alsoAccepted({ cause, needsFault }: FailureEvidence): string | undefined {
  if (cause !== undefined) return undefined
  const which = needsFault ? 'if it needs a fault too' : 'even if it needs no fault'
  return `No cause is known, so this also accepts any other such bug, ${which}.`
}
