/**
 * Anomalies that clients can see: those of Jepsen's Kafka workload, and others of our own, such as vanished-read,
 * reorder and invented-value. The checker `kafka-log` finds them in a history alone. Only no-progress is found by
 * `liveness`, which also looks at the state of the cluster after the faults.
 */
import { defineAnomalies } from './anomaly.ts'

const CHECKER = 'kafka-log'

export const BLACK_BOX_ANOMALIES = defineAnomalies([
  {
    id: 'lost-write',
    title: 'Acknowledged record lost',
    checker: CHECKER,
    definition: 'A record was acknowledged, readers have passed its offset, and no reader ever got the record.',
    forbiddenBy: ['no-loss'],
    example: [
      'client 1: send 17 to orders-0            invoke',
      'client 1: send 17 to orders-0            ok, offset 4',
      'broker 1 loses power, broker 2 becomes leader',
      'client 2: poll orders-0                  ok, [3: 16] [4: 18]',
      '',
      'Offset 4 was acknowledged for 17, but holds 18. No reader finds 17.',
    ],
    falseAlarm:
      'Records below the log start (retention, DeleteRecords); sends without a response, whose records may or may ' +
      'not be in the log; acks=0 and acks=1, where a failover may lose the end of the log.',
  },
  {
    id: 'unseen',
    title: 'Acknowledged record never seen',
    checker: CHECKER,
    definition:
      'A record was acknowledged, but no reader got it, even after every partition was read to its end. Its offset ' +
      'lies beyond everything that was read.',
    forbiddenBy: ['no-loss'],
    example: [
      'client 1: send 17 to orders-0            ok, offset 4',
      'client 1: send 18 to orders-0            ok, offset 5',
      'every broker restarts',
      'final:    poll orders-0 from the start   ok, [3: 16] [4: 17]',
      'final:    end of orders-0 is 5, nothing more arrives',
      'Offset 5 was acknowledged, but the log ends before it.',
    ],
    falseAlarm:
      'A history whose final read did not reach the end; records that retention removed before a consumer read them.',
  },
  {
    id: 'unconfirmed-loss',
    title: 'Unconfirmed record lost',
    checker: CHECKER,
    definition:
      'A record was sent with acks=0, without an error, and is missing in the final read. This is counted, but never ' +
      'fails a trial.',
    forbiddenBy: 'never',
    example: [
      'client 1: send 17 with acks=0            the broker sends no response',
      'the connection breaks',
      'final:    poll orders-0 to its end       16, 18',
      '',
      'No response ever confirmed that 17 was stored.',
    ],
    falseAlarm:
      'Every occurrence, because acks=0 guarantees nothing. Topics whose log start has moved are not counted.',
  },
  {
    id: 'expired-early',
    title: 'Retention deleted a record early',
    checker: CHECKER,
    definition:
      'An acknowledged record was deleted before any reader got it, in a trial in which clocks were off by more than ' +
      'retention.ms. Kafka trusts the wall clocks, so this is counted, but never fails a trial.',
    forbiddenBy: 'never',
    example: [
      'client 1: send 17                        ok, offset 0',
      'the clock of the leader steps 8 days forward; retention.ms is 7 days',
      'final:    poll orders-0 to its end       nothing, the log begins at offset 1',
    ],
    falseAlarm: 'A record that a client has deleted with DeleteRecords in the same trial.',
    link: 'https://kafka.apache.org/documentation/#topicconfigs_retention.ms',
  },
  {
    id: 'vanished-read',
    title: 'A record that was read is gone',
    checker: CHECKER,
    definition:
      'A consumer read a record, but a final read of the whole partition does not contain it. Each final reader that ' +
      'began at the earliest offset is checked alone, and subscribers together.',
    forbiddenBy: ['read-stays'],
    example: [
      'client 2: poll orders-0                  ok, [4: 17]',
      'broker 1 dies, broker 2 becomes leader',
      'final:    poll orders-0 from the start   ok, [3: 16] [4: 18]',
      '',
      'Consumers read only below the high watermark. Those records must survive.',
    ],
    falseAlarm: 'Records below the log start; unclean leader election; more lossy crashes than the replicas survive.',
  },
  {
    id: 'inconsistent-offsets',
    title: 'Two values at one offset',
    checker: CHECKER,
    definition: 'One offset of a partition held two different values, according to reads or acknowledgements.',
    forbiddenBy: ['integrity', 'read-stays'],
    example: [
      'client 2: poll orders-0                  ok, [4: 17]',
      'the leader changes',
      'client 3: poll orders-0                  ok, [4: 18]',
      '',
      'Client 2 finds 17 at offset 4, and client 3 finds 18.',
    ],
    falseAlarm:
      'With acks=1, an acknowledged record that was lost before any consumer read it, and whose offset was used ' +
      'again; unclean leader election, which may replace even records that were read; a topic that was deleted and ' +
      'created again.',
  },
  {
    id: 'duplicate',
    title: 'One record at two offsets',
    checker: CHECKER,
    definition: 'A record was sent once, but is stored at two offsets of its partition.',
    forbiddenBy: ['no-duplicate'],
    example: [
      'client 1: send 17 to orders-0            invoke',
      'the response is lost, the producer retries',
      'client 1: send 17 to orders-0            ok, offset 5',
      'client 2: poll orders-0                  ok, [4: 17] [5: 17]',
      '',
      'An idempotent producer numbers its batches, so that the broker can reject the copy.',
    ],
    falseAlarm:
      'Retries without idempotence; two sends with equal payloads (values must be unique); a consumer that reads an ' +
      'offset again after a seek.',
  },
  {
    id: 'reorder',
    title: 'Records stored in a different order than sent',
    checker: CHECKER,
    definition: 'A producer sent A before B to a partition, A was acknowledged, but B comes before A in the log.',
    forbiddenBy: ['send-order'],
    example: [
      'client 1: send 17 to orders-0            invoke',
      'client 1: send 18 to orders-0            invoke',
      'the batch with 17 fails and is retried, the batch with 18 is stored',
      'client 1: both                           ok',
      'client 2: poll orders-0                  ok, [4: 18] [5: 17]',
      '',
    ],
    falseAlarm:
      'Several requests in flight without idempotence; a first record with an unknown outcome; records of different ' +
      'producers or partitions.',
  },
  {
    id: 'nonmonotonic-send',
    title: 'Acknowledged offsets go back',
    checker: CHECKER,
    definition:
      'A producer sent A before B to a partition, but the offset acknowledged for B is smaller than the offset for ' +
      'A. Or any producer sent B after A had been acknowledged or read, but B got a smaller offset.',
    forbiddenBy: ['send-order', 'no-loss'],
    example: [
      'client 1: send 17 to orders-0            ok, offset 9',
      'client 1: send 18 to orders-0            ok, offset 6',
      '',
      'Either the order changed, or the log lost its end in between.',
    ],
    falseAlarm:
      'acks=1 and unclean leader election, where the end of the log may be lost; retries without idempotence.',
  },
  {
    id: 'int-nonmonotonic-send',
    title: 'Acknowledged offsets go back within one operation',
    checker: CHECKER,
    definition: 'One operation sent several records to a partition, and their acknowledged offsets decrease.',
    forbiddenBy: ['send-order', 'no-loss'],
    example: ['client 1: send 17, send 18 to orders-0   ok, offsets 5 and 4'],
    falseAlarm: 'The same as for nonmonotonic-send.',
  },
  {
    id: 'int-send-skip',
    title: 'Records of other producers between the sends of one operation',
    checker: CHECKER,
    definition:
      'One operation sent two records to a partition in a row, and records of other producers lie between them.',
    forbiddenBy: 'never',
    example: [
      'client 1: send 17, send 19 to orders-0   ok, offsets 4 and 6',
      'client 2: send 18 to orders-0            ok, offset 5',
    ],
    falseAlarm: 'Every occurrence, because producers share partitions. It is only counted.',
  },
  {
    id: 'invented-value',
    title: 'A record that no client sent to this partition',
    checker: CHECKER,
    definition:
      'A reader got a value that no client had sent to this partition, that was sent only after the read, or that ' +
      'is corrupted.',
    forbiddenBy: ['integrity'],
    example: [
      'client 1: send 17 to orders-0            ok, offset 4',
      'client 2: poll orders-1                  ok, [4: 17]',
      '',
      '17 was sent to orders-0, not to orders-1.',
    ],
    falseAlarm: 'A history that lacks some producers of the topic.',
  },
  {
    id: 'aborted-read',
    title: 'A record was read although its send failed',
    checker: CHECKER,
    definition:
      'The producer got an error which means that the record was not written, but a reader got the record (G1a).',
    forbiddenBy: ['integrity'],
    example: [
      'client 1: send 17 to orders-0            fail, MESSAGE_TOO_LARGE',
      'client 2: poll orders-0                  ok, [4: 17]',
    ],
    falseAlarm:
      'Timeouts, disconnects, NOT_ENOUGH_REPLICAS_AFTER_APPEND, NOT_LEADER_OR_FOLLOWER and errors after a retry: ' +
      'the record may have been written.',
  },
  {
    id: 'precommitted-read',
    title: 'A transaction read its own record',
    checker: CHECKER,
    definition: 'A transaction polled a record that it had sent itself, before it could have committed.',
    forbiddenBy: ['integrity'],
    promise: 'Isolation: consumers with read_committed get a record only after its transaction has committed.',
    example: [
      'client 1: send 17 to orders-0, poll        ok, offset 4, polled [4: 17]',
      '',
      'Consumers with read_committed see no records of open transactions.',
    ],
    falseAlarm: 'Consumers with read_uncommitted, which see records of open transactions.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging',
  },
  {
    id: 'torn-transaction',
    title: 'Part of a transaction is missing',
    checker: CHECKER,
    definition: 'In the final read, some records of a transaction can be read and others cannot.',
    forbiddenBy: ['integrity', 'no-loss'],
    promise: 'Atomicity: either all records of a transaction can be read, or none.',
    example: [
      'client 1: send 17 to orders-0, 18 to orders-1   ok',
      'final:    poll orders-0 to its end              [4: 17]',
      'final:    poll orders-1 to its end              nothing',
      '',
      'Either both records must be readable, or neither.',
    ],
    falseAlarm:
      'Records below the log start; acks=0 and acks=1, where any record may be lost; transactions that failed (a ' +
      'read of their records is an aborted-read).',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging',
  },
  {
    id: 'poll-skip',
    title: 'A consumer skipped a record',
    checker: CHECKER,
    definition:
      'A consumer went past an offset in successive polls, without a seek, reset or reassignment, but another ' +
      'reader found a record there.',
    forbiddenBy: ['monotonic-poll'],
    example: [
      'client 2: poll orders-0                  ok, [3: 16]',
      'client 2: poll orders-0                  ok, [5: 18]',
      'client 3: poll orders-0                  ok, [4: 17]',
      '',
      'Client 2 went from 3 to 5, although offset 4 has a record.',
    ],
    falseAlarm:
      'Offsets without records (transaction markers, compaction); a reset by the consumer itself (offset out of ' +
      'range, truncation); a new assignment.',
  },
  {
    id: 'int-poll-skip',
    title: 'One poll skipped a record',
    checker: CHECKER,
    definition: 'The records that one poll returned leave out an offset at which another reader found a record.',
    forbiddenBy: ['monotonic-poll'],
    example: [
      'client 2: poll orders-0                  ok, [3: 16] [5: 18]',
      'client 3: poll orders-0                  ok, [4: 17]',
    ],
    falseAlarm: 'The same as for poll-skip.',
  },
  {
    id: 'missed-truncation',
    title: 'A consumer did not notice that the log was truncated',
    checker: CHECKER,
    definition:
      'The log was truncated and written anew below the position of a consumer, but the consumer read on and never ' +
      'got the new records.',
    forbiddenBy: ['monotonic-poll'],
    example: [
      'client 2: poll orders-0                  ok, [4: 17] of leader epoch 3',
      'an unclean election',
      'client 2: poll orders-0                  ok, [5: 19] of leader epoch 4',
      'final:    poll orders-0 to its end       [4: 18] [5: 19], both of epoch 4',
      '',
      'Client 2 never got 18.',
    ],
    falseAlarm: 'Compacted topics; a seek or a reset in between.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-320%3A+Allow+fetchers+to+detect+and+handle+log+truncation',
  },
  {
    id: 'nonmonotonic-poll',
    title: 'A consumer went backwards',
    checker: CHECKER,
    definition:
      'A poll returned an offset that the same consumer had already passed, without a seek, reset or reassignment.',
    forbiddenBy: ['monotonic-poll'],
    example: [
      'client 2: poll orders-0                  ok, [3: 16] [4: 17]',
      'client 2: poll orders-0                  ok, [4: 17] [5: 18]',
    ],
    falseAlarm:
      'A seek, a reset by the consumer itself, a new assignment or a rebalance, which a history may not record.',
  },
  {
    id: 'int-nonmonotonic-poll',
    title: 'One poll went backwards',
    checker: CHECKER,
    definition: 'The records that one poll returned for a partition are not in ascending order of offsets.',
    forbiddenBy: ['monotonic-poll'],
    example: ['client 2: poll orders-0                  ok, [4: 17] [3: 16]'],
    falseAlarm: 'The same as for nonmonotonic-poll.',
  },
  {
    id: 'offset-regression',
    title: 'The end of a partition went back',
    checker: CHECKER,
    definition:
      'The end offset of a partition was requested twice, by one client or of leaders in ascending epochs, and the ' +
      'second result was smaller.',
    forbiddenBy: ['monotonic-end'],
    example: [
      'client 4: list-offsets orders-0 latest   ok, 10',
      'the leader changes',
      'client 4: list-offsets orders-0 latest   ok, 8',
    ],
    falseAlarm:
      'Concurrent requests; unclean leader election; a topic that was deleted and created again; read_committed ' +
      'after read_uncommitted. A new leader must reject the request until it knows the end offset (KIP-207).',
  },
  {
    id: 'lost-metadata',
    title: 'Acknowledged topic or configuration change lost',
    checker: CHECKER,
    definition:
      'A new topic, new partitions or a changed configuration was acknowledged, but is missing from the final ' +
      'description of the cluster.',
    forbiddenBy: ['metadata-durable'],
    example: [
      'client 4: create-topic refunds           ok',
      'the active controller loses power',
      'final:    describe-topics                ok, orders, payments',
      '',
      'The topic refunds was acknowledged, but does not exist.',
    ],
    falseAlarm:
      'A later or concurrent change; an earlier change that was sent twice and whose second copy arrives late; ' +
      'descriptions during the faults, because brokers may return outdated metadata.',
  },
  {
    id: 'no-progress',
    title: 'No recovery after the faults stopped',
    checker: 'liveness',
    definition:
      'All faults have ended, and the recovery time that follows from the configured timeouts has passed. Still a ' +
      'partition has no leader or an incomplete ISR, a request has no response, or a reader has not reached the end. ' +
      'With a generator, an operation never ends, a final one never succeeds, or all clients get only errors.',
    forbiddenBy: ['liveness'],
    example: [
      'nemesis:  all faults end at 10 s',
      'orders-0: leader 1, ISR [1 2]',
      'at 40 s:  orders-0: leader 1, ISR [1 2], replica 3 running',
      '',
      'Replica 3 never rejoined the ISR.',
    ],
    falseAlarm:
      'A replica whose machine stays down; more lossy crashes than the replicas survive, without unclean leader ' +
      'election.',
  },
])
