/** Which appends a finding about a user's code is about. Unlike its subject, these may be in no log any more. */
import { groupBy } from '../../src/base/group-by.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import { findSubject, fitOf, namesInText } from '../story/find-subject.ts'
import { reportedIds, userText } from '../story/finding-fields.ts'
import { isLost, type AppendedRecord, leaderAppends, topicOf } from '../story/leader-appends.ts'
import { userFacts } from '../story/user-facts.ts'
import type { Scene } from './scene.ts'

export interface InQuestion {
  /** `record 17` */
  readonly name: string
  /** The appends of each topic, by time. */
  readonly topics: readonly (readonly AppendedRecord[])[]
}

/** Undefined: the finding names no record that a leader has appended. */
export function appendsInQuestion(scene: Scene): InQuestion | undefined {
  const { finding, timeline } = scene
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
    // `records` says more than a word of the title that happens to fit another record.
    if (given === undefined ? fitting.length > 0 : fitting.some(one => there.includes(one)))
      return named(`record ${name}`, fitting)
  }
  // A check reads the log at the end, so of several records at one offset it means the one that has stayed.
  const meant = there.find(one => !isLost(one, timeline)) ?? there.at(-1)
  if (meant === undefined) return undefined
  const name = findSubject(finding, userFacts(timeline, scene.trace).writes, timeline)?.name ?? 'the record'
  return named(
    name,
    all.filter(one => one.text === meant.text && topicOf(one) === topicOf(meant)),
  )
}

const named = (name: string, appends: readonly AppendedRecord[]): InQuestion => ({
  name,
  topics: [...groupBy(appends, topicOf).values()],
})

/** A word without a digit may be any part of a sentence, so it must be a whole key, value or id. */
function bestFits(name: string, appends: readonly AppendedRecord[]): AppendedRecord[] {
  const fits = appends.map(({ text }) => fitOf(text, name))
  const best = fits.reduce((most, fit) => Math.max(most, fit), /\d/.test(name) ? 1 : 2)
  return appends.filter((_, at) => fits[at] === best)
}
