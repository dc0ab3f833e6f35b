/**
 * Detects known issues of Kafka in transactions: coordinators, timeouts, and records and markers that arrive late.
 * `issue`: the switch (`--fix`) that corrects the behaviour.
 */
import { msToUs, usToMs } from '../../../src/base/time.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { OperatorAborts } from '../../operator-aborts.ts'
import { onAbandonedBatch } from '../dependence.ts'
import { harm, WRONG_OUTCOME_OF_OFFSETS } from '../harms.ts'
import { type Detection, type Detectors, keyOf } from '../detector.ts'
import { joinDetectors, onlyIf } from '../join-detectors.ts'
import { LostDecisions } from '../lost-decisions.ts'
import { transactionKey } from '../subjects.ts'
import { TransactionDecisions } from '../transaction-decisions.ts'
import { TransactionPreconditions } from './transaction-preconditions.ts'

export function transactionMechanisms(): Detectors {
  const known = new TransactionPreconditions()
  return joinDetectors(known.detectors, lateRecords(), decisionsAndTimeouts(known), coordinators(known))
}

/**
 * KAFKA-17754 through a late record: a client gives up a record but keeps its producer epoch. The record may still
 * arrive, and then becomes part of the client's next transaction. The next record may also get its sequence number.
 */
function lateRecords(): Detectors {
  /** By partition, producer id and epoch: the client that gave up a record and kept this epoch. */
  const keptEpochs = new Map<string, string>()
  /** By producer id: the epoch of its client's latest transaction. */
  const epochs = new Map<number, number>()
  /** The producer ids whose latest transaction follows transaction.version 2, which never keeps an epoch. */
  const ofVersion2 = new Set<number>()
  return {
    'client-transaction': ({ phase, producerId, producerEpoch }) => {
      if (phase === 'begin') epochs.set(producerId, producerEpoch)
    },
    'transaction-state': ({ state, producerId, clientVersion }) => {
      if (state !== 'Ongoing') return
      if (clientVersion >= 2) ofVersion2.add(producerId)
      else ofVersion2.delete(producerId)
    },
    'client-epoch-kept': (event, client) => {
      const epoch = epochs.get(event.producerId)
      if (epoch === undefined || ofVersion2.has(event.producerId)) return undefined
      keptEpochs.set(`${keyOf(event)} ${event.producerId} ${epoch}`, client)
      if (event.freesSequence !== true) return undefined
      return {
        issue: 'KAFKA-17754',
        keys: [keyOf(event)],
        onlyCauses: [harm(onAbandonedBatch, ['sequence-reused'])],
        text: 'gives up a record and keeps its producer epoch, so the next record gets the same sequence number,',
      }
    },
    'transaction-opened': event => {
      const client = keptEpochs.get(`${keyOf(event)} ${event.producerId} ${event.producerEpoch}`)
      // If the leader does not verify transactions with the coordinator (`guarded` is false), it accepts late records
      // anyway, and KAFKA-17754 is not the cause.
      if (client === undefined || !event.guarded) return undefined
      return {
        issue: 'KAFKA-17754',
        keys: [keyOf(event)],
        text:
          `opens a transaction in the same epoch in which ${client} gave up a record, which may arrive only ` + 'now,',
      }
    },
  }
}

function decisionsAndTimeouts(known: TransactionPreconditions): Detectors {
  const decisions = new TransactionDecisions()
  const operatorAborts = new OperatorAborts()
  const lostDecisions = new LostDecisions()
  /** By transactional id: when its ongoing transaction began, in virtual microseconds. */
  const ongoing = new Map<string, number>()
  /** By transactional id: when its client began the current transaction, which a late EndTxn may end since. */
  const begun = new Map<string, number>()
  return {
    'client-transaction': (event, _client, time) => {
      const detection = withCommittedOffsets(decisions.follow(event))
      if (event.phase === 'begin' || event.phase === 'initialized') begun.set(event.transactionalId, time)
      return detection && { ...detection, since: begun.get(event.transactionalId), isSeenLate: true }
    },
    'client-end-sent': event => decisions.follow(event),
    'transaction-decided': event => decisions.follow(event),
    'operator-aborts': event => void operatorAborts.add(event),
    'marker-written': event => (operatorAborts.has(event) ? undefined : withCommittedOffsets(decisions.follow(event))),
    'transaction-state': (event, node, time) => {
      if (event.state !== 'Ongoing') ongoing.delete(event.transactionalId)
      else if (!ongoing.has(event.transactionalId)) ongoing.set(event.transactionalId, time)
      decisions.follow(event)
      return withCommittedOffsets(lostDecisions.follow(event, node, time))
    },
    'transaction-timed-out': (event, _node, time) => {
      const since = ongoing.get(event.transactionalId)
      const isEarly = since !== undefined && time - since < msToUs(event.timeoutMs)
      if (!isEarly || event.isForced === true || !known.hasWrongClock(event.wallClock, time)) return undefined
      return {
        issue: 'transaction-timeout-by-wall-clock',
        keys: [transactionKey(event.transactionalId)],
        // The coordinator may be preempted between measuring the age and aborting, and the fix must act on the first.
        since,
        text:
          `aborts a transaction of ${event.transactionalId} with a timeout of ${event.timeoutMs} ms after only ` +
          `${usToMs(time - since)} ms`,
      }
    },
  }
}

