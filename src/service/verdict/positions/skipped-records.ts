/** Finds the records that a consumer has skipped by beginning at the end of a partition, and says why it did. */
import type { AccountEvidence } from '../../../../checkers/evidence/of-services.ts'
import type { Operation } from '../../../history/operation.ts'
import { endOf, type Reading } from '../../traffic/consumer-account.ts'
import {
  type ConsumerRun,
  hasSingleGroup,
  readingsBefore,
  recordsIn,
  topicOf,
  type UnexplainedRecords,
} from './consumer-run.ts'
import { hasNewGroup } from './reread-records.ts'

const subscriptionOf = ({ reader, partition }: Reading): string | null =>
  reader.lines.get(`subscribe ${topicOf(partition)}`) ?? null

/** A consumer that only follows the end of a log has a reason to skip what was there before its group joined. */
export function skippedRecords(run: ConsumerRun, reading: Reading): UnexplainedRecords | undefined {
  const { reader, partition, group, from, committed = -1, beganAt: time } = reading
  const endAtJoin = run.account.endAtJoin(reading) ?? Infinity
  if (from <= Math.max(endAtJoin, committed) || !hasSingleGroup(reading)) return undefined
  const reached = readingsBefore(run, reading).flatMap(one => (one.group === group ? endOf(one) : []))
  const records = recordsIn(run, partition, Math.max(endAtJoin, committed, ...reached), from)
  // Where instances share a topic of replies, each may skip those for the others.
  if (records.length === 0 || !(run.feeds.includes(topicOf(partition)) || hasWaitedInVain(run, reading)))
    return undefined
  const text =
    `A consumer began ${partition} at offset ${from}, although offset ${records[0]!.offset} was written after it had ` +
    'joined its group'
  return { cause: 'begins-at-end', text, source: subscriptionOf(reading), host: reader.host, time, partition, records }
}

/** Whether an operation of the process, or a request, was in progress when the reading began, and did not succeed. */
function hasWaitedInVain({ history }: ConsumerRun, { reader, beganAt }: Reading): boolean {
  const open = new Set<Operation['process']>()
  for (const { type, process, f, node, time } of history) {
    if (type === 'invoke' && time <= beganAt && (node === reader.host || f === 'request')) open.add(process)
    else if (type === 'invoke' || !open.has(process)) continue
    else if (type === 'ok' || time < beganAt) open.delete(process)
    else return true
  }
  return open.size > 0
}

/** Says why the group of this reading had no offset that it could use. `summary` fits into the title of a finding. */
export function whyStartedAtEnd(run: ConsumerRun, reading: Reading): AccountEvidence & { readonly summary: string } {
  const { reader, partition, group, from, reset, beganAt: time } = reading
  const began = `so the service began at the end, offset ${from}`
  const at = { cause: 'begins-at-end', host: reader.host, time, source: subscriptionOf(reading) } as const
  if (reset?.lost !== undefined) {
    const what = reset.lost.isOutOfRange ? 'was out of range' : 'had expired or was deleted'
    const text = `The offset ${reset.lost.offset} that the group had committed in ${partition} ${what}, ${began}`
    return { ...at, text, summary: `the group's offset ${what}, and it` }
  }
  const summary = 'the group had no committed offset and'
  if (!hasNewGroup(run, reading)) {
    const consequence = 'Until its first commit there, each restart of the consumer skips what waits or has failed'
    return { ...at, text: `The group had committed nothing in ${partition}, ${began}. ${consequence}`, summary }
  }
  return {
    ...at,
    summary,
    text: `Each process has a new group id, such as ${group}. It has no offset in ${partition}, ${began}`,
    source: reader.lines.get(`create ${group}`) ?? null,
    fix:
      'Give all processes of the service the same `groupId`, which stays the same across restarts. Begin at the ' +
      'earliest offset if the group has none.',
  }
}
