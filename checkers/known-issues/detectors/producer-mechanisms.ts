/**
 * Detects known issues of Kafka with idempotent producers: brokers forget their state and accept batches again, and
 * clients renumber their batches. `issue`: the switch (`--fix`) that corrects the behaviour. `text`: a part of a
 * sentence, see `Detection`.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type Detection, type Detectors, keyOf } from '../detector.ts'
import { joinDetectors, onlyIf } from '../join-detectors.ts'
import type { Mechanisms } from '../mechanisms.ts'
import { type ProducerInPartition, ProducerPreconditions } from './producer-preconditions.ts'
import { BATCHES_TO_RETAIN } from '../remembered-batches.ts'

export function producerMechanisms(seen: Mechanisms): Detectors {
  const logs = new ProducerPreconditions()
  // The detectors of a truncation need the batches from before it.
  return joinDetectors(truncations(seen, logs), logs.detectors, batchesOfReplicas(seen, logs), marks(seen, logs))
}

function marks(seen: Mechanisms, logs: ProducerPreconditions): Detectors {
  return {
    'producer-expired': onlyIf((event, node) => logs.expire(event, node), expiredProducer),
    'dedup-window-shrunk': onlyIf(
      (event, node) => logs.isOlderThanSnapshot(event, node),
      event => shrunkWindow(event, seen),
    ),
    'first-sequence-accepted': onlyIf(
      (event, node) => logs.isUnknownProducer(event, node),
      event => ({
        issue: 'KAFKA-14359',
        sequence: event.firstSequence,
        producerEpoch: event.producerEpoch,
        keys: [keyOf(event)],
        producerId: event.producerId,
        text: `accepts sequence ${event.firstSequence} as the first of producer ${event.producerId}`,
      }),
    ),
    'producer-epoch-skipped': onlyIf(
      event => logs.hasEmptyMarker(event),
      event => ({
        issue: 'empty-marker-forgets-epoch',
        keys: [keyOf(event)],
        producerId: event.producerId,
        text: `ignores epoch ${event.producerEpoch} of the empty marker of producer ${event.producerId},`,
      }),
    ),
    'client-renumbered': onlyIf(
      (_event, client) => logs.hasReasonToRenumber(client),
      event => ({
        issue: 'KAFKA-14034',
        producerEpoch: event.fromEpoch,
        keys: [keyOf(event)],
        producerId: event.producerId,
        text:
          `renumbers a batch of producer ${event.producerId} that may already be in the log: epoch ` +
          `${event.fromEpoch} sequence ${event.fromSequence} becomes epoch ${event.toEpoch} sequence ` +
          `${event.toSequence}`,
      }),
    ),
  }
}

function truncations(seen: Mechanisms, logs: ProducerPreconditions): Detectors {
  return {
    'log-truncate': (event, node, time) => {
      if (event.reason === 'full') return producersBelowNewStart(event, seen, node, time)
      const batchesOf = (producerId: number) => logs.remembered.of(node, keyOf(event), producerId)
      return producersCutOff(event, logs.logStartOf(event, node), batchesOf, seen)
        .filter(producer => !isKnownForgotten(producer, seen, node, time))
        .map(one =>
          forgottenProducer(one, seen, `truncates the last batches of producer ${one.producerId} above its log start`),
        )
    },
  }
}

/** Finds the producers that a load loses, and separates wrong rejections from rejections that Kafka makes too. */
function batchesOfReplicas(seen: Mechanisms, logs: ProducerPreconditions): Detectors {
  /** By replica that has just loaded its log: its log start. */
  const loadedFrom = new Map<string, number>()
  return {
    'log-append': (event, node, time) => {
      const { baseOffset, lastOffset, producerId, producerEpoch, baseSequence: sequence } = event.batch
      if (event.asLeader && producerId >= 0)
        seen.addBatch(keyOf(event), { baseOffset, lastOffset, producerId, producerEpoch, sequence, node, time })
    },
    'log-loaded': (event, node, time) => {
      loadedFrom.set(`${node} ${keyOf(event)}`, event.logStartOffset)
      // The log is empty, but its end offset is not 0: retention or a crash has removed every record.
      const isEmptied = event.batches.count === 0 && event.endOffset > 0
      return isEmptied ? producersBelowNewStart(event, seen, node, time) : undefined
    },
    'producer-forgotten': (event, node, time) => {
      const key = keyOf(event)
      const [first] = seen.batchesOf(key, event.producerId)
      if (first === undefined || seen.logTimes.removedAt(key, first) === undefined) return undefined
      // In a truncation this mark comes first, so the batches that remain are known only in a load.
      if (loadedFrom.has(`${node} ${key}`) && logs.isAboveLogStart(event, node)) return undefined
      if (isKnownForgotten(event, seen, node, time)) return undefined
      return forgottenProducer(
        event,
        seen,
        `forgets producer ${event.producerId}, whose batches lie below its log start`,
      )
    },
    'producer-state': (event, node, time) => {
      const replica = `${node} ${keyOf(event)}`
      const logStart = loadedFrom.get(replica) ?? 0
      loadedFrom.delete(replica)
      return logStart === 0 ? undefined : producersNotLoaded(event, logs, seen, node, time)
    },
    'sequence-rejected': (event, node) => {
      const batches = logs.batchesOf(event, node)
      // A producer splits a batch after MESSAGE_TOO_LARGE, and Kafka does not recognise the first part as a repetition.
      const isHeld = batches.some(
        ({ producerEpoch, baseSequence, lastSequence }) =>
          producerEpoch === event.producerEpoch &&
          baseSequence === event.firstSequence &&
          lastSequence <= event.lastSequence,
      )
      // A broker that knows a later producer epoch fences all batches of this epoch, repeated batches too. That is no
      // wrong rejection.
      if (isHeld && batches.every(batch => batch.producerEpoch <= event.producerEpoch))
        seen.wronglyRefused.add(`${keyOf(event)} ${event.producerId}`)
    },
  }
}