/** A mechanism that gives a transaction the wrong outcome affects a group only if the transaction has its offsets. */
function withCommittedOffsets(detection: Detection | undefined): Detection | undefined {
  if (detection === undefined) return undefined
  const hasOffsets = [...detection.keys].some(key => key.startsWith('__consumer_offsets-'))
  return hasOffsets ? { ...detection, affectsCoordinator: true, alsoCauses: WRONG_OUTCOME_OF_OFFSETS } : detection
}

function coordinators(known: TransactionPreconditions): Detectors {
  return {
    'coordinator-half-loaded': (event, node) =>
      known.hasLostLog(event, node) ? withCommittedOffsets(halfLoadedCoordinator(event, node)) : undefined,
    'transaction-begins-in-future': onlyIf(
      (event, _node, time) => known.hasWrongClock(event.wallClock, time),
      event => ({
        issue: 'transaction-timeout-by-wall-clock',
        keys: [...event.partitions, transactionKey(event.transactionalId)],
        until: {
          'transaction-state': ({ transactionalId, state }) =>
            transactionalId === event.transactionalId && state.startsWith('Complete'),
        },
        text:
          `coordinates a transaction of ${event.transactionalId} that began ${event.aheadMs} ms in the future of its ` +
          'clock',
      }),
    ),
    'late-init-taken': onlyIf(
      event => known.isLateInit(event),
      event => ({
        issue: 'late-init-fences',
        keys: [transactionKey(event.transactionalId)],
        text:
          `accepts a delayed InitProducerId request for the transactional id ${event.transactionalId} as that of a ` +
          'newer producer,',
      }),
    ),
    'late-add-taken': onlyIf(
      (event, node) => known.isLateAdd(event, node),
      event => ({
        issue: 'late-add-opens-transaction',
        keys: [transactionKey(event.transactionalId)],
        text: `opens a transaction of ${event.transactionalId} for a delayed request of a transaction that has ended,`,
      }),
    ),
    'epoch-retry-fenced': onlyIf(
      (event, node) => known.isRetryAfterLoad(event, node),
      event => ({
        issue: 'last-epoch-not-stored',
        keys: [transactionKey(event.transactionalId)],
        text:
          `does not recognise the repeated request of ${event.transactionalId} for the next epoch ` +
          'after loading it,',
      }),
    ),
    'stale-epoch-taken': onlyIf(
      (event, node) => known.isStaleEpoch(event, node),
      event => ({
        issue: 'stale-epoch-fences',
        keys: [transactionKey(event.transactionalId)],
        text: `aborts a transaction of ${event.transactionalId} because a fenced producer requests the next epoch,`,
      }),
    ),
  }
}

function halfLoadedCoordinator(event: ObservationOf<'coordinator-half-loaded'>, coordinator: string): Detection {
  const log = `partition ${event.partition} of __transaction_state`
  return {
    issue: 'half-loaded-coordinator',
    until: {
      'coordinator-unloaded': ({ topic, partition }, node) =>
        node === coordinator && topic === '__transaction_state' && partition === event.partition,
      'process-stopped': (_event, node) => node === coordinator,
    },
    keys: [...event.partitions, keyOf({ topic: '__transaction_state', partition: event.partition })],
    affectsCoordinator: true,
    text:
      event.lastOffset < 0
        ? `cannot read ${log}, and treats it as a state without transactions,`
        : `loses ${log} while it loads it, and uses the incomplete state up to offset ${event.lastOffset},`,
  }
}
