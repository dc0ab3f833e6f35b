/**
 * Detects a client library that reported a send as successful although it had dropped the missing record. Without this
 * detector, the failed request would look like an error that the service swallowed.
 */
import { serviceEvidence, stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { isSameSink, sinkName } from '../../../src/base/names/sink-name.ts'
import { isAboutId, reportsMissingResult, isUserAnomaly, isInSink } from '../../story/finding-fields.ts'
import { isWriteMissing } from '../../story/service/service-run.ts'
import { copiesOf } from '../../story/cluster/stored-copies.ts'
import { type TracedEvent, observedEvents, isSameProcess, type EventOfProcess } from '../../story/observed-events.ts'
import { claim } from '../proofs.ts'
import type { Detector, FoundCause, DetectorContext } from '../detector.ts'
import { namingValues } from '../../story/service/row-match.ts'
import { effectsOf, isAcknowledged, isRequest } from '../../chain/effects.ts'
import { hasName } from '../../trace/timeline/causes.ts'

type Drop = TracedEvent<'service-records-dropped'>

export const droppedByClient: Detector = context => {
  const { finding, activity, timeline, trace } = context
  const state = stateEvidenceOf(finding)
  if (state !== undefined) return state.difference === 'missing' ? droppedByValues([state.place], context) : []
  // A user's own check does not say what is missing, so the record must have no side effect at all.
  const isLoss = isUserAnomaly(finding)
    ? activity !== undefined && isWriteMissing(activity, context)
    : reportsMissingResult(finding)
  if (!isLoss) return []
  for (const drop of observedEvents('service-records-dropped', 'failed', timeline, trace).toReversed()) {
    const id = drop.data.ids.find(one => isAboutId(finding, one))
    if (id !== undefined && explainsLoss(drop, String(id), context))
      return [
        causeFor(
          drop,
          { id },
          context.attempts.findLast(
            one =>
              one.sink === sinkName('topic', drop.data.topic) &&
              one.ids.includes(String(id)) &&
              isSameProcess(one, drop),
          ),
        ),
      ]
  }
  return serviceEvidence(finding).missed === undefined ? [] : droppedByValues(serviceEvidence(finding).missed!, context)
}

/** A record without an id is recognized by its values. Its last request has failed, and its send has then resolved. */
function droppedByValues(sinks: readonly string[], context: DetectorContext): FoundCause[] {
  const { timeline, trace } = context
  const values = namingValues(context)
  const sends = effectsOf(context)
    .filter(isRequest)
    .filter(
      ({ send, attempt }) =>
        attempt &&
        sinks.some(sink => isInSink(attempt.sink, sink)) &&
        send?.records.some(text => values.length > 0 && values.every(value => hasName(text, value))),
    )
  const last = sends.at(-1)
  if (last === undefined || last.send!.thrown !== undefined) return []
  if (sends.some(one => one.outcome === 'done' || isAcknowledged(one))) return []
  const drop = observedEvents('service-records-dropped', 'failed', timeline, trace).find(
    one =>
      one.index > last.index && isSameProcess(one, last) && sinkName('topic', one.data.topic) === last.attempt!.sink,
  )
  return drop === undefined || isInFailedTransaction(drop, context) ? [] : [causeFor(drop, {}, last)]
}

function explainsLoss(drop: Drop, id: string, context: DetectorContext): boolean {
  const { topic } = drop.data
  const sink = sinkName('topic', topic)
  const { missed } = serviceEvidence(context.finding)
  if (missed?.some(one => isSameSink(one, sink)) === false) return false
  // A request that has failed may have been stored all the same.
  const isStored = copiesOf(id, { partition: '', offset: -1 }, context.timeline).some(
    ({ partition, outcome }) => outcome === 'stored' && partition.slice(0, partition.lastIndexOf('-')) === topic,
  )
  const isSentAgain = context.attempts.some(one => one.index > drop.index && one.sink === sink && one.ids.includes(id))
  return !isStored && !isSentAgain && !isInFailedTransaction(drop, context)
}

/** If the transaction did not commit, the record would be missing even if the client had sent it. */
function isInFailedTransaction(drop: Drop, { timeline, trace }: DetectorContext): boolean {
  const phases = observedEvents('client-transaction', 'transaction', timeline, trace).filter(one =>
    isSameProcess(one, drop),
  )
  return (
    phases.findLast(({ index }) => index < drop.index)?.data.phase === 'begin' &&
    phases.find(({ index }) => index > drop.index)?.data.phase !== 'commit'
  )
}

function causeFor(drop: Drop, named: { readonly id?: number }, send: EventOfProcess | undefined): FoundCause {
  const { software, topic } = drop.data
  const record = named.id === undefined ? 'the missing record' : `the record for ${named.id}`
  const text =
    `This is a bug of ${software}, not of your code. It retried a send to ${topic} without ${record}, and ` +
    `reported success. Its retry skips each broker that has responded, even one that should now get further records.`
  const cause = causeOf('client-drops-records', text, { ...named, topic, client: 'kafkajs', software }, send?.event)
  return claim(cause, drop, send)
}
