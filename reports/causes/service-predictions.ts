/**
 * Tests what the cause of a service's failure predicts beyond the events that its detector has found. The causes that
 * are listed here infer a mistake from events that another mistake can produce too.
 */
import { type Cause, type CauseCode, losesWork } from '../../checkers/catalogue/mistakes.ts'
import { hasSucceeded } from '../story/service/attempts.ts'
import { touchesSink } from '../story/service/row-match.ts'
import { isDelete, isInsert } from '../story/service/service-queries.ts'
import { observedEvents, isSameProcess } from '../story/observed-events.ts'
import { mayHaveWritten, type ServiceAttempt, attemptLog, soleInputOf } from '../story/service/attempt-log.ts'
import { isRelayed } from './losses/relays.ts'
import type { DetectorContext } from './detector.ts'

/** Returns false if the trace or a control run shows otherwise. */
type Prediction = (evidence: Cause['evidence'], context: DetectorContext) => boolean

const attemptsFor = (id: unknown, context: DetectorContext): ServiceAttempt[] =>
  attemptLog(context).attempts.filter(({ ids }) => ids.includes(String(id)))

/** A lost write was meant to be made. The service did not skip it because of data that another record had written. */
const wasIntended: Prediction = ({ id }, { difference }) => {
  const other = difference?.reason?.racingWrite
  const whose = other && soleInputOf((other.own ?? other.reference)!)
  if (whose === undefined || difference!.kind !== 'missing' || difference!.reason!.attempt.isInterrupted) return true
  return String(id) !== difference!.input.id || whose.id === difference!.input.id
}

/** After its last error, the service did not pass the record on to a topic that only gets records after errors. */
const wasDropped: Prediction = ({ id }, context) => {
  const own = attemptsFor(id, context)
  const failed = own.findLast(one => !hasSucceeded(one))
  const usual = context.difference?.comparison.reference.attempts
  if (failed === undefined || usual === undefined) return true
  const isHandover = (one: ServiceAttempt): boolean =>
    one.kind === 'send' && one.effect === 'done' && usual.every(({ sink }) => sink !== one.sink)
  return !own.some(one => one.index > failed.index && isHandover(one))
}

/** To store the record's id would help. It does not if the service stores it already, and has deleted it too soon. */
const storesNoId: Prediction = ({ id }, context) => {
  const changes = attemptLog(context).attempts.filter(
    ({ query, effect, isWrite }) => query && isWrite && effect === 'done',
  )
  const markers = changes.filter(({ query, ids }) => isInsert(query!.data) && ids.includes(String(id)))
  return !changes.some(({ query, sink, index }) => {
    const own = isDelete(query!.data) ? markers.filter(marker => marker.sink === sink) : []
    return own.some(marker => marker.index < index) && own.some(marker => marker.index > index)
  })
}

/** The copies come from different deliveries, and not from retries within one. */
const followsEachDelivery: Prediction = ({ id, place: sink }, context) => {
  const copies = attemptsFor(id, context).filter(one => mayHaveWritten(one) && touchesSink(one, String(sink)))
  return copies.length < 2 || new Set(copies.flatMap(({ deliveries }) => deliveries)).size !== 1
}

/** The earlier record was still in its handler. It was not put aside for a retry, nor left to a relay. */
const wereBothInProgress: Prediction = ({ id, laterId }, context) => {
  const own = attemptsFor(id, context)
  const [later] = attemptsFor(laterId, context)
  const hasFailedBefore = (one: ServiceAttempt): boolean =>
    one.error !== undefined &&
    later !== undefined &&
    isSameProcess(one, later) &&
    one.end!.event.time < later.event.time
  const isHandedOver = attemptLog(context)
    .deliveries.filter(({ input, start }) => input.id === String(id) && later && isSameProcess(start, later))
    .some((one, _, [first]) => one.topicAndProgram !== first!.topicAndProgram)
  return !own.some(hasFailedBefore) && !isHandedOver && !isRelayed(String(id), context)
}

/** The state of a process causes the stall. If a row, a host or the code did so, new processes would stall too. */
export function endsWithRestart({ reads, attempts, timeline, trace, control }: DetectorContext): boolean {
  const joins = observedEvents('service-joins', 'call', timeline, trace)
  const hosts = [...new Set([...reads, ...attempts, ...joins].map(({ event }) => event.host))]
  return control?.({ kind: 'restart', hosts })?.hasStalled !== true
}

const PREDICTIONS: Readonly<Partial<Record<CauseCode, Prediction>>> = {
  'swallowed-error': wasDropped,
  'applied-twice': storesNoId,
  'repeated-input': followsEachDelivery,
  'key-in-parallel': wereBothInProgress,

  'connection-not-restored': (_, context) => endsWithRestart(context),
}

export const isConfirmed = (cause: Cause, context: DetectorContext): boolean =>
  (!losesWork(cause) || wasIntended(cause.evidence, context)) &&
  (PREDICTIONS[cause.code]?.(cause.evidence, context) ?? true)
