/**
 * Counts, for the summary of a trial, how many steps (input records and requests) have reached each sink (a table,
 * topic or endpoint), and why the others have not.
 */
import type { SinkCounts } from '../../../../checkers/contract.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Mutable } from '../../../base/mutable.ts'
import { hostOf, sinkName } from '../../../base/names/sink-name.ts'
import { isOwnTopic, sinkPattern } from '../../definition/sinks.ts'
import { groupCalls } from '../baseline/endpoints.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import type { Absence } from './absences.ts'

type SinkCount = SinkCounts['places'][number]

export function countSinks(checkedRun: CheckedRun, absences: readonly Absence[]): SinkCounts {
  const { definition, run, steps } = checkedRun
  const reads = groupCalls([run.unlistedReads ?? []]).map(sinkPattern)
  const timers = (run.laterTimers ?? []).map(({ source }) => source)
  const unreadFiles = run.realTime?.unreadFiles ?? []
  const requiredSteps = steps.filter(({ isRequired }) => isRequired)
  const unfed = topicsWithoutInput(checkedRun)
  const counts: Mutable<SinkCounts> = {
    ...(unfed.length > 0 && { unfed }),
    ...(reads.length > 0 && definition.defaultCheck && { reads }),
    ...(timers.length > 0 && { timers }),
    ...(unreadFiles.length > 0 && definition.defaultCheck && { unreadFiles }),
    records: requiredSteps.length,
    places: countEachSink(checkedRun, requiredSteps, absences),
  }
  const hasRequests = (definition.requests ?? []).length > 0 || steps.some(({ request }) => request)
  if (hasRequests) counts.requests = requiredSteps.filter(({ request }) => request).length
  const allowed = Object.entries(definition.sinks).flatMap(([name, entry]) =>
    entry.allowed?.length ? [[name, entry.allowed]] : [],
  )
  if (allowed.length > 0) counts.allowed = Object.fromEntries(allowed)
  return counts
}

/** HTTP calls are counted by their host, because paths may differ for each record. */
function countEachSink(
  { definition, baseline, sinks }: CheckedRun,
  steps: readonly CheckedStep[],
  absences: readonly Absence[],
): readonly SinkCount[] {
  const missing = absences.filter(({ reason }) => reason !== 'not-expected')
  const reasons = new Map(missing.map(({ id, sink, reason }) => [`${id} ${hostOf(sink)}`, reason]))
  const requiredSinks = new Set(
    [...baseline.required, ...(baseline.requiredTopics ?? []), ...missing].map(({ sink }) => hostOf(sink)),
  )
  const reached = new Map(steps.map(step => [step, new Set(step.reached.map(hostOf))]))
  const outputTopics = definition.writes.map(({ name }) => sinkName('topic', name))
  const all = new Set([...outputTopics, ...requiredSinks, ...[...reached.values()].flatMap(ofStep => [...ofStep])])
  return [...all].sort().map(sink => {
    const absent = steps.filter(step => !reached.get(step)!.has(sink))
    const isRequired = requiredSinks.has(sink)
    const count: Mutable<SinkCount> = { place: sink, reached: steps.length - absent.length, isRequired }
    const { role, entry } = sinks.of(sink)
    if (role !== 'result' && entry !== undefined) count.role = role
    if (isRequired && absent.length > 0) {
      const byReason = groupBy(absent, ({ id }) => reasons.get(`${id} ${sink}`) ?? 'not-expected')
      count.absent = Object.fromEntries([...byReason].map(([reason, { length }]) => [reason, length]))
    }
    return count
  })
}

/** Returns the topics that the service subscribes to, but that neither the trial nor the service writes. */
function topicsWithoutInput({ definition, run }: CheckedRun): readonly string[] {
  const outputTopics = definition.writes.map(({ name }) => sinkName('topic', name))
  const written = new Set([...outputTopics, ...run.writes.map(({ sink }) => sink)])
  return (run.subscribedTopics ?? []).filter(
    topic =>
      !isOwnTopic(topic, run.groups ?? []) &&
      !written.has(sinkName('topic', topic)) &&
      !definition.feeds.some(({ name }) => name === topic),
  )
}
