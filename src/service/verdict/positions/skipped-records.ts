/**
 * Finds the records that a consumer has skipped by starting at the end of a partition (`auto.offset.reset=latest`), and
 * says why its group had no offset. A `Reading` is what one process reads of one partition until its position jumps.
 * Only topics that the default check does not cover are searched, because it reports the other records as lost.
 */
import { MISTAKES } from '../../../../checkers/catalogue/mistakes.ts'
import type { AccountEvidence } from '../../../../checkers/evidence/of-services.ts'
import type { Operation } from '../../../history/operation.ts'
import { type ConsumerRun, hasSingleGroup, readingsBefore, recordsIn, type UnexplainedRecords } from './consumer-run.ts'
import { hasNewGroup } from './reread-records.ts'
import { endAtJoinOf, endOf, type Reading } from '../../record/account.ts'
import { topicOf } from '../../record/offsets.ts'

/** Returns the source location, such as `billing.ts:48`, at which the process subscribed to the topic. */
const subscribeLocationOf = ({ reader, partition }: Reading): string | null =>
  reader.sourceLocations.get(`subscribe ${topicOf(partition)}`) ?? null

/**
 * Returns the skipped records that were written after the group had joined. A consumer that only follows the end of a
 * log may skip the older ones.
 */
export function skippedRecords(run: ConsumerRun, reading: Reading): UnexplainedRecords | undefined {
  const { reader, partition, group, from, committed = -1, beganAt: time } = reading
  const endAtJoin = endAtJoinOf(run.account, reading) ?? Infinity
  if (from <= Math.max(endAtJoin, committed) || !hasSingleGroup(reading)) return undefined
  const earlierEnds = readingsBefore(run, reading).flatMap(earlier => (earlier.group === group ? endOf(earlier) : []))
  const records = recordsIn(run, partition, Math.max(endAtJoin, committed, ...earlierEnds), from)
  // The trial's own input must never be skipped. Another topic may hold replies, of which each instance needs only its
  // own. A skip there counts only if an operation that may have waited for a reply has failed.
  if (records.length === 0 || !(run.feeds.includes(topicOf(partition)) || hasFailedOperation(run, reading)))
    return undefined
  const text =
    `A consumer began ${partition} at offset ${from}, although offset ${records[0]!.offset} was written after it had ` +
    'joined its group'
  return {
    cause: 'begins-at-end',
    text,
    source: subscribeLocationOf(reading),
    host: reader.host,
    time,
    partition,
    records,
  }
}

/** Whether an operation on the reader's host, or a request, was in progress when the reading began, and failed. */
function hasFailedOperation({ history }: ConsumerRun, { reader, beganAt }: Reading): boolean {
  // As in Jepsen, a `process` of the history is a client with one operation at a time, and `f` names the operation.
  const busyClients = new Set<Operation['process']>()
  for (const { type, process: client, f, node, time } of history) {
    if (type === 'invoke' && time <= beganAt && (node === reader.host || f === 'request')) busyClients.add(client)
    else if (type === 'invoke' || !busyClients.has(client)) continue
    else if (type === 'ok' || time < beganAt) busyClients.delete(client)
    else return true
  }
  return busyClients.size > 0
}

/** Says why the group of this reading had no offset that it could use. `summary` says it briefly, for a title. */
export function whyStartedAtEnd(run: ConsumerRun, reading: Reading): AccountEvidence & { readonly summary: string } {
  const { reader, partition, group, from, reset, beganAt: time } = reading
  const began = `so the service began at the end, offset ${from}`
  const common = { cause: 'begins-at-end', host: reader.host, time, source: subscribeLocationOf(reading) } as const
  if (reset?.lost !== undefined) {
    const what = reset.lost.isOutOfRange ? 'was out of range' : 'had expired or was deleted'
    const text = `The offset ${reset.lost.offset} that the group had committed in ${partition} ${what}, ${began}`
    return { ...common, text, summary: `the group's offset ${what}, and it started after it` }
  }
  const summary = 'the group had no committed offset and started after it'
  if (!hasNewGroup(run, reading)) {
    const consequence = 'Until its first commit there, each restart of the consumer skips what waits or has failed'
    return { ...common, text: `The group had committed nothing in ${partition}, ${began}. ${consequence}`, summary }
  }
  return {
    ...common,
    summary,
    text: `Each process has a new group id, such as ${group}. It has no offset in ${partition}, ${began}`,
    source: reader.sourceLocations.get(`create ${group}`) ?? null,
    fix: `${MISTAKES['new-group-id'].fix} ${MISTAKES['begins-at-end'].fix}`,
  }
}
