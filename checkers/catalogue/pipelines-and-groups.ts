/**
 * Anomalies of pipelines that read, process and write, and of consumer groups, share groups and transactional ids. The
 * checkers also accept histories that were recorded outside a trial.
 */
import { defineAnomalies } from './anomaly.ts'

const EOS =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging'
const KIP932 = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-932%3A+Queues+for+Kafka'
const KIP848 =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-848%3A+The+Next+Generation+of+the+Consumer+Rebalance+Protocol'

export const PIPELINE_AND_GROUP_ANOMALIES = defineAnomalies([
  {
    id: 'missing-output',
    title: 'Input without an output',
    checker: 'exactly-once',
    definition:
      'An input of a pipeline, or the commit of its output, was acknowledged, but there is no output, although all ' +
      'faults have ended and the pipeline has caught up.',
    forbiddenBy: [],
    promise: 'Exactly once: each input has one committed output. At-most-once delivery allows it.',
    link: EOS,
    example: [
      'client 1: input in-0 5        ok',
      'pipeline: output in-0 5       fail, aborted',
      'final:    read-outputs        ok, []',
      '',
      'The pipeline went past offset 5 without writing its output.',
    ],
    falseAlarm:
      'Outputs that were read before the pipeline had caught up; inputs that the pipeline filters out by design: ' +
      'omit them from the history.',
  },
  {
    id: 'duplicate-output',
    title: 'Input with two outputs',
    checker: 'exactly-once',
    definition: 'One input has two committed outputs. An acknowledged commit counts, even if its output is not read.',
    forbiddenBy: [],
    promise:
      'Each input has one committed output, if one transaction has the output and the offset, which is sent with the ' +
      'group metadata.',
    link: EOS,
    example: [
      'client 1: input in-0 5        ok',
      'pipeline: output in-0 5       info, timeout',
      'pipeline: output in-0 5       ok',
      'final:    read-outputs        ok, [[in-0 5] [in-0 5]]',
    ],
    falseAlarm:
      'Outputs read with read_uncommitted, which include aborted outputs; an input that produces several outputs by ' +
      'design: give each output its own key.',
  },
  {
    id: 'unexpected-output',
    title: 'Output that was aborted or never written',
    checker: 'exactly-once',
    definition:
      'An input has a committed output, although every attempt to write one was aborted, there was no attempt, ' +
      'or every write of the input failed.',
    forbiddenBy: [],
    promise: 'Atomicity: consumers never read the output of an aborted transaction.',
    link: EOS,
    example: ['pipeline: output in-0 5       fail, aborted', 'final:    read-outputs        ok, [[in-0 5]]'],
    falseAlarm:
      'An attempt with an unknown outcome recorded as failed (an EndTxn without a response is info); outputs from ' +
      'before the test.',
  },
  {
    id: 'double-ownership',
    title: 'Partition with two owners',
    checker: 'groups',
    definition: 'Two members of a group were assigned one partition in the same generation.',
    forbiddenBy: [],
    promise: 'Groups: a partition has at most one owner in a generation (member epoch under KIP-848).',
    link: KIP848,
    example: ['a: assign generation 7, orders-0   ok', 'b: assign generation 7, orders-0   ok'],
    falseAlarm:
      'Owners in different generations, because the old owner may not know the new generation yet; groups with ' +
      'different names; a group that was deleted and created again, if the history does not contain the deletion.',
  },
  {
    id: 'unassigned-partition',
    title: 'Partition without an owner in a stable group',
    checker: 'groups',
    definition: 'A group is stable, but one of the partitions that it subscribes to has no owner.',
    forbiddenBy: [],
    promise: 'Groups: a stable group owns all its partitions.',
    link: KIP848,
    example: ['admin: stable                 ok, a: orders-0 of orders-0, orders-1'],
    falseAlarm: 'A description taken during a rebalance; partitions that have just been added.',
  },
  {
    id: 'fenced-commit',
    title: 'Commit of a fenced member accepted',
    checker: 'groups',
    definition:
      'A member committed an offset in an old generation, and the commit was acknowledged, although the partition ' +
      'already had a new owner in a later generation when the commit began.',
    forbiddenBy: [],
    promise: 'Groups: commits by members of an earlier generation are rejected.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-345%3A+Introduce+static+membership+protocol+to+reduce+consumer+rebalances',
    example: [
      'a: assign generation 7, orders-0   ok',
      'b: assign generation 8, orders-0   ok',
      'a: commit generation 7, orders-0 5 ok',
      '',
      'Member a was no longer the owner, and its commit replaced the commit of b.',
    ],
    falseAlarm: 'A commit that was in progress when the partition moved; a rejected commit, which is recorded as fail.',
  },
  {
    id: 'fenced-living-member',
    title: 'Running static member fenced',
    checker: 'groups',
    definition:
      'A static member was fenced, as if a newer instance used its group.instance.id, but there was no newer ' +
      'instance.',
    forbiddenBy: [],
    promise: 'Groups: only a newer instance with the same group.instance.id fences a static member.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-345%3A+Introduce+static+membership+protocol+to+reduce+consumer+rebalances',
    example: [
      'a, first instance: join       ok',
      'a, second instance: join      ok',
      'the coordinator fails over',
      'a, second instance: fenced    ok',
      '',
      'The new coordinator knows only the first instance.',
    ],
    falseAlarm: 'A history that lacks the newer instance; two instances that use the same id on purpose.',
  },
  {
    id: 'fenced-living-producer',
    title: 'Running producer fenced',
    checker: 'transactional-ids',
    definition:
      'A transactional producer was fenced, or its producer id was unknown to the broker, although no other ' +
      'producer had used its transactional.id since, and its transaction had not exceeded transaction.timeout.ms.',
    forbiddenBy: ['no-loss'],
    promise:
      'Fencing: a producer loses its transactional.id only to a newer producer with the same id, or when its ' +
      'transaction times out.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging',
    example: [
      'a: initTransactions           ok',
      'a: commit                     ok',
      'the coordinator fails over',
      'a: begin, send                INVALID_PRODUCER_ID_MAPPING',
      '',
      'The new coordinator does not know the producer id that the old one assigned.',
    ],
    falseAlarm: 'A history that lacks the newer producer; a transactional.id that expired because it was not used.',
  },
  {
    id: 'commit-regression',
    title: 'Committed offset went back',
    checker: 'groups',
    definition:
      'A read of the committed offset returned an older offset than one acknowledged before the read, and no later ' +
      'commit explains it.',
    forbiddenBy: [],
    promise: 'Groups: a committed offset stays until a later commit replaces it.',
    link: 'https://kafka.apache.org/documentation/#impl_offsettracking',
    example: [
      'a: commit orders-0 5          ok',
      'a: commit orders-0 9          ok',
      'the coordinator fails over',
      'b: fetch orders-0             ok, 5',
    ],
    falseAlarm:
      'A commit with an unknown outcome, which may arrive late; a deliberate reset, which is also a commit; offsets ' +
      'that expired with the group.',
  },
  {
    id: 'invented-commit',
    title: 'Committed offset that was never committed',
    checker: 'groups',
    definition: 'A read of the committed offset returned an offset that no member had begun to commit.',
    forbiddenBy: [],
    promise: 'Integrity: only offsets that were committed are returned.',
    link: 'https://kafka.apache.org/documentation/#impl_offsettracking',
    example: ['a: commit orders-0 5          ok', 'b: fetch orders-0             ok, 7'],
    falseAlarm: 'Commits from before the test; a history that lacks a member.',
  },
  {
    id: 'undelivered-record',
    title: 'Record that a share group never delivered',
    checker: 'share-group',
    definition:
      'All faults have ended and a share group has no records left to deliver, but one record of the log was never ' +
      'delivered to a member.',
    forbiddenBy: [],
    promise: 'Share groups deliver every record at least once.',
    link: KIP932,
    example: [
      'producer: send v7              ok, jobs-0 offset 4',
      'a: acquire                     ok, offset 3',
      'b: acquire                     ok, offset 5',
      '',
      'Offset 4 was never delivered.',
    ],
    falseAlarm:
      'Records from before the group started, with share.auto.offset.reset=latest; records that were archived after ' +
      'too many deliveries whose responses were lost.',
  },
  {
    id: 'redelivered-record',
    title: 'Record delivered after its final acknowledgement',
    checker: 'share-group',
    definition:
      'A member accepted or rejected a record, or released it for the last time, and the broker confirmed this. A ' +
      'later request still got the record.',
    forbiddenBy: [],
    promise: 'Share groups: a confirmed acknowledgement is final.',
    link: KIP932,
    example: [
      'a: acquire                     ok, offset 4',
      'a: acknowledge offset 4 accept ok',
      'the leader of the partition fails over',
      'b: acquire                     ok, offset 4',
    ],
    falseAlarm:
      'An acknowledgement with an unknown outcome, or one that was rejected; a group whose offsets an administrator ' +
      'has reset.',
  },
  {
    id: 'repeated-delivery',
    title: 'Record of a share group delivered again',
    checker: 'share-group',
    definition:
      'A record was delivered more often than members have released it. This is counted, but never fails a trial.',
    forbiddenBy: 'never',
    link: KIP932,
    example: [
      'a: acquire                     ok, offset 4, delivery 1',
      'a dies',
      'b: acquire                     ok, offset 4, delivery 2',
    ],
    falseAlarm: 'Every occurrence, because share groups deliver at least once.',
  },
  {
    id: 'too-many-deliveries',
    title: 'Record delivered more often than the limit',
    checker: 'share-group',
    definition: 'A record was delivered with a delivery count above the limit of its group.',
    forbiddenBy: [],
    promise: 'Share groups archive a record after group.share.delivery.count.limit deliveries.',
    link: KIP932,
    example: ['limit 5', 'a: acquire                     ok, offset 4, delivery 6'],
    falseAlarm: 'A limit that was lowered while the record was in flight.',
  },
  {
    id: 'wrong-record',
    title: 'Share group delivers a different record than the log contains',
    checker: 'share-group',
    definition:
      'A member got a value that differs from the value at this offset in the log, or two members got different ' +
      'values for one offset.',
    forbiddenBy: ['integrity'],
    link: KIP932,
    example: ['a: acquire                     ok, jobs-0 offset 4, v7', 'final: jobs-0 offset 4, v9'],
    falseAlarm: 'A topic that was deleted and created again in between.',
  },
  {
    id: 'never-handled',
    title: 'Service lost a record or its result',
    checker: 'defineService',
    definition:
      'An acknowledged record was fed to a service, and no row, output record or successful HTTP call contains ' +
      'its id. Or its id is missing in a sink (a table, topic or HTTP endpoint) that all records reach in the ' +
      'baseline run.',
    forbiddenBy: ['read-stays'],
    promise: 'A service handles each record that it gets.',
    example: ['poll    ok, order 1000007', 'commit  ok', 'the process is killed before it writes the row'],
    falseAlarm: 'A service that leaves out records on purpose, or adds them up: give it a `check` of its own.',
  },
  {
    id: 'skipped-by-new-group',
    title: 'New group of a service skipped a record',
    checker: 'defineService',
    definition:
      'A record was never handled, because the group of the service had no valid offset for its partition and ' +
      'started after it. This happens at a first deployment, to a new partition, and to a service that makes ' +
      'up a group id at each start. See `trial explain begins-at-end`.',
    forbiddenBy: ['read-stays'],
    promise: 'A service handles each record from its first start on.',
    example: [
      'no committed offset: begins at the end, offset 0',
      'the process is killed before its first commit',
      'send  ok, order 1000007 at offset 0',
      'no committed offset: begins at the end, offset 1',
    ],
    falseAlarm:
      'A service whose group has long had offsets, or that needs only new records: accept it with `allowed: ' +
      "['skipped-by-new-group']`.",
  },
  {
    id: 'handled-twice',
    title: 'Service handled a record twice',
    checker: 'defineService',
    definition: 'One sink, such as a table or a topic, has the id of a record more than once, or a repeated row.',
    forbiddenBy: ['read-stays'],
    promise: 'A service handles each record once.',
    example: ['write the row  ok, order 1000007', 'the process is killed', 'write the row  ok, order 1000007'],
    falseAlarm: "A service that works at least once on purpose: accept it with `allowed: ['handled-twice']`.",
  },
  {
    id: 'wrong-state',
    title: 'Service left a wrong value or an unexpected row',
    checker: 'defineService',
    definition:
      'The final state of a sink differs from the state that the service reaches without faults, when it handles ' +
      'the same records one at a time in the order of their commits.',
    forbiddenBy: ['read-stays'],
    promise: 'A service reaches the same state as it does without faults, one record at a time.',
    example: ['add 12 to the balance  ok, 12', 'the process is killed', 'add 12 to the balance  ok, 24'],
    falseAlarm:
      'A column that records faults, such as a count of attempts, or an intended fallback: add the entry of `sinks` ' +
      'that the failure prints.',
  },
  {
    id: 'commit-off-by-one',
    title: 'Service commits the offset of a record, not the next one',
    checker: 'defineService',
    definition:
      'A record was handled twice because its group commits the offset of the last record that it has processed. ' +
      "`allowed: ['handled-twice']` does not accept this.",
    forbiddenBy: ['read-stays'],
    promise: 'A service commits the offset of the next record to read.',
    example: [
      'write the row  ok, offset 7',
      'commit  ok, offset 7',
      'the process restarts',
      'write the row  ok, offset 7',
    ],
    falseAlarm: 'A service that holds its last record back on purpose.',
  },
  {
    id: 'never-commits',
    title: 'Service never commits, and begins anew at each start',
    checker: 'defineService',
    definition:
      'No process committed an offset, neither in the trial nor without faults, and records that were long done were ' +
      "handled again from the first on. `allowed: ['handled-twice']` does not accept this.",
    forbiddenBy: ['read-stays'],
    promise: 'After a restart a service repeats only the records that were in work.',
    example: ['call  ok, offsets 0 to 7', 'the process restarts', 'call  ok, offsets 0 to 7'],
    falseAlarm: "A service that reads its whole topic at each start on purpose: add 'never-commits' to `allowed`.",
  },
  {
    id: 'handled-uncommitted',
    title: 'Service handled a record that is in no topic',
    checker: 'defineService',
    definition: 'A row, record or call carries the id of a record that was never committed to the log.',
    forbiddenBy: ['read-stays'],
    promise: 'Consumers get only committed records.',
    example: ['send  fail, order 1000007', 'bills has a row for order 1000007'],
    falseAlarm: 'An id that the service has made up itself.',
  },
  {
    id: 'check-failed',
    title: 'Your check failed',
    checker: 'defineService',
    definition: 'The `check` of a service or workload returned false, or one of its assertions failed.',
    forbiddenBy: ['read-stays'],
    promise: 'Your `check` holds at the end of every trial.',
    example: ['expect(moved).toBe(asked)', 'expected 100000 to be 50000'],
    falseAlarm: 'A check that counts a record which is in no topic, or expects an order between partitions.',
  },
])
