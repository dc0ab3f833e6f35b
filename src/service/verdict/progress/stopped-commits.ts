/**
 * Checks that a consumer group commits offsets again after its faults. Lag at the end of a trial proves nothing,
 * because clients do not repeat a failed commit until another record arrives. So only the records that were sent after
 * the faults (recovery steps) count.
 */
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Millis } from '../../../base/time.ts'
import { count, timeSpan } from '../../../base/text/words.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import type { Damage } from '../acceptance/allowed-damage.ts'

type Run = Pick<RunObservation, 'steps' | 'groupOffsets'>

/** The records of one partition that were fetched, and that a group has not committed. */
export interface Lag {
  readonly group: string
  readonly partition: string
  readonly steps: readonly ObservedStep[]
}

const partitionOf = ({ record }: ObservedStep): string => partitionName(record!.topic, record!.partition)

const fetchedByPartition = ({ steps }: Run) =>
  groupBy(
    steps.filter(({ record, deliveries }) => record !== undefined && deliveries.length > 0),
    partitionOf,
  )

/** Returns the lag of each group in the topics that it commits in the baseline, a run without faults. */
function lagIn(run: Run, baseline: Run): readonly Lag[] {
  return [...(baseline.groupOffsets ?? [])].flatMap(([group, committed]) => {
    const topics = new Set(
      baseline.steps.flatMap(one => (one.record && committed.has(partitionOf(one)) ? one.source : [])),
    )
    // A service may choose a new group id at each start, and that group replaces the old one.
    const groups = [...(run.groupOffsets ?? [])].filter(([name]) => name === group || !baseline.groupOffsets!.has(name))
    return [...fetchedByPartition(run)].flatMap(([partition, fetched]) => {
      const committedUpTo = Math.max(0, ...groups.map(([, offsets]) => offsets.get(partition) ?? 0))
      const steps = fetched.filter(({ source, record }) => topics.has(source) && record!.offset >= committedUpTo)
      return steps.length === 0 ? [] : { group, partition, steps }
    })
  })
}

/** Returns the lag that exceeds what the group also leaves without faults, as one does that commits in batches. */
export function unusualLag(trial: Run, baseline: Run): readonly Lag[] {
  const baselineLag = lagIn(baseline, baseline)
  return lagIn(trial, baseline).filter(({ group, steps }) =>
    baselineLag.every(one => one.group !== group || one.steps.length < steps.length),
  )
}

export const isSameLag = (lag: Lag, other: Lag): boolean =>
  lag.group === other.group && lag.partition === other.partition

/** Returns the recovery steps of each partition in which a group has committed none of them. */
export function uncommittedSteps(run: Run, baseline: Run, isNew: (step: ObservedStep) => boolean): readonly Lag[] {
  const recovery = { ...run, steps: run.steps.filter(isNew) }
  const fetched = fetchedByPartition(recovery)
  return lagIn(recovery, baseline).filter(({ partition, steps }) => steps.length === fetched.get(partition)!.length)
}

/**
 * Describes recovery steps that were fetched and never committed.
 * @param step the record of the trial that the report uses as its example
 */
export function stoppedCommits(steps: readonly ObservedStep[], waitedMs: Millis, step = steps[0]): readonly Damage[] {
  if (steps.length === 0) return []
  const cause = 'commits-stopped' as const
  const partitions = [...new Set(steps.map(partitionOf))].sort()
  const text =
    `after the faults, the service fetched ${count(steps.length, 'new record')} of ${partitions.join(', ')}, ` +
    `and committed none of them in ${timeSpan(waitedMs)} (${cause})`
  return [{ limit: 'uncommittedRecords', cause, amount: steps.length, text, step }]
}

/**
 * Checks the recovery steps that real processes did not commit while the run waited. A later commit shows that the
 * service was only slow, unless a restart or a rebalance has delivered the record again before it.
 */
export function stoppedCommitsInRealTime({ steps, realTime }: Pick<RunObservation, 'steps' | 'realTime'>) {
  const { ids = [], waitedMs = 0, endedAt = 0 } = realTime?.commitWait ?? {}
  const uncommitted = steps.filter(
    ({ id, record, deliveries, committedAt }) =>
      ids.includes(id) &&
      record !== undefined &&
      (committedAt === undefined || deliveries.some(time => time > endedAt && time < committedAt)),
  )
  return stoppedCommits(uncommitted, waitedMs)
}
