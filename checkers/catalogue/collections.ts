/**
 * Anomalies of data types: sets, queues, counters, ids and banks. Their checkers are named after Jepsen's, and check
 * histories that were recorded outside a trial; only `bank` also checks trials. Most of these anomalies break a
 * guarantee of the data type, and none breaks one of Kafka's guarantees.
 *
 * `forbiddenBy` therefore lists no guarantee. With `[]` an occurrence fails the check, unless the options of the
 * checker allow it. With `never` it is only counted.
 */
import { defineAnomalies } from './anomaly.ts'

const JEPSEN = 'https://github.com/jepsen-io/jepsen/blob/main/jepsen/src/jepsen/checker.clj'
const BANK = 'https://github.com/jepsen-io/jepsen/blob/main/jepsen/src/jepsen/tests/bank.clj'
const LINEARIZABLE = 'https://jepsen.io/consistency/models/linearizable'
const SNAPSHOT = 'https://jepsen.io/consistency/models/snapshot-isolation'

export const COLLECTION_ANOMALIES = defineAnomalies([
  {
    id: 'lost-element',
    title: 'Element of a set lost',
    checker: 'set-full',
    definition:
      'An element was known to be in a set, because its addition was acknowledged or a read returned it, but a ' +
      'final read that began later lacks it.',
    forbiddenBy: [],
    promise: 'Durability: an acknowledged element stays in the set.',
    link: JEPSEN,
    example: [
      'client 1: add 7             ok',
      'client 2: read              ok, [6 7]',
      'client 2: read              ok, [6]',
      '',
      'Element 7 was acknowledged and read, but the last read lacks it.',
    ],
    falseAlarm:
      'Additions without a response that no read returned; a read that began before the addition was acknowledged; ' +
      'a set from which elements are removed.',
  },
  {
    id: 'stale-element',
    title: 'Element of a set temporarily missing',
    checker: 'set-full',
    definition: 'A read lacks an element that was known before the read began, and a later read returns it again.',
    forbiddenBy: [],
    promise:
      'Linearizability: every read sees an acknowledged element at once. Only counted, unless --linearizable is ' +
      'given.',
    link: LINEARIZABLE,
    example: [
      'client 1: add 7             ok',
      'client 2: read              ok, [6]',
      'client 2: read              ok, [6 7]',
    ],
    falseAlarm: 'A set that is only eventually consistent; a read that ran at the same time as the addition.',
  },
  {
    id: 'never-read-element',
    title: 'Element of a set never read',
    checker: 'set-full',
    definition:
      'No read shows whether an element is in the set, because none began after it was known. This is counted, but ' +
      'never fails a check.',
    forbiddenBy: 'never',
    example: ['client 2: read              ok, [6]', 'client 1: add 7             ok', 'the history ends'],
    falseAlarm: 'Every occurrence. If there are many, end the history with a read.',
  },
  {
    id: 'unexpected-element',
    title: 'Element that was never added',
    checker: 'set',
    definition:
      'A read returned an element before any client had begun to add it, or an element whose addition failed.',
    forbiddenBy: [],
    promise: 'Integrity: a set contains only elements that were added.',
    link: JEPSEN,
    example: [
      'client 1: add 7             fail',
      'client 2: read              ok, [6 7]',
      '',
      'The addition of 7 failed, but the read returned 7.',
    ],
    falseAlarm:
      'A timeout recorded as a failure: its outcome is unknown, and the right type is `info`; a set that was not ' +
      'empty at the start.',
  },
  {
    id: 'duplicate-element',
    title: 'Element twice in a set',
    checker: 'set',
    definition: 'One read returned an element more than once.',
    forbiddenBy: [],
    promise: 'Sets: an element occurs at most once.',
    link: JEPSEN,
    example: ['client 1: add 7             ok, after a retry', 'client 2: read              ok, [6 7 7]'],
    falseAlarm: 'A list or a log that is checked as a set, although it may contain an element twice.',
  },
  {
    id: 'lost-message',
    title: 'Message of a queue lost',
    checker: 'total-queue',
    definition: 'A message was enqueued and acknowledged, but was never dequeued, although the queue was drained.',
    forbiddenBy: [],
    promise: 'Durability: every enqueued message is dequeued.',
    link: JEPSEN,
    example: [
      'client 1: enqueue 7         ok',
      'client 1: enqueue 8         ok',
      'client 2: drain             ok, [8]',
      '',
      'Message 7 was never dequeued.',
    ],
    falseAlarm:
      'A queue that was not drained at the end; a dequeue that was recorded as failed, although it may have removed ' +
      'the message.',
  },
  {
    id: 'unexpected-message',
    title: 'Message that was never enqueued',
    checker: 'total-queue',
    definition: 'A message was dequeued before any client had begun to enqueue it, or although its enqueue failed.',
    forbiddenBy: [],
    promise: 'Integrity: a queue returns only messages that were enqueued.',
    link: JEPSEN,
    example: ['client 2: dequeue           ok, 9', '', 'No client enqueued 9.'],
    falseAlarm: 'A queue that was not empty at the start; a timeout recorded as a failure.',
  },
  {
    id: 'duplicate-message',
    title: 'Message of a queue delivered twice',
    checker: 'total-queue',
    definition: 'A message was dequeued more often than it can have been enqueued.',
    forbiddenBy: [],
    promise: 'Delivery at most once. Allowed with --duplicates, for queues that deliver at least once.',
    link: JEPSEN,
    example: [
      'client 1: enqueue 7         ok',
      'client 2: dequeue           ok, 7',
      'client 3: dequeue           ok, 7',
    ],
    falseAlarm:
      'Equal messages that several clients enqueued; redelivery after a consumer died, which at-least-once queues ' +
      'allow.',
  },
  {
    id: 'recovered-message',
    title: 'Message delivered although its enqueue was not acknowledged',
    checker: 'total-queue',
    definition:
      'A message was dequeued although its enqueue was never acknowledged. This is counted, but never fails a check.',
    forbiddenBy: 'never',
    example: ['client 1: enqueue 7         info, timeout', 'client 2: dequeue           ok, 7'],
    falseAlarm: 'Every occurrence, because an enqueue without a response may have succeeded.',
  },
  {
    id: 'duplicate-id',
    title: 'Id generated twice',
    checker: 'unique-ids',
    definition: 'Two calls of generate returned the same id.',
    forbiddenBy: [],
    promise: 'Uniqueness: each id is generated once.',
    link: JEPSEN,
    example: ['client 1: generate          ok, 17', 'client 2: generate          ok, 17'],
    falseAlarm:
      'One response that was recorded twice; an id whose response was lost and that was then given to another ' +
      'client.',
  },
  {
    id: 'counter-out-of-bounds',
    title: 'Counter out of bounds',
    checker: 'counter',
    definition:
      'A read of a counter is lower than the sum of all additions acknowledged before the read began, or higher ' +
      'than the sum of all additions begun before the read completed.',
    forbiddenBy: [],
    promise: 'Counting: every acknowledged addition counts once.',
    link: JEPSEN,
    example: [
      'client 1: add 1             ok',
      'client 1: add 1             info, timeout',
      'client 2: read              ok, 3',
      '',
      'The sum of the additions is at least 1 and at most 2.',
    ],
    falseAlarm: 'A counter that does not start at 0; a timeout recorded as a failure.',
  },
  {
    id: 'wrong-total',
    title: 'Balances do not add up',
    checker: 'bank',
    definition: 'The balances in one read of all accounts do not add up to the total, which transfers never change.',
    forbiddenBy: [],
    promise: 'Snapshot isolation: a read sees a transfer completely or not at all.',
    link: SNAPSHOT,
    example: [
      'client 1: read              ok, a 10, b 10',
      'client 2: transfer 5, a > b ok',
      'client 1: read              ok, a 10, b 15',
      '',
      'The sum is 25 instead of 20: the read saw only one side of the transfer.',
    ],
    falseAlarm: 'Deposits from outside; a read that omits some accounts; a wrong value of --total.',
  },
  {
    id: 'negative-balance',
    title: 'Account overdrawn',
    checker: 'bank',
    definition:
      'A read shows a negative balance, although transfers are rejected if the balance of the account is too low.',
    forbiddenBy: [],
    promise: 'Serializability: two transfers cannot spend the same money (write skew).',
    link: BANK,
    example: [
      'client 1: transfer 8, a > b  ok',
      'client 2: transfer 8, a > c  ok',
      'client 3: read               ok, a -6, b 8, c 8',
    ],
    falseAlarm: 'Accounts that may be overdrawn (--negative-balances).',
  },
  {
    id: 'unexpected-account',
    title: 'Unknown account',
    checker: 'bank',
    definition: 'A read shows an account that does not belong to the test.',
    forbiddenBy: [],
    promise: 'Integrity: transfers create no accounts.',
    link: BANK,
    example: ['client 1: read              ok, a 10, b 10', 'client 1: read              ok, a 10, b 10, z 0'],
    falseAlarm: 'Accounts that are opened during the test: list all of them with --accounts.',
  },
  {
    id: 'missing-balance',
    title: 'Account without a balance',
    checker: 'bank',
    definition: 'A read shows an account whose balance is null.',
    forbiddenBy: [],
    promise: 'Integrity: every account has a balance at all times.',
    link: BANK,
    example: ['client 1: read              ok, a 10, b 10', 'client 1: read              ok, a nil, b 10'],
    falseAlarm: 'A client that records null for accounts that it did not read.',
  },
])
