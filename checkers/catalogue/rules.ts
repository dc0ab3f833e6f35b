/**
 * Broken rules of the protocol, as the monitors in `checkers/invariants/rules` find them. The evidence names the rule.
 * They are wrong in every configuration, because a node contradicts what it knows itself.
 */
import { defineAnomalies } from './anomaly.ts'

const COMMON = {
  forbiddenBy: [],
  link: 'https://kafka.apache.org/protocol',
  promise: 'Protocol: a node says and does only what its own state allows.',
  falseAlarm: 'A state that has changed between the arrival of a request and its response; a node that is out of date.',
} as const

export const RULE_ANOMALIES = defineAnomalies([
  {
    ...COMMON,
    id: 'replica-breaks-rule',
    title: 'A broker contradicts its replica',
    checker: 'replica-rules',
    definition: 'A broker acknowledged, served or reloaded something that the role, ISR or log of its replica forbids.',
    example: ['broker 1: orders-0 high watermark 7', 'broker 1: acknowledges offset 7 with acks=all'],
  },
  {
    ...COMMON,
    id: 'voter-breaks-rule',
    title: 'A member of the quorum breaks a rule of Raft',
    checker: 'quorum-rules',
    definition: 'A member of the metadata quorum voted, led, committed or served a fetch against the rules of Raft.',
    example: ['controller 101: log up to 40 in epoch 3', 'controller 101: votes for a log up to 38 in epoch 3'],
  },
  {
    ...COMMON,
    id: 'controller-breaks-rule',
    title: 'The controller contradicts its state',
    checker: 'controller-rules',
    definition: 'The controller accepted an outdated request, or registered or confirmed a state that it must not.',
    example: ['controller: orders-0 partition epoch 5', 'controller: accepts a new ISR for partition epoch 4'],
  },
  {
    ...COMMON,
    id: 'group-breaks-rule',
    title: 'A group coordinator contradicts its state',
    checker: 'group-rules',
    definition:
      'A group coordinator accepted a request of an old generation or a removed member, refused a current member, or ' +
      'confirmed what it had not stored.',
    example: ['coordinator: group g is Stable in generation 4', 'coordinator: accepts a heartbeat of generation 3'],
  },
  {
    ...COMMON,
    id: 'transaction-breaks-rule',
    title: 'A transaction coordinator contradicts its state',
    checker: 'transaction-rules',
    definition:
      'A transaction coordinator made a forbidden transition, confirmed what its state does not have, or refused the ' +
      'current producer; or a leader confirmed an uncommitted marker.',
    example: ['coordinator: copier is Ongoing in epoch 3', 'coordinator: adds orders-0 for epoch 2'],
  },
  {
    ...COMMON,
    id: 'share-breaks-rule',
    title: 'A share-partition contradicts its state',
    checker: 'share-rules',
    definition:
      'A leader miscounted a delivery or confirmed an acknowledgement that was not stored, or a share coordinator ' +
      'accepted a write of a replaced leader.',
    example: ['broker 1: gives a offset 4 of jobs-0', 'a: releases offset 4', 'broker 1: offset 4 is acknowledged'],
  },
  {
    ...COMMON,
    id: 'producer-breaks-rule',
    title: 'A producer ignores a response',
    checker: 'producer-rules',
    definition:
      'The reference producer sent a request that its state forbids, or reported an outcome that it never got.',
    example: [
      'producer: sends sequence 4 to orders-0',
      'producer: asks for the commit',
      '',
      'Sequence 4 has no response.',
    ],
    falseAlarm: 'An abort while batches are in flight; a request that was sent before the response arrived.',
  },
  {
    ...COMMON,
    id: 'consumer-breaks-rule',
    title: 'A consumer or fetcher ignores a response',
    checker: 'consumer-rules',
    definition:
      'A reference consumer or a follower went on with an epoch or a session that had ended, or reported a commit ' +
      'that was not confirmed.',
    example: ['coordinator: FENCED_MEMBER_EPOCH for epoch 3', 'consumer: heartbeat in epoch 3'],
    falseAlarm: 'A request that was sent before the response arrived.',
  },
  {
    ...COMMON,
    id: 'request-breaks-rule',
    title: 'A request or its response is mishandled',
    checker: 'request-rules',
    definition:
      'A server responded too late or never, left out part of a response or took a good request for malformed; or a ' +
      'sender went on as if it had got no response.',
    example: ['client: DeleteRecords for orders-0 and orders-1', 'broker 1: result for orders-0 only'],
    falseAlarm: 'A few requests to an old coordinator, sent before the client has handled the first refusal.',
  },
  {
    ...COMMON,
    id: 'uncaused-disturbance',
    title: 'A disturbance has no cause',
    checker: 'disturbances',
    definition:
      'A node started an election, fenced, expired, aborted or truncated although nobody had asked for it and no ' +
      'timeout was over; or the cluster was disturbed before the first fault.',
    promise: 'Stability: the cluster is disturbed only by faults, by requests, or by timeouts that have expired.',
    example: ['broker 2: heartbeat', 'controller: fences broker 2 after 200 ms', '', 'The session lasts 9 000 ms.'],
    falseAlarm: 'A clock that drifts or steps; a heartbeat that has not arrived; a timeout close to the latencies.',
  },
  {
    ...COMMON,
    id: 'missed-timeout',
    title: 'A timeout never fired',
    checker: 'timeouts',
    definition:
      'A broker, voter or member was silent for more than twice its timeout, and was not given up; or a ' +
      'checkpoint was that late.',
    promise: 'Failure detection: a node that stays silent is given up after its timeout.',
    example: [
      'broker 2: heartbeat',
      'broker 2: next heartbeat after 30 000 ms, still unfenced',
      '',
      'The session lasts 9 000 ms.',
    ],
    falseAlarm: 'A server that is paused or stalled, waits for its disk, or has a slow clock.',
  },
  {
    ...COMMON,
    id: 'ignored-setting',
    title: 'Work that a setting asks for is not done',
    checker: 'duties',
    definition: 'A log was not cleaned or trimmed long after that was due, or a controller or consumer ignored racks.',
    promise: 'Configuration: compaction, retention and rack awareness take effect.',
    example: ['broker 1: orders-0 has 9 000 bytes', 'broker 1: no segment deleted', '', 'retention.bytes is 2 000.'],
    falseAlarm: 'A setting that has been changed since; an open transaction; a broker that is paused or stalled.',
  },
])
