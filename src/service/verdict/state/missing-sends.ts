/**
 * Finds a loss among equal records or calls by their times: a service cannot send the result of a step before it has
 * got that step. For example, each order causes one equal mail. A trial sends two mails before it gets the second of
 * two orders, and none afterwards. The number of mails is right, but the second order has none.
 *
 * A send that comes late proves nothing, even after the commit, because a correct service may store it and try again.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type LocatedStep, locateSteps } from '../observation/locate-steps.ts'
import { byStep, type RunObservation, writesById } from '../observation/observation.ts'
import type { StateRow } from '../observation/rows.ts'
import { sentAt } from '../observation/step-writes.ts'
import { equalRecords, withCopies } from './equal-records.ts'

/** A run with the compared records or calls of one sink. */
interface RunWithSends {
  readonly run: RunObservation
  readonly rows: readonly StateRow[]
}

/**
 * Returns the sends in the order of their times. One whose response was lost has no time, so it counts as the latest.
 */
const sendsOf = ({ run, rows }: RunWithSends) =>
  rows
    .flatMap(withCopies)
    .map(row => ({ row, time: sentAt(row.source, run.writes) ?? Number.MAX_VALUE }))
    .sort((a, b) => a.time - b.time)

/**
 * Returns what each step sends in the reference run. A feed or route is left out unless all its steps send equally
 * often in both runs, because otherwise the order may decide which steps send.
 */
function sendsPerStep(baseline: RunWithSends, reference: RunWithSends): ReadonlyMap<number, readonly StateRow[]> {
  const steps = [baseline, reference].map(sent => {
    const during = byStep(sent.run.intervals, sendsOf(sent))
    return sent.run.steps.flatMap(({ id, source, checks }) => {
      const rows = during.get(id)?.map(({ row }) => row)
      return checks === 'none' || rows === undefined ? [] : { id, source, rows }
    })
  })
  const bySource = groupBy(steps.flat(), ({ source }) => source)
  const regular = steps[1]!.filter(({ source, rows }) =>
    bySource.get(source)!.every(one => one.rows.length === rows.length),
  )
  return new Map(regular.map(({ id, rows }) => [id, rows]))
}

/**
 * Whether a send must follow the step's delivery. It need not if the step was sent twice, since the service may have
 * handled the other copy, nor if the step carries no id, since any dead letter may hold it.
 */
const needsSend = (step: LocatedStep): boolean =>
  step.isRequired &&
  step.isAcknowledged &&
  step.deliveries.length > 0 &&
  step.deadLetters.length === 0 &&
  (step.missedBy ?? step.resetTo ?? step.repeatedBy ?? step.isUnnamed) === undefined

/** For each send that the trial lacks, returns the records or calls of the reference run that it may be. */
export function missingSends(
  baseline: RunWithSends,
  reference: RunWithSends,
  trial: RunWithSends,
  sinks: Sinks,
): readonly StateRow[][] {
  const expectedSends = sendsPerStep(baseline, reference)
  const equal = new Set(equalRecords(reference.rows).map(({ source }) => source))
  const writtenIds = writesById(trial.run.writes)
  // Kafka may have delivered the record at another offset before it truncated the log.
  const receivedAt = ({ id, deliveries }: LocatedStep): Micros =>
    Math.min(deliveries[0]!, writtenIds.get(id)?.[0]?.time ?? Infinity)
  // Steps with distinct records count too, or one of their sends could stand in for a lost one.
  const needed = locateSteps(trial.run, sinks)
    .filter(needsSend)
    .flatMap(step => (expectedSends.get(step.id) ?? []).map(row => ({ row, from: receivedAt(step) })))
  const sends = sendsOf(trial)
  const missing: StateRow[][] = []
  // Starting with the latest step, each step takes the latest send that is left, if that came after its delivery.
  for (const { from } of needed.toSorted((a, b) => b.from - a.from)) {
    if ((sends.at(-1)?.time ?? -1) >= from) sends.pop()
    else missing.push(needed.flatMap(one => (one.from >= from && equal.has(one.row.source) ? one.row : [])))
  }
  return missing.filter(({ length }) => length > 0)
}
