/**
 * Builds story steps for the queries in which an outbox relay or a timer found or skipped a record's row. They help to
 * explain a missing or reordered side effect.
 */
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import { idsFound, stepsOfTimers } from '../chain/input-trails.ts'
import { isOfMissingResult, isOfReordering, reportedIds } from './finding-fields.ts'
import { placesWritten, touchesSink } from './row-match.ts'
import { readsFrom } from './service-queries.ts'
import type { ServiceRun } from './service-steps.ts'
import { accessStep, transactionEndSteps } from './state-steps.ts'
import type { StoryStep } from './story.ts'
import { type Work, workLog } from './work-log.ts'

export function relaySteps(run: ServiceRun): StoryStep[] {
  const { finding } = run
  if (!isOfMissingResult(finding) && !isOfReordering(finding)) return []
  return reportedIds(finding).flatMap(id => stepsOfRow(id, run))
}

function stepsOfRow(id: string, run: ServiceRun): StoryStep[] {
  const isMissing = isOfMissingResult(run.finding)
  const { missed = [], place: reached } = serviceEvidence(run.finding)
  const sinks = isMissing || reached === undefined ? missed : [reached]
  const { works } = workLog(run)
  const ofTimers = stepsOfTimers(works)
  // The statement of a relay or a timer contains no record id.
  const polls = works.filter(one => one.ids.length === 0 && one.result !== undefined && ofTimers.has(one.step))
  for (const stored of works) {
    if (!stored.isWrite || stored.effect !== 'done' || !stored.ids.includes(id)) continue
    if (sinks.some(sink => touchesSink(stored, sink))) continue
    const isOfRow = (one: Work): boolean =>
      placesWritten(stored).some(place =>
        // A relay may claim its rows with UPDATE ... RETURNING.
        one.isWrite
          ? idsFound(one).length > 0 && touchesSink(one, place)
          : one.query && readsFrom(one.query.data, place),
      )
    const reads = polls.filter(one => one.end!.index > stored.index && isOfRow(one))
    if (reads.length === 0) continue
    const found = reads.find(one => idsFound(one).includes(id))
    if (found !== undefined) return [stored, found].map(one => accessStep(one, run))
    if (!isMissing) continue
    // Show the first read that returned other rows, and the first read that could have seen this row.
    const passing = reads.find(one => idsFound(one).length > 0)
    const next = reads.find(one => one.index > stored.settled && one.step === (passing ?? one).step)
    const shown = [...new Set([stored, passing, next])].flatMap(one => (one ? accessStep(one, run) : []))
    return [...shown, ...transactionEndSteps(stored, run)]
  }
  return []
}
