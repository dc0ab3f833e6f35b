/**
 * The usual mistakes in users' code, and the other causes that a report can name. An anomaly says what broke; a cause
 * says why. A cause is named only with the evidence that its entry describes, because a wrong one sends its reader to
 * change code that is right. `reports/causes` looks for the evidence.
 */
import type { Json } from '../../src/history/operation.ts'
import { CLUSTER_MISTAKES } from './cluster-mistakes.ts'
import type { OfLine } from '../../src/simulator/api/observations/service.ts'

export interface Mistake {
  /** Whether work is lost or done twice. A report does not offer to accept a wrong state that results from a loss. */
  readonly harm?: 'loss' | 'repeat'
  /** It describes the failure, but does not explain it. A report shows it as an observation, without advice. */
  readonly isSymptom?: true
  /** What the run must show. */
  readonly evidence: string
  /** The usual fix, which `repeating-fixes.ts` completes. The settings of clients belong in `client-settings.ts`. */
  readonly fix?: string
}

export const MISTAKES = {
  'commit-before-work': {
    harm: 'loss',
    evidence:
      "The offset was committed before the record's write began. The process ended, or the write failed or was " +
      'overtaken.',
    fix:
      'Commit the offset after the work has succeeded. If the client commits by itself, await the work in the ' +
      'handler, or switch automatic commits off.',
  },
  'write-not-awaited': {
    harm: 'loss',
    evidence: 'The offset was committed while a send, statement or call for the record had no response yet.',
    fix:
      'Await the write before the handler returns or commits. If the client commits records as soon as it delivers ' +
      'them, switch that off.',
  },
  'commit-past-work': {
    harm: 'loss',
    evidence:
      'A process with several records in work committed the offset of a later one, although an earlier one had failed or was not done.',
    fix: 'A commit covers all earlier records of its partition. Commit only up to the first record that is not done, or await all records of a batch before its commit.',
  },
  'begins-at-end': {
    harm: 'loss',
    evidence:
      'The service started after the record, because its group had no committed offset or it did not ask for one.',
    fix: 'Begin at the committed offset, and at the earliest offset if the group has none.',
  },
  'overtaking-step': {
    harm: 'loss',
    evidence: 'Without faults, the record has its result only after an earlier record of another topic or partition.',
    fix: 'Store a record that comes too early, as with an upsert, or send all events of an entity to one partition.',
  },
  'old-timestamp': {
    harm: 'loss',
    evidence: 'The service wrote a record whose timestamp was older than `retention.ms`, and the broker deleted it.',
    fix: 'Keep the time of the event in the value, or set `message.timestamp.type=LogAppendTime` for the topic.',
  },
  'stale-view': {
    evidence:
      'An instance answered a call before it had fetched records that were in the log when an earlier call returned.',
    fix:
      'Before a read, wait until the view has reached the end of the log, or an offset that the caller sends. If ' +
      "stale reads are intended, promise only `consistency: 'convergent'`.",
  },
  'dropped-at-sigterm': {
    harm: 'loss',
    evidence: 'After SIGTERM the process ended with the work of a committed record or an accepted request pending.',
    fix:
      'On SIGTERM, stop taking work, finish or store what is pending, and only then exit. To survive a kill too, ' +
      'commit or respond after the work.',
  },
  'response-before-write': {
    harm: 'loss',
    evidence: 'A request got its 2xx before its send, statement or call had a response, and that write was then lost.',
    fix: 'Await the write before the response, or use an outbox.',
  },
  'dual-write': {
    harm: 'loss',
    evidence: 'A request has one of its results, and the process ended before the other write, or that write failed.',
    fix: 'Write the record to an outbox table in the transaction of the row, and let a relay send it.',
  },
  'cursor-skips-row': {
    harm: 'loss',
    evidence: 'A relay got a later row before an earlier one was committed, and then asked only for other rows.',
    fix:
      'Ids and timestamps are not in the order of commits. Let the relay select the rows that are not marked as ' +
      'sent, and mark or delete each row after its send.',
  },
  'marked-without-send': {
    harm: 'loss',
    evidence: 'A relay marked or deleted rows of its outbox, and a row for which no send had succeeded was then gone.',
    fix: 'Await each send first. Then mark or delete only the rows whose sends have succeeded, by their ids.',
  },
  'swallowed-error': {
    harm: 'loss',
    evidence:
      'A send, statement or call for the record failed, and the process committed its offset, or sent a 2xx, all the same.',
    fix:
      'Neither the handler nor its framework may drop the error: the record must come again or go to a dead-letter ' +
      'topic, and a request must fail.',
  },
  'marked-done-before-work': {
    harm: 'loss',
    evidence:
      'One try wrote a row and not the result. A retry or the next delivery met that row, and skipped the rest.',
    fix:
      'Skip a record only if its work is finished. Write the mark in one transaction with the result, or with a ' +
      'row of an outbox for a send. Write it after the result only if the result may be repeated. A pending row ' +
      'does not show whether a call was made.',
  },
  'commit-off-by-one': {
    harm: 'repeat',
    evidence: 'Commits name the offset of the last record that was processed, and never the one after it.',
    fix: "Commit the record's offset plus one: a committed offset is the next record to read.",
  },
  'never-commits': {
    harm: 'repeat',
    evidence: 'A record was delivered again, and no process committed an offset, in the trial or without faults.',
    fix:
      'Commit the offset after the work, or switch automatic commits on. ' +
      'If your code commits only when an interval or a threshold is reached, check that one is set.',
  },
  'commit-omits-partition': {
    harm: 'repeat',
    evidence: 'A process had handled a record, and its later commits succeeded for other partitions only.',
    fix: 'Commit the next offset of every partition that has finished records, not only that of the last record.',
  },
  'new-group-id': {
    harm: 'repeat',
    evidence: 'Each process joined a group of its own, and repeated the writes for records that another had handled.',
    fix: 'Give all processes of the service the same group id, which stays the same across restarts.',
  },
  'commits-stopped': {
    evidence: 'A group that commits without faults fetched new records after its faults, and committed none of them.',
    fix:
      'Go on committing after an error. Reset a flag that guards the commit in `finally`, and remove a failed record ' +
      'from the pending offsets once it has been retried or dead-lettered.',
  },
  'output-without-key': {
    evidence: 'Two records with one key have outputs without a key, in different partitions of a result topic.',
    fix: 'Send each output with the key of its input record, so that the records of a key stay in one partition.',
  },
  'handler-slower-than-session': {
    harm: 'repeat',
    evidence: 'A process with records sent no heartbeat for a whole session, without a fault, and lost its membership.',
    fix: 'Send heartbeats during the work, or raise the session timeout above its time.',
  },
  'not-idempotent': {
    harm: 'repeat',
    evidence: 'The work was done, its offset was not committed yet, and the next delivery did it again.',
    fix:
      'Kafka delivers at least once. Make the work idempotent by an id of the record, or commit the result and the ' +
      'offset in one transaction.',
  },
  'retried-write': {
    harm: 'repeat',
    evidence: 'A write took effect without a successful response, and the process repeated it within one delivery.',
    fix: 'Give each try the same id, so that the receiver can recognize a repeat.',
  },
  'repeated-input': {
    harm: 'repeat',
    evidence: 'Upstream, a caller or an operator repeated the input, and the service did its work again.',
    fix: 'Make the work idempotent by an id in the event or the request, and keep that id across restarts.',
  },
  'applied-twice': {
    harm: 'repeat',
    evidence: 'A value shows too much work, and the write for one record was repeated by a redelivery or a retry.',
    fix:
      "Store the record's id under a unique key in the same transaction, and change the value only if that insert " +
      'has added a row.',
  },
  'store-updated-twice': {
    harm: 'repeat',
    evidence:
      'An aggregate is too large, a record of its key was processed twice outside a transaction, and a changelog ' +
      'topic got an update afterwards.',
    fix:
      'Write the changelog, the results and the offsets in one transaction. In Kafka Streams, set ' +
      '`processing.guarantee=exactly_once_v2`.',
  },
  'lost-update': {
    harm: 'loss',
    evidence: 'Two handlers read the same value without a lock, and the write of one overwrote the write of the other.',
    fix:
      'Let the database compute the new value in one statement. Or hold a lock from the read to the write, or check ' +
      'a version and retry.',
  },
  'stale-cache': {
    harm: 'loss',
    evidence: 'A process read and wrote a row, another one changed it, and the first overwrote that without a read.',
    fix: 'Clear the state in memory whenever partitions are assigned or revoked, and read it again.',
  },
  'stale-write': {
    evidence: 'The write for a record replaced what a later record of the same partition had written to the row.',
    fix: 'Give each event a version, store it in the row, and update the row only `WHERE` the stored one is lower.',
  },
  overwritten: {
    isSymptom: true,
    harm: 'loss',
    evidence: 'A write gave a row, key or URL its expected state, and a later write to the same target replaced that.',
  },
  'output-before-commit': {
    evidence:
      'The service sent an output while the database transaction for its input was open, and never committed that.',
    fix:
      'Write the output to an outbox table in the transaction, and let a relay send it. Or send the stored row after ' +
      'the commit, and again on every redelivery.',
  },
  'seeks-back': {
    harm: 'repeat',
    evidence: 'The service called `seek` with an offset below the one that its group had committed.',
    fix: 'Seek to a start position only in a partition for which the group has no committed offset.',
  },
  'never-resumed': {
    evidence: 'The owner of a stuck partition has paused it, has not resumed it, and has no request in progress.',
    fix: 'Call `resume` on every path after `pause`, also after an error or a rebalance.',
  },
  'check-then-insert': {
    harm: 'repeat',
    evidence: 'Two handlers looked for the same row before either had committed it, and both inserted it.',
    fix: 'Add a unique constraint, and let the insert decide, with `ON CONFLICT DO NOTHING` or an upsert.',
  },
  'check-then-act': {
    evidence: 'Two operations read the same state before either had written, and both acted on it.',
    fix:
      'Let the write decide: make it conditional on what was read, and check that it has changed a row. Or hold a ' +
      'lock from the read to the write, as with `FOR UPDATE` in a transaction.',
  },
  'unchecked-write': {
    harm: 'loss',
    evidence: 'An operation returned ok, although its write had changed nothing.',
    fix: 'Check how many rows the write has changed. If it has changed none, read again and retry, or fail.',
  },
  'failed-but-applied': {
    evidence: 'An operation ended with `fail` but took effect. With an unknown outcome instead, the history is valid.',
    fix:
      'Throw `OperationFailed` only if the operation certainly had no effect. After a timeout or a lost connection, ' +
      'throw any other error, which leaves the outcome unknown.',
  },
  'key-in-parallel': {
    evidence: 'One process began the write for a record before that for an earlier record of its key had ended.',
    fix:
      'Process the records of one key one after the other, in the order of their offsets. Run only different keys ' +
      'in parallel.',
  },
  'poison-record': {
    evidence:
      'The process fails each time at the record at which a partition stands, or its consumer stops there. The ' +
      'record is malformed, or also fails alone in a new process while others succeed.',
    fix: 'Catch errors that a retry cannot cure, store the record in a dead-letter topic, and go on.',
  },
  'expired-credential': {
    evidence: 'Every call of a process gets 401, and it does not log in again. In a new process, the record succeeds.',
    fix: 'After a 401, fetch a new credential, and retry the call.',
  },
  'row-overtaken': {
    evidence: 'A statement passed a row that a relay had taken and not yet sent, and returned a later one.',
    fix: 'Let one relay at a time work on the rows of a key. For example, use `FOR UPDATE` without `SKIP LOCKED`.',
  },
  'batch-fails': {
    evidence:
      'The process fails each time after a fetch of several records. ' +
      'In a control run with pauses between the records, it gets past all of them.',
    fix:
      'Limit the size of a batch. If a batch fails, process its records one at a time, and ' +
      'dead-letter only a record that fails alone.',
  },
  'waits-for-next-record': {
    evidence:
      'A running process neither wrote nor committed a record. In a control run, it wrote it after one more record.',
    fix: 'Flush the buffer from a timer too, and not only when a record arrives.',
  },
  'connection-not-restored': {
    evidence:
      "The process's connection to a database has failed. Since then it has had no response from a database, and " +
      'each try of the record fails.',
    fix: 'Connect again after such an error (a pool does), or exit, so that the process is started again.',
  },
  'never-returns': {
    evidence: 'A call or statement of a process with a stuck partition had no response for the rest of the run.',
    fix: 'Give it a timeout, and throw or retry when that expires.',
  },
  'call-without-timeout': {
    evidence:
      'A call for a record got no response, and the process waited 150 s or more before it gave up. Such a wait ' +
      'fails a trial only with `limits.waitMs`.',
    fix: 'Give the call a timeout well below the session timeout, and then retry or throw.',
  },
  'position-not-advanced': {
    evidence: 'One process fetched and processed the same records again and again, without a fault that made it do so.',
    fix:
      'Move the consumer past each record that is done: a commit does not. ' +
      'After a seek for a retry, wait, and use a dead-letter topic in the end.',
  },
  'consumer-stopped': {
    evidence: 'The process runs, but since an error or since it left its group it has sent no fetch and no heartbeat.',
    fix: 'Exit or start the consumer again when it has stopped, or have your framework retry the record.',
  },
  'topic-after-subscription': {
    evidence: 'A topic that the service should read was created after it had subscribed, and no member ever got it.',
    fix: 'Look for new topics from time to time, and then subscribe again or restart.',
  },
  'topic-not-subscribed': {
    evidence:
      'No member of any group ever subscribed to a topic in `feeds`, also in a run with other records and no faults.',
    fix: 'Subscribe to the topic, or correct its name in `feeds`.',
  },
  'subscriptions-differ': {
    evidence: 'The members of one group subscribed to different topics, and a partition of one of them stayed unread.',
    fix: 'Give the consumers of different topics different group ids, or subscribe each member to all topics.',
  },
  'new-transactional-id': {
    evidence: 'A client restarted with another `transactional.id` while a transaction of the old one was open.',
    fix: 'Keep the `transactional.id` across restarts: a producer with the same id ends the old transaction at once.',
  },
  'shared-instance-id': {
    evidence: 'Two consumers ran at the same time with one `group.instance.id`.',
    fix: 'Give each running member an id of its own.',
  },
  'acknowledged-unreplicated': {
    harm: 'loss',
    evidence: 'A record was lost, and a producer has `acks=0` or `acks=1`.',
    fix: 'Set `acks=all`, with `min.insync.replicas=2` and three replicas.',
  },
  'retention-by-wrong-clock': {
    harm: 'loss',
    evidence: 'Retention deleted a record that no reader had got, and a clock was off by more than `retention.ms`.',
    fix: 'Synchronize the clocks, and do not let them step. A topic with `retention.ms=-1` does not depend on them.',
  },
  'read-from-local-view': {
    evidence: 'The built-in register with local reads was not linearizable.',
    fix: 'Append a marker for each read, and respond when the view has applied it. Or accept stale reads.',
  },
  ...CLUSTER_MISTAKES,
  'retry-without-idempotence': {
    harm: 'repeat',
    evidence: 'Records were duplicated or reordered, and a producer without idempotence retries.',
    fix: 'Set `enable.idempotence=true`, with `acks=all` and at most five requests in flight.',
  },
  'at-least-once': {
    harm: 'repeat',
    evidence: 'A built-in application that commits after its work processed a record twice.',
    fix: 'Make the work idempotent, or store its result and the offset in one transaction.',
  },
  'read-uncommitted': {
    evidence: 'A consumer that may read uncommitted records got one of an aborted transaction.',
    fix: 'Set `isolation.level=read_committed`.',
  },
  'no-group-metadata': {
    evidence: "An output was duplicated, and transactions commit offsets without the group's metadata.",
    fix:
      'Send the group metadata of the consumer with the offsets (KIP-447). If the client cannot, as kafkajs, ' +
      'use one transactional id for each input partition.',
  },
  'known-issue': { evidence: 'The anomaly is gone when a known issue of Kafka is fixed in the same run.' },
  'enabled-defect': {
    evidence: 'A guarantee was broken in a trial with one `--defect`.',
    fix: 'Run the trial without this defect.',
  },
  'client-goes-back': {
    evidence: 'A consumer fetched records again that it had delivered, without a rebalance or a truncation.',
    fix: 'If your code does not seek there, upgrade the client library, or report the run to its authors.',
  },
  'client-skips': {
    evidence: 'A consumer fetched after records that it had not received, without a committed offset there.',
    fix: 'If your code does not seek there, upgrade the client library, or report the run to its authors.',
  },
  'client-reuses-sequence': {
    evidence: 'A producer gave other records the sequence number of a batch that may have been stored.',
    fix: 'Upgrade the client library, or report the run to its authors.',
  },
  'client-drops-records': {
    evidence: 'A `send()` of kafkajs resolved, although no broker had acknowledged the missing record.',
    fix:
      'Pass one record to each `send()`, and await it before the next. ' +
      '`idempotent: true` does not prevent the loss.',
  },
  'client-repeats-records': {
    evidence: 'Within one `send()`, kafkajs sent a record twice, and brokers acknowledged it at two offsets.',
    fix:
      'Pass one record to each `send()`, and await it before the next. ' +
      'Neither `idempotent: true` nor a transaction prevents the duplicate.',
  },
  'client-library': {
    evidence:
      'Under `trial client`, what a library told its caller differs from the log, and the cluster kept its rules.',
  },
} as const satisfies Readonly<Record<string, Mistake>>

