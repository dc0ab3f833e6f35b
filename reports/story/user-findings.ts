/** Decides what a finding of a user's own check concerns, beyond the records and operations that it names. */
import type { EffectChain } from '../chain/chain.ts'
import { effectsOf, isRequest } from '../chain/effects.ts'
import { operationOf } from '../chain/suite-question.ts'
import { isStoredFor, type Trail } from '../chain/trails.ts'
import { valuesIn, valuesOf } from '../chain/values.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { UserRun } from './action.ts'
import { containsRecord, type PartitionOffset } from './find-subject.ts'
import { clientActivity, type EventOfProcess, isSameProcess } from './observed-events.ts'
import { commitAfter } from './service/service-commits.ts'

/** The text of a record is `key: value`, and a value in JSON may have such a colon too. */
const KEY = /^([^\s{["]+): /

/**
 * Returns the requests without an id that have the key of the record, while the process of `read` handles it. That
 * lasts until the process has both committed the record and read on, because it may commit early or fetch ahead.
 */
export function requestsWithKey(read: EventOfProcess, record: PartitionOffset, run: UserRun): number[] {
  const { timeline, trace } = run
  const key = KEY.exec(timeline.partitions[record.partition]?.records[record.offset] ?? '')?.[1]
  if (key === undefined || run.finding.isBuiltIn === true) return []
  const next = clientActivity(timeline, trace).polls.find(
    poll => poll.index > read.index && isSameProcess(poll, read) && !containsRecord(poll, record),
  )
  const until = Math.max(next?.index ?? Infinity, commitAfter(read, record, timeline, trace)?.index ?? 0)
  return effectsOf(run)
    .filter(isRequest)
    .filter(one => read.index < one.index && one.index < until && isSameProcess(one, read))
    .filter(({ attempt, given }) => attempt?.ids.length === 0 && hasName(given, key))
    .map(({ index }) => index)
}

/**
 * Returns the operations that a story follows only because they came before those that the user has named. Nothing
 * connects them with the finding: its title and results have no value of theirs, and no reader reads what they wrote.
 */
export function unrelatedOperations({ shown, named, readers }: EffectChain, { finding, causes }: UserRun): Trail[] {
  if (named.length === 0 || finding.historyChecker?.isBuiltIn === true || causes?.[0]?.trails !== undefined) return []
  const given = new Set(named.flatMap(({ origin }) => origin.values))
  const results = named.flatMap(trail => valuesOf(operationOf(trail).completed?.value))
  const reported = new Set([...valuesIn(finding.title), ...results].filter(value => !given.has(value)))
  return shown.filter(
    trail =>
      !named.includes(trail) &&
      !trail.origin.values.some(value => reported.has(value)) &&
      !isStoredFor(readers, trail.links),
  )
}

/** Whether a commit can matter to operations. It cannot in a run without faults in which no consumer resumes from one. */
export function mayResume(run: UserRun): boolean {
  const { events } = run.timeline
  const committed = new Set<string>()
  return events.some(({ kind, code, fields }) => {
    if (code === 'service-commits') committed.add(fields.groupId)
    const isResumed = code === 'client-rebalance' && fields.change === 'assigned' && committed.has(fields.groupId)
    return kind === 'fault' || isResumed
  })
}
