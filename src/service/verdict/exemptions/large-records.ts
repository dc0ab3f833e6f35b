/**
 * Handles the large records of the condition `recordSize` in the verdict. Reference runs get these records too, so a
 * record that a size limit drops is also missing there, and would seem to be filtered. A sink's error about the size
 * tells such a loss from a filter, and from a record that the service rejects as invalid.
 */
import { isSameSink } from '../../../base/names/sink-name.ts'
import { commitOrder } from '../baseline/commit-order.ts'
import type { ReferenceRuns } from '../baseline/reference-runs.ts'
import { type RunObservation, writesById } from '../observation/observation.ts'
import type { IdExemptions } from '../comparison.ts'
import type { CheckResult } from '../../../../checkers/contract.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { SinkError } from '../../record/writes.ts'
import type { PlanFacts } from '../../../../workloads/contract.ts'

export const REJECTED_LARGE = 'the service does not accept the text that makes a record large'

/**
 * Whether the trial of a service that rejects large records is unknown. A record within the stated `recordSize` may
 * be dead-lettered, but dropping it is still a failure.
 */
export function isUnknownForLargeRecords(service: ResolvedService, { findings }: CheckResult, facts: PlanFacts) {
  const isStated = (facts.conditions.recordSize ?? 0) <= (service.resolvedConditions.bounds.recordSize ?? 0)
  const isDropped = findings[0]?.anomaly === 'never-handled' && !service.allowed.includes('never-handled')
  return !(isStated && isDropped)
}

/** The error codes for excess size of Kafka, HTTP, PostgreSQL and MySQL. */
const SIZE_ERROR_CODES: ReadonlySet<string> = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  '413',
  '54000',
  '1153',
])

const sizeErrors = ({ steps, errors }: RunObservation): readonly SinkError[] =>
  steps.some(({ isLarge }) => isLarge) ? errors.filter(({ code }) => SIZE_ERROR_CODES.has(code)) : []

/** Removes a step's exemptions in the sinks that have refused it as too large. That is a loss, even without faults. */
export function withoutOversizedSteps(exemptions: IdExemptions, trial: RunObservation): IdExemptions {
  const errors = sizeErrors(trial)
  if (errors.length === 0) return exemptions
  const sinksRefusing = (id: number) => errors.flatMap(({ ids, sink }) => (ids.has(id) ? (sink ?? []) : []))
  const notExpected = Object.entries(exemptions.notExpected ?? {}).map(
    ([id, sinks]) => [id, sinks.filter(sink => !sinksRefusing(Number(id)).some(one => isSameSink(one, sink)))] as const,
  )
  const withoutId = (exemptions.withoutId ?? []).filter(id => sinksRefusing(id).length === 0)
  return { ...exemptions, notExpected: Object.fromEntries(notExpected), withoutId }
}

/** Whether a large record lacks a result both in the trial and without faults, and no size error explains that. */
export async function rejectsLarge(trial: RunObservation, runs: ReferenceRuns): Promise<boolean> {
  if (sizeErrors(trial).length > 0 || !hasMissedLargeRecord(trial)) return false
  const sent = trial.steps.filter(({ record, request }) => (record ?? request) !== undefined)
  return hasMissedLargeRecord(await runs.serial(commitOrder(sent, trial.writes), 'quick'))
}

/** Whether a large record has missed a sink that all other records of its topic have reached. */
function hasMissedLargeRecord({ steps, writes, isStuck, realTime }: RunObservation): boolean {
  const large = steps.filter(({ isLarge }) => isLarge)
  if (large.length === 0 || isStuck) return large.length > 0
  const written = writesById(writes)
  const sinksOf = (id: number): readonly string[] => (written.get(id) ?? []).map(({ sink }) => sink)
  return large.some(({ id, source, checks }) => {
    if (checks !== 'all') return false
    // A real process that is stuck at this record misses the later ones too.
    if (realTime?.uncommitted.has(id) === true && !written.has(id)) return true
    const others = steps.filter(one => one.source === source && !one.isLarge).map(one => sinksOf(one.id))
    const reachedByAll = others[0]?.filter(sink => others.every(reached => reached.includes(sink))) ?? []
    return (
      (!written.has(id) && others.every(reached => reached.length > 0)) ||
      reachedByAll.some(sink => !sinksOf(id).includes(sink))
    )
  })
}
