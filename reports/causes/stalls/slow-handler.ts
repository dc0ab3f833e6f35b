/** Finds a process that was so busy with its records that it sent no heartbeat, and was removed from its group. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { msToUs } from '../../../src/base/time.ts'
import { duration } from '../../../src/base/text/words.ts'
import { valueAt } from '../../trace/timeline/track.ts'
import { reportsDuplicate } from '../../story/finding-fields.ts'
import { type TracedEvent, observedEvents, isSameProcess, requestTimes } from '../../story/observed-events.ts'
import { type Detector, type FoundCause, recordBefore, type DetectorContext } from '../detector.ts'
import { stuckPartitions } from './stuck-partitions.ts'
import { claim } from '../proofs.ts'
import { failuresIn } from '../thrown-errors.ts'

/** Requests that renew a session. */
const RENEWING = /^(?:Heartbeat|OffsetCommit|JoinGroup|SyncGroup|LeaveGroup)$/
/** Faults that make a handler slow, and leave its process free to send heartbeats. */
const SLOWING = /^http-error$/

export const slowHandler: Detector = context => {
  const { finding, activity, timeline, trace } = context
  const isStall = finding.anomaly === 'no-progress'
  if (!isStall && !(activity !== undefined && activity.reads.length > 1 && reportsDuplicate(finding))) return []
  const refusals = observedEvents('service-refused', 'retry', timeline, trace).filter(
    ({ data }) => data.error === 'UNKNOWN_MEMBER_ID',
  )
  const found = refusals.flatMap(refusal => silenceBefore(refusal, activity?.reads ?? context.reads, context) ?? [])
  if (!isStall || found.length === 0) return found.slice(0, 1)
  // One expired session does not explain a stall. Either sessions expire repeatedly, or the consumer has stopped.
  const stalls = stuckPartitions(context)
  // kafkajs sends no heartbeats while it waits to retry a handler that has thrown for another reason.
  if (failuresIn(context).some(({ how, index }) => how === 'throws' && index < refusals[0]!.index)) return []
  return found.length > 1 || stalls.some(({ cause }) => cause.code === 'consumer-stopped') ? found.slice(-1) : []
}

function silenceBefore(
  refusal: TracedEvent<'service-refused'>,
  reads: readonly TracedEvent<'client-polled'>[],
  { timeline, trace, nameOf, attempts }: DetectorContext,
): FoundCause | undefined {
  const { host, time } = refusal.event
  const join = observedEvents('service-joins', 'call', timeline, trace).findLast(
    one => one.index < refusal.index && isSameProcess(one, refusal),
  )
  if (join === undefined) return undefined
  const { groupId, sessionTimeoutMs } = join.data
  const [from, to] = requestTimes(host, RENEWING, timeline)
    .filter(at => at < time)
    .slice(-2)
  if (from === undefined || to === undefined || to - from < msToUs(sessionTimeoutMs)) return undefined
  const read = reads.findLast(one => one.event.time < to && one.index > join.index && isSameProcess(one, refusal))
  if (read === undefined || to - read.event.time < msToUs(sessionTimeoutMs) / 2) return undefined
  const isCommitted = ({ topic, partition, lastOffset }: (typeof read.data.partitions)[number]): boolean =>
    (valueAt(timeline.groups[groupId]?.committed[partitionName(topic, partition)] ?? [], to)?.offset ?? 0) >
    recordBefore(partitionName(topic, partition), lastOffset + 1, timeline)
  if (read.data.partitions.every(isCommitted)) return undefined
  // A fault may have paused the process, or held up what it waited for. Its effects may outlast it.
  const since = Math.min(from, read.event.time)
  const isHit = timeline.faults.some(
    fault =>
      !SLOWING.test(fault.kind) &&
      fault.from <= to &&
      (fault.kind === 'half-open' || (fault.to ?? fault.from) >= since) &&
      (fault.hosts.includes(host) || !fault.hosts.every(other => reads.some(one => one.event.host === other))),
  )
  // A longer session would only hide that a call has no timeout.
  const isWaiting = attempts.some(
    one =>
      !one.end && one.kind === 'call' && isSameProcess(one, refusal) && one.event.time >= since && one.event.time < to,
  )
  if (isHit || isWaiting) return undefined
  const who = nameOf(host)
  const silence = duration(to - from)
  const text =
    `${who} sent no heartbeat for ${silence} while it worked on its records. Its session ends after ` +
    `${duration(msToUs(sessionTimeoutMs))}, so group ${groupId} removed it, and refuses its commits.`
  const evidence = { group: groupId, sessionTimeoutMs, silentMs: Math.round((to - from) / 1_000) }
  return claim(causeOf('handler-slower-than-session', text, evidence, read.event), refusal, read)
}
