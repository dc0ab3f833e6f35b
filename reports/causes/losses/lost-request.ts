/** Explains why an HTTP request lacks a side effect, from the outcome of its writes and the time of its response. */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { isSameSink } from '../../../src/base/names/sink-name.ts'
import { isAboutId, isForwardedRecord } from '../../story/finding-fields.ts'
import { type TracedEvent, observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { type Attempt, hasSucceeded, attemptText, withTransactionEnd } from '../../story/service/attempts.ts'
import { attemptLog, carriesId, type ServiceAttempt, tookEffect } from '../../story/service/attempt-log.ts'
import { goesOnWithoutCrash, writesWithoutCrash } from './needed-crash.ts'
import { droppedAtSigterm, endOfProcess } from '../process-ends.ts'
import { claim } from '../proofs.ts'
import { isRelayed } from './relays.ts'
import { type Detector, faultsDuring, type FoundCause, type DetectorContext } from '../detector.ts'

interface LostRequest {
  readonly request: TracedEvent<'service-requested'>
  /** The 2xx response, if the request got one. */
  readonly response: TracedEvent<'service-responded'> | undefined
  /** `wanted` has the request's writes to the sinks that lack it, and `done` those to others that took effect. */
  readonly wanted: readonly Attempt[]
  readonly done: readonly Attempt[]
  /** Whether any other request got its 2xx before its write had succeeded. It is undefined if none can be compared. */
  readonly isEarly: boolean | undefined
}

export const lostRequest: Detector = context => {
  const { finding, timeline, trace } = context
  const { attempts } = attemptLog(context)
  const { missed, copies } = serviceEvidence(finding)
  if (isForwardedRecord(finding)) return []
  const request = observedEvents('service-requested', 'call', timeline, trace).find(({ data }) =>
    isAboutId(finding, data.id),
  )
  if (request === undefined || copies !== undefined || (finding.anomaly !== 'never-handled' && !missed)) return []
  const accepted = observedEvents('service-responded', 'call', timeline, trace).filter(
    ({ data }) => data.phase === 'accepted',
  )
  const isWanted = ({ sink }: Attempt): boolean => missed?.some(one => isSameSink(one, sink)) ?? true
  const writesFor = (id: number): ServiceAttempt[] => attempts.filter(one => one.isWrite && carriesId(one, String(id)))
  const queries = attempts.flatMap(({ query }) => query ?? [])
  const own = writesFor(request.data.id)
  const samples = accepted.flatMap(({ data, index }) => {
    const write = data.id === request.data.id ? undefined : writesFor(data.id).find(isWanted)
    return write !== undefined && hasSucceeded(write) ? [write.end!.index > index] : []
  })
  const lost: LostRequest = {
    request,
    response: accepted.find(({ data }) => data.id === request.data.id),
    wanted: own.filter(isWanted).map(one => withTransactionEnd(one, queries)),
    done: own.filter(one => !isWanted(one) && tookEffect(one)),
    isEarly: samples.length === 0 ? undefined : samples.includes(true),
  }
  // The write succeeded, so it was lost later, by Kafka or in a rollback.
  if (lost.wanted.some(hasSucceeded) || own.filter(isWanted).some(tookEffect)) return []
  const hasBegun = lost.done.length > 0 || own.some(one => !isWanted(one) && hasSucceeded(one))
  return hasBegun ? halfWritten(lost, missed, context) : acceptedTooEarly(lost, context)
}

/** A process that ends this soon after its first write may have been about to make the second. */
const SOON_US = 1_000_000

function halfWritten(lost: LostRequest, missed: readonly string[] | undefined, context: DetectorContext): FoundCause[] {
  const { request, wanted, done } = lost
  const { id } = request.data
  const [first] = done
  if (first === undefined || missed === undefined || isRelayed(String(id), context)) return []
  const failed = wanted.findLast(one => one.error !== undefined)
  const end = endOfProcess(request, context)
  const isInProgress = !observedEvents('service-responded', 'call', context.timeline, context.trace).some(
    ({ data }) => data.id === id,
  )
  const isCut = end !== undefined && (wanted.length > 0 || isInProgress || end.event.time - first.event.time < SOON_US)
  if (failed === undefined && !isCut) return []
  const text =
    `${context.nameOf(request.event.host)} wrote request ${id} to ${first.sink}, and ` +
    `${failed ? `got ${failed.error} from` : `${end!.text} before it had reached`} ${missed.join(' and ')}. ` +
    'Nothing makes the two writes one.'
  const cause = causeOf('dual-write', text, { id, written: first.sink, missed: [...missed] }, first.event)
  return [claim(cause, failed ?? end, first)]
}

function acceptedTooEarly({ request, response, wanted, isEarly }: LostRequest, context: DetectorContext): FoundCause[] {
  if (response === undefined) return []
  const { id, status, source } = response.data
  const evidence = { id, status }
  const who = context.nameOf(request.event.host)
  const responded = `${who} responded to request ${id} with ${status}`
  // The work may have failed at a lookup, before its first write.
  const isCutOff = (one: Attempt): boolean =>
    isEarly === true && one.ids.includes(String(id)) && one.index > response.index && !hasSucceeded(one)
  const last = (wanted.length > 0 ? wanted : context.attempts.filter(isCutOff)).findLast(one =>
    isSameProcess(one, request),
  )

  const end = endOfProcess(request, context)
  const input = { id: String(id), isReportedSink: (sink: string) => sink === (last?.sink ?? sink) }
  const accepted = { activity: input, read: request, commit: response, end }
  if (last?.error !== undefined && last.end!.index < response.index) {
    if (end !== undefined && writesWithoutCrash(accepted, context)?.length) {
      const text =
        `${responded} before its ${attemptText(last)} had succeeded. Then it ${end.text}. In a control run without ` +
        'that fault, a retry succeeded.'
      return [claim(causeOf('response-before-write', text, evidence, source), response, last, end)]
    }
    const text = `${responded}, although its ${attemptText(last)} had got ${last.error}.`
    const cause = causeOf('swallowed-error', text, { ...evidence, error: last.error }, last.event)
    return [claim(cause, response, last)]
  }
  const isPending =
    last === undefined
      ? end !== undefined && (isEarly ?? goesOnWithoutCrash(accepted, context) ?? true)
      : last.index > response.index ||
        last.end !== undefined ||
        isEarly === true ||
        // If there was a fault in between, the write may have failed with its connection before the response was sent.
        faultsDuring(last.event.time, response.event.time - 1, context.timeline).length === 0
  if (!isPending) return []
  const ended = last?.error === undefined ? end : undefined
  const dropped = ended && droppedAtSigterm(end!, responded, evidence, context)
  if (dropped) return [claim(dropped, ended, response, last)]
  const ending = last?.error === undefined ? (end ? ` Then it ${end.text}.` : '') : ` It then got ${last.error}.`
  const writeText = last === undefined ? 'it had written anything' : `its ${attemptText(last)} had succeeded`
  const cause = causeOf('response-before-write', `${responded} before ${writeText}.${ending}`, evidence, source)
  return [claim(cause, response, last, ended)]
}
