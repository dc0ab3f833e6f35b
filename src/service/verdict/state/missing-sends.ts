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
import { type LocatedStep, locateSteps } from '../../observation/locate-steps.ts'
import { byStep, type RunObservation, writesById } from '../../observation/observation.ts'
import type { StateRow } from '../../observation/rows.ts'
import { sentAt } from '../../observation/step-writes.ts'
import { equalRecords, withCopies } from './equal-records.ts'

/** A run with the compared records or calls of one sink. */
interface Sent {
  readonly run: RunObservation
  readonly rows: readonly StateRow[]
}

/** A record whose response was lost has no time, so it may be the result of any step. */
const sendsOf = ({ run, rows }: Sent) =>
  rows
    .flatMap(withCopies)
    .map(row => ({ row, time: sentAt(row.source, run.writes) ?? Number.MAX_VALUE }))
    .sort((a, b) => a.time - b.time)

/**
 * Returns the sends of each step of the feeds and routes whose steps all send equally often in both runs. If only some
 * steps send, their order may decide which ones.
 */
function usualSends(baseline: Sent, reference: Sent): ReadonlyMap<number, readonly StateRow[]> {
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

/** The service may have got a repeated step from its other copy, and a dead letter may hold any unnamed step. */
const needsSend = (step: LocatedStep): boolean =>
  step.isRequired &&
  step.isAcknowledged &&
  step.deliveries.length > 0 &&
  step.deadLetters.length === 0 &&
  (step.missedBy ?? step.resetTo ?? step.repeatedBy ?? step.isUnnamed) === undefined

/** For each send that the trial lacks, returns the records or calls of the reference run that it may be. */
export function missingSends(baseline: Sent, reference: Sent, trial: Sent, sinks: Sinks): readonly StateRow[][] {
  const usual = usualSends(baseline, reference)
  const equal = new Set(equalRecords(reference.rows).map(({ source }) => source))
  const named = writesById(trial.run.writes)
  // Kafka may have delivered the record at another offset before it truncated the log.
  const gotAt = ({ id, deliveries }: LocatedStep): Micros =>
    Math.min(deliveries[0]!, named.get(id)?.[0]?.time ?? Infinity)
  // Steps with distinct records count too, or one of their sends could stand in for a lost one.
  const needed = locateSteps(trial.run, sinks)
    .filter(needsSend)
    .flatMap(step => (usual.get(step.id) ?? []).map(row => ({ row, from: gotAt(step) })))
  const sends = sendsOf(trial)
  const missing: StateRow[][] = []
  for (const { from } of needed.toSorted((a, b) => b.from - a.from)) {
    if ((sends.at(-1)?.time ?? -1) >= from) sends.pop()
    else missing.push(needed.flatMap(one => (one.from >= from && equal.has(one.row.source) ? one.row : [])))
  }
  return missing.filter(({ length }) => length > 0)
}
