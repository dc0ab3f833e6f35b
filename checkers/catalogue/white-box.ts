/**
 * Violations of the cluster's own invariants, which clients need not notice. The monitors in `checkers/invariants` find
 * them, because they observe the state of every node. Some names come from Kafka's TLA+ specifications and
 * RaftEventSimulationTest.
 */
import { defineAnomalies } from './anomaly.ts'
import { GROUP_STATE_ANOMALIES, TRANSACTION_STATE_ANOMALIES } from './coordinators.ts'

const REPLICATION =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-101+-+Alter+Replication+Protocol+to+use+Leader+Epoch+rather+than+High+Watermark+for+Truncation'
const ELIGIBLE = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas'
const ALTER_ISR = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-497%3A+Add+inter-broker+API+to+alter+ISR'
const RAFT = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-595%3A+A+Raft+Protocol+for+the+Metadata+Quorum'
const SNAPSHOT = 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-630%3A+Kafka+Raft+Snapshot'
const RECONFIGURATION =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-853%3A+KRaft+Controller+Membership+Changes'
const IDEMPOTENCE =
  'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging'

export const WHITE_BOX_ANOMALIES = defineAnomalies([
  {
    id: 'log-divergence',
    title: 'Replicas disagree',
    checker: 'log-divergence',
    definition:
      'Two replicas hold different batches at one offset, although both replicas consider the offset committed, or ' +
      'both batches have the same leader epoch.',
    forbiddenBy: ['read-stays'],
    example: [
      'broker 1: orders-0 offset 41, epoch 3, crc a1',
      'broker 2: orders-0 offset 41, epoch 4, crc b2',
      'broker 1: high watermark 42',
      'broker 2: high watermark 42',
    ],
    falseAlarm: 'Different records above the high watermark, until the follower truncates its log.',
    link: REPLICATION,
  },
  {
    id: 'leader-completeness',
    title: 'A leader lacks committed records',
    checker: 'leader-completeness',
    definition:
      'A replica became leader although it lacked a record below the highest high watermark that any leader had ' +
      'published.',
    forbiddenBy: ['read-stays'],
    example: [
      'broker 1: leader of epoch 3, high watermark 10',
      'broker 1 dies',
      'broker 2: leader of epoch 4, log ends at 8',
    ],
    falseAlarm:
      'Unclean leader elections, and more lossy crashes than the replicas survive: then such replicas are elected ' +
      'by design.',
    link: ELIGIBLE,
  },
  {
    id: 'candidate-completeness',
    title: 'An electable replica lacks committed records',
    checker: 'candidate-completeness',
    definition:
      "An unfenced member of the controller's ISR or ELR lacks a record below the highest published high watermark.",
    forbiddenBy: ['read-stays'],
    example: ['controller: orders-0 ISR [1 2 3]', 'broker 1: leader, high watermark 10', 'broker 3: log ends at 8'],
    falseAlarm:
      'A broker that has crashed and restarted, but has not registered yet. It may still be in the ISR without its ' +
      'last records, and the controller cannot elect it.',
    link: ELIGIBLE,
  },
  {
    id: 'quorum-superset',
    title: 'A leader commits without a replica that the controller could elect',
    checker: 'quorum-superset',
    definition:
      "A leader advances its high watermark with an ISR that lacks a member of the controller's ISR for the same " +
      'leader epoch.',
    forbiddenBy: ['read-stays'],
    example: [
      'controller: orders-0 epoch 3, ISR [1 2 3]',
      'broker 1: leader of epoch 3, high watermark 10, ISR [1 2]',
      '',
      'The controller can elect replica 3, which may lack the records just committed.',
    ],
    falseAlarm:
      'An ISR change in progress, during which the leader waits for more replicas than necessary. This is safe.',
    link: ALTER_ISR,
  },
  {
    id: 'two-leaders-one-epoch',
    title: 'Two leaders in one epoch',
    checker: 'two-leaders-one-epoch',
    definition: 'Two nodes led one partition, or the metadata quorum, in the same leader epoch.',
    forbiddenBy: ['metadata-durable'],
    example: ['broker 1: leader of orders-0, epoch 4', 'broker 2: leader of orders-0, epoch 4'],
    falseAlarm: 'Two leaders at the same time in different epochs: the old leader does not know the new leader yet.',
    link: RAFT,
  },
  {
    id: 'reign-restarted',
    title: 'A leader starts its epoch twice',
    checker: 'reigns',
    definition:
      'A broker became leader of a partition in an epoch in which it was already the leader, without a restart.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'broker 1: leader of orders-0, epoch 4, from offset 7 on',
      'broker 1: leader of orders-0, epoch 4, from offset 9 on',
      '',
      'A replica with other records at offsets 7 and 8 will not truncate them.',
    ],
    falseAlarm: 'A change of the ISR or of the replicas within an epoch; a broker that restarts.',
    link: REPLICATION,
  },
  {
    id: 'deposed-leader-writes',
    title: 'A leader writes although it knows a newer leader',
    checker: 'reigns',
    definition:
      'A broker appended records as leader of an epoch after it had applied metadata with a later epoch of the ' +
      'partition.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'controller: orders-0 epoch 5, leader 2, at metadata offset 30',
      'broker 1: metadata applied up to offset 31',
      'broker 1: appends offset 9 of orders-0, epoch 4',
      '',
      'With acks=1, the record is acknowledged and then lost.',
    ],
    falseAlarm: 'An old leader that has not read the metadata about the new leader yet, which may take long.',
    link: RAFT,
  },
  {
    id: 'inactive-broker-chosen',
    title: 'A fenced broker becomes leader or joins the ISR',
    checker: 'fencing',
    definition:
      'The controller elected a broker, or added it to an ISR, although its metadata showed the broker as fenced or ' +
      'shutting down.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'controller: broker 2 is fenced',
      'controller: orders-0 leader 1, ISR [1]',
      'controller: orders-0 leader 1, ISR [1 2]',
      '',
      'If broker 1 fails, orders-0 has no leader.',
    ],
    falseAlarm: 'A leader or ISR member that is fenced later. It may remain registered if no other replica is left.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-841%3A+Fenced+replicas+should+not+be+allowed+to+join+the+ISR+in+KRaft',
  },
  {
    id: 'unfenced-too-early',
    title: 'A broker is unfenced before it knows its own registration',
    checker: 'fencing',
    definition:
      "The controller unfenced a broker before any process of the broker had applied the metadata with the broker's " +
      'registration.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'controller: broker 2 registers at metadata offset 40',
      'broker 2: metadata applied up to offset 31',
      'controller: broker 2 is unfenced',
      '',
      'A late heartbeat of the previous process had reported that it had caught up.',
    ],
    falseAlarm: 'A broker that dies right after the heartbeat that unfences it.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-631%3A+The+Quorum-based+Kafka+Controller',
  },
  {
    id: 'metadata-regression',
    title: 'Committed metadata changed',
    checker: 'metadata-regression',
    definition:
      "A record of the metadata log below the quorum's high watermark was truncated or changed, or a new leader " +
      'lacks it; or the high watermark of a process went back.',
    forbiddenBy: ['metadata-durable'],
    example: ['controller 101: high watermark 40', 'controller 102: leader of epoch 7, log ends at 38'],
    falseAlarm:
      'Uncommitted records, which may be truncated; a member that follows an old leader after a pause because it ' +
      'does not know the new leader yet; a single voter that loses unflushed records.',
    link: RAFT,
  },
  {
    id: 'epoch-regression',
    title: 'An epoch went back',
    checker: 'epoch-regression',
    definition:
      'An epoch of a leader, partition, broker, producer or the quorum decreased, or a voter changed its vote ' +
      'within an epoch.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'controller 101: voted for 102 in epoch 5',
      'controller 101 restarts',
      'controller 101: voted for 103 in epoch 5',
    ],
    falseAlarm:
      'Changes by an old controller that were never committed; a node with a new, empty disk; a delayed batch ' +
      'of a producer that the leader has forgotten.',
    link: RAFT,
  },
  {
    id: 'hw-regression',
    title: "A leader's high watermark went back",
    checker: 'hw-regression',
    definition: 'While a broker was leader in one epoch, its high watermark decreased, or exceeded the end of its log.',
    forbiddenBy: ['integrity'],
    example: ['broker 1: leader of epoch 3, high watermark 10', 'broker 1: leader of epoch 3, high watermark 9'],
    falseAlarm:
      'The high watermark of a follower or of a new leader, which may be lower than the value that the previous ' +
      'leader published.',
    link: REPLICATION,
  },
  {
    id: 'log-start-regression',
    title: 'The start of a log went back',
    checker: 'log-start',
    definition: 'The log start offset of a running replica decreased, or passed the high watermark.',
    forbiddenBy: ['integrity'],
    example: ['broker 1: orders-0 log start 20', 'broker 1: orders-0 log start 10'],
    falseAlarm: 'A lower log start after a restart, because the broker reads it from a checkpoint that may be old.',
  },
  {
    id: 'metadata-snapshot-mismatch',
    title: 'A metadata snapshot differs from the log',
    checker: 'metadata-snapshots',
    definition:
      "A metadata snapshot differs from a replay of the log, differs from another node's snapshot of the same " +
      'offset, or contains uncommitted records.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'controller 101: high watermark 40',
      'controller 101: snapshot of the log before offset 38, checksum a1',
      'broker 2: snapshot of the log before offset 38, checksum b2',
    ],
    falseAlarm: 'Snapshots of different offsets: each node decides itself when to write one.',
    link: SNAPSHOT,
  },
  {
    id: 'two-voter-changes',
    title: 'Two changes of the voters at the same time',
    checker: 'voter-changes',
    definition:
      'A quorum leader changed more than one voter in one step, or changed the voters again before the previous ' +
      'change was committed.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'controller 101: voters [101 102] at offset 30',
      'controller 101: high watermark 29',
      'controller 101: voters [101] at offset 31',
    ],
    falseAlarm: 'An uncommitted change by the previous leader. The new leader must commit it before the next change.',
    link: RECONFIGURATION,
  },
  {
    id: 'premature-removal',
    title: 'Retention removed too much',
    checker: 'log-start',
    definition:
      "Retention removed a segment although neither retention.ms, by the broker's own clock, nor retention.bytes " +
      'allowed it, or the segment reached above the high watermark; or it removed metadata that no snapshot covers.',
    forbiddenBy: ['integrity'],
    example: ['orders-0: retention.ms 60000', 'broker 1: removes offsets 0-9, youngest record 20 s old'],
    falseAlarm:
      'A segment that a broker removes early because its clock is ahead: segments expire by the latest timestamp of ' +
      "their records and the broker's wall clock.",
  },
  {
    id: 'wrong-offset-for-timestamp',
    title: 'Wrong offset for a timestamp',
    checker: 'time-index',
    definition:
      'A client requested the first record with at least a given timestamp, and the replica returned another ' +
      'record, or none although there is one.',
    forbiddenBy: ['integrity'],
    example: [
      'broker 1: orders-0 offset 0 of time 10, offset 1 of time 30, offset 2 of time 20',
      'broker 1: the first record from time 15 on is offset 2',
    ],
    falseAlarm:
      'Timestamps that do not rise along the log, as when clocks of producers differ: the first match need not have ' +
      'the smallest timestamp.',
    link: 'https://cwiki.apache.org/confluence/pages/viewpage.action?pageId=65868090',
  },
  {
    id: 'bad-request-accepted',
    title: 'Bad request accepted',
    checker: 'refusals',
    definition:
      'A server responded without an error to a request that is wrong in every state: it is malformed, or has an id ' +
      'that does not exist, or an epoch that nobody has reached.',
    forbiddenBy: ['integrity'],
    example: ['stray client: OffsetCommit for group billing, generation 30000', 'broker 1: no error'],
    falseAlarm: 'A request that is refused with another error than the usual one, or gets no response.',
  },
  {
    id: 'producer-state-mismatch',
    title: 'Producer state does not match the log',
    checker: 'producer-state',
    definition:
      'The state that a replica keeps for a producer (epoch, last sequence number) differs from a replay of its own ' +
      'log.',
    forbiddenBy: ['no-duplicate'],
    example: [
      'orders-0: last batch of producer 7 ends with sequence 12',
      'broker 2: leader, has sequence 9 for producer 7',
    ],
    falseAlarm:
      'Producers whose batches were removed by retention; producers that have expired; a snapshot that has the ' +
      'sequence of a batch that compaction has removed.',
    link: IDEMPOTENCE,
  },
  ...TRANSACTION_STATE_ANOMALIES,
  {
    id: 'wrong-compaction',
    title: 'The log cleaner removed a record that it had to keep',
    checker: 'compaction',
    definition:
      'Compaction removed the last record of a key, an uncommitted record, or a tombstone or marker that was still ' +
      'needed; or it changed a record, lost the state of a producer, or kept an empty batch without need.',
    forbiddenBy: ['integrity'],
    example: [
      'broker 1: users-0 offset 3 key a, offset 7 key b',
      'broker 1: cleans [0, 9): offset 3 is gone, and no other record has key a',
    ],
    falseAlarm:
      "Older values of a key; a tombstone whose delete horizon has passed by the broker's clock; records of aborted " +
      'transactions.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-534%3A+Retain+tombstones+and+transaction+markers+for+approximately+delete.retention.ms+milliseconds',
  },
  ...GROUP_STATE_ANOMALIES,
  {
    id: 'no-convergence',
    title: 'In-sync replicas still differ after recovery',
    checker: 'convergence',
    definition:
      'All faults have ended and the ISR is full, but two of its members hold different batches at one offset.',
    forbiddenBy: ['integrity', 'metadata-durable'],
    example: [
      'all faults have stopped',
      'orders-0: leader 1, ISR [1 2]',
      'broker 1: offset 41, epoch 3, crc a1',
      'broker 2: offset 41, epoch 2, crc b2',
    ],
    falseAlarm: 'A follower that is still truncating or catching up.',
    link: REPLICATION,
  },
  {
    id: 'broker-assertion',
    title: 'A server stopped at a failed assertion',
    checker: 'broker-assertion',
    definition: 'A broker or controller reached a state that its own code declares impossible, and stopped.',
    forbiddenBy: [],
    example: ['controller 102: truncation of committed metadata: to 38, high watermark 40', 'controller 102 stops'],
    falseAlarm: 'A process that a fault killed, or that stopped on purpose.',
  },
])
