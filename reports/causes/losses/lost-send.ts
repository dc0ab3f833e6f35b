/**
 * Detects a record that was sent with acks=0 and never reached a log. Such a send gets no response, so it also looks
 * like a send that the service did not await.
 */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { isSameSink, sinkName } from '../../../src/base/names/sink-name.ts'
import { type BatchSend, sendsWithoutAcks } from '../../trace/timeline/batch-sends.ts'
import type { FaultSpan } from '../../trace/timeline/timeline.ts'
import type { Attempt } from '../../story/service/attempts.ts'
import { isAboutId, isForwardedRecord } from '../../story/finding-fields.ts'
import { copiesOf } from '../../story/cluster/stored-copies.ts'
import { type EventOfProcess, observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { endOfProcess } from '../process-ends.ts'
import { withProducerAdvice } from '../producer-advice.ts'
import { claim, hasLines, beginningOfFault } from '../proofs.ts'
import { type Detector, faultsDuring, type DetectorContext } from '../detector.ts'

/** The last delivery of the record, or the arrival of the HTTP request. */
interface Input {
  readonly id: string
  readonly start: EventOfProcess
}

/** A fault is assumed to have hit the send of a real process only if it occurs within this time after the input. */
const SOON_US = 5_000_000

export const lostSend: Detector = context => {
  const { finding, timeline, trace, attempts } = context
  const input = finding.anomaly === 'never-handled' ? inputOf(context) : undefined
  if (input === undefined) return []
  const { id, start } = input
  const { missed } = serviceEvidence(finding)
  const stored = copiesOf(id, { partition: '', offset: -1 }, timeline).map(({ partition }) =>
    sinkName('topic', partition.slice(0, partition.lastIndexOf('-'))),
  )
  const isLacking = ({ isWrite, ids, sink }: Attempt): boolean =>
    isWrite && ids.length > 0 && !stored.includes(sink) && (missed?.some(one => isSameSink(one, sink)) ?? true)
  const usual = attempts.filter(one => one.event.host === start.event.host && isLacking(one))
  const withoutAcks = sendsWithoutAcks(start.event.host, timeline, trace)
  const requestOf = ({ kind, event }: Attempt): BatchSend | undefined =>
    kind === 'send' ? withoutAcks.find(({ sentAt }) => sentAt === event.time) : undefined
  const own = usual.findLast(one => one.ids.includes(id) && isSameProcess(one, start))
  const fault = droppingFault(start, context)
  const send = own ?? (usual.every(requestOf) && fault ? usual[0] : undefined)
  const request = send && requestOf(send)
  if (send === undefined || request === undefined) return []
  const text =
    `${context.nameOf(start.event.host)} sends to ${send.sink} with acks=0, so a send succeeds as soon as it is ` +
    `written to the connection. The record for ${id} was never appended, and no response could tell it that.`
  const setting = { name: 'acks', value: '0', standard: 'all' }
  const cause = causeOf('acknowledged-unreplicated', text, { acks: 0, setting }, send.event)

  return [claim(withProducerAdvice(cause, 'acks', request, context), own ?? beginningOfFault(fault!, context))]
}

function inputOf({ finding, activity, timeline, trace }: DetectorContext): Input | undefined {
  const requests = isForwardedRecord(finding) ? [] : observedEvents('service-requested', 'call', timeline, trace)
  const request = requests.find(({ data }) => isAboutId(finding, data.id))
  if (request !== undefined) return { id: String(request.data.id), start: request }
  const read = activity?.reads.at(-1)
  return read && { id: activity!.id, start: read }
}

/**
 * Finds the fault that dropped a real process's send. The dropped request never reaches the simulated cluster, so the
 * fault is its only trace. A process that ended at that time may not have reached the send at all.
 */
function droppingFault(start: EventOfProcess, context: DetectorContext): FaultSpan | undefined {
  const { time, host } = start.event
  const until = time + SOON_US
  const faults = faultsDuring(time, until, context.timeline)
  const reset = faults.find(({ kind, involved = [] }) => kind === 'break' && involved.includes(host))
  const hasEnded = (endOfProcess(start, context)?.event.time ?? Infinity) <= until
  // A run that records source lines also records every send, so nothing needs to be inferred from faults.
  return hasLines(context) ? undefined : (reset ?? (hasEnded ? undefined : faults[0]))
}