export type CauseCode = keyof typeof MISTAKES

/** Why a failure happened. */
export interface Cause {
  readonly code: CauseCode
  /** What this run shows, in a sentence or two. */
  readonly text: string
  /** Line of the user's code: `src/main.js:14`. */
  readonly source?: string
  /** The lines of the user's code that called that line, the nearest first. */
  readonly callers?: readonly string[]
  readonly fix?: string
  /** The facts of `text`, for programs. */
  readonly evidence: { readonly [field: string]: Json }
  /** The numbers of the steps of the story that prove it, from 1. Absent if a checker has named the cause. */
  readonly steps?: readonly number[]
}

export const losesWork = ({ code }: Cause): boolean => (MISTAKES[code] as Mistake).harm === 'loss'
export const repeatsWork = ({ code }: Cause): boolean => (MISTAKES[code] as Mistake).harm === 'repeat'

/** A stored report may have a code that no longer exists. Nothing vouches for it as a cause. */
export const isSymptom = (code: string): boolean =>
  !(code in MISTAKES) || (MISTAKES[code as CauseCode] as Mistake).isSymptom === true

/** Returns the code for a line that names a cause, and nothing for a symptom. */
export const unlessSymptom = (code: string | undefined): string | undefined =>
  code === undefined || isSymptom(code) ? undefined : code

/** @param at the line of the mistake, or an event that has this line */
export function causeOf(
  code: CauseCode,
  text: string,
  evidence: Cause['evidence'],
  at?: OfLine | string | null,
): Cause {
  const { fix }: Mistake = MISTAKES[code]
  const { source, callers }: OfLine = typeof at === 'object' && at !== null ? at : { source: at ?? null }
  const line = source === null ? {} : { source, ...(callers && { callers }) }
  return { code, text, ...line, ...(fix === undefined ? {} : { fix }), evidence }
}
