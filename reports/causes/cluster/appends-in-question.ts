/** Finds the log appends of the record that a finding names, including those that were lost afterwards. */
import { groupBy } from '../../../src/base/group-by.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import { findSubject, matchScore, namesInText } from '../../story/find-subject.ts'
import { reportedIds, userText } from '../../story/finding-fields.ts'
import { isLost, type AppendedRecord, leaderAppends, topicOf } from '../../story/cluster/leader-appends.ts'
import { clientActivity } from '../../story/observed-events.ts'
import type { DetectorContext } from '../detector.ts'

export interface InQuestion {
  /** The name of the record in the report, such as `record 17`. */
  readonly name: string
  /** The appends of each topic, by time. */
  readonly topics: readonly (readonly AppendedRecord[])[]
}

/** Returns undefined if the finding names no record that a leader has appended. */
export function appendsInQuestion(context: DetectorContext): InQuestion | undefined {
  const { finding, timeline } = context
  const all = leaderAppends(timeline)
  const [id] = reportedIds(finding)
  if (id !== undefined)
    return named(
      `record ${id}`,
      all.filter(({ text }) => hasName(text, id)),
    )
  const [given] = finding.records ?? []
  const there = all.filter(({ partition, offset }) => partition === given?.key && offset === given.offset)
  for (const name of namesInText(userText(finding), timeline)) {
    const fitting = bestFits(name, all)
    // The offset in `finding.records` takes precedence, because a word of the title may happen to match another record.
    if (given === undefined ? fitting.length > 0 : fitting.some(one => there.includes(one)))
      return named(`record ${name}`, fitting)
  }
  // Checks read the final log, so if several records have had this offset, the finding means the one that survived.
  const meant = there.find(one => !isLost(one, timeline)) ?? there.at(-1)
  if (meant === undefined) return undefined
  const name = findSubject(finding, clientActivity(timeline, context.trace).writes, timeline)?.name ?? 'the record'
  return named(
    name,
    all.filter(one => one.text === meant.text && topicOf(one) === topicOf(meant)),
  )
}

const named = (name: string, appends: readonly AppendedRecord[]): InQuestion => ({
  name,
  topics: [...groupBy(appends, topicOf).values()],
})

/**
 * Returns the best matches. A name without a digit may be an ordinary word, so it must match a whole key, value or id.
 */
function bestFits(name: string, appends: readonly AppendedRecord[]): AppendedRecord[] {
  const fits = appends.map(({ text }) => matchScore(text, name))
  const best = fits.reduce((most, fit) => Math.max(most, fit), /\d/.test(name) ? 1 : 2)
  return appends.filter((_, at) => fits[at] === best)
}
