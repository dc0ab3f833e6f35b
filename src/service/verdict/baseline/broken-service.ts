/**
 * Finds signs in the baseline (the run without faults) that the service does not work with the given input, such as a
 * write that always fails. Trials of such a service would prove nothing.
 */
import type { Declaration } from '../../../../checkers/contract.ts'
import { groupBy } from '../../../base/group-by.ts'
import { parseSink, sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { storesOf } from '../../definition/stores.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import { byStep, type RunObservation } from '../observation/observation.ts'
import { shortened } from '../../../base/text/shortened.ts'
import { refusedWithRemedy } from '../../refused-connections.ts'
import { isStored } from '../../side-effects.ts'
import { deadLettered, doubtfulResult, missingDeadLetter, refusedRequest } from './refused-input.ts'
import { unlistedResult } from './unlisted-results.ts'
import type { SinkError, SinkWrite } from '../../record/writes.ts'

export interface BaselineProblem {
  readonly code:
    | 'failing-write'
    | 'dead-lettered'
    | 'missing-dead-letter'
    | 'requests-failed'
    | 'sink-role-needed'
    | 'rejected'
    | 'unread-partition'
    | 'unchanged-table'
  readonly sink: string
  readonly text: string
  readonly declaration?: Declaration
}

const MAX_MESSAGE = 300

export const errorText = ({ code, message }: SinkError): string => shortened(`${code} ${message}`.trim(), MAX_MESSAGE)

export function findProblem(definition: ResolvedService, baseline: RunObservation, sinks: Sinks) {
  if (!baseline.gotInput) return undefined
  const steps = locateSteps(baseline, sinks)
  return (
    failingWrite(baseline, sinks) ??
    deadLettered(steps, baseline) ??
    refusedRequest(definition, steps) ??
    doubtfulResult(definition, baseline, sinks) ??
    (baseline.isStuck ? undefined : missingDeadLetter(steps)) ??
    rejected(definition, baseline, sinks) ??
    unreadPartition(baseline) ??
    unchangedTable(baseline, sinks) ??
    unlistedResult(definition, baseline, steps, sinks)
  )
}

/**
 * Finds a write that fails for every step of a feed or route, or for every step that tries it, and of which no retry
 * succeeds.
 */
function failingWrite({ steps, intervals, writes, errors }: RunObservation, sinks: Sinks): BaselineProblem | undefined {
  const checked = steps.filter(({ checks }) => checks !== 'none')
  const refused = errors.filter(({ sink, isConflict }) => sink !== undefined && !isConflict)
  for (const [sink, own] of groupBy(refused, error => sinks.endpointOf(error.sink!))) {
    if (sinks.of(sink).role !== 'result') continue
    const successes = writes.filter(write => isSameResource(sinks.endpointOf(write.sink), sink))
    const failures = byStep(intervals, own)
    const retries = byStep(intervals, successes)
    const hasFailed = ({ id }: { readonly id: number }): boolean => {
      const last = own.findLast(({ ids }) => ids.has(id)) ?? failures.get(id)?.at(-1)
      const later = [...(retries.get(id) ?? []), ...successes.filter(({ ids }) => ids.has(id))]
      return last !== undefined && later.every(({ time }) => time < last.time)
    }
    const isNeverWritten = successes.length === 0 && checked.some(hasFailed)
    const isAlways = [...groupBy(checked, ({ source }) => source).values()].some(group => group.every(hasFailed))
    if (!isNeverWritten && !isAlways) continue
    const { name } = parseSink(sink)
    const failure = `fails for every record that tries it, and no retry succeeds: ${errorText(own.at(-1)!)}`
    const line = sinks.line(sink, { role: 'bookkeeping' })
    // A stored procedure does not say which tables it writes, so no entry of `sinks` can name it.
    const text =
      name === ''
        ? `a routine of the database ${failure}`
        : `a write to ${sink} ${failure}. If that is intended, add to \`sinks\`: ${line}`
    return { code: 'failing-write', sink, text }
  }
  return undefined
}

/** A `PUT /users/7` that gets 404 may be retried as a `POST /users`, or the other way round. */
function isSameResource(one: string, other: string): boolean {
  if (parseSink(one).kind !== 'call') return one === other
  const [shorter, longer] = [one, other].map(sink => `${sink.slice(sink.indexOf(' '))}/`).sort()
  return longer!.startsWith(shorter!)
}

/**
 * Finds a service that logs an error for every record, replies, and never writes to its database. An error reply has
 * the id of its record, so it looks like a result. Both signs are needed: a working service may only read its database,
 * or log such errors, but hardly both.
 */
function rejected(definition: ResolvedService, run: RunObservation, sinks: Sinks): BaselineProblem | undefined {
  const { steps, intervals, writes, rowHistory, loggedErrors } = run
  const hasDatabase = (definition.postgres ?? definition.sqlite ?? storesOf(definition)[0]) !== undefined
  const during = writes.filter(({ time }) => time >= (intervals[0]?.from ?? Infinity))
  const isWritten = during.some(({ sink }) => isStored(sink)) || (rowHistory?.changes.size ?? 0) > 0
  const [reply] = during
  if (!hasDatabase || isWritten || reply === undefined) return undefined
  const logged = byStep(intervals, loggedErrors)
  const errors = steps.filter(({ checks }) => checks === 'all').map(({ id }) => logged.get(id)?.[0])
  if (errors.length === 0 || errors.includes(undefined)) return undefined
  const seen = 'the service logs an error for every record and never writes to its database'
  const ofConnection = refusedWithRemedy(run.refusedAddresses)
  const text =
    ofConnection === undefined
      ? `${seen}, so it seems to reject them: ${errors.at(-1)!.text.replace(/\.$/, '')}. ` +
        'Give it input that it accepts, and a `seed` for the rows it reads'
      : `${seen}; ${ofConnection}`
  return { code: 'rejected', sink: sinks.endpointOf(reply.sink), text }
}

/**
 * Finds a partition that the service writes to but does not read. The partitioner then decides which records get their
 * results, so no result would be required or compared.
 */
function unreadPartition({ unreadPartitions = [] }: RunObservation): BaselineProblem | undefined {
  const [first] = unreadPartitions
  if (first === undefined) return undefined
  const topic = first.slice(0, first.lastIndexOf('-'))
  const text =
    `the service writes to ${unreadPartitions.join(', ')}, but reads only other partitions of ${topic}. ` +
    `If that topic has one partition in production, add to \`writes\`: { name: '${topic}', partitions: 1 }`
  return { code: 'unread-partition', sink: sinkName('topic', topic), text }
}

/**
 * Finds a table whose updates never change a row. The service then only runs its code for a missing row, such as a
 * refusal, so its real work would not be tested.
 */
function unchangedTable(run: RunObservation, sinks: Sinks): BaselineProblem | undefined {
  const { steps, intervals } = run
  const start = intervals[0]?.from ?? 0
  const writes = withCorrectedChanges(run, start)
  const checked = steps.filter(({ checks }) => checks === 'all')
  const groups = [...groupBy(checked, ({ source, kind }) => `${source} ${kind}`).values()]
  for (const [sink, own] of groupBy(writes, write => write.sink)) {
    if (own.some(({ hasChanged, time }) => hasChanged && time >= start) || sinks.of(sink).role !== 'result') continue
    const misses = own.filter(({ overwrites, hasChanged }) => overwrites === true && !hasChanged)
    // An update by a shared key has no id, so its time decides, unless a timer sends it without any input too.
    const during = byStep(misses.some(({ time }) => time < start) ? [] : intervals, misses)
    const ids = new Set(misses.flatMap(miss => [...miss.ids]))
    const group = groups.find(all => all.every(({ id }) => ids.has(id) || (during.get(id)?.length ?? 0) > 0))
    if (group === undefined) continue
    const accept = sinks.line(sink, { role: 'bookkeeping' })
    const text =
      `the service updates ${sink} for each input of ${group[0]!.source}, but never changes a row. ` +
      'Add a `seed` with rows that its update changes. If that is intended, add to `sinks`: ' +
      accept
    return { code: 'unchanged-table', sink, text, declaration: { accept } }
  }
  return undefined
}

/** Where the database has not counted the rows of a write, the history of the rows corrects `hasChanged` if it can. */
function withCorrectedChanges({ writes, rowHistory }: RunObservation, start: number): readonly SinkWrite[] {
  if (rowHistory === undefined) return writes
  const named = new Set(writes.flatMap(({ sink, time }) => (time >= start ? sink : [])))
  // A write to a view or a partition changes rows under another name.
  const hasUnnamedChanges = [...rowHistory.changes.keys()].some(sink => !named.has(sink))
  return writes.map(write => {
    if (write.isUncounted !== true) return write
    const changes = rowHistory.changes.get(write.sink)
    if (changes === undefined) return hasUnnamedChanges ? write : { ...write, hasChanged: false }
    // New rows prove nothing, because they may be seeded ones.
    return changes.updates.size > 0 ? { ...write, hasChanged: true } : write
  })
}
