/**
 * Situations around a coordinator: the partition with its state, a partition with records that its decisions concern,
 * and the clients that send requests to it. `Situation` in situation.ts explains the fields, such as the three weights.
 */
import fc from 'fast-check'
import { target } from './draw-fields.ts'
import type { TriggerPoint } from './moments.ts'
import { choice, type Situation, weighted } from './situation.ts'
import { PARTITION_SITUATIONS, rarely } from './situations.ts'
import type { Role } from './target.ts'

const REQUESTS: readonly TriggerPoint[] = weighted({
  'end-requested': 3,
  'partitions-requested': 1,
  'id-requested': 1,
  sent: 2,
  'markers-sent': 2,
  'offsets-sent': 2,
  'commit-sent': 1,
  joining: 1,
  syncing: 1,
})
/** `subject`, the node that reported the event of the moment, is listed twice, so it is drawn twice as often. */
const CLIENTS: readonly Role[] = ['subject', 'subject', 'any-client']

export const COORDINATOR_SITUATIONS: readonly Situation[] = [
  /** A connection breaks or stalls while a request is on its way. The request is lost or late, and is sent again. */
  {
    name: 'late-request',
    weight: [8, 5, 5],
    isAtOnce: true,
    moments: REQUESTS,
    choices: faults => {
      // The sender knows at once that it has to send again, and the first copy arrives long after the second.
      const breakLate = choice('break', { target: target(['subject']), lateUs: faults.any })
      return [
        breakLate,
        breakLate,
        choice('break', { target: target(['subject', 'other-end']) }),
        faults.clogBetween(target(['subject']), target(['other-end']), faults.any),
      ]
    },
  },
  /** The coordinator stops: the leader of the partition with its state. */
  {
    name: 'coordinator-stop',
    weight: [5, 6, 5],
    isStop: true,
    moments: weighted({
      ongoing: 1,
      'commit-decided': 2,
      'abort-decided': 1,
      'markers-sent': 1,
      marked: 1,
      'end-requested': 1,
      completed: 1,
      'group-changed': 1,
      assigned: 1,
      'offsets-sent': 1,
      'commit-sent': 1,
      joining: 1,
      loaded: 1,
    }),
    choices: ({ atCoordinator: faults }) => [
      faults.crash(['leader'], faults.any),
      faults.crash(['leader'], faults.any),
      faults.pause(['leader'], faults.long),
      faults.restart(['leader'], faults.brief),
      faults.cut('one', ['leader'], ['both', 'out', 'in'], faults.long),
    ],
  },
  /**
   * Transaction markers, or the responses to them, are late between the coordinator and a leader in the transaction.
   */
  {
    name: 'late-markers',
    weight: [4, 3, 4],
    moments: ['commit-decided', 'abort-decided', 'end-requested', 'markers-sent', 'opened'],
    choices: faults => {
      const leader = faults.target(['leader'])
      const coordinator = faults.atCoordinator.target(['leader'])
      return [
        faults.clogBetween(coordinator, leader, faults.any),
        faults.clogBetween(leader, coordinator, faults.any),
        faults.slow(['leader'], faults.any),
      ]
    },
  },
  /** The leader of a partition in the transaction stops. */
  {
    name: 'participant-stop',
    weight: [3, 4, 3],
    isStop: true,
    moments: weighted({ opened: 2, marked: 1, 'markers-sent': 1, 'commit-decided': 1, written: 1 }),
    choices: faults => [
      faults.crash(['leader'], faults.any),
      faults.restart(['leader'], faults.brief),
      faults.pause(['leader'], faults.long),
    ],
  },
  /** An application is paused for longer than its timeouts, or crashes and comes back. */
  {
    name: 'client-stop',
    weight: [5, 4, 4],
    moments: weighted({
      begun: 2,
      'partitions-requested': 1,
      'end-requested': 1,
      ended: 1,
      'offsets-sent': 2,
      'commit-sent': 1,
      assigned: 1,
      'offsets-committed': 1,
      joining: 1,
      syncing: 1,
    }),
    choices: ({ long, brief }) => [
      choice('pause', { target: target(CLIENTS), durationUs: long }),
      // Only the process crashes: the machine keeps its power.
      choice('crash', { machine: fc.constant(false), target: target(CLIENTS), durationUs: brief }),
    ],
  },
  /** Requests of an application do not reach its coordinator, or the responses do not come back. */
  {
    name: 'isolated-client',
    weight: [2, 2, 2],
    moments: ['begun', 'end-requested', 'offsets-sent', 'commit-sent', 'assigned', 'joining'],
    choices: faults => {
      const coordinator = faults.atCoordinator.target(['leader'])
      return [
        faults.clogBetween(target(CLIENTS), coordinator, faults.any),
        faults.clogBetween(coordinator, target(CLIENTS), faults.any),
      ]
    },
  },
  ...rarely(PARTITION_SITUATIONS, 'lagging-follower', 'leader-stop', 'quick-restart', 'any-fault'),
]