function shrunkWindow(event: ObservationOf<'dedup-window-shrunk'>, seen: Mechanisms): Detection {
  // This event follows the rejection directly. It shows that the rejection is Kafka's own behaviour, not a wrong one.
  seen.wronglyRefused.delete(`${keyOf(event)} ${event.producerId}`)
  const [oldest = 0] = seen.batchesOf(keyOf(event), event.producerId).slice(-BATCHES_TO_RETAIN)
  return {
    issue: 'KAFKA-5494-snapshot',
    // The snapshot was written after the batches that it lacks.
    since: seen.logTimes.appendedAt(keyOf(event), oldest),
    keys: [keyOf(event)],
    producerId: event.producerId,
    text:
      `knows only ${event.keptBatches} batch of producer ${event.producerId} after loading a snapshot, and a ` +
      'repeated batch is older,',
  }
}

/** From now on the replica does not know the producers that wrote below its new log start. */
function producersBelowNewStart(
  { topic, partition, endOffset }: ObservationOf<'log-truncate' | 'log-loaded'>,
  seen: Mechanisms,
  node: string,
  time: number,
): readonly Detection[] {
  return [...seen.producersBelow(keyOf({ topic, partition }), endOffset)]
    .map(producerId => ({ topic, partition, producerId }))
    .filter(producer => !isKnownForgotten(producer, seen, node, time))
    .map(producer =>
      forgottenProducer(
        producer,
        seen,
        `restarts its log at offset ${endOffset} without the state of producer ${producer.producerId}, which wrote ` +
          'below,',
      ),
    )
}

/**
 * Producers that wrote below the log start, and lose all their other batches in this truncation. After a restart the
 * replica cannot report them itself, because a snapshot holds only the last batch of each producer.
 */
function producersCutOff(
  { topic, partition, endOffset }: ObservationOf<'log-truncate'>,
  logStart: number,
  batchesOf: (producerId: number) => readonly { readonly lastOffset: number }[],
  seen: Mechanisms,
): readonly ProducerInPartition[] {
  const isCutOff = (producerId: number): boolean => {
    const held = batchesOf(producerId).filter(({ lastOffset }) => lastOffset >= logStart)
    return held.length > 0 && held.every(({ lastOffset }) => lastOffset >= endOffset)
  }
  const producers = [...seen.producersBelow(keyOf({ topic, partition }), logStart)]
  return producers.filter(isCutOff).map(producerId => ({ topic, partition, producerId }))
}

/**
 * A load may use the snapshot at the log start and then delete it. Its producers are left only in memory, so the next
 * process of the broker lacks them without noticing.
 */
function producersNotLoaded(
  { topic, partition, producers }: ObservationOf<'producer-state'>,
  logs: ProducerPreconditions,
  seen: Mechanisms,
  node: string,
  time: number,
): readonly Detection[] {
  return [...seen.producersBelow(keyOf({ topic, partition }), logs.logStartOf({ topic, partition }, node))]
    .filter(id => !producers.some(({ producerId }) => producerId === id))
    .map(producerId => ({ topic, partition, producerId }))
    .filter(producer => !logs.isAboveLogStart(producer, node) && !isKnownForgotten(producer, seen, node, time))
    .map(producer =>
      forgottenProducer(
        producer,
        seen,
        `loads its log without producer ${producer.producerId}, which wrote below its start,`,
      ),
    )
}

function expiredProducer(producer: ObservationOf<'producer-expired'>): Detection {
  return {
    issue: 'expired-producer-repeats',
    keys: [keyOf(producer)],
    producerId: producer.producerId,
    text: `forgets producer ${producer.producerId}, which has not written for producer.id.expiration.ms,`,
  }
}

function forgottenProducer(producer: ProducerInPartition, seen: Mechanisms, text: string): Detection {
  const key = keyOf(producer)
  return {
    issue: 'producer-state-behind-log-start',
    keys: [key],
    // From then on, snapshots that hold the producer are skipped, deleted or not written.
    since: seen.logTimes.removedAt(key, seen.batchesOf(key, producer.producerId)[0] ?? 0),
    producerId: producer.producerId,
    text,
  }
}

/**
 * True for a producer that the replica itself has reported at the same time, because it knew the producer
 * (`producer-forgotten`). Such a producer must not be added twice.
 */
function isKnownForgotten(producer: ProducerInPartition, seen: Mechanisms, node: string, time: number): boolean {
  const key = keyOf(producer)
  return seen.list.some(
    one =>
      one.issue === 'producer-state-behind-log-start' &&
      one.key === key &&
      one.producerId === producer.producerId &&
      one.node === node &&
      one.time === time,
  )
}
